package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Output is what a chat asks of its caller after a turn. The caller must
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
	// Strict says that only this device can supply what it did in this turn: nothing of it
	// may leave before a power cut cannot take it back.
	Strict bool
	// Err says that the store could not be read. Then the output has nothing else, and the chat
	// has ended: its memory may be ahead of the store. The caller opens it again.
	Err error
}

// Outgoing is a frame for a connected member. It may be dropped if it cannot be sent: every
// exchange is repeated until it is answered.
type Outgoing struct {
	To    demes.DeviceID
	Frame *wire.Frame
	When  When
}

// When says what a frame waits for. It has to wait for a sync of the disk if it promises
// something: what this device holds, how it votes, what it signed.
type When int

const (
	// ByKind leaves the choice to the table of frames in package chat.
	ByKind When = iota
	// AfterSync frames are promises, and the other side waits for them.
	AfterSync
	// WithNextSync frames are promises that may wait for a sync that happens anyway.
	WithNextSync
	// AtOnce frames promise nothing.
	AtOnce
	// Unstored frames do not depend on this device at all: they may leave before the batch is
	// stored, and even if it cannot be.
	Unstored
)

// Notice says that something has changed that a user can see.
type Notice struct {
	Kind  NoticeKind
	Event demes.EventID   // the message, for NoticeMessage
	Ids   []demes.EventID // the messages, for NoticeSettled
	Peer  demes.DeviceID  // the new host, for NoticeHost; who is typing, for NoticeTyping
	Text  string          // a line to show in the chat; empty: none
	// Changes are the new ones, for NoticeChanges. Without them, any may have come or gone.
	Changes []demes.ChangeView
}

// NoticeKind says what has changed.
type NoticeKind string

// The kinds of notices. Each is sent to the page as the live event of the same name.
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

// Turn collects the Output of the current turn. Frames are added through Peers.
type Turn struct {
	facts  *Facts
	output Output
}

// Batch returns the batch of this turn, to be added to.
func (t *Turn) Batch() *journal.Batch {
	if t.output.Batch == nil {
		t.output.Batch = &journal.Batch{Chat: t.facts.chatID}
	}
	return t.output.Batch
}

// Put stores a named value with this turn. An empty value deletes the name.
func (t *Turn) Put(name string, data []byte) {
	b := t.Batch()
	for i := range b.Put {
		if b.Put[i].Name == name {
			b.Put[i].Data = data
			return
		}
	}
	b.Put = append(b.Put, journal.Value{Name: name, Data: data})
}

// Notify adds a notice to this turn. One that says nothing new is left out.
func (t *Turn) Notify(n Notice) {
	if n.Kind != NoticeMessage && n.Kind != NoticeSettled && n.Text == "" && n.Changes == nil {
		for _, have := range t.output.Notices {
			if have.Kind == n.Kind && have.Peer == n.Peer && have.Text == "" && have.Changes == nil {
				return
			}
		}
	}
	t.output.Notices = append(t.output.Notices, n)
}

// BatchSoFar returns the batch of this turn; nil: there is nothing to store yet.
func (t *Turn) BatchSoFar() *journal.Batch { return t.output.Batch }

// MakeStrict makes the output of this turn Strict.
func (t *Turn) MakeStrict() { t.output.Strict = true }

// NotifySettled adds a message to this turn's NoticeSettled.
func (t *Turn) NotifySettled(id demes.EventID) {
	for i := range t.output.Notices {
		if n := &t.output.Notices[i]; n.Kind == NoticeSettled {
			n.Ids = append(n.Ids, id)
			return
		}
	}
	t.Notify(Notice{Kind: NoticeSettled, Ids: []demes.EventID{id}})
}

// Unsend takes frames of this turn back.
func (t *Turn) Unsend(which func(Outgoing) bool) {
	t.output.Frames = slices.DeleteFunc(t.output.Frames, which)
}
