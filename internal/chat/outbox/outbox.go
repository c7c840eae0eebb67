// Package outbox queues what this device's user does: messages, edits, invites, settings
// and everything else that becomes an event.
//
// An action gets its sequence number, and with it its id, as soon as the user acts. It
// waits in Unsigned until there is somebody to send it to. Only then is it signed, once and
// for ever, because the signature covers what the author had been shown
// (docs/protocol.md#sealing).
//
// If an action is not possible, its method returns a demes.Error that tells the user what
// to do. The caller signs what is in Unsigned, with the help of Draft, and calls Save at
// the end of each turn.
package outbox

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxOutbox limits the actions that wait to be signed.
	MaxOutbox = 10_000
	// Window is how many events of this device wait for their place in the order at a time,
	// while there is a host. So nobody writes faster than the group can follow, and what had
	// to wait is signed, sent and checked together.
	Window = 64
)

// Outbox holds what this device's user did until it is settled.
type Outbox struct {
	*session.Session
	Unsigned  []journal.OutboxItem // numbered, and not signed yet
	Kept      uint64               // Unsigned is on disk up to this sequence number
	LastSeq   uint64               // the last sequence number that was given out
	Commit    uint64               // sequence number of this device's commit that is not settled; 0: none
	RetryAt   int64                // Mono ms when what the host lacks is sent again; 0: nothing to send
	Wait      int64                // how long this device has waited then, in ms
	Leaving   bool                 // the user wants to leave, and this device has to hand over as host first
	RemovalAt int64                // Mono ms since when contents wait for a removal; 0: they do not
	Left      bool                 // the leave event is written, and nothing may follow it
	Read      uint64               // position up to which the user has read the chat
	MarksAt   int64                // Mono ms when Read and Marks were last sent; 0: send them now
	Marks     demes.Head           // the head that was sent with Read
	toldRead  uint64               // Read, as it was sent
	appSent   float64              // updates of mini apps that count against AppBurst
	appSentAt int64                // Mono ms of the last one
}

// New returns an empty outbox.
func New(s *session.Session) *Outbox { return &Outbox{Session: s} }

// CheckWritable returns why the user cannot write in this chat, or nil.
func (o *Outbox) CheckWritable() error {
	if o.IsRevoked(o.Self) {
		return session.RevokedProblem()
	}
	if o.IsKeeper() {
		return demes.Problem(demes.CodeNotAllowed, "This device is a keeper of the chat, not a member", "It only stores and relays messages. Write from a member's device.")
	}
	if me := o.State.Members[o.Self]; o.Gone() || me == nil || me.Leaving || o.Left || o.Phase == demes.PhaseLeft && !o.Leaving {
		return demes.Problem(demes.CodeWrongPhase, "You are not in this chat any more", "Ask a member for a new invite.")
	}
	if o.Trouble != nil && (o.Trouble.Code == demes.CodeStaleCopy || o.Trouble.Code == demes.CodeNeedsUpdate) {
		return demes.Problem(o.Trouble.Code, o.Trouble.Title, o.Trouble.Detail)
	}
	if len(o.Unsigned) >= MaxOutbox {
		return demes.Problem(demes.CodeTooMany, "Too many messages are waiting to be sent",
			"No other member could be reached for a long time. Try again when one is online.")
	}
	return nil
}

// Submit queues an event and gives it the next sequence number. key is the caller's
// idempotency key, or empty.
func (o *Outbox) Submit(kind demes.Kind, payload []byte, key string) (demes.EventID, error) {
	if err := o.CheckWritable(); err != nil {
		return demes.EventID{}, err
	}
	o.LastSeq = max(o.LastSeq, o.LastOwn()) + 1
	o.Unsigned = append(o.Unsigned, journal.OutboxItem{Seq: o.LastSeq, Kind: kind, Payload: payload, SentAt: o.Now.Wall, Key: key})
	id := demes.EventID{Device: o.Self, Seq: o.LastSeq}
	if kind == demes.KindMessage {
		o.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
	return id, nil
}

// LastOwn returns the highest sequence number in this device's log, signed or not.
func (o *Outbox) LastOwn() uint64 {
	seq, _ := o.Pending.End(o.State, o.Self)
	if n := len(o.Unsigned); n > 0 {
		seq = max(seq, o.Unsigned[n-1].Seq)
	}
	return seq
}

// RemovalWait is how long new contents wait for a removal that is about to settle, in ms.
// Whoever is removed should not be able to read them.
const RemovalWait = 3_000

// WaitsForRemoval reports whether contents must wait, because a removal is pending and
// there is a host to settle it.
func (o *Outbox) WaitsForRemoval() bool {
	_, known := o.CurrentHost()
	for d, seq := range o.Pending.Commits {
		if e := o.Pending.Get(demes.EventID{Device: d, Seq: seq}); known && e != nil && removesSomebody(e) {
			if o.RemovalAt == 0 {
				o.RemovalAt = o.Now.Mono
			}
			return o.Now.Mono-o.RemovalAt < RemovalWait
		}
	}
	o.RemovalAt = 0
	return false
}

// removesSomebody reports whether a commit removes a device.
func removesSomebody(e *demes.Event) bool {
	commit := &wire.Commit{}
	return wire.Unmarshal(e.Payload, commit) == nil &&
		slices.ContainsFunc(commit.GetChanges(), func(change *wire.Change) bool { return len(change.GetRemove()) > 0 })
}

// Draft returns the event of an item as it would be signed now.
func (o *Outbox) Draft(item journal.OutboxItem) wire.Draft {
	_, prev := o.Pending.End(o.State, o.Self)
	return wire.Draft{
		Chat: o.ChatID, ID: demes.EventID{Device: o.Self, Seq: item.Seq}, Kind: item.Kind, Prev: prev, After: o.dependencies(),
		Seen: o.State.Head, Lamport: max(o.State.Lamport, o.Pending.Lamport) + 1, SentAt: item.SentAt, Content: Commitment(item),
	}
}

// HasAudience reports whether there is somebody to send an event to. The host and a sole
// member need nobody else.
func (o *Outbox) HasAudience() bool {
	return len(o.State.Members) == 1 || o.Raft.IsHost() || len(o.ConnectedPeers()) > 0
}

// WindowFull reports whether the host has to settle something before more is signed.
func (o *Outbox) WindowFull() bool {
	_, known := o.CurrentHost()
	return known && len(o.Pending.Logs[o.Self]) >= Window
}

// IsCrowded reports whether the user writes faster than the group can follow.
func (o *Outbox) IsCrowded() bool { return len(o.Unsigned) > 0 && o.WindowFull() }

// dependencies returns the After of an event that is signed now. It leaves out what this device's
// latest pending events name, because they settle first. So in a burst, only the first event grows
// with the number of people who write.
func (o *Outbox) dependencies() []demes.Mark {
	out := slices.DeleteFunc(o.Pending.Dependencies(), func(m demes.Mark) bool { return m.Device == o.Self })
	own := o.Pending.Logs[o.Self]
	for _, e := range own[max(0, len(own)-Window):] {
		out = slices.DeleteFunc(out, func(m demes.Mark) bool { return slices.Contains(e.After, m) })
	}
	return out[:min(len(out), wire.MaxAfter)]
}

// Commitment returns the content_commit of an item. It is zero if the item has no content.
func Commitment(item journal.OutboxItem) demes.Hash {
	if !item.Kind.HasContent() {
		return demes.Hash{}
	}
	commit, _ := wire.Commitment(item.Payload) // no error: this device encoded it
	return commit
}

// Save stores the items that are still unsigned with this turn.
func (o *Outbox) Save() {
	for _, item := range o.Unsigned {
		if item.Seq > o.Kept {
			o.Batch().Outbox = append(o.Batch().Outbox, item)
			o.Batch().OutboxDone = slices.DeleteFunc(o.Batch().OutboxDone, func(seq uint64) bool { return seq == item.Seq }) // see DropContents
			o.Out.Strict = true
			o.Kept = item.Seq
		}
	}
}

// RetryNow has what the host lacks sent again at once.
func (o *Outbox) RetryNow() { o.RetryAt, o.Wait = o.Now.Mono, 0 }

// Receipt returns the read mark that others are told.
func (o *Outbox) Receipt() uint64 {
	if o.Read == 0 || o.IsSilent() {
		return 0
	}
	return o.Read
}

// HasNewMarks reports whether this device has settled or read more than it has told the host.
func (o *Outbox) HasNewMarks() bool { return o.Marks != o.State.Head || o.toldRead != o.Receipt() }

// MarksTold notes that the host is told now.
func (o *Outbox) MarksTold() { o.Marks, o.toldRead, o.MarksAt = o.State.Head, o.Receipt(), o.Now.Mono }

// MarkRead notes that the user has read the chat up to a position.
func (o *Outbox) MarkRead(now demes.Now, position uint64) {
	o.Now = now
	if position = min(position, o.State.Position); position > o.Read {
		o.Read = position
		o.Put("read", journal.Number(position))
	}
}

// Restore finds this device's commit and leave event again, after a restart or a move to
// another line.
func (o *Outbox) Restore() {
	o.Commit = 0
	for _, item := range o.Unsigned {
		o.Left = o.Left || item.Kind == demes.KindLeave
	}
	for _, e := range o.Pending.Logs[o.Self] {
		o.Left = o.Left || e.Kind == demes.KindLeave
		if e.Kind == demes.KindCommit {
			o.Commit = e.ID.Seq
		}
	}
}

// SendText queues a message and returns its id, which never changes. The message is on disk
// when this turn is durable.
func (o *Outbox) SendText(now demes.Now, text string, replyTo *demes.EventID, key string) (demes.EventID, error) {
	o.Now = now
	if err := checkText(text); err != nil {
		return demes.EventID{}, err
	}
	return o.submitMessage(&wire.MessageContent{Text: text}, replyTo, key)
}

func (o *Outbox) submitMessage(content *wire.MessageContent, replyTo *demes.EventID, key string) (demes.EventID, error) {
	if o.IsBlocked() {
		return demes.EventID{}, demes.Problem(demes.CodeNotAllowed, "You have blocked this person", "To write here, unblock them: in the chat, or with demes unblock.")
	}
	if replyTo != nil {
		content.ReplyTo = wire.PutRef(*replyTo)
	}
	return o.submitContent(demes.KindMessage, content, key)
}

// SendFiles queues a message with files, whose chunks are stored already. The text is their
// caption, and may be empty. app is the name of the mini app that a single file is; else it is empty.
func (o *Outbox) SendFiles(now demes.Now, files []*wire.File, app, text string, replyTo *demes.EventID, key string) (demes.EventID, error) {
	o.Now = now
	content := &wire.MessageContent{Text: text, File: files[0], MoreFiles: files[1:]}
	if err := wire.CheckFiles(content); err != nil {
		return demes.EventID{}, &demes.Error{Code: demes.CodeBadInput, Title: "These files cannot be sent like this", Cause: err,
			Detail: fmt.Sprintf("A message has at most %d files. Their names have at most %d characters, and the caption and the previews %d bytes together.",
				demes.MaxFiles, demes.MaxFileName, demes.MaxText)}
	}
	if app != "" {
		content.Activity = &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: app}}}
	}
	return o.submitMessage(content, replyTo, key)
}

// checkText returns why a text cannot be sent, or nil.
func checkText(text string) error {
	switch {
	case text == "":
		return demes.Problem(demes.CodeTextEmpty, "The message is empty", "Write something first.")
	case len(text) > demes.MaxText:
		return demes.Problem(demes.CodeTextTooLong, "The message is too long",
			fmt.Sprintf("It has %d bytes, and %d is the most. Send it in parts.", len(text), demes.MaxText))
	case !utf8.ValidString(text):
		return demes.Problem(demes.CodeBadInput, "The message is not valid UTF-8", "Send text encoded as UTF-8.")
	}
	return nil
}

// submitContent queues an event that is encrypted when it is signed.
func (o *Outbox) submitContent(kind demes.Kind, content *wire.MessageContent, key string) (demes.EventID, error) {
	if err := o.CheckWritable(); err != nil {
		return demes.EventID{}, err
	}
	if !o.State.Live {
		return demes.EventID{}, demes.Problem(demes.CodeWrongPhase, "The chat has not started",
			"Wait until the founder starts it.")
	}
	content.DisappearAfterMs = o.timerFor(content)
	plain, _ := wire.PutContent(o.Config.Salt(), content)
	return o.Submit(kind, plain, key)
}
