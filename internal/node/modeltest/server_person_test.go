package modeltest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// withClosedPhone runs a scene in which Cy has an open laptop, and a closed phone.
func withClosedPhone(t *testing.T, scene func(f *family, laptop *resident, phone lockScreen)) {
	withFamily(t, func(f *family) {
		laptop := f.addLaptop(f.cy)
		scene(f, laptop, f.excerptAndClose(f.cy))
	})
}

// sayAndRead has the reader read a new message at once.
func (f *family) sayAndRead(author, reader *resident) {
	id := f.say(author, "question")
	f.pass(time.Second / 2)
	f.must(reader.MarkReadThrough(ctx, f.chat, 0, &id))
}

func (f *family) changeDesk(r *resident, change demes.DeskChange) {
	_, err := r.SetDesk(ctx, f.chat, change)
	f.must(err)
	f.pass(time.Second)
}

func TestAClosedPhoneIgnoresWhatWasReadElsewhere(t *testing.T) {
	longtest.Only(t)
	withClosedPhone(t, func(f *family, laptop *resident, phone lockScreen) {
		for range 4 {
			f.sayAndRead(f.ana, laptop)
			f.wantPushes(phone.Browser, 2*pushAim, 0, "a message that was read at once")
		}
		f.say(f.ana, "one")
		f.wantNotification(phone, f.ana, 1, "one")
		afterOne := laptop.view().Position
		f.say(f.ben, "two")
		f.wantNotification(phone, f.ben, 2, "two")
		f.must(laptop.MarkRead(ctx, f.chat, afterOne))
		f.say(f.ana, "three")
		f.wantNotification(phone, f.ana, 2, "three")
	})
}

func TestAClosedPhoneIgnoresWhatWasReadWithoutAHost(t *testing.T) {
	longtest.Only(t)
	withClosedPhone(t, func(f *family, laptop *resident, phone lockScreen) {
		f.ben.stop()
		f.pass(time.Minute)
		phone.Drain()
		f.sayAndRead(f.ana, laptop)
		f.wantPushes(phone.Browser, 2*pushAim, 0, "a message that was read before it settled")
	})
}

func TestAServerLearnsNoReadsOfWhoHidesThem(t *testing.T) {
	longtest.Only(t)
	withClosedPhone(t, func(f *family, laptop *resident, phone lockScreen) {
		f.must(laptop.SetPrivacy(ctx, demes.PrivacyChange{HideRead: new(true)}))
		f.sayAndRead(f.ana, laptop)
		f.wantPushes(phone.Browser, 2*pushAim, 1, "a message that was read in secret")
	})
}

func TestAClosedPhoneFollowsAMuteOnAnotherDevice(t *testing.T) {
	longtest.Only(t)
	withClosedPhone(t, func(f *family, laptop *resident, phone lockScreen) {
		f.changeDesk(laptop, demes.DeskChange{Notify: new(demes.NotifyNone)})
		f.say(f.ana, "muted")
		f.wantPushes(phone.Browser, 2*pushAim, 0, "after the mute")
		laptop.stop()
		f.come(f.cy)
		f.pass(10 * time.Second)
		f.cy.stop()
		f.say(f.ana, "still muted")
		f.wantPushes(phone.Browser, 2*pushAim, 0, "after a visit of the phone alone")
		f.come(laptop)
		f.changeDesk(laptop, demes.DeskChange{Notify: new(demes.NotifyAll)})
		f.say(f.ana, "wanted")
		f.wantNotification(phone, f.ana, 1, "wanted")
	})
}

func TestATimedMuteEndsOnAClosedPhone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		phone := f.excerptAndClose(f.cy)
		f.come(f.cy)
		f.changeDesk(f.cy, demes.DeskChange{MutedUntil: new(time.Now().Add(time.Hour))})
		f.cy.stop()
		f.pass(59 * time.Minute)
		f.say(f.ana, "muted")
		f.wantPushes(phone.Browser, time.Minute, 0, "before the end")
		f.say(f.ana, "wanted")
		f.wantNotification(phone, f.ana, 1, "wanted")
	})
}

func TestAClosedPhoneCountsNoDeletedMessage(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		phone := f.excerptAndClose(f.cy)
		first := f.say(f.ana, "first")
		f.wantNotification(phone, f.ana, 1, "first")
		typo := f.say(f.ana, "typo")
		f.pass(time.Second / 2)
		f.must(f.ana.DeleteMessage(ctx, f.chat, typo))
		f.wantPushes(phone.Browser, 2*pushAim, 0, "a message that was deleted at once")
		f.must(f.ben.DeleteMessage(ctx, f.chat, first)) // as an admin
		f.say(f.ana, "right")
		f.wantNotification(phone, f.ana, 1, "right")
	})
}

func TestAPushCorrectsTheCountOfAnotherChat(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		private := f.agreeAndMessage(f.ben, f.cy)
		f.requireUse(private, f.ben, f.cy)
		f.must(f.cy.AcceptChat(ctx, private))
		laptop := f.addLaptop(f.cy)
		phone := f.excerptAndClose(f.cy)
		id := f.say(f.ana, "read later")
		f.wantNotification(phone, f.ana, 1, "read later")
		f.must(laptop.MarkReadThrough(ctx, f.chat, 0, &id))
		f.sayIn(f.ben.device, private)
		f.pass(pushAim)
		var bodies []string
		for _, push := range phone.Drain() {
			bodies = append(bodies, string(push.Plain))
		}
		want := `{"chat":"` + f.chat.String()[:8] + `","read":true}`
		if !slices.ContainsFunc(bodies, func(body string) bool { return strings.Contains(body, want) }) {
			t.Errorf("the pushes are %q, want one with %s", bodies, want)
		}
	})
}
