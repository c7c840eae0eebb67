package mailbox

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestLettersOfStrangersWaitWithinALimit(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	s := sessiontest.As(log, log.A[1])
	m := mailboxOf(s)
	m.boxes.setEnabled(true)
	m.boxes.add(&box{Relays: []string{"wss://one.example"}})
	stranger := ed25519.NewKeyFromSeed([]byte("the seed of a key of no member.."))
	raw := wire.SealLetter(stranger, &wire.LetterBody{Chat: s.Facts.RawChatID(), Events: []*wire.Event{{Payload: make([]byte, 1<<20)}}})
	for range MaxWaiting/len(raw) + 1 {
		m.Step([][]byte{raw, raw[1:]})
	}
	if got := len(m.catchUp.waiting.letters); got != MaxWaiting/len(raw) || !m.catchUp.hasGap() {
		t.Errorf("%d letters wait, want %d and a gap", got, MaxWaiting/len(raw))
	}
}

func TestRequestedLettersMakeRoomForTheResponse(t *testing.T) {
	newLetter := func() *letter { return &letter{LetterBody: &wire.LetterBody{}, size: MaxWaiting / 2} }
	oldest, older, response := newLetter(), newLetter(), newLetter()
	var w waitlist
	w.add(oldest)
	w.add(older)
	w.markRequested()
	w.add(response)
	if !slices.Equal(w.letters, []*letter{older, response}) || w.size != MaxWaiting {
		t.Errorf("%d letters with %d bytes wait, want the last two with %d", len(w.letters), w.size, MaxWaiting)
	}
}

// The members may have continued that line, so that a move leads through it.
func TestAnOrderOfALineThatAllHaveLeftWaitsWithoutAResend(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	s := sessiontest.As(log, log.A[1])
	m := mailboxOf(s)
	body := &wire.LetterBody{Have: &wire.Have{Head: &wire.Head{Line: 7}}, Side: &wire.Side{}, Order: &wire.Settled{From: 1}}
	l := &letter{LetterBody: body, from: s.Facts.Self(), recorded: true}
	if m.inbox.applyOrder(l) {
		t.Error("the order is dropped")
	}
	if l.needsResend() {
		t.Error("the order causes a resend")
	}
}
