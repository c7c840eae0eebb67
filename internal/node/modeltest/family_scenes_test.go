package modeltest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// familyScene plays a story in a new family. Ben has the only vote, and Ana is an admin.
func familyScene(t *testing.T, story func(f *familyWorld, ben, ana, cy, di *phone)) {
	reportDense(t, playFamily(t, 0, byPushOnly, func(f *familyWorld) { story(f, f.phones[0], f.phones[1], f.phones[2], f.phones[3]) }))
}

func (f *familyWorld) writeTo(author *phone, title string, readers ...*phone) *conversation {
	return f.beginChat(author, title, func() []*phone { return readers })
}

// requireVisits finishes something, and checks how many visits follow the one that has begun it.
func (f *familyWorld) requireVisits(want int, begun undertaking) {
	f.t.Helper()
	before := f.visits
	if f.finish(begun) && f.visits-before != want {
		f.fatalf("it takes %d further visits, want %d", f.visits-before, want)
	}
}

// requireSilence checks that nobody gets a push.
func (f *familyWorld) requireSilence(why string) {
	f.t.Helper()
	if p := f.awaitVisit(); p != nil {
		f.fatalf("%s is woken by %s", p.name, why)
	}
}

// requireInvited checks what the author of a first message was told.
func (f *familyWorld) requireInvited(author *phone, c *conversation, comeBack bool) {
	f.t.Helper()
	chat := author.lastChats[c.chat]
	people := slices.DeleteFunc(slices.Clone(chat.Members), func(m demes.MemberView) bool { return m.Keeper })
	if chat.StatusCause() != demes.StatusInvited || chat.Status.ComeBack != comeBack || len(people) != 1 || len(chat.Invited) == 0 {
		f.fatalf("%s is told %+v, with %d members and %d invited", author.name, chat.Status, len(people), len(chat.Invited))
	}
}

func TestAFirstMessageIsReadAndAnsweredAtOneVisit(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		c := f.writeTo(cy, "", di)
		f.requireInvited(cy, c, false)
		f.requireVisits(2, c.undertaking)
	})
}

func TestAGroupOfClosedPhonesHasItsTitleAndItsAdmin(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, ana, cy, di *phone) {
		c := f.writeTo(cy, "Geese", di, ana)
		f.requireInvited(cy, c, false)
		f.requireVisits(3, c.undertaking)
		f.visit(di, func() {
			if title := di.chats()[c.chat].Title; title != "Geese" || di.Retitle(ctx, c.chat, "Swans") == nil {
				f.fatalf("Di sees the title %q, or may change it", title)
			}
		})
	})
}

func TestAPrekeyServesSeveralAuthorsWhileItsPhoneIsClosed(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		var all []undertaking
		for _, author := range []*phone{ben, ana, cy} {
			c := f.writeTo(author, "", di)
			f.requireInvited(author, c, false)
			all = append(all, f.reaches(&c.text, di))
		}
		f.visit(di, nil)
		if _, lacking := allOf(all...)(); lacking != "" {
			f.fatalf("after one visit, Di lacks %s", lacking)
		}
	})
}

func TestARequestNotifiesOnceAndOnlyOfAMessage(t *testing.T) {
	longtest.Only(t)
	for name, looksFirst := range map[string]bool{"an unseen chat": false, "a chat that was seen empty": true} {
		t.Run(name, func(t *testing.T) {
			familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
				var chat demes.ChatID
				var text *item
				f.visit(cy, func() { chat = f.chatID(cy.Message(ctx, "", []demes.AccountID{di.owner.account})); f.pass(phoneVisit) })
				f.requireSilence("an empty chat")
				if looksFirst {
					f.visit(di, nil)
				}
				f.visit(cy, func() { text = f.write(cy.visitor, chat, 20) })
				f.requireVisits(1, f.reaches(&text, di))
				f.visit(cy, func() { f.write(cy.visitor, chat, 20) })
				f.requireSilence("the second message of a request")
				f.visit(di, func() { f.must(di.AcceptChat(ctx, chat)) })
				f.visit(cy, func() { text = f.write(cy.visitor, chat, 20) })
				f.requireVisits(1, f.reaches(&text, di))
			})
		})
	}
}

func TestARequestNotifiesNobodyOnceItsAuthorIsAStranger(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, ana, cy, di *phone) {
		var chat demes.ChatID
		f.visit(cy, func() { chat = f.chatID(cy.Message(ctx, "", []demes.AccountID{di.owner.account})); f.pass(phoneVisit) })
		f.visit(di, nil)
		f.visit(ana, func() { f.remove(ana.visitor, cy.visitor) })
		f.followPushes()
		f.visit(di, nil)
		f.visit(cy, func() { f.write(cy.visitor, chat, 20) })
		f.requireSilence("a stranger")
	})
}

func TestAMutedHomeChatStillCarriesAnInvitation(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		f.visit(di, func() {
			_, err := di.SetDesk(ctx, f.chat, demes.DeskChange{Notify: new(demes.NotifyNone)})
			f.must(err)
		})
		c := f.writeTo(cy, "", di)
		f.requireInvited(cy, c, false)
		f.requireVisits(2, c.undertaking)
	})
}

func TestABlockedAuthorWakesNobodyAndSeesTheUsualSign(t *testing.T) {
	longtest.Only(t)
	for name, pause := range map[string]time.Duration{"blocked after its prekey was made": 0, "blocked before": 100 * day} {
		t.Run(name, func(t *testing.T) {
			familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
				f.visit(di, func() { f.must(di.SetBlocked(ctx, cy.owner.account, true)) })
				f.pass(pause)
				f.visit(cy, nil)
				f.visit(di, nil)
				c := f.writeTo(cy, "", di)
				f.requireInvited(cy, c, false)
				f.requireSilence("a blocked person")
				f.visit(di, nil)
				f.visit(cy, func() {
					changes, err := cy.Changes(ctx, c.chat)
					f.must(err)
					if slices.ContainsFunc(changes, func(c demes.ChangeView) bool { return c.Kind == demes.ChangeJoined }) {
						f.fatalf("Cy reads that Di has joined")
					}
				})
				f.requireInvited(cy, c, false)
				if len(di.lastChats) != 1 {
					f.fatalf("Di has the chat of a blocked person")
				}
			})
		})
	}
}

func TestACancelledInvitationRemovesWhoWasAdmittedInAdvance(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, ana, cy, di *phone) {
		c := f.writeTo(cy, "Geese", ana, di)
		f.visit(cy, func() {
			open, err := cy.Invites(ctx, c.chat)
			f.must(err)
			for _, invite := range open {
				if invite.For == di.owner.name {
					f.must(cy.CancelInvite(ctx, c.chat, invite.ID))
				}
			}
			f.pass(phoneVisit)
		})
		f.visit(ana, nil)
		if group := ana.lastChats[c.chat]; !ana.isListedIn(group) || di.isListedIn(group) {
			f.fatalf("the group has the members %+v", group.Members)
		}
	})
}

func TestBothDevicesOfAReaderAreAdmittedByTheirPrekeys(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		f.finish(f.beginDevice(di))
		tablet := f.phones[len(f.phones)-1]
		f.visit(cy, nil)
		f.visit(tablet, nil)
		c := f.writeTo(cy, "", di)
		f.requireInvited(cy, c, false)
		tablet.isLost = true // it lies in a drawer while Di answers
		f.finish(c.undertaking)
		tablet.isLost, tablet.pushes = false, 0
		var text *item
		f.visit(cy, func() { text = f.write(cy.visitor, c.chat, 20) })
		f.requireVisits(2, allOf(f.reaches(&c.text, tablet), f.reaches(&text, di, tablet)))
	})
}

func TestCrossedInvitationsGiveTwoChatsThatBothWork(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		there := f.writeTo(cy, "", di)
		di.offline.Store(true)
		di.start()
		f.pass(time.Second)
		back := f.chatID(di.Message(ctx, "", []demes.AccountID{cy.owner.account}))
		text := f.write(di.visitor, back, 20)
		f.finish(there.undertaking, f.reaches(&text, cy))
	})
}

// From about 15 devices on, a welcome is cut into several notes.
func TestEachGuestOfALargeFamilyIsWoken(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, _, _ *phone) {
		for len(f.phones) < len(residentNames) {
			if !f.finish(f.beginJoin(ben)) {
				return
			}
		}
	})
}

func TestAGuestIsToldOfARefusal(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, _ *phone) {
		link := f.makeLink(cy)
		first, second := f.openLink(link, f.newPerson(), byPushOnly), f.openLink(link, f.newPerson(), byPushOnly)
		f.finish(f.enters(first))
		second.start()
		if len(second.FailedJoins(ctx)) != 1 {
			f.fatalf("the second guest of a link with one use has not read a refusal")
		}
	})
}

// The invitation is encrypted to Di's old key. The server tells her of the new one before she has read the mailbox.
func TestAnInvitationCrossesItsReadersKeyRenewal(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		epoch := di.lastChats[f.chat].Epoch
		f.pass(week + day)
		f.visit(di, func() { f.pass(15 * time.Minute) })
		c := f.writeTo(cy, "", di)
		f.visit(ben, func() { f.pass(phoneVisit) })
		if ben.lastChats[f.chat].Epoch == epoch {
			f.fatalf("Di's keys are not renewed")
		}
		di.relayDelay.Store(int64(time.Second))
		f.finish(c.undertaking)
	})
}

func TestALinkAfterItsMakersPendingCommitWakesTheVoter(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, _ *phone) {
		f.pass(week + day)
		f.visit(cy, func() { f.pass(15 * time.Minute) }) // it renews its keys
		f.finish(f.beginJoin(cy))
	})
}

func TestAVoterWhoLeavesTooSoonIsWokenOnceMore(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, _ *phone) {
		join := f.beginJoin(cy)
		f.takePushes()
		ben.relayDelay.Store(int64(time.Minute))
		f.visit(ben, func() {})
		ben.relayDelay.Store(0)
		f.finish(join)
	})
}

func TestARevocationWakesTheVoter(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, _, di *phone) {
		f.finish(f.beginReturn(di))
		if di.isListedIn(ben.lastChats[f.chat]) {
			f.fatalf("the lost phone is still a member")
		}
	})
}

// The letters about the new line have expired, so only the server can tell of it.
func TestWhoMissedTheVotersReturnFollowsTheServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		cy.isLost, di.isLost = true, true // so that Ana makes the link
		f.finish(f.beginReturn(ben))
		cy.isLost, di.isLost = false, false
		f.pass(noteLife + 2*day)
		f.finish(f.beginMessage(cy))
	})
}

// Cy's new phone continues the chat without Ben's lost one. Ana has missed Cy's return, and the letters about it have
// expired. So she knows nobody in the new line but the server.
func TestWhoMissedTheJoinOfTheNewVoterFollowsTheServer(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		ana.isLost, di.isLost = true, true // they lie in a drawer
		newCy, back := f.returnByWords(cy, f.storeAccountFile(cy))
		f.finish(back)
		words := f.storeAccountFile(ben)
		f.pass(noteLife + week)
		_, back = f.returnByWords(ben, words)
		f.finish(back)
		ana.isLost = false
		f.finish(f.beginMessage(newCy))
		if got, want := ana.lastChats[f.chat].Generation, newCy.lastChats[f.chat].Generation; got != want {
			f.fatalf("Ana is in line %d, and Cy in line %d", got, want)
		}
	})
}

// Until its server is in, a new chat uses the mailbox of the home chat. A welcome that is posted there is not found.
func TestAChatThatIsBegunRightAtTheStart(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		f.open(cy.visitor)
		f.pass(6 * delayMs * time.Millisecond)
		text := f.write(cy.visitor, f.chatID(cy.Message(ctx, "", []demes.AccountID{di.owner.account})), 20)
		f.visit(cy, nil)
		f.requireVisits(1, f.reaches(&text, di))
	})
}

func TestAnOfferNamesAServerThatIsAddedAfterIt(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		ben.isLost, ana.isLost = true, true
		f.expirePrekeyOf(di)
		c := f.beginChat(cy, "", func() []*phone {
			cy.hide()
			f.pass(time.Minute)
			time.AfterFunc(3*time.Second, func() { cy.setOffline(false) })
			return []*phone{di}
		})
		f.requireVisits(4, c.undertaking)
	})
}

func TestAFirstMessageDoesNotWaitForTheHomeChatsRateLimit(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		f.beginMessage(cy)
		f.writeTo(cy, "", di)
		f.pass(pushAim)
		f.takePushes()
		if di.pushes != 2 {
			f.fatalf("Di has %d pushes for two chats", di.pushes)
		}
	})
}

// expirePrekeyOf keeps a phone closed for as long as its prekey lasts, while the others come.
func (f *familyWorld) expirePrekeyOf(absent *phone) {
	for range 2 {
		f.pass(91 * day)
		for _, p := range f.phones {
			if p != absent {
				f.visit(p, nil)
			}
		}
	}
}

func TestAFirstMessageWithoutAPrekeyTakesTheOrdinaryHandshake(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		f.expirePrekeyOf(di)
		c := f.writeTo(cy, "", di)
		f.requireInvited(cy, c, true)
		f.finish(c.undertaking)
	})
}
