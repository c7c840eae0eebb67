package ledger_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// TestExternalCommitsThatAreRefused has devices try to rejoin without the right to.
func TestExternalCommitsThatAreRefused(t *testing.T) {
	longtest.Only(t)
	voucher := func(s *ledgertest.Script, w *ledgertest.ExternalCommit, by *ledgertest.Author, epoch uint64) []byte {
		return wire.SealVoucher(by.Key, s.Chat, epoch, w.Join.Profile.Key.Public())
	}
	scenes := []scene{
		{"without a voucher", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = nil
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with a voucher of garbage", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = []byte{0xff}
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with another member's voucher", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = voucher(s, w, s.A[2], s.State.Epoch)
			s.SubmitRejoin(s.A[2], w, ledger.VoidKeys)
		}},
		{"with a stranger's voucher", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = voucher(s, w, s.A[3], s.State.Epoch)
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with a voucher of the epoch before", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = voucher(s, w, s.A[1], s.State.Epoch-1)
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with a voucher for other keys", func(s *ledgertest.Script) {
			w, other := s.PlanRejoin(s.A[1]), s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = other.Join.AuthenticatedData
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with a voucher of another chat", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.AuthenticatedData = wire.SealVoucher(s.A[1].Key, demes.ChatID{9}, s.State.Epoch, w.Join.Profile.Key.Public())
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"of a device that is no member", func(s *ledgertest.Script) { s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[3]), ledger.VoidKeys) }},
		{"of a device that is no member in a member's place", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[3])
			addresses, _ := s.Leaf(s.A[1].ID)
			w.Join.Replace = &addresses
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"of a device that was removed", func(s *ledgertest.Script) {
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
			s.SubmitRejoin(s.A[2], s.PlanRejoin(s.A[1]), ledger.VoidKeys)
		}},
		{"of a further device of a member, which nobody added", func(s *ledgertest.Script) {
			two := s.A[1].Device(50)
			w := s.PlanRejoin(two)
			addresses, _ := s.Leaf(s.A[1].ID)
			w.Join.Replace = &addresses
			s.SubmitRejoin(s.A[1], w, ledger.VoidKeys)
		}},
		{"beside the old place, not in it", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.Replace = nil
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"in the place of somebody else", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			addresses, _ := s.Leaf(s.A[2].ID)
			w.Join.Replace = &addresses
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"under another account", func(s *ledgertest.Script) {
			other := ledgertest.NewAuthor(1)
			other.Account = ledgertest.KeyOf(888)
			s.SubmitRejoin(s.A[0], s.PlanRejoin(other), ledger.VoidKeys)
		}},
		{"with a leaf of another chat", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.Profile = s.A[1].Profile(s.T, s.Suite, make([]byte, 32))
			w.Join.AuthenticatedData = voucher(s, w, s.A[1], s.State.Epoch)
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"that says it changes members", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Commit.Changes = []*wire.Change{ledgertest.Remove(s.A[2])}
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"with a pre-shared key", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Join.PSKs = []mls.PSKID{{Type: mls.PSKExternal, ID: []byte("a key")}}
			s.SubmitRejoin(s.A[0], w, ledger.VoidKeys)
		}},
		{"for another epoch than its event says", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			w.Commit.Epoch++
			s.SubmitRejoin(s.A[0], w, ledger.VoidEpoch)
		}},
		{"of a member that has left", func(s *ledgertest.Script) {
			s.ApplyEvent(s.A[1], demes.KindLeave, nil, "")
			s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[1]), ledger.VoidRight)
		}},
		{"twice within RejoinGap", func(s *ledgertest.Script) {
			s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[1]), "")
			s.Now += ledger.RejoinGap - 1
			s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[1]), ledger.VoidRate)
			s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), "") // another device can
			s.Now++
			s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[1]), "")
		}},
		{"replayed", func(s *ledgertest.Script) {
			w := s.PlanRejoin(s.A[1])
			s.SubmitRejoin(s.A[0], w, "")
			s.Now += ledger.RejoinGap
			again := &wire.Commit{Epoch: s.State.Epoch, Mls: w.Commit.GetMls()}
			s.ApplyEvent(s.A[2], demes.KindCommit, wire.Marshal(again), ledger.VoidKeys)
			s.ApplyEvent(s.A[2], demes.KindCommit, wire.Marshal(w.Commit), ledger.VoidEpoch)
		}},
	}
	inLiveScript(t, mls.X25519, scenes)
	inLiveScript(t, mls.XWing, scenes[:3])
}

// TestADeviceRejoinsWithNewKeys has devices that lost their keys take their own places
// again. They must stay the members that they were.
func TestADeviceRejoinsWithNewKeys(t *testing.T) {
	for _, suite := range []mls.Suite{mls.X25519, mls.XWing} {
		s := ledgertest.NewScriptIn(t, suite, 3)
		s.Joins(s.A[1], s.A[2])
		s.GivesRole(s.A[0], s.A[1], demes.RoleAdmin, "")
		s.Starts()
		before := *s.State.Members[s.A[1].ID]
		s.SubmitRejoin(s.A[2], s.PlanRejoin(s.A[1]), "") // in another member's event
		s.Now += ledger.RejoinGap
		s.SubmitRejoin(s.A[1], s.PlanRejoin(s.A[1]), "") // and in an event of its own
		after := *s.State.Members[s.A[1].ID]
		if after.Role != before.Role || after.SinceIndex != before.SinceIndex || after.Rejoined.Ms != s.Now {
			t.Errorf("the member is %+v now, was %+v", after, before)
		}
		s.SendMessage(s.A[1], "here I am again", "")
		s.Commits(s.A[1], "", ledgertest.Remove(s.A[2]))
		s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[0]), "") // the founder, too
		if s.State.Founder != s.A[0].ID || s.State.Members[s.A[0].ID].Role != demes.RoleFounder {
			t.Error("the founder lost its role")
		}
	}
}
