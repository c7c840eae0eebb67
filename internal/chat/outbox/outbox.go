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
	s         *session.Session
	unsigned  []journal.OutboxItem // numbered, and not signed yet
	kept      uint64               // Unsigned is on disk up to this sequence number
	lastSeq   uint64               // the last sequence number that was given out
	commit    uint64               // sequence number of this device's commit that is not settled; 0: none
	leaving   bool                 // the user wants to leave, and this device has to hand over as host first
	removalAt int64                // Mono ms since when contents wait for a removal; 0: they do not
	left      bool                 // the leave event is written, and nothing may follow it
	sent      demes.Mark           // the last event that is stored as sent
	read      uint64               // position up to which the user has read the chat
	receipt   uint64               // how much of that was read while receipts were not hidden
	ahead     readAhead
	appSent   float64     // updates of mini apps that count against AppBurst
	appSentAt int64       // Mono ms of the last one
	mayPost   func() bool // nil: always
}

// New returns an empty outbox.
func New(s *session.Session) *Outbox { return &Outbox{s: s} }

// CheckWritable returns why the user cannot write in this chat, or nil.
func (o *Outbox) CheckWritable() error {
	if o.s.IsRevoked(o.s.Self()) {
		return session.RevokedProblem()
	}
	if o.s.IsKeeper() {
		return demes.Problem(demes.CodeNotAllowed, "This device is a keeper of the chat, not a member", "It only stores and relays messages. Write from a member's device.")
	}
	if why := o.s.Trouble(); why != nil && why.Code == demes.CodeRestored {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	if me := o.s.State().Members[o.s.Self()]; o.s.Gone() || me == nil || me.Leaving || o.left || o.s.Phase() == demes.PhaseLeft && !o.leaving {
		return demes.Problem(demes.CodeWrongPhase, "You are not in this chat any more", "Ask a member for a new invite.")
	}
	if o.s.Trouble() != nil && (o.s.Trouble().Code == demes.CodeStaleCopy || o.s.Trouble().Code == demes.CodeNeedsUpdate) {
		return demes.Problem(o.s.Trouble().Code, o.s.Trouble().Title, o.s.Trouble().Detail)
	}
	if len(o.unsigned) >= MaxOutbox {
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
	o.lastSeq = o.NextSeq()
	o.unsigned = append(o.unsigned, journal.OutboxItem{Seq: o.lastSeq, Kind: kind, Payload: payload, SentAt: o.s.Now().Wall, Key: key})
	id := demes.EventID{Device: o.s.Self(), Seq: o.lastSeq}
	if kind == demes.KindMessage {
		o.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
	return id, nil
}

// LastOwn returns the highest sequence number in this device's log, signed or not.
func (o *Outbox) LastOwn() uint64 {
	seq, _ := o.s.Pending().End(o.s.State(), o.s.Self())
	if n := len(o.unsigned); n > 0 {
		seq = max(seq, o.unsigned[n-1].Seq)
	}
	return seq
}

// RemovalWait is how long new contents wait for a removal that is about to settle, in ms.
// Whoever is removed should not be able to read them.
const RemovalWait = 3_000

// WaitsForRemoval reports whether contents must wait, because a removal is pending and
// there is a host to settle it.
func (o *Outbox) WaitsForRemoval() bool {
	_, known := o.s.CurrentHost()
	for d, seq := range o.s.Pending().Commits {
		if e := o.s.Pending().Get(demes.EventID{Device: d, Seq: seq}); known && e != nil && removesSomebody(e) {
			if o.removalAt == 0 {
				o.removalAt = o.s.Now().Mono
			}
			return o.s.Now().Mono-o.removalAt < RemovalWait
		}
	}
	o.removalAt = 0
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
	_, prev := o.s.Pending().End(o.s.State(), o.s.Self())
	return wire.Draft{
		Chat: o.s.ChatID(), ID: demes.EventID{Device: o.s.Self(), Seq: item.Seq}, Kind: item.Kind, Prev: prev, After: o.dependencies(),
		Seen: o.s.State().Head, Lamport: max(o.s.State().Lamport, o.s.Pending().Lamport) + 1, SentAt: item.SentAt, Content: Commitment(item),
	}
}

// HasAudience reports whether there is somebody to send an event to. The host and a sole
// member need nobody else.
func (o *Outbox) HasAudience() bool {
	return len(o.s.State().Members) == 1 || o.s.Raft().IsHost() || len(o.s.ConnectedPeers()) > 0
}

// WindowFull reports whether the host has to settle something before more is signed.
func (o *Outbox) WindowFull() bool {
	_, known := o.s.CurrentHost()
	return known && len(o.s.Pending().Logs[o.s.Self()]) >= Window
}

// IsCrowded reports whether the user writes faster than the group can follow.
func (o *Outbox) IsCrowded() bool { return len(o.unsigned) > 0 && o.WindowFull() }

// dependencies returns the After of an event that is signed now. It leaves out what this device's
// latest pending events name, because they settle first. So in a burst, only the first event grows
// with the number of people who write.
func (o *Outbox) dependencies() []demes.Mark {
	out := slices.DeleteFunc(o.s.Pending().Dependencies(), func(m demes.Mark) bool { return m.Device == o.s.Self() })
	own := o.s.Pending().Logs[o.s.Self()]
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
	for _, item := range o.unsigned {
		if item.Seq > o.kept {
			o.s.Batch().Outbox = append(o.s.Batch().Outbox, item)
			o.s.Batch().OutboxDone = slices.DeleteFunc(o.s.Batch().OutboxDone, func(seq uint64) bool { return seq == item.Seq }) // see DropContents
			o.s.MakeStrict()
			o.kept = item.Seq
		}
	}
}

// Restore finds this device's commit and leave event again, after a restart or a move to
// another line.
func (o *Outbox) Restore() {
	o.commit = 0
	for _, item := range o.unsigned {
		o.left = o.left || item.Kind == demes.KindLeave
	}
	for _, e := range o.s.Pending().Logs[o.s.Self()] {
		o.left = o.left || e.Kind == demes.KindLeave
		if e.Kind == demes.KindCommit {
			o.commit = e.ID.Seq
		}
	}
}

// An Option changes the content of a new message.
type Option func(*wire.MessageContent)

// Forwarded marks a message as a copy of another one, or not.
func Forwarded(is bool) Option { return func(c *wire.MessageContent) { c.Forwarded = is } }

// SendText queues a message and returns its id, which never changes. The message is on disk
// when this turn is durable.
func (o *Outbox) SendText(text string, replyTo *demes.EventID, key string, options ...Option) (demes.EventID, error) {
	if err := checkText(text); err != nil {
		return demes.EventID{}, err
	}
	return o.submitMessage(&wire.MessageContent{Text: text}, replyTo, key, options)
}

func (o *Outbox) submitMessage(content *wire.MessageContent, replyTo *demes.EventID, key string, options []Option) (demes.EventID, error) {
	for _, option := range options {
		option(content)
	}
	if replyTo != nil {
		content.ReplyTo = wire.PutRef(*replyTo)
	}
	return o.submitContent(demes.KindMessage, content, key)
}

// SendFiles queues a message with files, whose chunks are stored already. The text is their
// caption, and may be empty. app is the name of the mini app that a single file is; else it is empty.
func (o *Outbox) SendFiles(files []*wire.File, app, text string, replyTo *demes.EventID, key string, options ...Option) (demes.EventID, error) {
	content := &wire.MessageContent{Text: text, File: files[0], MoreFiles: files[1:]}
	if err := wire.CheckFiles(content); err != nil {
		return demes.EventID{}, &demes.Error{Code: demes.CodeBadInput, Title: "These files cannot be sent like this", Cause: err,
			Detail: fmt.Sprintf("A message has at most %d files. Their names have at most %d characters, and the caption and the previews %d bytes together.",
				demes.MaxFiles, demes.MaxFileName, demes.MaxText)}
	}
	if app != "" {
		content.Activity = &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: app}}}
	}
	return o.submitMessage(content, replyTo, key, options)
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

// checkPosting returns why the user may not post a message, of whatever kind, or nil.
func (o *Outbox) checkPosting() error {
	if o.s.IsBlocked() {
		return demes.Problem(demes.CodeNotAllowed, "You have blocked this person", "To write here, unblock them: in the chat, or with demes member unblock.")
	}
	if o.mayPost != nil && !o.mayPost() && o.CheckWritable() == nil {
		return AdminsPostProblem()
	}
	return nil
}

// checkLive is CheckWritable for what a lobby does not have.
func (o *Outbox) checkLive() error {
	if err := o.CheckWritable(); err != nil || o.s.State().Live {
		return err
	}
	return demes.Problem(demes.CodeWrongPhase, "The chat has not started", "Wait until the founder starts it.")
}

// submitContent queues an event that is encrypted when it is signed.
func (o *Outbox) submitContent(kind demes.Kind, content *wire.MessageContent, key string) (demes.EventID, error) {
	if kind == demes.KindMessage && !content.GetFallback() {
		if err := o.checkPosting(); err != nil {
			return demes.EventID{}, err
		}
	}
	if err := o.checkLive(); err != nil {
		return demes.EventID{}, err
	}
	content.DisappearAfterMs = o.timerFor(content)
	plain, _ := wire.PutContent(o.s.Config().Salt(), content)
	if wire.ChangesChat(content.GetAmend()) {
		o.s.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	return o.Submit(kind, plain, key)
}
