package modeltest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// replacementRounds is how often people open DeMes unasked until all their chats have a new server. It can wake nobody
// before, and the member who asks it into a chat takes turns with the voter.
const replacementRounds = 3

// maxReplacementTurns bounds the rounds in which a chat says that its server is not added yet. A member who is behind
// needs one to catch up, and a removal that it has missed cancels its first invite.
const maxReplacementTurns = 4

// restartServerEmpty starts a new server at the name of the old one, whose disk is lost. It returns a setup link.
func (f *familyWorld) restartServerEmpty() string {
	f.tracef("the server's disk is lost")
	f.server.stop()
	f.server.device = f.addDevice(f.operator)
	f.server.start()
	return f.setupLink()
}

// replaceServer has a member use the setup link of a new server. All present people then come by themselves.
func (f *familyWorld) replaceServer(by *phone) {
	link := f.restartServerEmpty()
	f.home = f.chat
	f.visit(by, func() {
		if successor := by.view().Successor; successor != "" { // a group that has started anew refuses the link
			f.home = f.chatID(demes.ChatView{ID: successor}, nil)
		}
		f.must(by.ServerRequests().Add(ctx, f.home, link))
	})
	turns := 0
	for ; turns < maxReplacementTurns && by.lastChats[f.home].ServerRequest != nil; turns++ {
		f.visitInRounds(1)
	}
	f.visitInRounds(max(1, replacementRounds-turns))
	if f.home != f.chat { // the other chats follow once people have agreed to the new home chat's server
		f.visitInRounds(replacementRounds)
	}
}

// isAtHome reports whether a phone has accepted the home chat. The server takes no new chats from others.
func (f *familyWorld) isAtHome(p *phone) bool {
	chat := p.lastChats[f.home]
	return f.home == f.chat || chat.Phase == demes.PhaseLive && chat.Request == nil
}

func (f *familyWorld) visitInRounds(rounds int) {
	for range rounds {
		for _, p := range f.present() {
			f.pass(time.Minute)
			f.visit(p, func() { f.pass(phoneVisit) })
		}
	}
}

// beginReplacement is finished when the new server has woken the readers of a message.
func (f *familyWorld) beginReplacement(by *phone) undertaking {
	f.replaceServer(by)
	return f.beginMessage(by)
}

// serversIn returns the keepers that a chat shows as its servers.
func serversIn(chat demes.ChatView) (keepers []string) {
	for _, m := range chat.Members {
		if m.Server != nil && m.Server.InUse {
			keepers = append(keepers, m.Device)
		}
	}
	return keepers
}

// requireServer checks that some phones have last shown the running server as a chat's only one.
func (f *familyWorld) requireServer(id demes.ChatID, phones ...*phone) {
	f.t.Helper()
	for _, p := range phones {
		chat := p.lastChats[id]
		if !slices.Equal(serversIn(chat), []string{f.server.id.String()}) || chat.ServerRequest != nil || chat.ServerOffer != nil {
			f.fatalf("%s shows the servers %.8s in %q, the request %+v and the offer %+v", p.name, serversIn(chat), chat.Title, chat.ServerRequest, chat.ServerOffer)
		}
	}
}

// loseAdmins leaves the group without an admin who comes. Cy continues it without Ben's vote.
func (f *familyWorld) loseAdmins(ben, ana, cy *phone) {
	ben.isLost, ana.isLost = true, true
	f.visit(cy, func() {
		f.pass(time.Minute)
		f.must(cy.ContinueChat(ctx, f.chat, []demes.DeviceID{ben.id}))
		f.pass(time.Minute)
	})
	f.visitInRounds(2)
}

// Only Ben's new phone knows the box that has followed Cy's removal. Ana and Di know neither, but hear from each other.
func TestMembersWhoAreEquallyBehindFollowTheVotersNewPhone(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.visit(ana, func() { f.remove(ana.visitor, cy.visitor) })
		f.followPushes()
		f.pass(noteLife)
		newBen, _ := f.moveToNewPhone(ben)
		f.pass(2 * day)
		f.finish(f.beginReplacement(ana))
		f.requireServer(f.chat, newBen, ana, di)
		if line := ana.lastChats[f.chat].Generation; line != 0 {
			f.fatalf("Ana has continued in line %d, although Ben's new phone has the vote", line)
		}
	})
}

// Cy and Di have heard from Ben's old phone this week. His later letters, which lead to the new phones, are lost.
func TestMembersWhoMissedTwoMovesCatchUpAtANewServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		newBen, _ := f.moveToNewPhone(ben)
		f.moveToNewPhone(ana)
		f.followPushes()
		f.pass(3 * day)
		f.finish(f.beginReplacement(di))
		f.requireServer(f.chat, newBen, cy, di)
	})
}

func TestAMemberReplacesALostServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.loseAdmins(ben, ana, cy)
		f.replaceServer(di)
		f.requireServer(f.chat, cy, di)
		f.requireVisits(1, f.beginMessage(di))
	})
}

// Only the new phone has the entries that add it, and that give it the vote.
func TestAReplacementFollowsAMoveOfWhichNobodyHasHeard(t *testing.T) {
	longtest.Only(t)
	for name, by := range map[string]int{"by another member": 3, "by the new phone": 4} {
		t.Run(name, func(t *testing.T) {
			familyScene(t, func(f *familyWorld, ben, _, _, _ *phone) {
				f.finish(f.beginMove(ben))
				f.pass(2 * day)
				f.finish(f.beginReplacement(f.phones[by]))
				for _, p := range f.present() {
					if chat := p.lastChats[f.chat]; chat.Generation != 0 || !votesIn(chat, ben.owner) {
						f.fatalf("%s has continued the chat without Ben", p.name)
					}
				}
			})
		})
	}
}

// The old chat as a home chat would let the left-out bring chats again.
func TestAReplacementGoesToTheGroupThatHasStartedAnew(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		c := f.startAnew(di, func() *phone { return ana })
		f.finish(c.undertaking)
		link := f.restartServerEmpty()
		f.visit(di, func() {
			if err := di.ServerRequests().Add(ctx, f.chat, link); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
				f.fatalf("the old chat answers the setup link with %v", err)
			}
			f.must(di.ServerRequests().Add(ctx, c.chat, link))
		})
		f.visitInRounds(replacementRounds)
		f.requireServer(c.chat, ben, cy, di)
	})
}

func TestOtherChatsFollowTheReplacementOfAGroupThatHasStartedAnew(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		private := f.writeTo(cy, "", di)
		f.finish(private.undertaking)
		f.finish(f.startAnew(di, func() *phone { return ana }).undertaking)
		f.replaceServer(di)
		f.requireServer(private.chat, cy, di)
		f.requireServer(f.chat, ben, ana, cy, di)
	})
}

func TestAChatFollowsAReplacementAsSoonAsItsUserAgrees(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, ana, cy, di *phone) {
		private, fresh := f.writeTo(di, "", cy), f.startAnew(di, func() *phone { return ana })
		f.finish(private.undertaking, fresh.undertaking)
		link := f.restartServerEmpty()
		f.visit(di, func() {
			f.must(di.ServerRequests().Add(ctx, fresh.chat, link))
			f.pass(time.Minute)
			f.must(di.ServerRequests().Answer(fresh.chat, true))
			f.pass(time.Minute)
		})
		f.requireServer(private.chat, di)
	})
}

func TestAWaitingReplacementIsNoInviteLink(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, _ *phone) {
		link := f.restartServerEmpty()
		f.visit(cy, func() {
			f.must(cy.ServerRequests().Add(ctx, f.chat, link))
			f.pass(phoneVisit)
			if v := cy.view(); v.ServerRequest == nil || v.StatusCause() == demes.StatusInvite {
				f.fatalf("Cy has the request %+v, and the status %+v", v.ServerRequest, v.Status)
			}
		})
	})
}

func TestAMemberReplacesALostServerAndALostVoter(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		ben.isLost, ana.isLost = true, true
		link := f.restartServerEmpty()
		f.visit(cy, func() {
			f.must(cy.ServerRequests().Add(ctx, f.chat, link))
			f.pass(time.Minute)
			f.must(cy.ContinueChat(ctx, f.chat, []demes.DeviceID{ben.id}))
			f.pass(time.Minute)
		})
		f.visitInRounds(replacementRounds)
		f.requireServer(f.chat, cy, di)
		f.requireVisits(1, f.beginMessage(di))
	})
}

// The third server leaves two lost ones in the list, and a link has room for two keepers.
func TestAReplacementWakesGuestsAndNewChats(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.loseAdmins(ben, ana, cy)
		f.replaceServer(di)
		f.replaceServer(cy)
		f.finish(f.beginJoin(di))
		guest := f.phones[len(f.phones)-1]
		f.finish(f.beginMessage(cy))
		f.requireServer(f.chat, cy, di, guest)
		c := f.writeTo(di, "", cy)
		f.finish(c.undertaking)
		f.requireServer(c.chat, cy, di)
	})
}

func TestOtherChatsFollowAReplacementWithoutTheirAdmin(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		group, private := f.writeTo(ana, "Geese", cy, di), f.writeTo(cy, "", di)
		f.finish(group.undertaking, private.undertaking)
		f.visit(di, func() { f.must(errors.Join(di.AcceptChat(ctx, group.chat), di.AcceptChat(ctx, private.chat))) })
		f.loseAdmins(ben, ana, cy)
		f.visit(cy, func() {
			f.pass(time.Minute)
			f.must(cy.ContinueChat(ctx, group.chat, []demes.DeviceID{ana.id}))
			f.pass(time.Minute)
		})
		f.visitInRounds(2)
		f.visit(di, func() { f.must(di.JoinThem(ctx, group.chat)); f.pass(phoneVisit) })
		f.replaceServer(di)
		for _, chat := range []demes.ChatID{group.chat, private.chat} {
			f.requireServer(chat, cy, di)
			var text *item
			f.visit(cy, func() { text = f.write(cy.visitor, chat, 20) })
			f.requireVisits(1, f.reaches(&text, di))
		}
	})
}

func TestAnAdminWhoReturnsRenewsThePassOfAReplacement(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		lost := f.server.id
		f.loseAdmins(ben, ana, cy)
		var before, after string
		f.replaceServer(di)
		f.visit(cy, func() { before = f.relayOf(cy.device) })
		ana.isLost = false
		f.visitInRounds(2)
		f.requireServer(f.chat, ana, cy, di)
		f.requireVisits(2, f.beginMessage(di))
		f.visit(ana, func() { f.must(ana.RemoveMember(ctx, f.chat, lost)) })
		f.visitInRounds(2)
		f.visit(cy, func() { after = f.relayOf(cy.device) })
		isListed := slices.ContainsFunc(cy.lastChats[f.chat].Members, func(m demes.MemberView) bool { return m.Device == lost.String() })
		if before == after || isListed {
			f.fatalf("the relay was %s and is %s; the lost server is listed: %t", before, after, isListed)
		}
		f.requireVisits(2, f.beginMessage(di))
	})
}

// startOtherServer starts a second server, to which no name leads. It returns a setup link.
func (f *familyWorld) startOtherServer(name string) (*ownServer, string) {
	other := &ownServer{device: f.addDevice(&person{name: "Other"}), otherName: name}
	other.start()
	f.t.Cleanup(other.stop)
	link, _, err := other.SetupLink(ctx)
	f.must(err)
	return other, link
}

// requireRefusal checks that a member cannot add a server, and that the attempt leaves nothing behind.
func (f *familyWorld) requireRefusal(p *phone, link string) {
	f.t.Helper()
	f.visit(p, func() {
		err := p.ServerRequests().Add(ctx, f.chat, link)
		open, _ := p.Invites(ctx, f.chat)
		invitesKeeper := slices.ContainsFunc(open, func(i demes.OpenInviteView) bool { return i.Keeper })
		if !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) || invitesKeeper || p.view().ServerRequest != nil {
			f.fatalf("%s gets %v, with the invites %+v", p.name, err, open)
		}
	})
}

func TestAMemberCannotMoveAChatToAnotherOrigin(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, _ *phone) {
		f.restartServerEmpty()
		_, link := f.startOtherServer("other.example")
		f.requireRefusal(cy, link)
	})
}

func TestOnlyWhoMayInviteReplacesAServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, _ *phone) {
		f.visit(ben, func() { f.must(ben.SetSettings(ctx, f.chat, demes.SettingsChange{AdminsInvite: new(true)})) })
		f.visit(cy, nil)
		f.requireRefusal(cy, f.restartServerEmpty())
	})
}

// The other keeper claims the server's name, and stays linked while that is down.
// addNamesake has a member add a second server that was started with the family's name.
func (f *familyWorld) addNamesake(by *phone) *ownServer {
	other, _ := f.startOtherServer(serverName)
	f.visit(by, func() {
		invite, _, err := by.InviteKeeper(ctx, f.chat)
		f.must(err)
		_, err = other.Join(ctx, invite, "", "")
		f.must(err)
		f.pass(time.Minute)
	})
	f.visitInRounds(2)
	return other
}

func (f *familyWorld) requireShownServer(p *phone, want *ownServer) {
	f.t.Helper()
	f.visit(p, nil)
	if shown := serversIn(p.lastChats[f.chat]); !slices.Equal(shown, []string{want.id.String()}) {
		f.fatalf("%s shows the servers %.8s, want %s", p.name, shown, want.id.Short())
	}
}

func TestAKeeperThatOnlyClaimsTheNameIsNoServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		relays := func() (urls []string) {
			f.visit(ben, func() {
				v, err := ben.Mailbox(ctx, f.chat)
				f.must(err)
				for _, relay := range v.Relays {
					urls = append(urls, relay.URL)
				}
			})
			return urls
		}
		before := relays()
		other := f.addNamesake(cy)
		f.requireShownServer(ben, f.server)
		if after := relays(); !slices.Equal(after, before) {
			f.fatalf("the admin's device has moved the mailbox from %q to %q", before, after)
		}
		isUnproved := func(m demes.MemberView) bool { return m.Device == other.id.String() && m.UnprovedOrigin != "" }
		f.visit(cy, func() {
			f.pass(time.Minute)
			if members := cy.view().Members; !slices.ContainsFunc(members, isUnproved) {
				f.fatalf("Cy is not told that the name leads elsewhere: %+v", members)
			}
		})
		f.server.stop()
		f.requireShownServer(cy, f.server)
		f.server.start()
		f.requireVisits(3, f.beginMessage(di)) // one for each reader
	})
}

func TestTheServerIsWhereTheNameLeads(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.loseAdmins(ben, ana, cy)
		first, second := f.server, f.addNamesake(cy)
		for _, now := range []*ownServer{second, first} { // both keep running
			f.server = now
			f.visitInRounds(2)
			f.requireShownServer(cy, now)
			f.requireVisits(1, f.beginMessage(di))
			f.requireVisits(1, f.beginMessage(cy))
		}
	})
}
