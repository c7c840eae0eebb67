package modeltest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// writtenAlone gives a chat a prologue with every kind of state.
var writtenAlone = []string{"say", "pin", "poll", "list", "app", "update app", "vote"}

var guestNames = []string{"Di", "Ed", "Fay", "Gus", "Hal", "Ida", "Jo"}

// maxGuests is how many guests a seed draws where devices connect.
const maxGuests = 3

// linkKinds has the ways to make an invite link.
var linkKinds = []string{"default", "history", "prologue", "without past"}

func toggleHistory(w *world, d *device) {
	w.decide(d, d.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(w.oneIn(2))}))
}

func inviteGuest(w *world, d *device) {
	if len(w.guests) < maxGuests {
		w.addGuest(d, pick(w, linkKinds))
	}
}

// addGuest has a member make a link, and a new person use it. It returns nil if the member cannot make one.
func (w *world) addGuest(inviter *device, kind string) *device {
	link, err := w.makeLink(inviter, kind)
	if w.decide(inviter, err) == nil || err != nil {
		return nil
	}
	w.tracef("    a link of the kind %q", kind)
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

func (w *world) makeLink(d *device, kind string) (link string, err error) {
	if kind == "without past" {
		link, _, err = d.InviteWithoutPast(ctx, w.chat, 0, 0)
		return link, err
	}
	history, err := d.SharesHistory(ctx, w.chat, map[string]*bool{"history": new(true), "prologue": new(false)}[kind])
	if err != nil {
		return "", err
	}
	link, _, err = d.Invite(ctx, w.chat, 0, 0, history)
	return link, err
}

// guestScene is a scene in a chat with a prologue.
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
		di := w.addGuest(ben, "default")
		w.sync()
		w.play(di, "vote", "update app", "react", "say", "stop")
		w.start(di)
		w.must(di.MarkRead(ctx, w.chat, di.view().Position))
	})
}

func TestARestoredGuestKeepsTheStateOfThePrologue(t *testing.T) {
	longtest.Only(t)
	guestScene(t, func(w *world, ana, ben, _ *device) {
		w.play(ana, "vote", "vote", "react", "update app", "say")
		di := w.addGuest(ben, "default")
		w.sync()
		w.restoreNow(di)
		w.play(ana, "vote", "update app")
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

func TestWhoReturnsGetsTheStateOfThePrologueFromWhileTheyWereLeaving(t *testing.T) {
	longtest.Only(t)
	guestScene(t, func(w *world, _, ben, cy *device) {
		w.do(cy, "leave")
		for range 8 {
			w.pass(delayMs * time.Millisecond)
			w.do(ben, "update app")
		}
		w.sync()
		w.play(cy, "join")
	})
}

// What a device takes for the whole state, it also passes on to other guests.
func TestARestoredGuestNeverShowsAPartOfTheStateAsTheWhole(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0, "poll", "vote")
		ben := w.founder()
		di := w.addGuest(ben, "prologue")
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
