package contents_test

import (
	"math"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// reader is a member's device with its contents.
type reader struct {
	*sessiontest.Device
	contents *contents.Contents
}

// newReader returns a member that opens what settles from here on. Without keys it can open nothing.
func newReader(s *ledgertest.Script, member *ledgertest.Author, hasKeys bool) reader {
	d := sessiontest.As(s, member)
	k := d.NewKeys()
	if hasKeys {
		k = d.Keys()
	}
	c := contents.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, d.NewOutbox(), k, d.NewChanges())
	d.Settled = c.OpenSettled
	return reader{d, c}
}

// shows returns a stored message as the page gets it.
func (r reader) shows(t *testing.T, id demes.EventID) demes.MessageView {
	t.Helper()
	r.Turn()
	entry, ok, err := r.Disk.Event(r.ChatID(), id)
	if !ok {
		t.Fatalf("message %s is not stored: %v", id, err)
	}
	return r.contents.Views().Message(entry)
}

// say settles a message or an amend in the script.
func say(s *ledgertest.Script, by *ledgertest.Author, content *wire.MessageContent) demes.EventID {
	s.T.Helper()
	kind := demes.KindMessage
	if content.GetAmend() != nil {
		kind = demes.KindAmend
	}
	e := s.ContentEvent(by, kind, content)
	s.Apply(e, ledger.Consumed, "")
	return e.ID
}

func TestMessageIsOpenedOnceAndShownBeforeItSettles(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	r := newReader(s, s.A[1], true)
	e := s.ContentEvent(s.A[0], demes.KindMessage, &wire.MessageContent{Text: "hello"})

	r.contents.Open(r.Hold(e))
	if v := r.shows(t, e.ID); v.Text != "hello" || v.State != demes.StateSent {
		t.Errorf("while it is pending: got %q, %s", v.Text, v.State)
	}
	s.Apply(e, ledger.Consumed, "")
	r.CatchUp()
	if v := r.shows(t, e.ID); v.Text != "hello" || v.State != demes.StateSettled || !r.contents.Fetcher().NoKeys().Empty() {
		t.Errorf("when it has settled: got %q, %s, and no keys for %v", v.Text, v.State, r.contents.Fetcher().NoKeys())
	}
}

func TestOnlyItsAuthorsEditChangesAMessage(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	r := newReader(s, s.A[2], true)
	id := say(s, s.A[1], &wire.MessageContent{Text: "at six"})
	edit := func(by *ledgertest.Author, text string) {
		say(s, by, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(id), Kind: &wire.Amend_Edit{Edit: text}}})
	}
	edit(s.A[1], "at seven")
	edit(s.A[0], "never")
	r.CatchUp()
	if got := r.shows(t, id).Text; got != "at seven" {
		t.Errorf("got %q, want the author's edit and not the founder's", got)
	}
}

func TestContentLeavesTheDiskWhenItsTimeIsOver(t *testing.T) {
	const timer = 60_000
	s := sessiontest.Chat(t, 2)
	r := newReader(s, s.A[1], true)
	id := say(s, s.A[0], &wire.MessageContent{Text: "a secret", DisappearAfterMs: new(int64(timer))})
	r.CatchUp()

	r.Wait(timer - 1)
	r.contents.Timers().DeleteExpired()
	if r.shows(t, id).Text != "a secret" {
		t.Error("the message has disappeared early")
	}
	r.Wait(1)
	r.contents.Timers().DeleteExpired()
	r.Turn()
	if entry, _, _ := r.Disk.Event(r.ChatID(), id); !contents.IsGone(entry.Event.Plain) {
		t.Errorf("the disk still has %q", entry.Event.Plain)
	}
}

func TestSuppliedContentCountsOnlyIfItsAuthorSignedIt(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, bo, cy := s.A[0], s.A[1], s.A[2]
	helper, lost := newReader(s, bo, true), newReader(s, cy, false)
	id := say(s, ann, &wire.MessageContent{Text: "yes"})
	s.Commits(ann, "") // the keys of the message's epoch cannot come any more
	helper.CatchUp()
	lost.CatchUp()
	lost.contents.KeysChanged()
	lost.contents.OpenWaiting()

	lost.Connect(ann)
	lost.contents.Fetcher().RequestContents()
	ask := lost.OneSentTo(ann).GetRevealAsk()
	forged, _ := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: "no"})
	lie := &wire.Revealed{From: ask.GetFrom(), To: ask.GetTo(), Contents: []*wire.Content{{Device: ann.ID[:], Seq: id.Seq, Plain: forged}}}
	if err := lost.contents.Fetcher().StepRevealed(ann.ID, lie); err == nil {
		t.Error("a changed content was accepted")
	}

	lost.Connect(bo)
	lost.contents.Fetcher().RequestContents()
	if err := helper.contents.Fetcher().StepRevealAsk(cy.ID, lost.OneSentTo(bo).GetRevealAsk()); err != nil {
		t.Fatal(err)
	}
	if err := lost.contents.Fetcher().StepRevealed(bo.ID, helper.OneSentTo(cy).GetRevealed()); err != nil {
		t.Fatal(err)
	}
	if got := lost.shows(t, id).Text; got != "yes" {
		t.Errorf("after the next member was asked: got %q, want what the author wrote", got)
	}
}

func TestNewcomerIsSuppliedNoContentFromBeforeItCame(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	r, newcomer := newReader(s, s.A[1], true), s.A[2]
	say(s, s.A[0], &wire.MessageContent{Text: "before"})
	s.Joins(newcomer)
	r.CatchUp()

	if err := r.contents.Fetcher().StepRevealAsk(newcomer.ID, &wire.RevealAsk{From: 1, To: s.State.Head.Index}); err != nil {
		t.Fatal(err)
	}
	if got := r.OneSentTo(newcomer).GetRevealed().GetContents(); len(got) != 0 {
		t.Errorf("got %v, want no contents", got)
	}
}

func TestAPendingContentIsRevealedOnlyIfNoRemovalCanBeMissed(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	ann, bo, newcomer := s.A[0], s.A[1], s.A[2]
	supplies := func(r reader, ids ...demes.EventID) (seqs []uint64) {
		ask := &wire.RevealAsk{From: math.MaxUint64 - 1, To: math.MaxUint64 - 1}
		for _, id := range ids {
			ask.Pending = append(ask.Pending, wire.PutRef(id))
		}
		r.Connect(newcomer)
		if err := r.contents.Fetcher().StepRevealAsk(newcomer.ID, ask); err != nil {
			t.Fatal(err)
		}
		for _, f := range r.Turn().Frames {
			for _, content := range f.Frame.GetRevealed().GetContents() {
				seqs = append(seqs, content.GetSeq())
			}
		}
		return seqs
	}
	early := newReader(s, bo, true)
	before := say(s, ann, &wire.MessageContent{Text: "before"})
	s.Joins(newcomer)
	early.CatchUp()
	if got := supplies(early, before); early.shows(t, before).Text != "before" || len(got) > 0 {
		t.Errorf("the newcomer gets %v from before it came", got)
	}

	r := newReader(s, bo, true)
	settled := say(s, ann, &wire.MessageContent{Text: "settled"})
	r.CatchUp()
	e := r.Hold(s.ContentEvent(ann, demes.KindMessage, &wire.MessageContent{Text: "pending"}))
	r.contents.Open(e)
	if got, want := supplies(r, settled, e.ID), []uint64{settled.Seq, e.ID.Seq}; !slices.Equal(got, want) {
		t.Errorf("the newcomer gets %v, want %v", got, want)
	}
	r.State().Epoch-- // as if Ann were a commit ahead, and had shown this device the content
	if got, want := supplies(r, settled, e.ID), []uint64{settled.Seq}; !slices.Equal(got, want) {
		t.Errorf("of a later epoch, the newcomer gets %v, want only %v", got, want)
	}
}

func TestContentsAreAskedForAgainOnANewConnection(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	ann, lost := s.A[0], newReader(s, s.A[1], false)
	fetcher := lost.contents.Fetcher()
	say(s, ann, &wire.MessageContent{Text: "yes"})
	s.Commits(ann, "")
	lost.CatchUp()
	lost.contents.KeysChanged()
	lost.contents.OpenWaiting()
	lost.Connect(ann)
	fetcher.RequestContents()
	first := lost.OneSentTo(ann).GetRevealAsk()
	fetcher.Connected(ann.ID)
	if lost.OneSentTo(ann).GetRevealAsk().GetFrom() != first.GetFrom() {
		t.Error("the contents are not asked for on the new connection")
	}
}

func TestAnEditWithoutItsOriginalIsMarkedAsIncomplete(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, cy := s.A[0], s.A[2]
	helper, lost := newReader(s, s.A[1], true), newReader(s, cy, false)
	id := say(s, ann, &wire.MessageContent{Text: "at 5"})
	edit := say(s, ann, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(id), Kind: &wire.Amend_Edit{Edit: "at 6"}}})
	helper.CatchUp()
	lost.CatchUp()
	for _, supplied := range []demes.EventID{edit, id} {
		refs := []*wire.EventRef{wire.PutRef(supplied)}
		lost.contents.Fetcher().StoreSupplied(ann.ID, helper.contents.Fetcher().Supply(cy.ID, refs, wire.MaxBatch))
		if v := lost.shows(t, id); v.Text != "at 6" || v.StateMissing != (supplied == edit) {
			t.Errorf("after %s has come: got %q, state missing: %v", supplied, v.Text, v.StateMissing)
		}
	}
}
