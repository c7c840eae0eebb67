package modeltest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// comeDaily has all phones in use open DeMes on some days.
func (f *familyWorld) comeDaily(days int) {
	for range days {
		f.pass(day)
		f.visitInRounds(1)
		f.followPushes()
	}
}

// Cy is admitted in advance, and opens DeMes only when the phone that has invited her is gone.
func TestAnInviteeGetsTheGroupAfterItsFounderHasMoved(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, ana, cy, di *phone) {
		cy.isLost = true
		c := f.writeTo(di, "Geese", ana, cy)
		f.followPushes()
		f.pass(day)
		f.moveToNewPhone(di)
		f.comeDaily(1)
		cy.isLost = false
		f.comeDaily(1)
		if !cy.has(c.text) {
			f.fatalf("Cy lacks the first message; she shows %+v", cy.lastChats[c.chat])
		}
	})
}

func TestAFirstMessageArrivesAfterItsAuthorHasLeftTheGroup(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		di.isLost = true
		c := f.writeTo(cy, "", di)
		f.visit(cy, func() {
			f.must(cy.LeaveChat(ctx, f.chat))
			f.exits[cy.owner] = exit{at: time.Now()}
			f.pass(phoneVisit)
		})
		f.beginMessage(ben)
		f.followPushes()
		di.isLost, cy.isLost = false, true
		f.pass(day)
		f.visit(di, nil)
		cy.isLost = false
		if !di.has(c.text) {
			f.fatalf("Di lacks the message after one visit")
		}
	})
}

func TestAChatByAPrekeyHasThePresentNames(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		names := map[*phone]string{cy: "Robin", di: "Sasha"}
		for _, p := range []*phone{cy, di} {
			f.visit(p, func() { f.must(p.Rename(ctx, names[p])) })
		}
		f.comeDaily(1)
		c := f.writeTo(cy, "", di)
		f.comeDaily(1)
		for reader, other := range map[*phone]*phone{cy: di, di: cy} {
			members := reader.lastChats[c.chat].Members
			if !slices.ContainsFunc(members, func(m demes.MemberView) bool { return m.Name == names[other] }) {
				f.fatalf("%s does not show %s: %+v", reader.name, names[other], members)
			}
		}
	})
}

// The chat's server does not answer in time, so the welcome goes to the inherited mailbox. The home chat's relay fails
// until the server is added, and the only offer names the new mailbox.
func TestAFirstMessageArrivesAlthoughItsServerIsAddedAfterTheWelcome(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		c := &conversation{}
		f.visit(cy, func() {
			f.chatID(cy.Message(ctx, "Geese", []demes.AccountID{di.owner.account})) // it fetches Di's prekey
			f.pass(glance)
			cy.blockedPath.Store(new(strings.TrimPrefix(f.relayOf(cy.device), "wss://"+serverName)))
			cy.dropConnections()
			c.chat = f.chatID(cy.Message(ctx, "", []demes.AccountID{di.owner.account}))
			c.text = f.write(cy.visitor, c.chat, 20)
			f.pass(45 * time.Second)
			cy.setOffline(false)
			f.pass(time.Minute)
			cy.blockedPath.Store(nil)
			f.pass(2 * time.Minute)
		})
		f.requireInvited(cy, c, false)
		f.requireVisits(1, f.reaches(&c.text, di))
	})
}
