package joinbox

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

const hour = 3_600_000

func boxesOf(s *ledgertest.Script, member *ledgertest.Author) (*sessiontest.Device, *Boxes) {
	d := sessiontest.As(s, member)
	members := membership.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Session.Turn, d.NewOutbox(), d.Keys())
	b := New(d.Facts, d.Roster, d.Peers, d.Hosts, members, &Stored{}, &inventory.Table{}, Owner{Persist: func() {}, Replan: func() {}, Relays: func() []string { return nil }, Announce: func() {}, HasArrived: func(demes.DeviceID) bool { return true }})
	b.Update(0)
	return d, b
}

func TestAnAcceptanceByAnyMemberOutlastsTheInvite(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	key, guest := s.Invites(s.A[0], 1, 1, hour), s.A[2]
	box, ask := wire.InviteSecret(s.Chat, key.Public().(ed25519.PublicKey)), &wire.JoinAsk{Request: s.Request(guest, key)}
	_, early := boxesOf(s, s.A[0])
	if _, isOpen := early.CheckJoin(guest.ID, demes.Hash{1}, ask); isOpen {
		t.Error("a request counts in another box")
	}
	join, _ := early.CheckJoin(guest.ID, box, ask)
	early.Accept(guest.ID, join)

	d, late := boxesOf(s, s.A[1])
	d.Wait(2 * hour)
	join, _ = late.CheckJoin(guest.ID, box, ask)
	if !join.Late || late.Hold() != 0 {
		t.Errorf("without the acceptance: %+v, and log time is held at %d", join, late.Hold())
	}
	late.MergeAccepted(early.Accepted())
	join, _ = late.CheckJoin(guest.ID, box, ask)
	if join.Late || late.Hold() != join.invite.NotAfter {
		t.Errorf("with the acceptance: %+v, and log time is held at %d", join, late.Hold())
	}
	d.Wait(wire.InviteBoxMs)
	late.Update(0)
	if late.Hold() != 0 {
		t.Error("log time is held for ever")
	}
}

func TestInvitesAndAcceptancesAreBounded(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	for n := range uint64(maxInvites + 1) {
		s.Invites(s.A[0], n+1, 1, hour)
	}
	_, b := boxesOf(s, s.A[1])
	for n := range byte(membership.MaxWanted + 1) {
		b.addAcceptance(demes.DeviceID{n}, b.stored.Invites[0].Key)
	}
	if invites, accepted := len(b.stored.Invites), len(b.Accepted()); invites != maxInvites || accepted != membership.MaxWanted {
		t.Errorf("it keeps %d invites and %d acceptances", invites, accepted)
	}
}
