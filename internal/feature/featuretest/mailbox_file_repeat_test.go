package featuretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestARepetitionOfFilesShowsNoSignAndDelaysNoNewFile(t *testing.T) {
	longtest.Only(t)
	for _, days := range []time.Duration{8, 15} {
		t.Run(fmt.Sprintf("after %d days", days), func(t *testing.T) {
			atOneRelay(t, func(w *mailWorld, ana, _ *nodetest.Person) {
				const files, size = 16, 200_000 // more notes than a burst allows
				ana.Config.Mail.Files = courier.FileLimits{Daily: files * size}
				w.visit(ana, func() {
					for i := range files {
						w.shares(ana, fmt.Sprint(i), noise(size))()
					}
				}, pause(10*time.Minute))
				time.Sleep(days * day)
				showsNoSign := func() {
					for i := range files {
						w.waits(ana, fmt.Sprint(i), "")()
					}
				}
				w.visit(ana, showsNoSign, pause(10*time.Second),
					w.shares(ana, "during", noise(size)), pause(5*time.Second), w.waits(ana, "during", ""), pause(10*time.Minute),
					w.shares(ana, "after", noise(size)), pause(5*time.Second), w.waits(ana, "after", ""), showsNoSign)
			})
		})
	}
}

// visitWeekly is like weekly, with visits in which a holder answers for another author.
func (w *mailWorld) visitWeekly(weeks int, people ...*nodetest.Person) {
	for range weeks {
		time.Sleep(7 * day)
		for _, p := range people {
			w.visit(p, pause(10*time.Second))
		}
	}
}

// withRequestedFile runs a test in which Cy has just requested an old file that Ann and Bo hold.
func withRequestedFile(t *testing.T, test func(w *mailWorld, ann, bo, cy *nodetest.Person, content []byte)) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.family()
		content := noise(200_000)
		w.visit(ann, w.shares(ann, "a", content))
		w.visitWeekly(8, ann, bo)
		w.visitInTurn(2, cy, ann)
		test(w, ann, bo, cy, content)
	})
}

// holdsCopies checks how many copies of the requested file the first relay stores.
func (w *mailWorld) holdsCopies(want int) {
	w.t.Helper()
	if stored := w.relays[0].Stats().Bytes; stored/270_000 != want {
		w.t.Fatalf("a relay stores %d bytes, want %d copies of the file", stored, want)
	}
}

func TestARequestedFileWaitsUntilItsReaderConfirms(t *testing.T) {
	withRequestedFile(t, func(w *mailWorld, ann, bo, cy *nodetest.Person, content []byte) {
		w.visitWeekly(4, ann, bo)
		w.holdsCopies(2) // this week's, and the one that is running out
		w.visitWeekly(4, bo)
		w.visit(cy, w.has(cy, "a", content))
		w.visitWeekly(2, ann, bo)
		w.holdsCopies(0)
	})
}

func TestARequestedFileIsRepeatedForHalfAYear(t *testing.T) {
	withRequestedFile(t, func(w *mailWorld, ann, bo, _ *nodetest.Person, _ []byte) {
		w.visitWeekly(25, ann, bo)
		w.holdsCopies(2)
		w.visitWeekly(3, ann, bo)
		w.holdsCopies(0)
	})
}

func TestARequestedFileIsNotRepeatedWhileARemovalWaits(t *testing.T) {
	withRequestedFile(t, func(w *mailWorld, ann, _, cy *nodetest.Person, _ []byte) {
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) })
		w.visitWeekly(2, ann)
		w.holdsCopies(0)
	})
}

func TestARequestedFileIsNotRepeatedAfterItsDeletion(t *testing.T) {
	withRequestedFile(t, func(w *mailWorld, ann, bo, _ *nodetest.Person, _ []byte) {
		w.visit(ann, func() { w.must(ann.DeleteMessage(ctx, w.chat, w.idOf(w.last(ann)))) })
		w.visitWeekly(2, ann, bo)
		w.holdsCopies(0)
	})
}

func TestAFileReceiptWaitsForItsAuthor(t *testing.T) {
	longtest.Only(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.visit(ana, w.shares(ana, "a", noise(100)))
		w.weekly(8, ben)
		w.visit(ana)
		w.weekly(8, ben)
		w.visit(ana, func() {
			if copies := w.file(ana, "a").Copies; copies != 2 {
				t.Errorf("Ana knows of %d copies, want 2", copies)
			}
		})
		w.weekly(4, ben, ana)
		w.staysSilent(ben)
	})
}

func TestAnAuthorLearnsThatARestoredDeviceHasAnOldFile(t *testing.T) {
	longtest.Only(t)
	for name, isLinked := range map[string]bool{"sent by mail": false, "sent over a link": true} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, cy := w.family()
				if isLinked {
					ann.Start()
					cy.Start()
				}
				w.visit(bo, w.shares(bo, "a", noise(100)))
				w.Close()
				w.weekly(5, ann, cy, bo)
				phone := w.restored("Ann's new phone", w.backUp(ann))
				w.visit(phone, func() { w.agree(phone, true) }, func() { w.must(phone.RevokeDevice(ctx, ann.DeviceID)) })
				for range 8 {
					w.visitInTurn(1, bo, cy, phone)
					time.Sleep(day)
				}
				w.visit(bo, func() { wantReceipts(t, bo, w.chat, w.idOf(w.last(bo)), "Ann delivered, Cy delivered") })
			})
		})
	}
}

func TestRequestsForAFileThatNobodyPostsEnd(t *testing.T) {
	longtest.Only(t)
	atOneRelay(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		ana.Config.Mail.Files = courier.FileLimits{Daily: 1}
		w.visit(ana, w.shares(ana, "a", noise(100)))
		w.weekly(26, ben)
		w.visit(ben, w.waits(ben, "a", demes.WaitsForMailbox))
		w.weekly(9, ben)
		w.visit(ben, w.waits(ben, "a", demes.WaitsForConnection))
		w.staysSilent(ben)
	})
}
