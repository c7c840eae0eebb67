package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/wire"
)

// withAdmittedGuest runs a test in which Ann has just welcomed Cy, who has not read that.
func withAdmittedGuest(t *testing.T, test func(w *mailWorld, ann, bo, cy *nodetest.Person)) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, w.says(ann, "Before"), func() { link = w.invite(ann, 1) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann, w.says(ann, "Welcome"))
		test(w, ann, bo, cy)
	})
}

// inOtherBoxes returns the notes whose secret none of the earlier ones has.
func inOtherBoxes(notes, earlier []nip01.Event) []nip01.Event {
	return slices.DeleteFunc(notes, func(e nip01.Event) bool {
		return slices.ContainsFunc(earlier, func(old nip01.Event) bool { return old.Author == e.Author })
	})
}

func TestAWelcomeWaitsUntilItsGuestHasArrived(t *testing.T) {
	withAdmittedGuest(t, func(w *mailWorld, ann, bo, cy *nodetest.Person) {
		first := w.relays[0].Events()
		holdsWelcomes := func(want int) { // of the first boxes, only the invite's keeps its secret for months
			t.Helper()
			if got := len(w.relays[0].Events()) - len(inOtherBoxes(w.relays[0].Events(), first)); got != 2*want {
				t.Errorf("the invite's box and its annex have %d notes, want %d welcomes and their labels", got, want)
			}
		}
		w.weekly(8, ann, bo)
		holdsWelcomes(2) // this week's, and the one that is running out
		w.visit(cy, w.sees(cy, "Before", "Welcome"), w.says(cy, "Thanks"))
		w.visit(ann, w.sees(ann, "Before", "Welcome", "Thanks"))
		w.weekly(2, bo, ann)
		holdsWelcomes(0)
	})
}

func TestAnotherMemberRepeatsAWelcome(t *testing.T) {
	withAdmittedGuest(t, func(w *mailWorld, _, bo, cy *nodetest.Person) {
		w.weekly(8, bo)
		w.visit(cy, w.sees(cy, "Before", "Welcome"))
	})
}

func TestAMemberThatStaysOnlineRepeatsAWelcome(t *testing.T) {
	withAdmittedGuest(t, func(w *mailWorld, ann, _, cy *nodetest.Person) {
		time.Sleep(6*day + 20*time.Hour)
		w.visit(ann, pause(5*time.Hour))
		time.Sleep(10 * day)
		w.visit(cy, w.sees(cy, "Before", "Welcome"))
	})
}

func TestAWelcomeIsNotRepeatedAfterHalfAYear(t *testing.T) {
	withAdmittedGuest(t, func(w *mailWorld, ann, bo, _ *nodetest.Person) {
		w.weekly(28, ann, bo)
		w.staysSilent(ann, bo)
	})
}

func TestAWelcomeIsNotRepeatedAfterARemoval(t *testing.T) {
	withAdmittedGuest(t, func(w *mailWorld, ann, bo, cy *nodetest.Person) {
		w.weekly(3, ann, bo)
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) })
		w.weekly(3, ann, bo)
		w.visit(cy, w.hasChats(cy, 0))
	})
}

func TestAWelcomeWaitsForARestoredDevice(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		phone := w.restored("Ann's new phone", w.backUp(ann))
		w.visit(phone, func() { w.agree(phone, true) })
		w.visit(bo, w.says(bo, "Hello"))
		w.weekly(8, bo, cy)
		w.visit(phone, w.sees(phone, "Hello"))
	})
}

func TestAPrivateChatReachesASeldomReaderAtTheSecondVisit(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		w.visit(cy, w.begins(cy, "", "A secret", ann))
		w.weekly(8, bo, cy)
		w.visit(ann)
		w.weekly(8, bo, cy)
		w.visit(ann, w.sees(ann, "A secret"))
	})
}

func TestADraftReachesASeldomUsedDeviceAtTheSecondVisit(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		laptop, phone, bo := w.twoDevices()
		w.visit(laptop, w.sets(laptop, demes.DeskChange{Draft: new("Dear Bo")}))
		w.weekly(8, bo, laptop)
		w.visit(phone)
		w.weekly(8, bo, laptop)
		w.visit(phone, w.hasPrefs(phone, "Dear Bo", false))
		w.weekly(3, bo, laptop, phone)
		w.staysSilent(bo, laptop)
	})
}

// welcomeNotes returns the notes in a guest's annex of an invite's box.
func (w *mailWorld) welcomeNotes(link string, guest *nodetest.Person) []nip01.Event {
	key, err := invites.Key(link)
	w.must(err)
	secret := wire.AnnexSecret(wire.InviteSecret(w.chat, key[:]), guest.DeviceID)
	opener := nostr.NewOpener(nostr.Secret(secret))
	return slices.DeleteFunc(w.relays[0].Events(), func(e nip01.Event) bool {
		_, opens := opener.Open(&e, &nostr.Fragments{})
		return !opens
	})
}

func TestEarlierMessagesWaitForAGuestWhoGotOnlyTheWelcome(t *testing.T) {
	longtest.Only(t)
	for name, hasHistory := range map[string]bool{"history": true, "prologue": false} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
				w.visit(ann, w.says(ann, "First"))
				w.joinByMail(ann, bo)
				var link string
				w.visit(ann, func() {
					link = ann.Link(w.chat)
					if hasHistory {
						link = w.invite(ann, 1)
					}
				})
				w.visit(cy, func() { w.join(cy, link) })
				w.visit(ann)
				welcome := w.welcomeNotes(link, cy)
				w.forget()
				w.relays[0].Store(welcome...)
				w.visit(cy, w.sees(cy), pause(time.Minute))
				w.weekly(8, bo, ann)
				w.visit(cy, w.sees(cy, "First"))
			})
		})
	}
}
