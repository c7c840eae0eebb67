package ledger_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

func (s *historyScript) decides(by *ledgertest.Author, key ed25519.PrivateKey, request *wire.JoinRequest, admit bool, void string) {
	s.T.Helper()
	body := &wire.JoinBody{}
	if err := wire.Unmarshal(request.GetBody(), body); err != nil {
		s.T.Fatal(err)
	}
	approval := &wire.Approval{InviteKey: key.Public().(ed25519.PublicKey), Request: body.GetKeyPackageHash(), Admit: admit}
	s.ApplyEvent(by, demes.KindApproval, wire.Marshal(approval), void)
}

func TestAnAdminsApprovalAdmitsOneRequestOnce(t *testing.T) {
	s := newHistoryScript(t).switches()
	founder, member, guest := s.A[0], s.A[1], s.A[2]
	s.Joins(member)
	link := s.invite(founder, &wire.Invite{Lasting: true, Approval: true})
	request, declined := s.Request(guest, link), s.Request(s.A[3], link)
	s.Commits(founder, ledger.VoidUnapproved, ledgertest.Add(request))
	s.decides(member, link, request, true, ledger.VoidRight)
	s.decides(founder, link, declined, false, "")
	s.decides(founder, link, declined, true, ledger.VoidInvite)
	s.Commits(founder, ledger.VoidUnapproved, ledgertest.Add(declined))
	s.decides(founder, link, request, true, "")
	s.Commits(member, "", ledgertest.Add(request))
	s.Commits(founder, "", ledgertest.Remove(guest))
	s.Commits(member, ledger.VoidUnapproved, ledgertest.Add(request))
}

func TestALastingInviteRetainsItsNewestDecisions(t *testing.T) {
	s := newHistoryScript(t).switches()
	key := s.invite(s.A[0], &wire.Invite{Lasting: true, Approval: true}).Public().(ed25519.PublicKey)
	requestOf := func(n int) demes.Hash { return demes.Sum([]byte{byte(n)}) }
	for n := range ledger.MaxDecisions + 1 {
		request := requestOf(n)
		s.ApplyEvent(s.A[0], demes.KindApproval, wire.Marshal(&wire.Approval{InviteKey: key, Request: request[:]}), "")
	}
	decisions := s.State.Invites[wire.HashOf(key)].Decisions
	if len(decisions) != ledger.MaxDecisions || decisions[0].Request != requestOf(1) {
		t.Errorf("the invite has %d decisions, from %s", len(decisions), decisions[0].Request)
	}
}

func TestTheLastingInviteIsTheGroupsOnlyOneAndOutlivesItsAuthor(t *testing.T) {
	s := newHistoryScript(t).switches()
	founder, admin := s.A[0], s.A[1]
	s.Joins(admin)
	s.chooses(founder, true, 0, "")
	s.ApplyEvent(admin, demes.KindInvite, wire.Marshal(&wire.Invite{InviteKey: make([]byte, 32), Uses: 1, Lasting: true}), ledger.VoidRight)
	s.GivesRole(founder, admin, demes.RoleAdmin, "")
	old := s.invite(founder, &wire.Invite{Lasting: true})
	link := s.invite(admin, &wire.Invite{Lasting: true, BySetting: true})
	s.Commits(founder, ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], old)))
	s.Commits(founder, "", ledgertest.Remove(admin))
	s.reads(s.A[2], link, 0) // without approval there is no history
}
