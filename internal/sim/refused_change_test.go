package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// The voters refuse two new ones whom they cannot reach. They give in only while something is pending, and the host's own
// message stands behind the change that they refuse.
func TestAHostsMessageArrivesBehindARefusedChangeOfVoters(t *testing.T) {
	w := New(1, 3, lan)
	secret := []byte("sixteen bytes !!")
	if err := w.GoLive(); err != nil {
		t.Fatal(err)
	}
	if err := w.Invite(0, secret); err != nil {
		t.Fatal(err)
	}
	w.Run(8_000)
	host := w.Host()
	voters := others(w, host)
	for _, guest := range w.addLate(2) {
		for _, voter := range voters {
			guest.links[voter.ID].cut = true
		}
		guest.rules = wire.Rules
		w.JoinBy(guest.index, host.index, secret)
	}
	isChanging := func() bool {
		return len(host.chat.Facts().State().Council) == 5 && host.chat.Hosts().Raft().Group().Changing()
	}
	if !w.Until(120_000, isChanging) {
		t.Fatalf("the council does not grow: %v", w.Err())
	}
	for _, n := range w.Nodes {
		if n != voters[0] && n != host {
			n.Crash()
		}
	}
	if err := host.Say("anybody there?"); err != nil {
		t.Fatal(err)
	}
	shows := func() bool { return voters[0].chat.Facts().Pending().Len() > 0 }
	if !w.Until(30_000, shows) {
		t.Fatalf("the voter that is left does not get the message: %v", w.Err())
	}
	if !w.Until(60_000, func() bool { return host.chat.Facts().Mode() == demes.ModeProvisional }) {
		t.Errorf("the host does not admit that it has no quorum: %v", w.Err())
	}
}
