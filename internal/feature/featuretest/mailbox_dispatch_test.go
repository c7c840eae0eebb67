package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// family returns three people who have met once in a chat with a mailbox, and are offline.
func (w *mailWorld) family() (ann, bo, cy *nodetest.Person) {
	ann, bo, cy = w.person("Ann"), w.person("Bo"), w.person("Cy")
	w.together(ann, bo, cy)
	return ann, bo, cy
}

func (w *mailWorld) accountOf(p *nodetest.Person) demes.AccountID {
	id, err := demes.ParseAccountID(p.Describe().Account)
	w.must(err)
	return id
}

// begins has somebody start a chat with others and write in it. That chat becomes the world's.
func (w *mailWorld) begins(p *nodetest.Person, title, text string, others ...*nodetest.Person) func() {
	return func() {
		var accounts []demes.AccountID
		for _, other := range others {
			accounts = append(accounts, w.accountOf(other))
		}
		v, err := p.Message(ctx, title, accounts)
		w.must(err)
		w.chat, err = demes.ParseChatID(v.ID)
		w.must(err)
		p.Say(w.chat, text)
	}
}

func (w *mailWorld) hasChats(p *nodetest.Person, want int) func() {
	return func() {
		w.t.Helper()
		chats, err := p.Chats(ctx)
		w.must(err)
		if len(chats) != want {
			w.t.Fatalf("%s has %d chats, want %d", p.Name, len(chats), want)
		}
	}
}

func (w *mailWorld) posts() int { return w.relays[0].Stats().Posts }

func TestAPrivateMessageArrivesByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		isMailed := func(want bool) func() {
			return func() {
				time.Sleep(10 * time.Second)
				if got := cy.View(w.chat).InvitedByMail; got != want {
					t.Fatalf("the invitation is shown as mailed: %t, want %t", got, want)
				}
			}
		}
		w.setDown(true)
		w.visit(cy, w.begins(cy, "", "A secret", ann), isMailed(false))
		w.setDown(false)
		w.visit(cy, isMailed(true))
		w.visit(bo, w.hasChats(bo, 1))
		w.visit(ann, func() { time.Sleep(10 * time.Minute) }) // longer than a join waits for a link
		time.Sleep(5 * day)
		w.visit(cy)
		w.visit(ann, w.sees(ann, "A secret"), w.says(ann, "Safe with me"))
		w.visit(cy, w.sees(cy, "A secret", "Safe with me"))
		w.visit(bo, w.hasChats(bo, 1))
	})
}

func TestANewGroupOfKnownPeopleFormsByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		w.visit(cy, w.begins(cy, "Party", "Saturday?", ann, bo))
		w.visit(ann)
		w.visit(bo)
		w.visit(cy)
		w.visit(ann, w.sees(ann, "Saturday?"), w.says(ann, "Yes"))
		w.visit(bo, w.sees(bo, "Saturday?", "Yes"))
	})
}

func TestAnInvitationThatTheRelaysLostIsPostedAgain(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, _, cy := w.family()
		w.visit(cy, w.begins(cy, "", "A secret", ann))
		w.forget()
		w.visit(cy)
		w.visit(ann)
		w.visit(cy)
		w.visit(ann, w.sees(ann, "A secret"))
	})
}

func TestAnInvitationIsEncryptedAgainForANewKey(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann) // her commit replaces her key
		w.forget()   // and Bo does not learn that

		w.visit(bo, w.begins(bo, "", "A secret", ann))
		w.visit(ann, w.hasChats(ann, 1))
		w.visit(bo)
		w.visit(ann)
		w.visit(bo)
		w.visit(ann, w.sees(ann, "A secret"))
	})
}

func TestAnInvitationThatWaitsIsPostedOnce(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, _, cy := w.family()
		w.visit(cy, w.begins(cy, "", "A secret", ann))
		w.visit(cy, func() { time.Sleep(15 * time.Minute) }) // a new member renews its keys within 11 minutes, and posts that
		before := w.posts()
		w.visit(cy, func() { time.Sleep(10 * time.Minute) })
		if more := w.posts() - before; more > 1 { // each start tests the relay
			t.Errorf("a visit in which nothing happens posts %d events", more)
		}
	})
}

func TestABlockedPersonCannotStartAChatByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, _, cy := w.family()
		w.visit(ann, func() { w.must(ann.SetBlocked(ctx, w.accountOf(cy), true)) })
		w.visit(cy, w.begins(cy, "", "Talk to me", ann))
		w.visit(ann)
		w.visit(cy)
		w.visit(ann, w.hasChats(ann, 1))
	})
}

// twoDevices returns Ann's laptop and phone, which share a chat with Bo that has a mailbox. All are offline.
func (w *mailWorld) twoDevices() (laptop, phone, bo *nodetest.Person) {
	laptop, bo = w.person("Ann"), w.person("Bo")
	phone = w.AddDevice(laptop, "Ann's phone", w.withRelays)
	w.agree(phone, true)
	w.chat = w.Group("Ducks", laptop, bo)
	phone.Enter(laptop.Link(w.chat))
	w.turnOn(laptop)
	time.Sleep(5 * time.Second)
	w.Close()
	return laptop, phone, bo
}

func (w *mailWorld) sets(p *nodetest.Person, change demes.DeskChange) func() {
	return func() {
		_, err := p.SetDesk(ctx, w.chat, change)
		w.must(err)
	}
}

func (w *mailWorld) hasPrefs(p *nodetest.Person, draft string, pinned bool) func() {
	return func() {
		w.t.Helper()
		if got := p.View(w.chat).Desk; got.Draft != draft || got.Pinned != pinned {
			w.t.Fatalf("%s has the draft %q, pinned: %t; want %q, %t", p.Name, got.Draft, got.Pinned, draft, pinned)
		}
	}
}

func TestADraftAndSettingsFollowTheirPersonByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		laptop.Start()
		time.Sleep(5 * time.Second)
		w.sets(laptop, demes.DeskChange{Draft: new("Dear Bo")})()
		laptop.Stop()
		w.visit(bo, w.hasPrefs(bo, "", false))
		w.visit(phone, w.hasPrefs(phone, "Dear Bo", false), w.sets(phone, demes.DeskChange{Pinned: new(true)}))
		w.visit(phone) // the lid was closed before the change was posted
		w.visit(laptop, w.hasPrefs(laptop, "Dear Bo", true))

		w.visit(phone)
		before := w.posts()
		w.visit(laptop)
		w.visit(phone)
		if more := w.posts() - before; more > 2 { // each start tests the relay
			t.Errorf("devices that agree have posted %d events", more)
		}
	})
}

func TestPreferencesThatWentOverALinkAreNotMailed(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, _ := w.twoDevices()
		laptop.Start()
		phone.Start()
		time.Sleep(20 * time.Minute)
		before := w.posts()
		w.sets(laptop, demes.DeskChange{Draft: new("Dear Bo"), Pinned: new(true)})()
		time.Sleep(15 * time.Minute)
		w.hasPrefs(phone, "Dear Bo", true)()
		if more := w.posts() - before; more != 0 {
			t.Errorf("connected devices have posted %d events", more)
		}
	})
}

func (w *mailWorld) readBy(observer, reader *nodetest.Person) uint64 {
	members := observer.View(w.chat).Members
	at := slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Name == reader.Name })
	return members[at].Read
}

func TestAReadReceiptTravelsByMailUnlessItIsHidden(t *testing.T) {
	longtest.OrRace(t)
	for name, hidden := range map[string]bool{"shown": false, "hidden": true} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.founder("Ann"), w.offline("Bo")
				w.joinByMail(ann, bo)
				w.visit(ann, w.says(ann, "Read me"))
				w.visit(bo, func() {
					w.must(bo.SetPrivacy(ctx, demes.PrivacyChange{HideRead: &hidden}))
					w.must(bo.MarkRead(ctx, w.chat, 1))
				})
				w.visit(ann, func() {
					if read := w.readBy(ann, bo) == 1; read == hidden {
						t.Errorf("Ann sees that Bo has read her message: %t", read)
					}
				})
			})
		})
	}
}

func TestADeliveredMessageStaysDeliveredAfterARestart(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		_, bo, cy := w.family()
		heldByTwo := func() {
			if m := w.last(bo); m.Position != nil || m.HeldBy != 2 {
				t.Fatalf("the message is held by %d, and settled: %t; want 2 and unsettled", m.HeldBy, m.Position != nil)
			}
		}
		w.visit(bo, w.says(bo, "Anybody?"))
		w.visit(cy)
		w.visit(bo, heldByTwo, func() { w.must(bo.React(ctx, w.chat, w.idOf(w.last(bo)), "👍", true)) })
		for range 2 { // the cursor moves past Cy's letter
			time.Sleep(2 * day)
			w.visit(bo, heldByTwo, func() { w.must(bo.EditMessage(ctx, w.chat, w.idOf(w.last(bo)), time.Now().String())) })
		}
	})
}

func (w *mailWorld) idOf(m demes.MessageView) demes.EventID {
	id, err := demes.ParseEventID(m.ID)
	w.must(err)
	return id
}
