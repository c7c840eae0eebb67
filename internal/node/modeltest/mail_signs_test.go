package modeltest

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

func TestMailLetsCloseAfterOffAndOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		var word string
		w.during(ben, func() {
			w.turnMailboxOff(ben)
			w.pass(postTime)
			w.setRelays(ben, 0)
			word = w.sayPadded(ben, 0).words[0]
			w.pass(time.Minute)
			if sign := ben.sign(w.chat); !strings.HasSuffix(sign, "You can close DeMes") {
				w.fatalf("T1: Ben is told %q", sign)
			}
			ben.kill()
		})
		for _, reader := range w.devicesExcept(ben) {
			w.during(reader, func() {
				if !reader.finds(word) {
					w.fatalf("M2: Ben was told that he can close, and %s does not get %s", reader.name, word)
				}
			})
		}
	})
}

// A device that has started while the mailbox was off signs nothing until a member says that it is no old copy.
func TestMailSaysThatAMemberHasToAnswerAfterOffAndOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.during(ben, func() {
			w.setRelays(ben, 0)
			w.play(ben, "say")
			w.pass(time.Minute)
			if sign := ben.sign(w.chat); !strings.Contains(sign, "when another member has opened DeMes") {
				w.fatalf("T1: Ben is told %q", sign)
			}
		})
	})
}

func TestMailIsOnAgainAtTheNextStartOfEachMember(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, _ *device) {
		var word string
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.visit(ana)
		w.during(ben, func() {
			w.setRelays(ben, 0)
			word = w.sayPadded(ben, 0).words[0]
		})
		w.visit(ana)
		w.during(ben, func() {
			w.pass(postTime)
			if sign := ben.sign(w.chat); strings.Contains(sign, "Keep DeMes open") {
				w.fatalf("T1: Ben has posted everything, and is told %q", sign)
			}
		})
		w.during(ana, func() {
			if !ana.finds(word) {
				w.fatalf("T1: both have opened DeMes again, and Ana lacks %s: %s", word, describe(ana))
			}
		})
	})
}

func TestMailRepeatsThatItIsOffForWhoWritesOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, _ *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.allRelays[0].Forget()
		w.visit(ana, "say")
		w.visit(ben)
		w.during(ana, func() {
			if ana.view().Mailbox {
				w.fatalf("T1: Ana believes that the mailbox is on, and is told %q", ana.sign(w.chat))
			}
		})
	})
}

func TestMailShowsARelayAsReadyWhileItIsTurnedOnAgain(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, ana, _, ben, cy *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.takeTurns(5, ana, cy, ben)
		w.during(ben, func() {
			w.setRelays(ben, 0)
			w.pass(postTime)
			mailbox, err := ben.Mailbox(ctx, w.chat)
			w.must(err)
			if relay := mailbox.Relays[0]; relay.State != demes.RelayReady {
				w.fatalf("T1: Ben is shown %+v", relay)
			}
		})
	})
}
