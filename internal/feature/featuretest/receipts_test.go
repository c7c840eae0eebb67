package featuretest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// wantReceipts checks the receipts of a message after a while.
func wantReceipts(t *testing.T, p *nodetest.Person, chat demes.ChatID, message demes.EventID, want string) {
	t.Helper()
	time.Sleep(5 * time.Second)
	all, err := p.Receipts(ctx, chat, message)
	var got []string
	for _, one := range all.Receipts {
		got = append(got, one.Name+" "+string(one.State))
	}
	if err != nil || strings.Join(got, ", ") != want {
		t.Errorf("%s shows the receipts %q (%v), want %q", p.Name, got, err, want)
	}
}

func TestALaterJoinChangesNoEarlierTick(t *testing.T) {
	alone(t, func(w *importWorld) {
		welcome := w.ann.Say(w.chat, "Welcome")
		w.entersWithHistory()
		secret := w.ann.Say(w.chat, "Surprise party")
		wantReceipts(t, w.ann, w.chat, welcome, "Bo delivered")
		w.must(w.bo.MarkRead(ctx, w.chat, 2))
		cy := w.guest("Cy", w.ann.Link(w.chat))
		hello := w.ann.Say(w.chat, "Hello")
		time.Sleep(time.Second)
		w.must(cy.MarkRead(ctx, w.chat, 3))
		wantReceipts(t, w.ann, w.chat, hello, "Bo delivered, Cy read")
		for _, p := range w.People() {
			p.Stop()
		}
		w.ann.Start()
		wantReceipts(t, w.ann, w.chat, secret, "Bo read, Cy joined_later")
		want := []demes.ReceiptRun{{From: 1, Audience: 1, Delivered: 1, Read: 1}, {From: 3, Audience: 2, Delivered: 2, Read: 1}, {From: 4, Audience: 2}}
		if got := w.ann.View(w.chat).Receipts; !slices.Equal(got, want) {
			t.Errorf("the ticks are %+v, want %+v", got, want)
		}
	})
}

func TestAContentThatNobodySuppliesIsNotDelivered(t *testing.T) {
	alone(t, func(w *importWorld) {
		first, lost, last := w.ann.Say(w.chat, "First"), w.ann.Say(w.chat, "Lost"), w.ann.Say(w.chat, "Last")
		w.Settle(w.chat, last, w.ann)
		w.must(w.ann.DeleteHere(ctx, w.chat, lost))
		w.entersWithHistory()
		w.must(w.bo.MarkRead(ctx, w.chat, 3))
		wantReceipts(t, w.ann, w.chat, first, "Bo read")
		w.bo.Stop()
		w.ann.Stop()
		w.ann.Start()
		wantReceipts(t, w.ann, w.chat, lost, "Bo waiting")
		wantReceipts(t, w.ann, w.chat, last, "Bo read")
	})
}

func TestAMessageBetweenTwoLostOnesIsDelivered(t *testing.T) {
	alone(t, func(w *importWorld) {
		lost, between, lostToo := w.ann.Say(w.chat, "Lost"), w.ann.Say(w.chat, "Between"), w.ann.Say(w.chat, "Lost too")
		w.Settle(w.chat, lostToo, w.ann)
		w.must(w.ann.DeleteHere(ctx, w.chat, lost))
		w.must(w.ann.DeleteHere(ctx, w.chat, lostToo))
		w.entersWithHistory()
		wantReceipts(t, w.ann, w.chat, between, "Bo delivered")
		wantReceipts(t, w.ann, w.chat, lost, "Bo waiting")
		wantReceipts(t, w.ann, w.chat, lostToo, "Bo waiting")
	})
}

func TestReceiptsByMailWaitForTheFiles(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.visit(ann, w.says(ann, "Welcome"))
		w.joinByMail(ann, bo)
		w.visit(ann, w.shares(ann, "small", []byte("oats")), w.shares(ann, "large", make([]byte, demes.MaxMailedInParts+1)))
		w.visit(bo, func() { time.Sleep(time.Minute) })
		w.visit(ann, func() {
			for i, want := range []string{"Bo delivered", "Bo delivered", "Bo lacks_files"} {
				wantReceipts(t, ann, w.chat, w.idOf(w.messages(ann)[i]), want)
			}
			if got := *w.last(ann).FilesDelivered; got != 0 {
				t.Errorf("%d people are said to have the large file", got)
			}
		})
	})
}
