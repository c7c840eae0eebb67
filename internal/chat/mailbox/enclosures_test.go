package mailbox

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// The first message of a new chat can be signed just before its reader's join settles.
func TestAWelcomeEnclosesAPendingMessageThatTheGuestCannotDecrypt(t *testing.T) {
	log := sessiontest.Chat(t, 2)
	author := log.A[1]
	text := log.ContentEvent(author, demes.KindMessage, &wire.MessageContent{Text: "hello"})
	log.Joins(ledgertest.NewAuthor(7))
	s := sessiontest.As(log, author)
	s.Hold(text)
	m := mailboxOf(s)
	refs := m.writtenUnawareOf(log.State.Head.Index)
	if len(refs) != 1 || wire.GetRef(refs[0]) != text.ID {
		t.Errorf("the welcome encloses %v, want only %v", refs, text.ID)
	}
}
