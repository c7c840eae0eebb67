package modeltest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

// loseWelcome has Ben let in Di, and write to her. She does not visit before her welcome has expired at the relays.
func (w *mailWorld) loseWelcome(guests int) (di *device, missed *message) {
	ben := w.founder()
	w.inviteGuests(guests)
	w.visit(ben)
	w.during(ben, func() { missed = w.sayPadded(ben, 0) })
	di = w.guests[0].devices[0]
	di.needsLink = true
	for range 4 {
		w.takeTurns(1, w.devicesExcept(di)...)
		w.pass(9 * day)
	}
	w.pass(150 * day) // the members stop repeating the welcome
	w.takeTurns(2, w.devicesExcept(di)...)
	return di, missed
}

// pasteNewLink has a member make a link, and a guest ask by it.
func (w *mailWorld) pasteNewLink(maker, guest *device) {
	var link string
	w.during(maker, func() {
		var err error
		link, _, err = maker.Invite(ctx, w.chat, 1, 0)
		w.must(err)
	})
	w.during(guest, func() {
		_, err := guest.Join(ctx, link, "", "")
		w.must(err)
	})
}

func (w *mailWorld) expectToRead(d *device, m *message) {
	w.sync()
	w.during(d, func() {
		if !d.finds(m.words[0]) {
			w.fatalf("S6: %s lacks %s", d.name, m.words[0])
		}
	})
}

// admitLater has one more guest join, whose log begins after all that was written so far.
func (w *mailWorld) admitLater(absent *device) *device {
	w.inviteGuests(1)
	w.takeTurns(3, w.devicesExcept(absent)...)
	return w.guests[len(w.guests)-1].devices[0]
}

func TestMailLosesNothingWhenAFellowGuestRepeatsAWelcome(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) {
		di, missed := w.loseWelcome(2)
		ed := w.guests[1].devices[0]
		w.pasteNewLink(ed, di)
		w.takeTurns(5, ed, di)
		w.expectToRead(di, missed)
	})
}

func TestMailLeavesARepeatedWelcomeToWhoHasTheWholeLog(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) {
		di, missed := w.loseWelcome(1)
		ed := w.admitLater(di)
		w.pasteNewLink(ed, di)
		w.takeTurns(1, ed, di)
		w.expectToRead(di, missed)
	})
}

func TestMailShowsNoReceiptForWhatALateWelcomeSkips(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) {
		di, missed := w.loseWelcome(1)
		ed := w.admitLater(di)
		w.pasteNewLink(ed, di)
		w.takeTurns(5, ed, di)
		w.during(di, func() {
			w.pass(time.Minute)
			if !di.isMember() || di.finds(missed.words[0]) {
				w.fatalf("the scene needs a welcome by the later member")
			}
		})
	})
}

// Ben, Ana and Cy vote. The guests are in the log, and never fetch their welcomes.
func TestMailRemovesAVoterWhomOnlyAnAbsentMemberCanReplace(t *testing.T) {
	mailScene(t, mailSetup{meets: true, browser: "Ana2"}, func(w *mailWorld, ana, phone, ben, cy *device) {
		w.inviteGuests(1)
		w.takeTurns(3, ana, cy, ben)
		w.visit(cy, "leave")
		w.takeTurns(maxRounds, ana, phone, ben)
		w.during(ben, func() {
			if lists(ben.view(), w.cy) || len(ben.view().Members) != 4 {
				w.fatalf("C4: Cy is still in the group")
			}
		})
		w.guests[0].devices[0].needsLink = true
	})
}

func TestMailTellsAGuestOnAShortVisitThatNobodyWillAnswer(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) {
		w.inviteGuests(1)
		w.pass(40 * day)
		di := w.guests[0].devices[0]
		di.needsLink = true
		w.during(di, func() {
			if joins := di.WaitingJoins(ctx); len(joins) != 1 || joins[0].Problem.Code != demes.CodeInviteExpired {
				w.fatalf("T1: Di is not told to ask for a new link")
			}
		})
	})
}

// A device that has had mailboxes off signs nothing until another member confirms that it is no old copy. Here the only
// other member has lost its welcome.
func TestMailWelcomesTheOnlyMemberWhoCanConfirmADevice(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, _ *device) {
		w.startOtherChat(ana)
		w.visit(ben)
		w.during(ben, func() { w.setConsent(ben, false) })
		w.pass(15 * day)
		w.during(ben, func() { w.setConsent(ben, true) })
	})
}
