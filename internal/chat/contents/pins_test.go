package contents_test

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAnUnreadableMessageBehindItsAuthorsRemovalIsNotShownAsPinned(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, cy := s.A[0], s.A[2]
	r := newReader(s, ann, false)
	early := r.Hold(s.ContentEvent(cy, demes.KindMessage, &wire.MessageContent{Text: "early"}))
	s.State.Lamport++
	removal, _, err := s.SignPlan(s.PlanCommit(ann, ledgertest.Remove(cy)))
	if err != nil {
		t.Fatal(err)
	}
	r.Hold(removal)
	s.State.Lamport++
	late := r.Hold(s.ContentEvent(cy, demes.KindMessage, &wire.MessageContent{Text: "late"}))

	pins := r.contents.Features().Pins
	for _, e := range []*demes.Event{early, late} {
		if err := pins.Set(e.ID, true); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := pins.List(), []demes.EventID{early.ID}; !slices.Equal(got, want) {
		t.Errorf("pinned are %v, want only the early message %v", got, want)
	}
}

func TestAPinThatIsReadAfterItsUnpinInOneTurnStaysUndone(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	ann, r := s.A[0], newReader(s, s.A[1], true)
	message := say(s, ann, &wire.MessageContent{Text: "hello"})
	r.CatchUp()

	var unread []journal.Entry
	r.Settled = func(entry *journal.Entry) { unread = append(unread, *entry) }
	say(s, ann, &wire.MessageContent{Amend: wire.PinAmend(message, true)})
	say(s, ann, &wire.MessageContent{Amend: wire.PinAmend(message, false)})
	r.CatchUp()
	for _, entry := range slices.Backward(unread) {
		r.contents.OpenSettled(&entry)
	}
	if got := r.contents.Features().Pins.List(); len(got) != 0 {
		t.Errorf("pinned are %v, want none", got)
	}
}
