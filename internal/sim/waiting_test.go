package sim

import (
	"slices"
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
		answer = there.chat.HandleJoinRequest(there.clock(), late.ID, "127.0.0.1:1", request)
		there.turn()
		w.Run(200)
	}
	if answer.GetState() != wire.JoinAnswer_WAITING || !slices.Equal(answer.GetAwaited(), []string{other.Name}) {
		t.Fatalf("answer %s, waits for %q; want WAITING for %s", answer.GetState(), answer.GetAwaited(), other.Name)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	w.requestJoin(late, there.index, request)
	if !w.Until(10_000, func() bool { return late.chat != nil && late.chat.Facts().Phase() == demes.PhaseLive }) {
		t.Fatalf("not welcomed when the host was back\n%s", w.Describe())
	}
}

// TestAJoinerGetsANewLinkIfItsMakerHasLeft: an invite is good only while its author is a member.
func TestAJoinerGetsANewLinkIfItsMakerHasLeft(t *testing.T) {
	w := linked(t, 1, 3, lan.Planted)
	w.relinks = true
	maker, guest := w.Nodes[1], w.addLate(1)[0]
	maker.input(func() { _ = maker.chat.Leave(maker.clock()) })
	awaits(t, w, 20_000, "the maker is out", func() bool { return !w.Nodes[0].chat.Facts().State().IsMember(maker.ID) })
	w.JoinBy(guest.index, 0, oldLink)
	awaits(t, w, 20_000, "the guest is in", func() bool { return in(guest) })
}
