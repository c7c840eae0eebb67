package node_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/wire"
)

// blind is a transport that finds no members by itself: it has only the addresses that it is told.
type blind struct{ node.Transport }

func (blind) FindMembers(context.Context, ed25519.PublicKey, func(*wire.Contact)) {}

func elsewhere(c *node.Config) {
	open := c.OpenTransport
	c.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
		transport, err := open(key, handler)
		return blind{transport}, err
	}
}

// firstLink is a chat whose first link was made before Ben and Cy joined by it. With a keeper, that came first.
type firstLink struct {
	*nodetest.World
	chat                 demes.ChatID
	link                 string
	ana, ben, cy, keeper *nodetest.Person
}

func newFirstLink(t *testing.T, withKeeper bool) (f firstLink) {
	f.World = nodetest.ForTest(t)
	f.ana, f.ben, f.cy = f.Add("Ana"), f.Add("Ben"), f.Add("Cy")
	f.chat = f.Group("Ducks", f.ana)
	if withKeeper {
		link, _, err := f.ana.InviteKeeper(t.Context(), f.chat)
		if err != nil {
			t.Fatal(err)
		}
		f.keeper = f.Add("Box", func(c *node.Config) { c.Keeper = true })
		f.keeper.Enter(link)
	}
	f.link = f.ana.Link(f.chat)
	f.ben.Enter(f.link)
	f.cy.Enter(f.link)
	f.Ready(f.chat, f.ana, f.ben, f.cy)
	time.Sleep(5 * time.Second)
	return f
}

func TestALinkWorksThroughMembersWhoCameLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFirstLink(t, false)
		f.ana.Stop()
		dee := f.Add("Dee")
		dee.Enter(f.link)
		f.Settle(f.chat, dee.Say(f.chat, "hello"), f.ben, f.cy, dee)
	})
}

func TestAKeeperTellsAGuestWhereTheMembersAre(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		f := newFirstLink(t, true)
		for _, p := range []*nodetest.Person{f.ana, f.ben, f.cy} {
			p.Kill()
		}
		dee := follow(t, f.World, f.Add("Dee", elsewhere), f.link)
		if v := dee.after(5 * time.Minute); v.Waits != "1 of Ana, Ben, Cy" && v.Waits != "1 of Ana, Cy, Ben" || !v.Unanswered {
			t.Errorf("with only the keeper online, the join is %+v", v)
		}
		f.keeper.Kill()
		dee.restart()
		f.ben.Start()
		f.cy.Start()
		dee.after(time.Minute)
		dee.reaches(demes.JoinJoined)
	})
}

// The keeper of an earlier release refuses everybody.
func TestTheRefusalOfAKeeperEndsNoJoin(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		link, alice, bob := w.pair()
		parsed, _ := wire.GetLink(link)
		alice.say(silence)
		bob.say(answering(wire.JoinAnswer_REFUSED, ""))
		join := w.add("Dan").following(change(parsed, func(l *wire.Link) { l.Contacts[1].Keeper = true }))
		wantJoin(t, "after ten minutes", join(10*time.Minute), demes.JoinConnecting, "Waiting for Alice.")
		alice.say(nil)
		wantJoin(t, "Alice is back", join(time.Minute), demes.JoinJoined, "")
	})
}

func TestOnlyAValidInviteLearnsWhereTheMembersAre(t *testing.T) {
	longtest.OrRace(t)
	for name, spoil := range map[string]func(*testing.T, firstLink) (*nodetest.Person, string){
		"a wrong secret": func(t *testing.T, f firstLink) (*nodetest.Person, string) {
			parsed, _ := wire.GetLink(f.link)
			return f.Add("Dee"), change(parsed, func(l *wire.Link) { l.Secret[0] ^= 1 })
		},
		"a cancelled link": func(t *testing.T, f firstLink) (*nodetest.Person, string) {
			if err := f.ana.CancelInvite(t.Context(), f.chat, f.ana.InviteID(f.link)); err != nil {
				t.Fatal(err)
			}
			return f.Add("Dee"), f.link
		},
		"a removed person": func(t *testing.T, f firstLink) (*nodetest.Person, string) {
			if err := f.ana.RemoveMember(t.Context(), f.chat, f.cy.DeviceID); err != nil {
				t.Fatal(err)
			}
			return f.cy, f.link
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFirstLink(t, true)
				p, link := spoil(t, f)
				time.Sleep(30 * time.Second)
				f.ana.Kill()
				v := follow(t, f.World, p, link).after(10 * time.Minute)
				asked := func(p *nodetest.Person) bool {
					return slices.ContainsFunc(v.Tried, func(a demes.Attempt) bool { return a.Address == p.DeviceID.String() })
				}
				if v.State == demes.JoinJoined || v.Waits != "Ana" || asked(f.ben) || !asked(f.keeper) {
					t.Errorf("the join is %+v", v)
				}
			})
		})
	}
}

func TestALinkThatIsShownAgainNamesTodaysMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFirstLink(t, false)
		again, _, err := f.ana.InviteAgain(t.Context(), f.chat, f.link)
		if open, _ := f.ana.Invites(t.Context(), f.chat); err != nil || len(open) != 1 || f.ana.InviteID(again) != open[0].ID {
			t.Fatalf("shown again: %v, and the invites are %+v", err, open)
		}
		unknown := &demes.Error{Code: demes.CodeUnknownInvite}
		if _, _, err := f.ben.InviteAgain(t.Context(), f.chat, f.link); !errors.Is(err, unknown) {
			t.Errorf("Ben shows Ana's link as his own: %v", err)
		}
		f.ana.Stop()
		f.Add("Dee", elsewhere).Enter(again)

		f.ana.Start()
		if err := f.ana.CancelInvite(t.Context(), f.chat, f.ana.InviteID(again)); err != nil {
			t.Fatal(err)
		}
		if _, _, err := f.ana.InviteAgain(t.Context(), f.chat, f.link); !errors.Is(err, unknown) {
			t.Errorf("a cancelled link is shown again: %v", err)
		}
	})
}
