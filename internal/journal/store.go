package journal

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// Store persists one profile. It is safe for concurrent use. If Commit fails, nothing of that call is stored, and
// the caller acknowledges nothing (promise D1). internal/store is the production implementation, and
// internal/journal/journaltest has the conformance suite.
type Store interface {
	Log
	ImportIndexes

	// Commit applies the batches in one transaction and syncs it to disk, unless all of them are relaxed. Relaxed
	// batches become durable with the next synced commit, or within five seconds.
	Commit(batches []*Batch) error

	// Chats returns every chat of the profile, oldest first.
	Chats() ([]demes.ChatID, error)

	// Load returns the state that Commit has stored for a chat.
	Load(id demes.ChatID) (*Saved, error)

	// Messages returns at most limit settled messages in position order: those directly following the position after,
	// or directly preceding the position before. 0 is no bound; with neither bound it returns the newest.
	Messages(id demes.ChatID, after, before uint64, limit int) ([]Entry, error)

	// Search returns the contents that match a query, newest first. Each is a message or an
	// edit of one, which has the time of that message. A content leaves the index in the commit that deletes or replaces it.
	Search(q Query) ([]Hit, error)

	// IndexQueued adds one batch of the contents that the search index lacks, and returns about how many are left. Search
	// indexes all of them first, so a caller that must not block for long calls this until few are left.
	IndexQueued() (left int, err error)

	// ThreadOf returns the root message of an event's thread, by following the reply references of stored contents.
	// The root itself need not be stored.
	ThreadOf(chat demes.ChatID, event demes.EventID) (demes.EventID, error)

	// Replies returns the stored direct and indirect replies to root: settled ones by position, then pending ones. A
	// reply leaves its thread in the commit that deletes its content.
	Replies(chat demes.ChatID, root demes.EventID) ([]Reply, error)

	// DropPayloads drops the payloads of a batch of settled events whose content was deleted or has expired, oldest
	// first. more reports that another call may drop more. The change is not synced, so a power failure may undo it.
	DropPayloads(chat demes.ChatID, reach Reach) (more bool, err error)

	// Erase purges from the store's files the secrets and contents that earlier commits have deleted or replaced. It
	// is cheap if there is nothing to purge. After an error some data may remain; the next call retries.
	Erase() error

	// Value and SetValue load and store small values of the profile itself. An empty value deletes the name. A value
	// with a chat's id in its name is deleted with that chat (storekey.PerChat).
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error

	// ValueNames returns the names of the profile's values, sorted.
	ValueNames() ([]storekey.Profile, error)

	Close() error
}

// Query holds the terms and filters of a full-text search.
type Query struct {
	Terms   []string         // as tokenize.Query makes them: all must occur
	Chat    demes.ChatID     // zero: all chats
	Authors []demes.DeviceID // none: everybody
	Files   bool             // only messages with files
	FromMs  int64            // only what was sent at or after this time, Unix ms
	ToMs    int64            // only what was sent before this time; 0: no bound
	Limit   int

	// Kind, if set, is one of a message's wire.FileKindsIn, or demes.GalleryLinks for texts for which tokenize.MayLink
	// holds.
	Kind demes.GalleryKind
	// Below, if not 0, restricts the search to settled messages below this position. Each is returned once, highest
	// position first. Chat must be set.
	Below uint64
}

// Hit identifies a content that matches a search.
type Hit struct {
	Chat   demes.ChatID
	Event  demes.EventID
	Target *demes.EventID // the message that the event edits; nil: it is a message
}

// Message returns the id of the matching message. For a hit in an edit, it is the edited message.
func (h Hit) Message() demes.EventID {
	if h.Target != nil {
		return *h.Target
	}
	return h.Event
}

// Reply is a message in a thread.
type Reply struct {
	Event    demes.EventID
	Position uint64 // 0: not settled
	Index    uint64 // in the log
}
