package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Output is the I/O that a chat requires of its caller after a turn (one iteration of its event loop). The caller
// must
//
//  1. store Batch, in one transaction;
//  2. send Frames and show Notices;
//  3. call Advance.
//
// If Batch cannot be stored, nothing of the output may be sent or shown (promise D1), except
// Unstored frames and, if Batch is Relaxed, all frames and pending messages of others. If the
// caller tells a user that something is stored, that turn's Batch must not be Relaxed.
type Output struct {
	Batch   *journal.Batch // nil: nothing to store
	Frames  []Outgoing
	Notices []Notice
	// Strict means that only this device can supply what it did in this turn, so nothing may be sent or shown before
	// Batch is synced to disk.
	Strict bool
	// Err is set if the store could not be read. The output is then otherwise empty and the chat is unusable, because
	// its memory may be ahead of the store. The caller must reopen it.
	Err error
}

// Outgoing is a frame addressed to a connected member. It may be dropped if it cannot be sent, since every
// exchange is retried until it gets a response.
type Outgoing struct {
	To    demes.DeviceID
	Frame *wire.Frame
	When  When
}

// When specifies the durability that a frame waits for before it is sent. A frame must wait for a disk sync if it
// makes a promise: what this device holds, how it votes or what it signed.
type When int

const (
	// ByKind uses the default for the frame's kind, from the frame table in package chat.
	ByKind When = iota
	// AfterSync frames make a promise that the receiver is waiting for, and trigger a sync.
	AfterSync
	// WithNextSync frames make a promise, but can wait for a sync that happens anyway.
	WithNextSync
	// AtOnce frames promise nothing and need no sync.
	AtOnce
	// Unstored frames do not depend on this device's state. They may be sent before the batch is stored, and even if
	// storing it fails.
	Unstored
)

// Notice notifies the UI of a user-visible change.
type Notice struct {
	Kind  NoticeKind
	Event demes.EventID   // the message, for NoticeMessage
	Ids   []demes.EventID // the messages, for NoticeSettled
	Peer  demes.DeviceID  // the new host, for NoticeHost; who is typing, for NoticeTyping
	Text  string          // a line to show in the chat; empty: none
	Words demes.Words     // Text with its values, for a line that the page translates
	Line  demes.LineKind  // what Text says, if a client may act on it
	// Changes holds the new system messages, for NoticeChanges. If it is empty, any of them may have been added or
	// removed.
	Changes []demes.ChangeView
	// Opened holds the entries of Ids, if they settled earlier and have only now become readable.
	Opened []journal.Entry
}

// NoticeKind identifies what a Notice is about.
type NoticeKind string

// The kinds of notices. Each is sent to the UI as the live event of the same name.
const (
	NoticeMessage  NoticeKind = "message"  // a message is new, or its state changed
	NoticeSettled  NoticeKind = "settled"  // messages have their final positions
	NoticeHost     NoticeKind = "host"     // the host or the succession changed
	NoticeMembers  NoticeKind = "members"  // members, their names, who is online, or how far they have read
	NoticeMode     NoticeKind = "mode"     // settled or provisional
	NoticeLatency  NoticeKind = "latency"  // measured delays
	NoticeElection NoticeKind = "election" // the host is lost
	NoticeTyping   NoticeKind = "typing"
	NoticeKnock    NoticeKind = "knock"
	NoticeChanges  NoticeKind = "changes" // the system messages
	NoticeRemoved  NoticeKind = "removed" // this device is no longer a member
	NoticeCleared  NoticeKind = "cleared" // the user has cleared the history
)

// Turn accumulates the Output of the current turn (one iteration of the chat's event loop). Frames are added
// through Peers.
type Turn struct {
	facts  *Facts
	output Output
}

// Batch returns the batch in which the chat queues its storage writes, creating it if necessary. Callers add their
// writes to it, and the event loop stores it later.
func (t *Turn) Batch() *journal.Batch {
	if t.output.Batch == nil {
		t.output.Batch = &journal.Batch{Chat: t.facts.chatID}
	}
	return t.output.Batch
}

// Put queues a key-value write to the chat's storage. Empty data deletes the key.
func (t *Turn) Put(key storekey.Chat, data []byte) {
	b := t.Batch()
	for i := range b.Put {
		if b.Put[i].Key == key {
			b.Put[i].Data = data
			return
		}
	}
	b.Put = append(b.Put, journal.Put{Key: key, Data: data})
}

// Notify queues a change notification for the UI, unless an equivalent one is already queued.
func (t *Turn) Notify(n Notice) {
	namesMessages := n.Kind == NoticeMessage || n.Kind == NoticeSettled
	if !namesMessages && n.Text == "" && n.Changes == nil {
		for _, have := range t.output.Notices {
			isBare := have.Text == "" && have.Changes == nil
			if have.Kind == n.Kind && have.Peer == n.Peer && isBare {
				return
			}
		}
	}
	t.output.Notices = append(t.output.Notices, n)
}

// BatchSoFar returns the chat's queued storage writes, or nil if there are none. It never creates a batch.
func (t *Turn) BatchSoFar() *journal.Batch { return t.output.Batch }

// MakeStrict requires the queued writes to be synced to disk before any queued frame is sent or UI notification is
// shown.
func (t *Turn) MakeStrict() { t.output.Strict = true }

// NotifySettled queues a UI notification that message id is settled: its position in the chat is final. If such a
// notification is already queued, id is added to it.
func (t *Turn) NotifySettled(id demes.EventID) {
	for i := range t.output.Notices {
		if n := &t.output.Notices[i]; n.Kind == NoticeSettled && n.Opened == nil {
			n.Ids = append(n.Ids, id)
			return
		}
	}
	t.Notify(Notice{Kind: NoticeSettled, Ids: []demes.EventID{id}})
}

// NotifyOpened queues a UI notification that the given settled messages have become readable, unless there are none.
func (t *Turn) NotifyOpened(entries []journal.Entry) {
	if len(entries) == 0 {
		return
	}
	n := Notice{Kind: NoticeSettled, Opened: entries}
	for _, entry := range entries {
		n.Ids = append(n.Ids, entry.Event.ID)
	}
	t.Notify(n)
}

// Unsend discards the queued outgoing frames that match the predicate.
func (t *Turn) Unsend(which func(Outgoing) bool) {
	t.output.Frames = slices.DeleteFunc(t.output.Frames, which)
}
