package session

import (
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
	// AfterSync frames are promises, and the other side waits for them.
	AfterSync When = iota
	// WithNextSync frames are promises that may wait for a sync that happens anyway.
	WithNextSync
	// AtOnce frames promise nothing.
	AtOnce
	// Unstored frames do not depend on this device at all: they may leave before the batch is
	// stored, and even if it cannot be.
	Unstored
)

// whenOf returns when a frame may leave, by its kind.
func whenOf(f *wire.Frame) When {
	switch f.GetKind().(type) {
	case *wire.Frame_Marks:
		return WithNextSync
	case *wire.Frame_Events, *wire.Frame_Typing, *wire.Frame_Latency:
		return AtOnce
	case *wire.Frame_Fetch:
		return Unstored
	}
	return AfterSync
}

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
	NoticeChanges  NoticeKind = "changes" // the lines between the messages
	NoticeRemoved  NoticeKind = "removed" // this device is no longer a member
	NoticeCleared  NoticeKind = "cleared" // the user has cleared the history
)
