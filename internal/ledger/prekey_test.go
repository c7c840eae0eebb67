package ledger_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// prekey returns a device's request for any chat, bound to this one.
func (s *historyScript) prekey(of *ledgertest.Author, invite ed25519.PrivateKey) *wire.Change {
	request := s.RequestWith(of, nil, func(b *wire.JoinBody) {
		b.Chat, b.Prekey, b.KeyPackageHash = nil, true, s.StoreKeyPackage(of.Profile(s.T, s.Suite, []byte(wire.PrekeyScope)))
	})
	request.Bind(s.Chat, invite)
	return ledgertest.Add(request)
}

func TestAPrekeyAdmitsOnlyByTheFoundersOwnOfferAndNeverAgain(t *testing.T) {
	s := newHistoryScript(t)
	founder, member, guest := s.A[0], s.A[1], s.A[2]
	byName := func(by *ledgertest.Author) ed25519.PrivateKey {
		return s.invite(by, &wire.Invite{BySetting: true, Guest: guest.Cert().GetAccount()})
	}
	s.Joins(member)
	s.Commits(founder, ledger.VoidRight, s.prekey(guest, byName(founder))) // before the rules
	s.switches()
	offer := byName(founder)
	s.Commits(founder, ledger.VoidRight, s.prekey(guest, s.invite(founder, &wire.Invite{BySetting: true})))
	s.Commits(founder, ledger.VoidRight, s.prekey(s.A[3], offer))
	s.Commits(member, ledger.VoidRight, s.prekey(guest, offer))
	s.Commits(member, ledger.VoidRight, s.prekey(guest, byName(member)))

	s.Commits(founder, "", s.prekey(guest, offer))
	if addresses := s.State.Members[guest.ID].Addresses; !wire.IsRequestBy(addresses, s.State.AccountOf(founder.ID)) {
		t.Errorf("the guest has the addresses %q, want those of a request", addresses)
	}
	s.Commits(founder, "", ledgertest.Remove(guest))
	s.Commits(founder, ledger.VoidRight, s.prekey(guest, byName(founder)))
}

func TestACommitThatAddsNeedsNoPathUnderRules4(t *testing.T) {
	s := newHistoryScript(t)
	adds := func(guest *ledgertest.Author, void string) {
		p := s.PlanCommit(s.A[0], ledgertest.Add(s.Request(guest, s.invite(s.A[0], &wire.Invite{}))))
		p.Order.SkipPath, p.Order.Profile = true, nil
		s.Submit(p, void)
	}
	adds(s.A[1], ledger.VoidKeys)
	s.switches()
	adds(s.A[1], "")
	adds(s.A[2], "")
	s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
}
