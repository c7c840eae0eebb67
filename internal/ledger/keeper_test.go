package ledger_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// keeperRequest asks to become a keeper.
func keeperRequest(s *ledgertest.Script, of *ledgertest.Author, invite ed25519.PrivateKey) *wire.JoinRequest {
	return s.RequestWith(of, invite, func(b *wire.JoinBody) { b.Keeper, b.KeyPackageHash = true, nil })
}

func addKeeper(r *wire.JoinRequest) []byte {
	return wire.Marshal(&wire.KeeperChange{Kind: &wire.KeeperChange_Add{Add: r}})
}

func removeKeeper(a *ledgertest.Author) []byte {
	return wire.Marshal(&wire.KeeperChange{Kind: &wire.KeeperChange_Remove{Remove: a.ID[:]}})
}

// kept returns a live company (see there) whose member 3 has brought author 5 as a keeper.
func kept(t testing.TB) *ledgertest.Script {
	s := company(t)
	invite := s.Invites(s.A[3], 1, 1, 1000)
	s.ApplyEvent(s.A[4], demes.KindKeeper, addKeeper(keeperRequest(s, s.A[5], invite)), "")
	return s
}

// TestAKeeperIsNoMember lets a keeper in by another member than the one who invited it.
func TestAKeeperIsNoMember(t *testing.T) {
	s := kept(t)
	keeper := s.State.Keepers[s.A[5].ID]
	if keeper == nil || keeper.By != s.State.AccountOf(s.A[3].ID) || keeper.SinceIndex != s.State.Head.Index || len(s.State.Invites) != 0 {
		t.Fatalf("the keeper is %+v, with %d invites left", keeper, len(s.State.Invites))
	}
	s.CheckGroups() // the members are still the leaves
	if len(s.State.Members) != 5 || s.State.Epoch != 4 || len(s.State.Succession()) != 5 {
		t.Errorf("%d members in epoch %d, %d in the succession; a keeper changes none of that", len(s.State.Members), s.State.Epoch, len(s.State.Succession()))
	}
	s.Apply(s.Write(s.A[5], s.Draft(s.A[5], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "a member"}))), ledger.Ignored, "")
	again, err := ledger.Decode(s.State.Wire(), s.State.Group.Tree(), false)
	if err != nil || again.Hash() != s.State.Hash() {
		t.Errorf("the state with a keeper does not survive its encoding: %v", err)
	}
}

// TestWhoBecomesAKeeper has devices ask that may not.
func TestWhoBecomesAKeeper(t *testing.T) {
	for _, c := range []struct {
		name    string
		request func(s *ledgertest.Script) *wire.JoinRequest
		void    string
	}{
		{"without an invite", func(s *ledgertest.Script) *wire.JoinRequest { return keeperRequest(s, s.A[5], nil) }, ledger.VoidInvite},
		{"by an invite that was used up", func(s *ledgertest.Script) *wire.JoinRequest {
			invite := s.Invites(s.A[0], 1, 1, 1000)
			s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, ledgertest.NewAuthor(9), invite)), "")
			return keeperRequest(s, s.A[5], invite)
		}, ledger.VoidInvite},
		{"by an invite that is over", func(s *ledgertest.Script) *wire.JoinRequest {
			r := keeperRequest(s, s.A[5], s.Invites(s.A[0], 1, 1, 1000))
			s.Now += 1001
			return r
		}, ledger.VoidInvite},
		{"with a request that is over", func(s *ledgertest.Script) *wire.JoinRequest {
			invite := s.Invites(s.A[0], 1, 1, 1000)
			return s.RequestWith(s.A[5], invite, func(b *wire.JoinBody) { b.Keeper, b.NotAfterMs = true, s.Now-1 })
		}, ledger.VoidInvite},
		{"with a member's request", func(s *ledgertest.Script) *wire.JoinRequest {
			return s.Request(s.A[5], s.Invites(s.A[0], 1, 1, 1000))
		}, ledger.VoidMalformed},
		{"a member", func(s *ledgertest.Script) *wire.JoinRequest {
			return keeperRequest(s, s.A[4], s.Invites(s.A[0], 1, 1, 1000))
		}, ledger.VoidRight},
		{"a former member", func(s *ledgertest.Script) *wire.JoinRequest {
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[4]))
			return keeperRequest(s, s.A[4], s.Invites(s.A[0], 1, 1, 1000))
		}, ledger.VoidRight},
		{"a keeper", func(s *ledgertest.Script) *wire.JoinRequest {
			invite := s.Invites(s.A[0], 1, 2, 1000)
			s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, s.A[5], invite)), "")
			return keeperRequest(s, s.A[5], invite)
		}, ledger.VoidRight},
		{"one too many", func(s *ledgertest.Script) *wire.JoinRequest {
			invite := s.Invites(s.A[0], 1, 100, 1000)
			for i := range uint64(ledger.MaxKeepers) {
				s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, ledgertest.NewAuthor(20+i), invite)), "")
			}
			return keeperRequest(s, s.A[5], invite)
		}, ledger.VoidFull},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := company(t)
			s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(c.request(s)), c.void)
		})
	}
}

// TestAKeepersRequestMakesNoMember has a member add a keeper to the MLS group.
func TestAKeepersRequestMakesNoMember(t *testing.T) {
	s := company(t)
	r := s.RequestWith(s.A[5], s.Invites(s.A[0], 1, 1, 1000), func(b *wire.JoinBody) { b.Keeper = true })
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(r))
	s = kept(t)
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[5], s.Invites(s.A[0], 2, 1, 1000))))
}

// TestAnInviteForKeepersMakesNoMember has the owner of a keeper's machine use its link.
func TestAnInviteForKeepersMakesNoMember(t *testing.T) {
	s := company(t)
	key := ledgertest.KeyOf(5000)
	s.ApplyEvent(s.A[3], demes.KindInvite, wire.Marshal(&wire.Invite{
		InviteKey: key.Public().(ed25519.PublicKey), Uses: 1, NotAfterMs: s.Now + 1000, Keeper: true,
	}), "")
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[5], key)))
	again, err := ledger.Decode(s.State.Wire(), s.State.Group.Tree(), true)
	if err != nil {
		t.Fatal(err)
	}
	s.State = again // the rule survives a restart
	s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[5], key)))
	s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, s.A[5], key)), "")
}

// TestWhoTakesAKeeperOut has everybody try to. Member 3 has brought it.
func TestWhoTakesAKeeperOut(t *testing.T) {
	for by, void := range []string{"", "", "", "", ledger.VoidRight} {
		s := kept(t)
		s.ApplyEvent(s.A[by], demes.KindKeeper, removeKeeper(s.A[5]), void)
		if void != "" {
			continue
		}
		if gone := s.State.Gone[s.A[5].ID]; !gone.Keeper || gone.Index != s.State.Head.Index || len(s.State.Keepers) != 0 {
			t.Errorf("taken out by %d: %+v, and %d keepers are left", by, gone, len(s.State.Keepers))
		}
		s.ApplyEvent(s.A[by], demes.KindKeeper, removeKeeper(s.A[5]), ledger.VoidMalformed)
		s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, s.A[5], s.Invites(s.A[0], 2, 1, 1000))), "") // it may come back
	}
}

// TestAFormerKeeperHidesNothing: what a founder wrote alone is still for the first guest.
func TestAFormerKeeperHidesNothing(t *testing.T) {
	s := ledgertest.NewScript(t, 2)
	s.Starts()
	invite := s.Invites(s.A[0], 1, 2, 1000)
	s.ApplyEvent(s.A[0], demes.KindKeeper, addKeeper(keeperRequest(s, s.A[2], invite)), "")
	s.ApplyEvent(s.A[0], demes.KindKeeper, removeKeeper(s.A[2]), "")
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[1], invite)))
	if from := s.State.Members[s.A[1].ID].VisibleFrom; from != 1 {
		t.Errorf("the first guest sees what was written from %d on, want 1", from)
	}
}

// TestAMemberSaysWhereAKeeperIs: the keeper cannot, because it writes nothing.
func TestAMemberSaysWhereAKeeperIs(t *testing.T) {
	s := kept(t)
	moved := func(device []byte, addresses ...string) []byte {
		return wire.Marshal(&wire.KeeperChange{Kind: &wire.KeeperChange_NewAddresses{NewAddresses: &wire.KeeperAddresses{Device: device, Addresses: addresses}}})
	}
	many := make([]string, wire.MaxAddresses+1)
	for i := range many {
		many[i] = "/ip4/5.0.0.1/tcp/1"
	}
	keeper := s.A[5].ID
	s.ApplyEvent(s.A[4], demes.KindKeeper, moved(keeper[:], "/ip4/5.0.0.1/tcp/4001"), "")
	s.ApplyEvent(s.A[4], demes.KindKeeper, moved(keeper[:]), ledger.VoidMalformed)
	s.ApplyEvent(s.A[4], demes.KindKeeper, moved(keeper[:], many...), ledger.VoidMalformed)
	s.ApplyEvent(s.A[4], demes.KindKeeper, moved(s.A[3].ID[:], "/ip4/5.0.0.2/tcp/4001"), ledger.VoidMalformed)
	if at := s.State.Keepers[keeper].Addresses; len(at) != 1 || at[0] != "/ip4/5.0.0.1/tcp/4001" {
		t.Errorf("the keeper is at %v", at)
	}
}
