package modeltest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// writtenAlone gives a chat earlier messages with every kind of state.
var writtenAlone = []string{"say", "pin", "poll", "list", "app", "update app", "vote"}

var guestNames = []string{"Di", "Ed", "Fay", "Gus", "Hal", "Ida", "Jo"}

// maxGuests is how many guests a seed draws where devices connect.
const maxGuests = 3

func toggleHistory(w *world, d *device) {
	w.decide(d, d.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(w.oneIn(2))}))
}

func inviteGuest(w *world, d *device) {
	if len(w.guests) < maxGuests {
		w.addGuest(d, w.IntN(4) == 1)
	}
}

// addGuest has a member make a link, and a new person use it. With history, the member first tries to turn that on.
// It returns nil if the member cannot make a link.
func (w *world) addGuest(inviter *device, history bool) *device {
	if history {
		w.decide(inviter, inviter.SetSettings(ctx, w.chat, demes.SettingsChange{History: &history}))
	}
	link, _, err := inviter.Invite(ctx, w.chat, 0, 0)
	if w.decide(inviter, err) == nil || err != nil {
		return nil
	}
	return w.addGuestByLink(link)
}

// addGuestByLink has a new person use a link.
func (w *world) addGuestByLink(link string) *device {
	p := &person{name: guestNames[len(w.guests)]}
	w.tracef("%s asks to join", p.name)
	w.guests = append(w.guests, p)
	d := w.addDeviceByWords(p)
	_, err := d.Join(ctx, link, "", "")
	w.must(err)
	d.pastedAt = time.Now()
	w.setMembership(p, true, &decision{by: d, step: w.step}) // if the link fails, Ben gives a new one
	return d
}

// guestScene is a scene in a chat whose founder has written alone.
func guestScene(t *testing.T, story func(w *world, ana, ben, cy *device)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0, writtenAlone...)
		w.theme.reach = stepsPerRun
		story(w, w.ana.devices[0], w.founder(), w.cy.devices[0])
		w.finish()
	})
}

func TestALateGuestShowsTheSameStateAndGivesNoReceiptForWhatItLacks(t *testing.T) {
	longtest.Only(t)
	guestScene(t, func(w *world, ana, ben, cy *device) {
		w.play(cy, "vote", "vote", "vote", "react", "update app")
		w.play(ana, "vote", "vote", "vote", "react", "pin", "say")
		w.play(cy, "leave")
		w.play(ana, "close poll")
		w.must(ben.SetRole(ctx, w.chat, w.ana.account, demes.RoleMember))
		di := w.addGuest(ben, true)
		w.sync()
		w.play(di, "vote", "update app", "react", "say", "stop")
		w.start(di)
		w.must(di.MarkRead(ctx, w.chat, di.view().Position))
	})
}

func TestARestoredDeviceGivesNoReceiptBeforeItHasTheContents(t *testing.T) {
	longtest.Only(t)
	guestScene(t, func(w *world, _, ben, cy *device) {
		w.play(cy, "backup", "stop")
		w.play(ben, "say", "file", "say")
		w.restoreFrom(cy, w.cy.backup)
		for range 100 {
			w.pass(delayMs * time.Millisecond)
			w.must(w.checkReceiptsNow())
		}
	})
}

// What a device takes for the whole state, it also passes on to other guests.
func TestARestoredGuestNeverShowsAPartOfTheStateAsTheWhole(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0, "poll", "vote")
		ben := w.founder()
		di := w.addGuest(ben, true)
		w.sync()
		w.play(ben, "close poll")
		w.play(di, "backup")
		all, err := ben.messages(w.chat)
		w.must(err)
		if want := all[0].Poll; len(want.People) != 1 || want.ClosedBy == nil {
			t.Fatalf("the scene needs a closed poll with a vote: %+v", want)
		}
		restored := w.restoreFrom(di, di.owner.backup)
		for range 500 {
			w.pass(delayMs * time.Millisecond)
			v, _ := restored.FindMessage(ctx, w.chat, w.eventID(all[0])) // the chat is closed while it enters again
			if v.Poll != nil && !v.StateMissing && len(v.Poll.People) != 1 {
				w.fatalf("T3: the result lacks Ben's vote: %+v", v.Poll)
			}
		}
		w.finish()
	})
}
