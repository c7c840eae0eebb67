package contents_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAMessageThatIsSuppliedRightAfterItsDeletionStaysDeleted(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	ann, bo, cy := s.A[0], s.A[1], s.A[2]
	helper, lost := newReader(s, bo, true), newReader(s, cy, false)
	supply := func(id demes.EventID) []*wire.Content {
		helper.CatchUp()
		return helper.contents.Fetcher().Supply(cy.ID, []*wire.EventRef{wire.PutRef(id)}, 1000)
	}
	id := say(s, ann, &wire.MessageContent{Text: "a mistake"})
	message := supply(id)
	deletion := supply(say(s, ann, &wire.MessageContent{Amend: &wire.Amend{Target: wire.PutRef(id), Kind: &wire.Amend_Delete{}}}))
	lost.CatchUp()

	lost.contents.Fetcher().StoreSupplied(bo.ID, deletion)
	lost.contents.Fetcher().StoreSupplied(bo.ID, message)
	lost.Turn()
	entry, _, _ := lost.Disk.Event(lost.ChatID(), id)
	if !contents.IsGone(entry.Event.Plain) {
		t.Errorf("the disk has %q, want a tombstone", entry.Event.Plain)
	}
}
