package ledger_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// historyScript is a started chat in which only the founder has written.
type historyScript struct {
	*ledgertest.Script
	invites uint64
}

func newHistoryScript(t *testing.T) *historyScript {
	s := &historyScript{Script: ledgertest.NewScript(t, 6)}
	s.Record(s.A[0], 1, ledgertest.HostRecord(s.A[0]), ledger.Consumed)
	s.Starts()
	s.SendMessage(s.A[0], "alone", "")
	return s
}

func (s *historyScript) switches() *historyScript {
	s.Record(s.A[0], 1, &wire.RecordBody{Kind: &wire.RecordBody_Rules{Rules: &wire.RulesRecord{Rules: wire.HistoryRules}}}, ledger.Consumed)
	return s
}

func (s *historyScript) invite(by *ledgertest.Author, m *wire.Invite) ed25519.PrivateKey {
	s.invites++
	key := ledgertest.KeyOf(6000 + s.invites)
	m.InviteKey, m.Uses, m.NotAfterMs = key.Public().(ed25519.PublicKey), 9, s.Now+3_600_000
	s.ApplyEvent(by, demes.KindInvite, wire.Marshal(m), "")
	return key
}

func (s *historyScript) chooses(by *ledgertest.Author, on bool, chosenAt uint64, void string) {
	s.T.Helper()
	s.ApplyEvent(by, demes.KindHistory, wire.Marshal(&wire.HistoryChoice{On: on, ChosenAt: chosenAt}), void)
}

// reads adds a guest, and checks where it reads from. 0 means its own addition.
func (s *historyScript) reads(guest *ledgertest.Author, key ed25519.PrivateKey, want uint64) {
	s.T.Helper()
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(guest, key)))
	if want == 0 {
		want = s.State.Head.Index
	}
	if got := s.State.MayReadFrom(guest.ID); got != want {
		s.T.Errorf("the guest reads from %d, want %d", got, want)
	}
}

func TestAJoinFollowsTheHistorySetting(t *testing.T) {
	s := newHistoryScript(t).switches()
	link := s.invite(s.A[0], &wire.Invite{BySetting: true})
	s.reads(s.A[1], link, 0) // also the first guest
	s.chooses(s.A[1], true, 0, ledger.VoidRight)
	s.chooses(s.A[0], true, 0, "")
	s.reads(s.A[2], link, 1)
	s.reads(s.A[3], nil, 1) // a knock
	s.chooses(s.A[0], false, 0, "")
	s.reads(s.A[4], s.invite(s.A[1], &wire.Invite{History: true}), 0)
}

func TestAStoredLinkNeverGainsTheHistory(t *testing.T) {
	s := newHistoryScript(t)
	with, without := s.invite(s.A[0], &wire.Invite{History: true}), s.invite(s.A[0], &wire.Invite{})
	s.chooses(s.A[0], true, 0, ledger.VoidKind)
	s.switches()
	s.reads(s.A[1], with, 1) // nobody has chosen
	s.chooses(s.A[1], true, 3, ledger.VoidRight)
	s.chooses(s.A[1], false, 3, "")
	s.reads(s.A[2], with, 0)
	s.chooses(s.A[0], true, 0, "")
	s.chooses(s.A[1], false, 4, ledger.VoidRight)
	s.chooses(s.A[0], false, 4, "") // it repeats an older choice
	s.chooses(s.A[0], false, 1000, ledger.VoidMalformed)
	s.reads(s.A[3], with, 1)
	s.reads(s.A[4], without, 0)
}

func TestAnInviteByNameAdmitsOnePersonFromItsIndex(t *testing.T) {
	s := newHistoryScript(t).switches()
	byName := func(by, guest *ledgertest.Author, from uint64) ed25519.PrivateKey {
		return s.invite(by, &wire.Invite{BySetting: true, Guest: guest.Cert().GetAccount(), ShownFrom: from})
	}
	s.reads(s.A[1], byName(s.A[0], s.A[1], 0), 0) // nothing was written meanwhile
	key := byName(s.A[0], s.A[2], 0)
	addedAt := s.State.Head.Index
	s.SendMessage(s.A[0], "for the guest", "")
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[3], key)))
	s.reads(s.A[2], key, addedAt)
	s.reads(s.A[3], byName(s.A[2], s.A[3], 1), addedAt) // no more than its author reads

	s.Commits(s.A[0], "", ledgertest.Remove(s.A[2]))
	s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], key)))
}

func TestAJoinNeedsTheInvitersRightAtItsTime(t *testing.T) {
	s := newHistoryScript(t).switches()
	s.Joins(s.A[1])
	link := s.invite(s.A[1], &wire.Invite{BySetting: true})
	s.ApplyEvent(s.A[0], demes.KindSettings, wire.Marshal(&wire.Settings{AdminsInvite: true}), "")
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[2], link)))
	s.GivesRole(s.A[0], s.A[1], demes.RoleAdmin, "")
	s.reads(s.A[2], link, 0)
}
