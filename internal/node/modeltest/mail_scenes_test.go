package modeltest

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

var (
	neverMet = mailSetup{browser: "Cy1"}
	metOnce  = mailSetup{meets: true, browser: "Ana2"}
)

// mailScene takes chosen steps in a mail world.
func mailScene(t *testing.T, setup mailSetup, story func(w *mailWorld, ana, phone, ben, cy *device)) {
	skipIfKnown(t)
	if os.Getenv("DEMES_KNOWN") == "" {
		longtest.Only(t)
	}
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newMailWorld(t, 0, setup)
		story(w, w.ana.devices[0], w.ana.devices[1], w.founder(), w.cy.devices[0])
		w.finish()
	})
}

func TestMailReachesWhoWasAwayForWeeksAfterARemoval(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, cy *device) {
		w.visit(ben, "remove")
		w.visit(cy)
		for range 2 {
			w.pass(11 * day)
			w.visit(ben, "say")
		}
		w.visit(ana, "say")
	})
}

func TestMailTellsOfARevocationWhileACommitWaits(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, _, _, _, _ *device) { w.must(revokeWhileACommitWaits(w)) })
}

func revokeWhileACommitWaits(w *mailWorld) error {
	ana, phone, ben := w.ana.devices[0], w.ana.devices[1], w.founder()
	w.inviteGuests(1)
	w.during(ana, func() {
		w.pass(time.Minute)
		w.revokeStolen(ana, phone)
	})
	w.visit(ben, "say")
	if w.thefts[0].knownSince[ben] == 0 {
		w.fatalf("S6: Ben does not read what Ana wrote after the revocation")
	}
	return w.checkThieves()
}

// writeLongChat has Ben write as much as fits into about ten parts of a history.
func (w *mailWorld) writeLongChat() {
	w.during(w.founder(), func() {
		for range 20 {
			w.sayPadded(w.founder(), mailPartBytes/2)
		}
	})
	w.sync()
}

func TestMailBringsALongChatToARestoredDevice(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.writeLongChat()
		w.visit(cy, "backup")
		w.visit(ben, "say", "say")
		w.replaceByBackup(cy)
	})
}

func TestMailBringsALongHistoryToABrowser(t *testing.T) {
	mailScene(t, mailSetup{browser: "Di1"}, func(w *mailWorld, _, _, _, _ *device) {
		w.writeLongChat()
		w.linksShareHistory = true
		w.inviteGuests(1)
		w.sync()
		guest := w.guests[0].devices[0]
		w.during(guest, func() {
			for _, m := range w.messages {
				if !guest.finds(m.words[0]) {
					w.fatalf("S6: %s lacks %s", guest.name, m.words[0])
				}
			}
		})
	})
}

func TestMailBringsBackAChatThatBeganAfterTheBackup(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "backup")
		other := w.startOtherChat(cy)
		w.sync()
		w.replaceByBackup(cy)
		w.during(ben, func() { other.word = w.sayIn(ben, other.id) })
	})
}

func TestMailAdmitsAllGuestsOfALinkTogether(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, _, _, _, _ *device) { w.admitInThreeRounds(len(guestNames)) })
}

func TestMailTellsARemovedPersonAfterWeeks(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) { w.must(removeDuringAbsence(w)) })
}

func removeDuringAbsence(w *mailWorld) error {
	w.visit(w.founder(), "remove")
	for range 2 {
		w.takeTurns(1, w.devicesExcept(w.cy.devices...)...)
		w.pass(7 * day)
	}
	return w.converge()
}

func TestMailSettlesTexts(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, _, _, _, _ *device) {
		w.takeTurns(3, w.devices()...)
		for _, d := range w.devices() {
			w.visit(d, "say")
		}
	})
}

func TestMailShowsTheFirstPrivateMessageAsSent(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "private")
		w.visit(ben)
		w.during(cy, func() {
			w.pass(time.Minute)
			private := w.chatID(cy.Message(ctx, "", []demes.AccountID{w.ben.account}))
			if sign := cy.sign(private); !strings.Contains(sign, "You can close DeMes") {
				w.fatalf("T1: Cy is told %q", sign)
			}
		})
		w.during(ben, func() { w.must(w.checkSideMessages()) })
	})
}

func TestMailUsesSparesInAPrivateChat(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.during(ben, func() { w.setRelays(ben, 0, 1) })
		w.visit(cy, "private")
		w.sync()
		w.allRelays[0].SetDown(true)
		w.during(cy, func() {
			w.play(cy, "private")
			w.pass(5 * time.Minute)
		})
		w.during(ben, func() { w.must(w.checkSideMessages()) })
	})
}

func TestMailReachesABrowserAfterOffAndOn(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.visit(cy)
		w.reopenMailbox()
		w.visit(ben, "say")
		w.visit(cy, "say")
	})
}

func TestMailPromisesNothingForWhoTurnedMailboxesOff(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, _, _, ben, cy *device) {
		w.during(cy, func() { w.setConsent(cy, false) })
		w.during(ben, func() {
			w.play(ben, "say")
			if sign := ben.sign(w.chat); !strings.Contains(sign, "Waiting for Ana. ") {
				w.fatalf("T1: Ben is told %q", sign)
			}
		})
	})
}

func TestMailBeginsAPrivateChatWithWhoIsAwayForWeeks(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, cy *device) {
		w.visit(cy, "private")
		w.pass(40 * day)
	})
}

func TestMailBeginsAPrivateChatWhoseFounderIsAwayForWeeks(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "private")
		w.visit(ben)
		w.visit(cy)
		w.pass(60 * day)
	})
}

func TestMailBringsAGuestWhatWasWrittenWhileTheWelcomeWasLost(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		w.inviteGuests(1)
		w.visit(ben, "say")
		w.pass(40 * day)
		w.visit(ben, "say")
		w.guests[0].devices[0].needsLink = true
		w.sync()
	})
}

func TestMailBeginsAPrivateChatOnceTheMailboxIsOnAgain(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, _ *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.visit(ana, "private")
	})
}

func TestMailMovesAMailboxWhoseVotersTakeWeeks(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, ana, _, ben, _ *device) {
		w.during(ben, func() { w.setRelays(ben, 1) })
		for range 3 {
			for _, voter := range []*device{ana, ben} {
				w.pass(12 * day)
				w.visit(voter)
			}
		}
	})
}

func TestMailReachesWhoRenewedTheirKeysWithoutANetwork(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) { w.must(closeAfterUnheardRefresh(w)) })
}

func closeAfterUnheardRefresh(w *mailWorld) error {
	w.renewKeysOffline(w.founder())
	return w.checkClosing(w.ana.devices[0], 3*day)
}

func (w *mailWorld) renewKeysOffline(d *device) {
	w.pass(8 * day)
	w.during(d, func() {
		before := d.view().Epoch
		d.setOffline(true)
		w.pass(12 * time.Minute)
		if d.view().Epoch == before {
			w.fatalf("the scene needs a key refresh")
		}
	})
}

// renewKeys has a device visit for long enough to renew keys that are a week old.
func (w *mailWorld) renewKeys(d *device) { w.during(d, func() { w.pass(12 * time.Minute) }) }

func TestMailWelcomesAReturnedMemberWhereTheyWereAdmitted(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "say")
		w.visit(ben, "remove")
		inviteCyAgain(w)
		w.visit(ben, "say")
		w.pass(16 * day)
		w.renewKeys(ben)
	})
}

func TestMailBringsMissedDeletionsToWhoReturnsByASecondLink(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, _ *device) {
		for _, step := range []string{"say", "remove", "delete"} {
			w.visit(ben, step)
			w.sync()
		}
		inviteCyAgain(w)
		w.visit(ben)
		w.pass(40 * day)
	})
}

func TestMailBringsAKeyRenewalAtTheNextVisit(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, ben, _ *device) {
		w.renewKeysOffline(ben)
		w.pass(day)
		w.visit(ben)
		w.must(w.checkClosing(ana, 3*day))
	})
}

func TestMailBeginsAPrivateChatAfterItsFoundingDeviceIsRevoked(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, phone, ben, _ *device) {
		w.visit(phone, "private")
		w.takeTurns(2, ana, phone)
		w.visit(ben)
		w.during(ana, func() { w.revokeStolen(ana, phone) })
		w.visit(ana, "private")
	})
}

func TestMailLetsBackInWhoLeftWithoutKnowingOfTheirRemoval(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, _, _, ben, cy *device) {
		w.during(ben, func() { w.turnMailboxOff(ben) })
		w.visit(ben, "remove")
		w.visit(cy, "say")
		w.visit(cy, "leave")
		inviteCyAgain(w)
	})
}

func TestMailWelcomesAGuestWhoseRequestTheInviterNeverSaw(t *testing.T) {
	mailScene(t, metOnce, func(w *mailWorld, ana, _, ben, cy *device) {
		w.inviteGuests(1)
		w.takeTurns(3, ana, cy)
		w.visit(ana, "say")
		w.pass(30 * day)
		w.takeTurns(2, ana, cy, ben)
		w.renewKeys(ben)
		w.takeTurns(3, ana, cy, ben)
		w.guests[0].devices[0].needsLink = true
	})
}

func TestMailConfirmsADeviceAgainWhoseAnswerWasLost(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, _, _, _ *device) {
		w.during(ana, func() { w.setConsent(ana, false) })
		w.during(ana, func() {
			w.setConsent(ana, true)
			w.play(ana, "say")
		})
		w.takeTurns(1, w.devicesExcept(ana)...)
		w.allRelays[0].Forget()
	})
}

// moveWhileARemovalWaits has Ben move the mailbox with a restricted change. The renewal after it is
// readable.
func moveWhileARemovalWaits(w *mailWorld, ana, phone, ben, _ *device) {
	w.during(ana, func() { w.revokeStolen(ana, phone) })
	w.allRelays[0].SetDown(true)
	w.pass(15 * day)
	w.visit(ben, "remove", "say")
	w.visit(ana, "say")
	w.pass(15 * day)
	w.during(ben, func() { w.setRelays(ben, 2, 1) })
}

func TestMailTakesAChoiceOfRelaysThatIsReadAfterARenewal(t *testing.T) {
	mailScene(t, neverMet, moveWhileARemovalWaits)
}

func TestMailCorrectsTheRelaysOfWhoReadOnlyARenewal(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, phone, ben, cy *device) {
		moveWhileARemovalWaits(w, ana, phone, ben, cy)
		w.pass(22 * day) // the change expires
	})
}
