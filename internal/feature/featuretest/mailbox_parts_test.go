package featuretest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// partAtRelay is a little more than a whole part takes at a relay, in bytes.
const partAtRelay = 380_000

// atOneRelay runs a test with two offline members of a chat whose mailbox has one relay.
func atOneRelay(t *testing.T, test func(w *mailWorld, ana, ben *nodetest.Person)) {
	inMailWorld(t, func(w *mailWorld) {
		ana, ben := w.person("Ana"), w.person("Ben")
		w.chat = w.Group("Ducks", ana, ben)
		w.turnOn(ana, w.relays[0].URL)
		time.Sleep(5 * time.Second)
		w.Close()
		test(w, ana, ben)
	})
}

func TestTheLargestFileArrivesAcrossShortVisits(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.relays[0].SetFaults(relaytest.Faults{PerMinute: 25}) // three parts in a visit
		content := noise(demes.MaxMailedInParts)
		w.visit(ana, w.shares(ana, "a", content), pause(3*time.Second), w.waits(ana, "a", demes.WaitsForPosting))
		w.visit(ben, w.waits(ben, "a", demes.WaitsForMailbox))
		w.visit(ana)
		w.visit(ana, w.waits(ana, "a", ""))
		w.visit(ben, w.has(ben, "a", content))
		if stored := w.relays[0].Stats().Bytes; stored > 9*partAtRelay {
			t.Errorf("eight parts take %d bytes at the relay", stored)
		}
	})
}

func TestOnlyALostPartIsPostedAgain(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		relay, content := w.relays[0], noise(demes.MaxMailedFile+50_000)
		w.visit(ana, w.shares(ana, "a", content), pause(3*time.Second), w.says(ana, "here it is"))
		notes := relay.Events()
		slices.Reverse(notes)
		lost := slices.IndexFunc(notes, func(e nip01.Event) bool { return len(e.Content) > 50_000 })
		relay.Forget()
		relay.Store(slices.Delete(notes, lost, lost+1)...)
		w.visit(ben, w.waits(ben, "a", demes.WaitsForMailbox))
		w.postsLittle("for the second part", func() { w.visit(ana) })
		w.visit(ben, w.has(ben, "a", content))
	})
}

func TestAMemberWhoWasAwayForWeeksGetsAFile(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		content := noise(demes.MaxMailedFile + 1)
		w.visit(ana, w.shares(ana, "a", content))
		time.Sleep(40 * day)
		w.visit(ben)
		w.visit(ana)
		w.visit(ben, w.waits(ben, "a", demes.WaitsForMailbox))
		w.visit(ana)
		w.visit(ben, w.has(ben, "a", content))
	})
}

func TestAGuestGetsEarlierFilesWithTheirMessages(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ana, ben, cy, content := w.founder("Ana"), w.offline("Ben"), w.offline("Cy"), noise(1000)
		w.visit(ana, w.shares(ana, "old", content))
		time.Sleep(40 * day)
		w.visit(ana, w.shares(ana, "recent", content))
		w.joinByMail(ana, ben)
		w.visit(ben, w.has(ben, "recent", content), w.waits(ben, "old", demes.WaitsForConnection))
		time.Sleep(8 * day) // Cy cannot read last week's notes
		w.joinByMail(ana, cy)
		w.visit(cy, w.has(cy, "recent", content))
	})
}

func TestSmallAndNewFilesGoFirstAndTheRestSaysWhen(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		ana.Config.Mail.Files = courier.FileLimits{Daily: 300_000}
		w.setDown(true)
		w.visit(ana, w.shares(ana, "older", noise(200_000)), pause(time.Second), w.shares(ana, "newer", noise(200_000)),
			pause(time.Second), w.shares(ana, "long", noise(300_000)))
		w.setDown(false)
		w.visit(ana, w.waits(ana, "newer", ""), w.waits(ana, "older", demes.WaitsForTomorrow), w.waits(ana, "long", demes.WaitsForLater))
		time.Sleep(day)
		w.visit(ana, w.waits(ana, "older", ""), w.waits(ana, "long", demes.WaitsForTomorrow))
		time.Sleep(day)
		w.visit(ana, w.waits(ana, "long", ""))
		w.visit(ben, w.waits(ben, "long", ""))
	})
}

func TestTwoAlbumsArriveInOneDay(t *testing.T) {
	longtest.Only(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		content := noise(demes.MaxMailedFile)
		var sends, checks []func()
		for i := range 20 {
			sends = append(sends, w.shares(ana, fmt.Sprint(i), content))
			checks = append(checks, w.has(ben, fmt.Sprint(i), content))
		}
		w.visit(ana, append(sends, pause(5*time.Minute))...)
		w.visit(ben, checks...)
	})
}

func TestTheSenderInAGroupLearnsWhoLacksALargeFile(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ana, ben, cy := w.person("Ana"), w.person("Ben"), w.person("Cy")
		w.together(ana, ben, cy)
		ana.Start()
		cy.Start()
		time.Sleep(time.Minute)
		limited := slices.DeleteFunc(ana.View(w.chat).Members, func(m demes.MemberView) bool { return m.MailLimit == 0 })
		if len(limited) != 1 || limited[0].Name != "Ben" {
			t.Fatalf("the limit applies to %+v, want Ben", limited)
		}
		w.shares(ana, "a", noise(int(limited[0].MailLimit)+1))()
		time.Sleep(time.Minute)
		w.waits(cy, "a", "")()
		w.waits(ana, "a", demes.WaitsForConnection)()
		if got := w.file(ana, "a").LackedBy; !slices.Equal(got, []string{limited[0].Device}) {
			t.Errorf("the file is lacked by %v, want Ben", got)
		}
	})
}

func TestAnOldImportOfSeveralPartsReachesAGuestByMail(t *testing.T) {
	longtest.OrRace(t)
	var export strings.Builder
	for range 100 {
		fmt.Fprintf(&export, "20/03/1999, 10:00 - Mum: %x\n", noise(3000))
	}
	for name, browser := range map[string]string{"from a browser": "Ana", "to a browser": "Ben"} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ana, ben := w.offline("Ana"), w.offline("Ben")
				inBrowser(&w.Person(browser).Config)
				w.visit(ana, func() {
					w.found(ana)
					for _, how := range []demes.NewImport{{DryRun: true}, {Share: true}} {
						v, err := ana.Import(ctx, w.chat, how, -1, strings.NewReader(export.String()))
						if err != nil || v.Size <= demes.MaxMailedFile {
							w.t.Fatalf("with %+v: the import has %d bytes: %v", how, v.Size, err)
						}
					}
				})
				time.Sleep(40 * day)
				w.joinByMail(ana, ben)
				w.visit(ben, func() {
					all, err := ben.ListImports(ctx, w.chat)
					if err != nil || len(all) != 1 || all[0].Messages != 100 {
						w.t.Errorf("Ben has the imports %+v: %v", all, err)
					}
				})
			})
		})
	}
}

func TestAFileReceiptThatHasExpiredIsPostedAgain(t *testing.T) {
	longtest.OrRace(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.visit(ana, w.shares(ana, "a", noise(100)))
		w.visit(ben)
		time.Sleep(40 * day)
		w.visit(ben)
		w.visit(ana)
		w.visit(ben)
		w.visit(ana, func() {
			if copies := w.file(ana, "a").Copies; copies != 2 {
				t.Errorf("Ana knows of %d copies, want 2", copies)
			}
		})
	})
}

func TestARestoredDeviceLearnsWhoHasTheFilesOfItsAccount(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		backup, content := w.backUp(ann), noise(100)
		w.visit(ann, w.shares(ann, "a", content))
		w.visitInTurn(1, bo, cy, ann)
		w.weekly(3, bo, cy)
		phone := w.restored("Ann's new phone", backup)
		w.visit(phone, func() { w.agree(phone, true) })
		for range 6 {
			w.visitInTurn(1, bo, cy, phone)
			time.Sleep(day)
		}
		w.visit(phone, w.has(phone, "a", content), func() {
			wantReceipts(w.t, phone, w.chat, w.idOf(w.last(phone)), "Bo delivered, Cy delivered")
		})
	})
}
