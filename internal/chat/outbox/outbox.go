// Package outbox queues what this device's user does: messages, edits, invites, settings
// and everything else that becomes an event.
//
// An action gets its sequence number, and with it its ID, as soon as the user acts. It stays queued in Unsigned
// until there is a peer to send it to. Only then is it signed, exactly once, because the signature covers what the
// author had seen (spec/wire.md#sealing).
//
// If an action is not possible, its method returns a demes.Error that explains to the user what to do. The caller
// signs the items in Unsigned, using Draft, and calls Save at the end of each turn.
package outbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxOutbox limits the actions that wait to be signed.
	MaxOutbox = 10_000
	// Window limits how many of this device's events are pending at a time while there is a host. This backpressure
	// stops anybody from writing faster than the group can settle, and queued events are signed, sent and verified in
	// batches.
	Window = 64
)

// Outbox queues the actions of this device's user, and tracks them until they are settled.
type Outbox struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	out    *session.Turn

	marks *ReadMarks

	unsigned     []journal.OutboxItem // numbered, and not signed yet
	persistedSeq uint64               // unsigned is on disk up to this sequence number
	lastSeq      uint64               // the last sequence number that was assigned
	commit       uint64               // sequence number of this device's commit that is not settled; 0: none
	leaving      bool                 // the user wants to leave, and this device has to hand over as host first
	removalAt    int64                // Mono ms since when contents have waited for a removal; 0: they are not waiting
	left         bool                 // the leave event is written, and nothing may follow it
	sent         demes.Mark           // the last event that is stored as sent
	copied       Delivery             // of the device from which the chat was copied
	mayPost      func() bool          // nil: always

	isLeaveHeld    bool
	requestedTimer func() (afterMs int64, isRequested bool) // nil: there are no requests
	mentionsOf     func(demes.EventID) []richtext.Mention   // nil: an edit resolves all names anew
}

// New returns an empty outbox.
func New(facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, out *session.Turn) *Outbox {
	o := &Outbox{facts: facts, roster: roster, peers: peers, hosts: hosts, out: out}
	o.marks = &ReadMarks{facts: o.facts, roster: o.roster, out: o.out}
	return o
}

// CheckWritable returns a user-facing error if the user cannot write in this chat, and nil otherwise.
func (o *Outbox) CheckWritable() error {
	if o.roster.IsRevoked(o.facts.Self()) {
		return session.RevokedProblem()
	}
	if o.facts.IsKeeper() {
		return demes.Problem(demes.CodeNotAllowed, "This device is a server of the chat, not a member", "It only stores and relays messages. Write from a member's device.")
	}
	if why := o.facts.FatalError(); why != nil && why.Code == demes.CodeRestored {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	me := o.facts.State().Members[o.facts.Self()]
	isOut := o.facts.Gone() || me == nil || me.Leaving
	hasLeft := o.left || o.facts.Phase() == demes.PhaseLeft && !o.leaving
	if isOut || hasLeft {
		return demes.Problem(demes.CodeWrongPhase, "You are not in this chat any more", "Ask a member for a new invite.")
	}
	if o.facts.FatalError() != nil && (o.facts.FatalError().Code == demes.CodeStaleCopy || o.facts.FatalError().Code == demes.CodeNeedsUpdate) {
		return demes.Problem(o.facts.FatalError().Code, o.facts.FatalError().Title, o.facts.FatalError().Detail)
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
	o.unsigned = append(o.unsigned, journal.OutboxItem{Seq: o.lastSeq, Kind: kind, Payload: payload, SentAt: o.facts.Now().Wall, Key: key})
	id := demes.EventID{Device: o.facts.Self(), Seq: o.lastSeq}
	if kind == demes.KindMessage {
		o.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
	}
	if kind.Decides() {
		o.out.Notify(session.Notice{Kind: session.NoticeMembers}) // the UI shows pending changes
	}
	return id, nil
}

// LastOwn returns the highest sequence number among this device's events, including those that are queued and not
// signed yet.
func (o *Outbox) LastOwn() uint64 {
	seq, _ := o.facts.Pending().End(o.facts.State(), o.facts.Self())
	if n := len(o.unsigned); n > 0 {
		seq = max(seq, o.unsigned[n-1].Seq)
	}
	return seq
}

// RemovalTimeout is how long new contents wait for a pending removal to settle, in ms, so that the removed device
// cannot read them.
const RemovalTimeout = 3_000

// WaitsForRemoval reports whether new messages must stay queued until a member's pending removal is committed, so
// that the member cannot read them. Messages wait only while there is a Raft leader, and for at most
// RemovalTimeout.
func (o *Outbox) WaitsForRemoval() bool {
	_, known := o.hosts.CurrentHost()
	for d, seq := range o.facts.Pending().Commits {
		if e := o.facts.Pending().Get(demes.EventID{Device: d, Seq: seq}); known && e != nil && removesSomebody(e) {
			if o.removalAt == 0 {
				o.removalAt = o.facts.Now().Mono
			}
			return o.facts.Now().Mono-o.removalAt < RemovalTimeout
		}
	}
	o.removalAt = 0
	return false
}

// removesSomebody reports whether the MLS commit event e removes a device.
func removesSomebody(e *demes.Event) bool {
	commit := &wire.Commit{}
	return wire.UnmarshalChanges(e.Payload, commit) == nil &&
		slices.ContainsFunc(commit.GetChanges(), func(change *wire.Change) bool { return len(change.GetRemove()) > 0 })
}

// Draft builds the unsigned event for an outbox item. It fills in the hash of this device's previous event, the
// causal dependencies, the current end of the log, and the Lamport timestamp.
func (o *Outbox) Draft(item journal.OutboxItem) wire.Draft {
	_, prev := o.facts.Pending().End(o.facts.State(), o.facts.Self())
	return wire.Draft{
		Chat: o.facts.ChatID(), ID: demes.EventID{Device: o.facts.Self(), Seq: item.Seq}, Kind: item.Kind, Prev: prev, After: o.dependencies(),
		Seen: o.facts.State().Head, Lamport: max(o.facts.State().Lamport, o.facts.Pending().Lamport) + 1, SentAt: item.SentAt, Content: Commitment(item),
	}
}

// CanDeliver reports whether an event could be delivered now, to a connected peer or through the mailbox
// (store-and-forward queue). It is always true on the Raft leader and in a one-member chat.
func (o *Outbox) CanDeliver() bool {
	needsNoPeer := len(o.facts.State().Members) == 1 || o.hosts.Raft().IsHost()
	return needsNoPeer || len(o.peers.ConnectedPeers()) > 0 || o.facts.Mail().Open
}

// WindowFull reports whether this device has reached its limit of uncommitted events, and must wait before sending
// more. The limit applies only while there is a Raft leader.
func (o *Outbox) WindowFull() bool {
	_, known := o.hosts.CurrentHost()
	return known && len(o.facts.Pending().Logs[o.facts.Self()]) >= Window
}

// IsBacklogged reports whether items are queued behind a full send window, because the user writes faster than
// Raft commits.
func (o *Outbox) IsBacklogged() bool { return len(o.unsigned) > 0 && o.WindowFull() }

// dependencies returns the causal dependencies (the After field) for this device's next event. To keep bursts of
// events small, it omits dependencies that this device's recent pending events already list.
func (o *Outbox) dependencies() []demes.Mark {
	var out []demes.Mark
	for _, m := range o.facts.Pending().Dependencies() {
		if m, counts := o.beforeRemoval(m); counts && m.Device != o.facts.Self() {
			out = append(out, m)
		}
	}
	own := o.facts.Pending().Logs[o.facts.Self()]
	for _, e := range own[max(0, len(own)-Window):] {
		out = slices.DeleteFunc(out, func(m demes.Mark) bool { return slices.Contains(e.After, m) })
	}
	return out[:min(len(out), wire.MaxAfter)]
}

// beforeRemoval moves a dependency back to the last pending event from before its author's removal, so that no later
// one has to settle. It returns false if there is none.
func (o *Outbox) beforeRemoval(m demes.Mark) (demes.Mark, bool) {
	last, isKnown := o.roster.LastBeforeRemoval(m.Device)
	if !isKnown || m.Seq <= last {
		return m, true
	}
	e := o.facts.Pending().Get(demes.EventID{Device: m.Device, Seq: last})
	if e == nil {
		return m, false
	}
	return demes.Mark{Device: m.Device, Seq: last, Hash: e.Hash}, true
}

// Commitment returns the hash of an outbox item's plaintext, or the zero hash if the item has no content. The
// item's signed event carries this hash as content_commit.
func Commitment(item journal.OutboxItem) demes.Hash {
	if !item.Kind.HasContent() {
		return demes.Hash{}
	}
	commit, _ := wire.Commitment(item.Payload) // no error: this device encoded it
	return commit
}

// Save adds the queued items that are not stored yet to the current write batch.
func (o *Outbox) Save() {
	for _, item := range o.unsigned {
		if item.Seq > o.persistedSeq {
			o.out.Batch().Outbox = append(o.out.Batch().Outbox, item)
			o.out.Batch().OutboxDone = slices.DeleteFunc(o.out.Batch().OutboxDone, func(seq uint64) bool { return seq == item.Seq }) // see DropContents
			o.out.MakeStrict()
			o.persistedSeq = item.Seq
		}
	}
}

// Restore recomputes whether this device has an MLS commit or a request to leave the chat in progress. Call it
// after a restart, or after switching to another fork of the log.
func (o *Outbox) Restore() {
	o.commit = 0
	for _, item := range o.unsigned {
		o.left = o.left || item.Kind == demes.KindLeave
	}
	for _, e := range o.facts.Pending().Logs[o.facts.Self()] {
		o.left = o.left || e.Kind == demes.KindLeave
		if e.Kind == demes.KindCommit {
			o.commit = e.ID.Seq
		}
	}
}

// An Option changes the content of a new message.
type Option = func(*wire.MessageContent)

// Forwarded returns an option that sets whether a message is marked as a forwarded copy.
func Forwarded(is bool) Option { return func(c *wire.MessageContent) { c.Forwarded = is } }

// SendText queues a text message and returns its ID, which never changes. key is an idempotency key, or empty. The
// message is on disk once the current write batch is stored.
func (o *Outbox) SendText(text string, replyTo *demes.EventID, key string, options ...Option) (demes.EventID, error) {
	if err := feature.CheckText(text); err != nil {
		return demes.EventID{}, err
	}
	return o.submitMessage(&wire.MessageContent{Text: text}, replyTo, key, options)
}

// submitMessage applies options and replyTo to content, and queues it as a message.
func (o *Outbox) submitMessage(content *wire.MessageContent, replyTo *demes.EventID, key string, options []Option) (demes.EventID, error) {
	for _, option := range options {
		option(content)
	}
	if replyTo != nil {
		content.ReplyTo = wire.PutRef(*replyTo)
	}
	return o.SubmitContent(demes.KindMessage, content, key)
}

// SendFiles queues a message with attached files, whose chunks must already be stored. text is an optional
// caption. app is empty unless the attachment is a single mini app, in which case it is the app's name.
func (o *Outbox) SendFiles(files []*wire.File, app, text string, replyTo *demes.EventID, key string, options ...Option) (demes.EventID, error) {
	content := &wire.MessageContent{Text: text, File: files[0], MoreFiles: files[1:]}
	if err := wire.CheckFiles(content); err != nil {
		return demes.EventID{}, demes.ProblemOf(demes.CodeBadInput, "These files cannot be sent like this",
			demes.Wordsf("A message has at most %d files. Their names have at most %d characters, and the caption and the previews %d bytes together.",
				demes.MaxFiles, demes.MaxFileName, demes.MaxText)).WithCause(err)
	}
	if app != "" {
		content.Activity = &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: app}}}
	}
	return o.submitMessage(content, replyTo, key, options)
}

// checkPosting returns a user-facing error if the user may not post messages, because they have blocked the other
// person or only admins may post.
func (o *Outbox) checkPosting() error {
	if o.roster.IsBlocked() {
		return demes.Problem(demes.CodeNotAllowed, "You have blocked this person", "To write here, unblock them: in the chat, or with demes member unblock.")
	}
	if o.mayPost != nil && !o.mayPost() && o.CheckWritable() == nil {
		return AdminsPostProblem()
	}
	return nil
}

// CheckSending returns a user-facing error if the user cannot send a message now, and nil otherwise.
func (o *Outbox) CheckSending() error { return o.check(policy.Post) }

// check returns a user-facing error if the user cannot send a content with some effect now.
func (o *Outbox) check(effect policy.Effect) error {
	if effect == policy.Post {
		if err := o.checkPosting(); err != nil {
			return err
		}
	}
	if err := o.checkLive(); err != nil || policy.Moved.Allows(effect) {
		return err
	}
	return o.CheckCurrent()
}

// CheckCurrent returns a user-facing error if the user has accepted a chat that replaces this one. Whoever was left out
// of that still reads this one.
func (o *Outbox) CheckCurrent() error {
	if o.roster.Successor() == "" {
		return nil
	}
	return demes.Problem(demes.CodeNotAllowed, "This group has started anew", "Write in the new group.")
}

// checkLive returns a user-facing error if the user cannot write in this chat, or if the founder has not started
// the chat yet.
func (o *Outbox) checkLive() error {
	if err := o.CheckWritable(); err != nil || o.facts.State().Live {
		return err
	}
	return demes.Problem(demes.CodeWrongPhase, "The chat has not started", "Wait until the founder starts it.")
}

// SubmitContent queues a message, edit, deletion or reaction for sending. It is encrypted later, when it is
// signed. key is an idempotency key, or empty.
func (o *Outbox) SubmitContent(kind demes.Kind, content *wire.MessageContent, key string) (demes.EventID, error) {
	if err := o.check(policy.EffectOf(kind, content.GetAmend(), true)); err != nil {
		return demes.EventID{}, err
	}
	content.DisappearAfterMs = o.timerFor(content)
	o.addMentions(content)
	plain, _ := wire.PutContent(o.facts.Config().Salt(), content)
	if wire.ChangesChat(content.GetAmend()) {
		o.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	return o.Submit(kind, plain, key)
}

// CheckCalling returns a user-facing error if the user cannot join a call in this chat. Unlike starting a call,
// joining needs no right to post.
func (o *Outbox) CheckCalling() error {
	if o.roster.IsBlocked() {
		return o.checkPosting()
	}
	return o.check(policy.Exchange)
}

// SetPostingCheck sets the callback that reports whether the user may currently post a message.
func (o *Outbox) SetPostingCheck(mayPost func() bool) { o.mayPost = mayPost }

// AdminsPostProblem returns the error for a member's message in a chat where only admins post.
func AdminsPostProblem() *demes.Error {
	return demes.Problem(demes.CodeNotAllowed, "Only admins can post in this chat", "You can still react and vote.")
}

// ReadMarks returns the component that records which messages the user has read.
func (o *Outbox) ReadMarks() *ReadMarks { return o.marks }
