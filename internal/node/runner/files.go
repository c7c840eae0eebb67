package runner

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

// MessagesWithFiles returns the ids of the messages that have files.
// Only the chat's goroutine may call it.
func (r *Runner) MessagesWithFiles() []demes.EventID { return slices.Collect(maps.Keys(r.files.known)) }

// FileIDs returns the ids of a message's files, with those of its reduced copies.
// Only the chat's goroutine may call it.
func (r *Runner) FileIDs(message demes.EventID) (ids []demes.Hash) {
	for _, f := range r.files.known[message] {
		ids = append(ids, f.id)
	}
	return ids
}

// SharedImports returns the messages that share an import. If isComplete is false, the caller must call again.
// Only the chat's goroutine may call it.
func (r *Runner) SharedImports() (shared []demes.MessageView, isComplete bool, err error) {
	return r.files.imports.list(func(event demes.EventID) (demes.MessageView, bool, error) { return r.Messages.Find(r.chat, event) })
}

// ShowFiles republishes a message to the UI after the replication status of its file has changed. It does not block.
func (r *Runner) ShowFiles(message demes.EventID) {
	r.inbox.putOperation(&operation{done: make(chan struct{}), read: func(c *chat.Chat) error {
		r.Feed.ShowFiles(c, message)
		return nil
	}})
}

// FileByID returns the descriptor of a file in the chat's messages, including its decryption key.
// Only the chat's goroutine may call it.
func (r *Runner) FileByID(id demes.Hash) (*wire.File, error) {
	for event, files := range r.files.known {
		if !slices.ContainsFunc(files, func(f sentFile) bool { return f.id == id }) {
			continue
		}
		plain, err := r.plaintextOf(event)
		if err != nil {
			return nil, err
		}
		for _, f := range wire.StoredFilesIn(plain) {
			if wire.HashOf(f.GetId()) == id {
				return f, nil
			}
		}
	}
	return nil, demes.Problem(demes.CodeUnknownFile, "There is no such file in this chat", "The file may have been deleted. See the files with: demes file list.")
}

// plaintextOf returns the plaintext of a message from the store or the outbox, or nil if the message is unknown.
func (r *Runner) plaintextOf(event demes.EventID) ([]byte, error) {
	entry, known, err := r.cfg.Store.Event(r.ID, event)
	if err != nil {
		return nil, err
	}
	if known {
		return entry.Event.Plain, nil
	}
	for _, item := range r.chat.Outbox().Unsigned() {
		if event == (demes.EventID{Device: r.cfg.Me.Device, Seq: item.Seq}) {
			return item.Payload, nil
		}
	}
	return nil, nil
}
