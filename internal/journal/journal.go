// Package journal defines what a chat writes to disk, and what it reads back after a
// restart.
//
// The chat collects all changes of one turn (one round of input processing) in a Batch. The store applies a Batch
// in one transaction, so a crash leaves all of it or none. Only then may the caller send the turn's frames and
// show its results (spec/log.md#output).
//
// This package defines the types and interfaces. Package store implements them on disk.
package journal

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// Batch holds all changes that one turn of a chat persists in one transaction. Applying it is idempotent.
type Batch struct {
	Chat demes.ChatID

	// Relaxed allows Commit to skip the fsync, because other members can supply the data again. A power failure may
	// lose a relaxed batch, but then loses all later batches too. A batch that is not relaxed, even an empty one, also
	// makes all earlier batches durable.
	Relaxed bool

	// Imported marks one of the many batches that load a history in bulk. All its contents are new, and the store may
	// defer indexing them for search.
	Imported bool

	// DeleteContents deletes all contents of the chat, and every value of the profile whose name
	// contains the chat's id. DeleteAll also deletes everything else but the id. Both happen
	// before the other changes of the batch.
	DeleteContents bool
	DeleteAll      bool

	// Put sets small named values of the chat. An empty value deletes the name.
	Put []Put

	// Raft changes the council's Raft log; nil: no change.
	Raft *RaftChange

	// Events are new events that are not settled yet. An event that is already stored is left unchanged.
	Events []*demes.Event

	// Drop lists unsettled events to delete, because their author's log continued without them.
	Drop []demes.EventID

	// Unsettle, if not nil, truncates the settled log to this index before Settled is applied. Events above the index
	// become unsettled again, and records are deleted. This happens only when the device moves to another line (log
	// branch), or its host has equivocated about the order.
	Unsettle *uint64

	// Settled are the next entries of the settled log, in index order.
	Settled []Entry

	// DropSettled, if not 0, deletes the settled log up to this index. Only keepers do this.
	DropSettled uint64

	// Past are unverified entries that precede the settled log. They are stored separately, and neither shown nor
	// served. DropPast first deletes all such entries. Adopt, if not 0, moves the past entries from this index on into
	// the settled log, once they are verified. They replace what this device had settled at those indexes during an
	// earlier membership.
	Past     []Entry
	DropPast bool
	Adopt    uint64

	// Outbox are new items that have a sequence number but no signature yet. OutboxDone are the sequence numbers of
	// the items that were signed and have moved to Events.
	Outbox     []OutboxItem
	OutboxDone []uint64

	// Secrets change the records that hold key material. These records get a second layer of encryption, and deleted
	// ones must not be recoverable from the disk.
	Secrets []SecretChange

	// Contents are the plaintexts of encrypted events. Each replaces the event's previous content. Forget lists the
	// events whose contents are deleted.
	Contents []Content
	Forget   []demes.EventID

	// Outdated are contents that a later edit has superseded. They remain stored, but leave the search index.
	Outdated []demes.EventID
}

// SecretChange changes the secret records of one namespace. Reset (delete all), Delete and Put apply in this
// order.
type SecretChange struct {
	Space  string
	Reset  bool
	Delete []string
	Put    []Value
}

// Content is the plaintext of an encrypted event, with the metadata by which it is looked up.
type Content struct {
	Event  demes.EventID
	Plain  []byte         // a marshalled wire.Message, or a one-byte tombstone
	Target *demes.EventID // the event that an amend changes; nil: none, or the chat itself
	Amends bool           // the event is an amend (edit, deletion or reaction)
	// ExpiresMs is the log time, Unix ms, at which the content must be deleted; 0: never.
	ExpiresMs int64
	SentMs    int64 // when the event was sent, Unix ms; Search orders by it
}

// Put sets one of a chat's values.
type Put struct {
	Key  storekey.Chat
	Data []byte
}

// Values are the small values of one chat.
type Values map[storekey.Chat][]byte

// Value is a named record of key material.
type Value struct {
	Name string
	Data []byte
}

// RaftChange changes the council's Raft log. A different Line (log branch) replaces the whole log.
type RaftChange struct {
	Line        uint64
	Reset       bool        // delete all entries first
	CompactedTo uint64      // delete entries up to this index; 0: none
	Entries     []RaftEntry // replace everything from Entries[0].Index on
}

// RaftEntry is one entry of the council's Raft log. It is opaque to the store.
type RaftEntry struct {
	Index uint64
	Term  uint64
	Type  int32
	Data  []byte
}

// Entry is one entry of the settled (committed) log.
type Entry struct {
	Index    uint64
	Position uint64 // number among the messages; 0: void, or no message
	Line     uint64
	Term     uint64
	Slot     uint64       // Raft index in its line
	LogMs    int64        // log time, Unix ms
	Hash     demes.Hash   // running hash up to this entry
	Void     string       // why the event had no effect; empty if it had one
	Event    *demes.Event // nil for a record
	Record   []byte       // a marshalled wire.Record; nil for an event
}

// EndsEpoch reports whether the entry is a valid MLS commit.
func (e Entry) EndsEpoch() bool {
	return e.Event != nil && e.Event.Kind == demes.KindCommit && e.Void == ""
}

// OutboxItem is an action of the local user that is queued to be signed and sent. Its sequence number is already
// assigned.
type OutboxItem struct {
	Seq     uint64
	Kind    demes.Kind
	Payload []byte
	SentAt  int64  // Unix ms
	Key     string // the caller's idempotency key; empty: none
}

// Saved is the persisted state from which a chat resumes after a restart.
type Saved struct {
	Chat   demes.ChatID
	Values Values         // as written by Batch.Put
	Raft   []RaftEntry    // in index order, without the compacted part
	Tail   []*demes.Event // not settled, by device and sequence number
	Outbox []OutboxItem   // by sequence number
	// Secrets are the records that hold key material, by namespace, each sorted by name.
	Secrets map[string][]Value
}

// Log gives read access to the settled log, including every durable batch. The chat calls it while handling an
// input, so its methods must return quickly.
type Log interface {
	// Settled returns consecutive entries starting at index from, up to about maxBytes. It returns none if the log
	// ends before from, or begins after it because this device joined later. Events include their Plain if this device
	// could decrypt it and has not deleted it.
	Settled(chat demes.ChatID, from uint64, maxBytes int) ([]Entry, error)

	// From returns at most limit entries starting at index from, in order. Unlike Settled, it skips over gaps, which a
	// device has if it was out of the chat for a while.
	From(chat demes.ChatID, from uint64, limit int) ([]Entry, error)

	// Event returns one event, settled or pending. ok is false if it is not stored.
	Event(id demes.ChatID, event demes.EventID) (entry Entry, ok bool, err error)

	// Expiring returns at most limit events whose content expires at or before the log time untilMs, earliest first.
	// nextMs is the next expiry after those; 0: none.
	Expiring(chat demes.ChatID, untilMs int64, limit int) (ids []demes.EventID, nextMs int64, err error)

	// Amends returns the amends (edits, deletions and reactions) of the targets, with their Plain: first the settled
	// ones in index order, without void ones, then the others in provisional order. Without targets it returns the
	// amends of the chat itself.
	Amends(chat demes.ChatID, targets []demes.EventID) ([]Entry, error)
}

// IsStorageError reports whether err means that the disk is full or failing. That can pass, so it is no final answer.
func IsStorageError(err error) bool {
	return errors.Is(err, &demes.Error{Code: demes.CodeStorage}) || errors.Is(err, &demes.Error{Code: demes.CodeStorageFull})
}
