package contents_test

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAContentThatNobodyHasHoldsUpNoOtherByMail(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, bo, cy := s.A[0], s.A[1], s.A[2]
	helper, lost := newReader(s, bo, true), newReader(s, cy, false)
	say(s, bo, &wire.MessageContent{Text: "which Bo cannot open"})
	first := s.State.Head.Index
	for range wire.MaxBatch/4000 + 10 {
		say(s, ann, &wire.MessageContent{Text: strings.Repeat("x", 4000)})
	}
	helper.CatchUp()
	lost.CatchUp()
	fetcher := lost.contents.Fetcher()
	fetcher.AddNoKeysRange(first, s.State.Head.Index)

	for range 2 {
		fetcher.StoreSupplied(bo.ID, helper.contents.Fetcher().Supply(cy.ID, fetcher.MissingRefs(), 2*wire.MaxBatch))
		lost.Turn()
	}
	if got, want := fetcher.NoKeys(), (contents.Span{From: first, To: first}); got != want {
		t.Errorf("it waits for %v, want %v", got, want)
	}
}
