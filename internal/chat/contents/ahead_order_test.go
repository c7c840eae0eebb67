package contents_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A host has withheld a commit from the reader, and settled a message of that commit's epoch.
func TestAMessageInAFalseOrderIsNotJudgedUnreadable(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, bo, r := s.A[0], s.A[1], newReader(s, s.A[2], true)
	s.Commits(ann, "")
	id := say(s, bo, &wire.MessageContent{Text: "after the commit"})
	for _, entry := range r.Unapplied() {
		if entry.Event.Kind == demes.KindCommit {
			continue
		}
		outcome := r.Apply(entry)
		if outcome != ledger.Consumed {
			t.Fatalf("the message is %s", outcome)
		}
	}
	r.Turn()
	r.contents.OpenWaiting()
	if r.contents.Fetcher().NoKeys().Empty() {
		t.Errorf("its content is not requested, and it shows %v", r.shows(t, id).Problem)
	}
}
