package sim

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// TestAdmissionWaitsForAHostAndSaysSo has somebody come to a chat whose only voter is
// away.
func TestAdmissionWaitsForAHostAndSaysSo(t *testing.T) {
	w := live(t, 21, 2, lan)
	settleQuiet(t, w)
	secret := []byte("sixteen bytes !!")
	host := w.Host()
	if err := w.Invite(host.index, secret); err != nil {
		t.Fatal(err)
	}
	settleQuiet(t, w)
	there, other := others(w, host)[0], host
	other.Crash()
	w.Run(4_000)
	late := w.addLate(1)[0]
	key, _ := wire.InviteKey(w.Chat, secret)
	request := late.request(key)
	var answer *wire.JoinAnswer
	for range 20 {
		answer = there.chat.Ask(there.clock(), late.ID, "127.0.0.1:1", request)
		there.turn()
		w.Run(200)
	}
	if answer.GetState() != wire.JoinAnswer_WAITING || answer.GetDetail() != other.Name {
		t.Fatalf("answer %s, waits for %q; want WAITING for %s", answer.GetState(), answer.GetDetail(), other.Name)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	w.ask(late, there.index, request)
	if !w.Until(10_000, func() bool { return late.chat != nil && late.chat.Facts().Phase() == demes.PhaseLive }) {
		t.Fatalf("not welcomed when the host was back\n%s", w.Describe())
	}
}
