package modeltest

import (
	"strings"
	"testing"
	"time"
)

// The founder cannot know that the others have missed both changes, so he is promised nothing.
func TestMailReachesWhoMissedOffAndOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		var word string
		w.during(ben, func() {
			w.turnMailboxOff(ben)
			w.pass(postTime)
			w.setRelays(ben, 0)
			word = w.sayPadded(ben, 0).words[0]
			w.pass(time.Minute)
			if sign := ben.sign(w.chat); !strings.HasSuffix(sign, "when another member is online") {
				w.fatalf("T1: Ben is told %q", sign)
			}
			ben.kill()
		})
		for _, reader := range w.devicesExcept(ben) {
			w.during(reader, func() {
				if !reader.finds(word) {
					w.fatalf("M1: %s still reads the mailbox, and does not get %s", reader.name, word)
				}
			})
		}
	})
}

// A device that has started while the mailbox was off signs nothing until a member says that it is no old copy.
func TestMailSaysThatAMemberHasToBeOnlineAfterOffAndOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.during(ben, func() {
			w.setRelays(ben, 0)
			w.play(ben, "say")
			w.pass(time.Minute)
			if sign := ben.sign(w.chat); !strings.Contains(sign, "when another member is online") {
				w.fatalf("T1: Ben is told %q", sign)
			}
		})
		w.reopenMailbox()
	})
}
