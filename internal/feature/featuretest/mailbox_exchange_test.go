package featuretest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// shows waits until a person's view of the chat meets a condition.
func (w *mailWorld) shows(p *nodetest.Person, what string, holds func(demes.ChatView) bool) {
	w.t.Helper()
	w.Until(p.Name+" sees "+what, func() bool { return holds(p.View(w.chat)) })
}

func TestAChatSaysWhetherItsMailboxIsRead(t *testing.T) {
	atOneRelay(t, func(w *mailWorld, ana, _ *nodetest.Person) {
		w.relays[0].SetDown(true)
		ana.Start()
		w.shows(ana, "no connection", func(v demes.ChatView) bool { return v.Mail == demes.MailUnreachable })
		w.relays[0].SetDown(false)
		ana.NetworkChanged()
		w.shows(ana, "a current chat", func(v demes.ChatView) bool { return v.Mail == "" })
		w.relays[0].SetDown(true)
		w.shows(ana, "that the connection is lost", func(v demes.ChatView) bool { return v.Mail == demes.MailUnreachable })
	})
}

func TestAChatIsUpdatingUntilTheRelayHasAnswered(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, _ *nodetest.Person) {
		w.relays[0].SetFaults(relaytest.Faults{Delay: time.Second})
		ana.Start()
		w.shows(ana, "an update", func(v demes.ChatView) bool { return v.Mail == demes.MailUpdating })
		w.shows(ana, "a current chat", func(v demes.ChatView) bool { return v.Mail == "" })
	})
}

func TestAMessageThatOnlySomeHaveIsUnpostedUntilARelayHasIt(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ana, ben, cy := w.person("Ana"), w.person("Ben"), w.person("Cy")
		w.chat = w.Group("Ducks", ana, ben, cy)
		w.turnOn(ana, w.relays[0].URL)
		time.Sleep(time.Minute)
		w.relays[0].SetDown(true)
		w.Settle(w.chat, ana.Say(w.chat, "all have this"), ana, ben, cy)
		time.Sleep(5 * time.Second)
		ben.Stop()
		time.Sleep(time.Minute)
		if ana.View(w.chat).Unposted {
			t.Error("a message that everybody has counts as unposted")
		}
		w.Settle(w.chat, ana.Say(w.chat, "only Cy has this"), ana, cy)
		w.shows(ana, "an unposted message", func(v demes.ChatView) bool { return v.Unposted })
		if cy.View(w.chat).Unposted {
			t.Error("Cy is asked to stay for Ana's message")
		}
		w.relays[0].SetDown(false)
		ana.NetworkChanged()
		w.shows(ana, "that it is posted", func(v demes.ChatView) bool { return !v.Unposted })
	})
}
