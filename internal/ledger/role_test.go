package ledger_test

import (
	"crypto/ed25519"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// company returns a live chat of the founder (0), two admins (1, 2) and two members (3, 4).
// One more author (5) is not a member.
func company(t testing.TB) *ledgertest.Script {
	s := ledgertest.NewScript(t, 5)
	s.Joins(s.A[1:5]...)
	s.GivesRole(s.A[0], s.A[1], demes.RoleAdmin, "")
	s.GivesRole(s.A[0], s.A[2], demes.RoleAdmin, "")
	s.Starts()
	return s
}

func settingsPayload(adminsInvite bool, disappearMs int64) []byte {
	return wire.Marshal(&wire.Settings{AdminsInvite: adminsInvite, DisappearAfterMs: disappearMs})
}

func revokePayload(key ed25519.PrivateKey) []byte {
	return wire.Marshal(&wire.Revoke{InviteKey: key.Public().(ed25519.PublicKey)})
}

// TestWhoMayDoWhat has each role try each action.
func TestWhoMayDoWhat(t *testing.T) {
	longtest.Only(t)
	const founder, admin, otherAdmin, member, otherMember = 0, 1, 2, 3, 4
	for _, c := range []struct {
		what string
		do   func(s *ledgertest.Script, by *ledgertest.Author, void string)
		want [5]string // by the founder, an admin, another admin, a member, another member
	}{
		{"remove the founder", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.Commits(by, void, ledgertest.Remove(s.A[founder]))
		},
			[5]string{ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"remove an admin", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.Commits(by, void, ledgertest.Remove(s.A[admin]))
		},
			[5]string{"", ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"remove a member", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.Commits(by, void, ledgertest.Remove(s.A[member]))
		},
			[5]string{"", "", "", ledger.VoidRight, ledger.VoidRight}},
		{"remove an admin that has left", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(s.A[otherAdmin], demes.KindLeave, nil, "")
			s.Commits(by, void, ledgertest.Remove(s.A[otherAdmin]))
		}, [5]string{"", "", "-", "", ""}},
		{"make a member an admin", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.GivesRole(by, s.A[member], demes.RoleAdmin, void)
		},
			[5]string{"", ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"make an admin a member", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.GivesRole(by, s.A[admin], demes.RoleMember, void)
		},
			[5]string{"", ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"make the founder a member", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.GivesRole(by, s.A[founder], demes.RoleMember, void)
		},
			[5]string{ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"make somebody founder", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.GivesRole(by, s.A[member], demes.RoleFounder, void)
		},
			[5]string{ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed}},
		{"give a stranger a role", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.GivesRole(by, s.A[5], demes.RoleAdmin, void)
		},
			[5]string{ledger.VoidMalformed, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight, ledger.VoidRight}},
		{"change the settings", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(by, demes.KindSettings, settingsPayload(true, 5), void)
		},
			[5]string{"", "", "", ledger.VoidRight, ledger.VoidRight}},
		{"have messages disappear after an impossible time", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(by, demes.KindSettings, settingsPayload(false, -1), void)
			s.ApplyEvent(by, demes.KindSettings, settingsPayload(false, ledger.MaxDisappear+1), void)
		}, [5]string{ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed, ledger.VoidMalformed}},
		{"invite", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(by, demes.KindInvite, ledgertest.InvitePayload(ledgertest.KeyOf(1), 1, s.Now+1), void)
		}, [5]string{"", "", "", "", ""}},
		{"invite where admins invite", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(s.A[admin], demes.KindSettings, settingsPayload(true, 0), "")
			s.ApplyEvent(by, demes.KindInvite, ledgertest.InvitePayload(ledgertest.KeyOf(1), 1, s.Now+1), void)
		}, [5]string{"", "", "", ledger.VoidRight, ledger.VoidRight}},
		{"revoke a member's invite", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(by, demes.KindRevoke, revokePayload(s.Invites(s.A[member], 1, 1, hour)), void)
		}, [5]string{"", "", "", "", ledger.VoidRight}},
		{"revoke an admin's invite", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(by, demes.KindRevoke, revokePayload(s.Invites(s.A[admin], 1, 1, hour)), void)
		}, [5]string{"", "", "", ledger.VoidRight, ledger.VoidRight}},
		{"let somebody in where admins invite, by an admin's invite", func(s *ledgertest.Script, by *ledgertest.Author, void string) {
			s.ApplyEvent(s.A[founder], demes.KindSettings, settingsPayload(true, 0), "")
			s.Commits(by, void, ledgertest.Add(s.Request(s.A[5], s.Invites(s.A[admin], 1, 1, hour))))
		}, [5]string{"", "", "", "", ""}},
		{"renew keys", func(s *ledgertest.Script, by *ledgertest.Author, void string) { s.Commits(by, void) }, [5]string{"", "", "", "", ""}},
	} {
		for by, void := range c.want {
			if void == "-" {
				continue
			}
			t.Run(fmt.Sprintf("%s, by author %d", c.what, by), func(t *testing.T) {
				s := company(t)
				c.do(s, s.A[by], void)
				s.CheckGroups()
			})
		}
	}
}

func TestAllDevicesOfAPersonHaveItsRole(t *testing.T) {
	s := company(t)
	admin, second := s.A[1], s.A[1].Device(51)
	s.Commits(s.A[3], "", ledgertest.Add(s.Request(second, nil)))
	if got := s.State.Members[second.ID].Role; got != demes.RoleAdmin {
		t.Fatalf("an admin's second device is %s, want admin", got)
	}
	s.Commits(second, "", ledgertest.Remove(s.A[3]))
	s.GivesRole(s.A[0], admin, demes.RoleMember, "")
	if got := s.State.Members[second.ID].Role; got != demes.RoleMember {
		t.Errorf("the second device of a former admin is %s", got)
	}
	s.Commits(second, ledger.VoidRight, ledgertest.Remove(s.A[4]))
	phone := s.A[0].Device(52)
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(phone, nil)))
	s.GivesRole(phone, s.A[4], demes.RoleAdmin, "")
	s.Commits(s.A[2], ledger.VoidRight, ledgertest.Remove(phone))
}

func TestSettingsAreKept(t *testing.T) {
	s := company(t)
	s.ApplyEvent(s.A[1], demes.KindSettings, settingsPayload(true, ledger.MaxDisappear), "")
	if want := (ledger.Settings{AdminsInvite: true, DisappearAfter: ledger.MaxDisappear}); s.State.Settings != want || trial(s).Settings != want {
		t.Errorf("settings are %+v, and %+v read back; want %+v", s.State.Settings, trial(s).Settings, want)
	}
	s.ApplyEvent(s.A[0], demes.KindSettings, nil, "")
	if s.State.Settings != (ledger.Settings{}) {
		t.Errorf("settings are %+v, want none", s.State.Settings)
	}
}

// TestDevicesOfOnePerson has people add, replace and remove their own devices.
func TestDevicesOfOnePerson(t *testing.T) {
	longtest.Only(t)
	replaces := func(s *ledgertest.Script, d, old *ledgertest.Author, invite ed25519.PrivateKey) *wire.JoinRequest {
		return s.RequestWith(d, invite, func(b *wire.JoinBody) { b.Replaces = old.ID[:] })
	}
	inLiveScript(t, mls.X25519, []scene{
		{"a second device needs no invite, and anybody may add it", func(s *ledgertest.Script) {
			s.Commits(s.A[2], "", ledgertest.Add(s.Request(s.A[1].Device(50), nil)))
		}},
		{"two at once", func(s *ledgertest.Script) {
			s.Commits(s.A[2], "", ledgertest.Add(s.Request(s.A[1].Device(50), nil)), ledgertest.Add(s.Request(s.A[1].Device(51), nil)))
		}},
		{"a second device of somebody added in the same commit needs no invite", func(s *ledgertest.Script) {
			s.Commits(s.A[0], "", ledgertest.Add(joiner(s, 3)), ledgertest.Add(s.Request(s.A[3].Device(50), nil)))
		}},
		{"a request expires", func(s *ledgertest.Script) {
			request := s.Request(s.A[1].Device(50), nil)
			s.Now += hour + 1
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(request))
		}},
		{"a ninth device is one too many", func(s *ledgertest.Script) {
			var devices []*ledgertest.Author
			for i := range uint64(ledger.MaxDevices - 1) {
				devices = append(devices, s.A[1].Device(50+i))
				s.Commits(s.A[1], "", ledgertest.Add(s.Request(devices[i], nil)))
			}
			ninth := s.A[1].Device(70)
			s.Commits(s.A[1], ledger.VoidFull, ledgertest.Add(s.Request(ninth, nil)))
			s.Commits(s.A[0], ledger.VoidFull, ledgertest.Add(s.Request(ninth, open(s))))
			s.Commits(s.A[1], "", ledgertest.Add(replaces(s, ninth, devices[0], nil))) // replacing a device does not need room
			s.Commits(s.A[1], ledger.VoidFull, ledgertest.Add(s.Request(s.A[1].Device(71), nil)))
			s.Commits(s.A[1], "", ledgertest.Remove(devices[1]))
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(s.A[1].Device(71), nil)))
		}},
		{"a device that its own person removed never comes back", func(s *ledgertest.Script) {
			second := s.A[1].Device(50)
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(second, nil)))
			s.Commits(second, "", ledgertest.Remove(s.A[1])) // the second can remove the first
			if !s.State.Gone[s.A[1].ID].Revoked {
				s.T.Error("the device is not revoked")
			}
			s.Commits(second, ledger.VoidRight, ledgertest.Add(s.Request(s.A[1], nil)))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[1], open(s))))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(replaces(s, s.A[1], second, open(s))))
		}},
		{"a device that others removed needs an invite", func(s *ledgertest.Script) {
			second := s.A[1].Device(50)
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(second, nil)))
			s.Commits(s.A[0], "", ledgertest.Remove(second))
			s.Commits(s.A[1], ledger.VoidRight, ledgertest.Add(s.Request(second, nil)))
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(second, open(s))))
		}},
		{"a device that left needs an invite", func(s *ledgertest.Script) {
			second := s.A[1].Device(50)
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(second, nil)))
			s.ApplyEvent(second, demes.KindLeave, nil, "")
			s.Commits(s.A[0], "", ledgertest.Remove(second))
			s.Commits(s.A[1], ledger.VoidRight, ledgertest.Add(s.Request(second, nil)))
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(second, open(s))))
		}},
		{"a new device replaces an old one", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 5, hour)
			second := s.A[1].Device(50)
			s.Commits(s.A[2], "", ledgertest.Add(replaces(s, second, s.A[1], nil)))
			if s.State.Members[s.A[1].ID] != nil || !s.State.Gone[s.A[1].ID].Revoked || s.State.Members[second.ID] == nil {
				s.T.Error("the new device did not replace the old one")
			}
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[3], key))) // its invites went with it
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[1], open(s))))
		}},
		{"a new device replaces the founder's", func(s *ledgertest.Script) {
			second := s.A[0].Device(50)
			s.Commits(s.A[1], "", ledgertest.Add(replaces(s, second, s.A[0], nil)))
			if s.State.Founder != second.ID || s.State.Members[second.ID].Role != demes.RoleFounder {
				s.T.Errorf("the founder is %s, a %s; want the new device", s.State.Founder.Short(), s.State.Members[second.ID].Role)
			}
			s.A[0] = second // for CheckGroups and the last commit
		}},
		{"a second device removes the founder's", func(s *ledgertest.Script) {
			second := s.A[0].Device(50)
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(second, nil)))
			s.Commits(second, "", ledgertest.Remove(s.A[0]))
			if s.State.Founder != second.ID {
				s.T.Errorf("the founder is %s, want the second device", s.State.Founder.Short())
			}
			s.A[0] = second
		}},
		{"nobody replaces another person's device", func(s *ledgertest.Script) {
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(replaces(s, s.A[3], s.A[1], open(s))))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(replaces(s, s.A[1].Device(50), s.A[2], nil)))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(replaces(s, s.A[1].Device(50), s.A[3], nil)))
		}},
		{"no device can be replaced twice", func(s *ledgertest.Script) {
			p := s.PlanCommit(s.A[0], ledgertest.Add(replaces(s, s.A[1].Device(50), s.A[1], nil)), ledgertest.Add(replaces(s, s.A[1].Device(51), s.A[1], nil)))
			p.Order.Remove = p.Order.Remove[:1]
			s.Submit(p, ledger.VoidRight)
		}},
		{"a replacement that does not remove the old device", func(s *ledgertest.Script) {
			p := s.PlanCommit(s.A[0], ledgertest.Add(replaces(s, s.A[1].Device(50), s.A[1], nil)))
			p.Order.Remove = nil
			s.Submit(p, ledger.VoidKeys)
		}},
		{"a replacement that removes another device", func(s *ledgertest.Script) {
			p := s.PlanCommit(s.A[0], ledgertest.Add(replaces(s, s.A[1].Device(50), s.A[1], nil)))
			p.Order.Remove = nil
			s.PlanRemoval(p, s.A[2].ID)
			s.Submit(p, ledger.VoidKeys)
		}},
		{"a member cannot join again", func(s *ledgertest.Script) {
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[1], open(s))), ledgertest.Remove(s.A[2]))
		}},
	})
}

// TestWhoWasRemovedNeedsAnInvite is about people without another device in the chat.
func TestWhoWasRemovedNeedsAnInvite(t *testing.T) {
	inLiveScript(t, mls.X25519, []scene{
		{"who was removed", func(s *ledgertest.Script) {
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[1], nil)))
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[1], open(s))))
		}},
		{"an admin who was removed comes back as a member", func(s *ledgertest.Script) {
			s.GivesRole(s.A[0], s.A[1], demes.RoleAdmin, "")
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
			s.Commits(s.A[2], "", ledgertest.Add(s.Request(s.A[1], open(s))))
			if got := s.State.Members[s.A[1].ID].Role; got != demes.RoleMember {
				s.T.Errorf("came back as %s", got)
			}
		}},
	})
}

// TestHistoryIsSharedByTheInvite checks that an invite decides who can see earlier
// messages.
func TestHistoryIsSharedByTheInvite(t *testing.T) {
	s := company(t)
	shares, hides := ledgertest.KeyOf(1), ledgertest.KeyOf(2)
	for key, history := range map[*ed25519.PrivateKey]bool{&shares: true, &hides: false} {
		s.ApplyEvent(s.A[0], demes.KindInvite, wire.Marshal(&wire.Invite{
			InviteKey: key.Public().(ed25519.PublicKey), Uses: 1, NotAfterMs: s.Now + hour, History: history,
		}), "")
	}
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[5], shares)))
	other := ledgertest.NewAuthor(60)
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(other, hides)))
	read := trial(s)
	if !s.State.Members[s.A[5].ID].History || s.State.Members[other.ID].History || !read.Members[s.A[5].ID].History || read.Members[other.ID].History {
		t.Error("the new members may not see what their invites say")
	}
}
