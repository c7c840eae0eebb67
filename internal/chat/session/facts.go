package session

import (
	"cmp"
	"crypto/ed25519"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Facts is the chat state that all components read. It is modified through Owner and Status.
type Facts struct {
	config Config
	self   demes.DeviceID
	chatID demes.ChatID
	now    demes.Now // time of this turn

	state   *ledger.State   // result of applying the local settled log
	pending *ledger.Pending // events that are not settled
	log     Log
	store   *checkedLog // wraps Config.Log
	lines   lines.Lines // the known continuations of the chat
	found   *wire.Event // the chat's first event
	raft    Raft        // components access it through Hosts
	revoked revoked     // components access it through Roster

	phase           demes.Phase
	mode            demes.Mode
	fatalError      *demes.ProblemView // why the chat has stopped on this device; nil while it runs
	isSwitchingLine bool               // switching to another line; the log does not yet end at the branch point
	checked         bool               // the local data is confirmed not to be an old copy, so this device may sign and vote
	dismissed       bool               // this device is leaving, and a member has confirmed that it is out
	expelled        bool               // with dismissed: it was removed instead
	mail            Mail
}

// Mail is the status of the mailbox (store-and-forward queue at Nostr relays) that other components need.
type Mail struct {
	On          bool   // the chat has relays, and this device uses them. They may be unreachable
	Open        bool   // the mailbox has been read to its end and accepts letters
	First, Last uint64 // range of this device's event sequence numbers stored at a relay
	Rejoining   bool   // a member without keys has asked for help in a letter of this run
	HasLead     bool   // a pointer names a box that the log has not reached
	HoldMs      int64  // log time should not pass this Unix time yet, for a guest who asked in time; 0: none waits
}

// Has reports whether this device has uploaded its event with the given sequence number to a relay, where offline
// members can fetch it later.
func (m Mail) Has(seq uint64) bool { return m.First <= seq && seq <= m.Last }

func newFacts(cfg Config, now demes.Now, state *ledger.State) *Facts {
	cfg.Timing, cfg.Rules = cfg.Timing.orDefaults(), cmp.Or(cfg.Rules, wire.Rules)
	fs := &Facts{
		config: cfg, self: demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey)), chatID: state.Chat, now: now,
		state: state, pending: ledger.NewPending(), store: &checkedLog{log: cfg.Log}, phase: demes.PhaseLobby, mode: demes.ModeSettled,
	}
	fs.state.Planted, fs.pending.Planted = cfg.Planted, cfg.Planted
	fs.raft.lostAt, fs.log.movedAt = now.Mono, now.Mono
	return fs
}

// Config returns the device's configuration. The caller must not modify it.
func (fs *Facts) Config() *Config { return &fs.config }

// Self returns the ID of this device.
func (fs *Facts) Self() demes.DeviceID { return fs.self }

// ChatID returns the ID of the chat.
func (fs *Facts) ChatID() demes.ChatID { return fs.chatID }

// Now returns the time of the input being processed.
func (fs *Facts) Now() demes.Now { return fs.now }

// State returns the replicated state that results from applying the local settled (committed) log.
func (fs *Facts) State() *ledger.State { return fs.state }

// Log returns the index range of the local committed log, and how much of it is on disk.
func (fs *Facts) Log() *Log { return &fs.log }

// Pending returns the events that this device has but that are not yet committed.
func (fs *Facts) Pending() *ledger.Pending { return fs.pending }

// Lines returns the known lines of the chat. A line is a fork of the log, started when the Raft group has lost its
// quorum.
func (fs *Facts) Lines() *lines.Lines { return &fs.lines }

// Found returns the chat's founding (first) event.
func (fs *Facts) Found() *wire.Event { return fs.found }

// IsSwitchingLine reports whether this device is in the middle of switching to another fork of the chat's log. Members fork
// the log when their Raft group has lost its quorum.
func (fs *Facts) IsSwitchingLine() bool { return fs.isSwitchingLine }

// Phase returns the chat's lifecycle phase on this device: lobby (not yet started), live, left or removed.
func (fs *Facts) Phase() demes.Phase { return fs.phase }

// Mode returns whether the chat's message order is settled by a Raft leader, or is provisional because there is
// none.
func (fs *Facts) Mode() demes.Mode { return fs.mode }

// FatalError returns the problem that has stopped the chat on this device, or nil if it is running.
func (fs *Facts) FatalError() *demes.ProblemView { return fs.fatalError }

// Checked reports whether this device has confirmed that its local data is not an outdated copy, such as a
// restored backup. The device may sign events and vote only after that check.
func (fs *Facts) Checked() bool { return fs.checked }

// Expelled reports whether this device knows of its removal, although its log does not have that.
func (fs *Facts) Expelled() bool { return fs.expelled }

// Dismissed reports whether another member has confirmed that this device, which asked to leave, is no longer in
// the chat.
func (fs *Facts) Dismissed() bool { return fs.dismissed }

// Mail returns the status of the chat's mailbox (store-and-forward queue at relays).
func (fs *Facts) Mail() Mail { return fs.mail }

// RawSelf returns this device's ID in wire encoding.
func (fs *Facts) RawSelf() []byte { return fs.self[:] }

// RawChatID returns the chat's ID in wire encoding.
func (fs *Facts) RawChatID() []byte { return fs.chatID[:] }

// IsKeeper reports whether this device is a keeper of the chat: a peer without keys that stores and relays the
// members' events.
func (fs *Facts) IsKeeper() bool { return fs.state.Keepers[fs.self] != nil }

// Gone reports whether this device has stopped participating in the chat because it left, was removed or was
// revoked. A Raft voter that left keeps participating until it has been replaced.
func (fs *Facts) Gone() bool {
	if fs.dismissed || fs.revoked.self {
		return true
	}
	me := fs.state.Members[fs.self]
	if me == nil {
		return !fs.IsKeeper()
	}
	return me.Leaving && (fs.raft.group == nil || !fs.raft.group.IsVoter())
}

// Checker returns the checker that has this chat's cache of valid signatures.
func (fs *Facts) Checker() wire.Checker { return fs.state.Checker }

// Policy returns the policy for validating this chat's MLS leaf nodes. They are validated concurrently if
// Config.Parallel is set.
func (fs *Facts) Policy() mls.Policy {
	p := ledger.LeafPolicy(fs.Checker(), &fs.chatID)
	p.Parallel = fs.config.Parallel
	return p
}

// LostVote reports whether the log lists this device as a voter although it has lost its Raft state and so cannot
// vote.
func (fs *Facts) LostVote() bool {
	return fs.raft.group == nil && slices.Contains(fs.state.Council, fs.self)
}

// IsNonVoting reports whether this device advertises that it does not vote, because it has lost its Raft state or
// has permanently given up its vote.
func (fs *Facts) IsNonVoting() bool { return fs.LostVote() || fs.raft.gaveUp }

// HasVote reports whether this device is a voter according to both the committed log and its Raft group.
func (fs *Facts) HasVote() bool {
	return fs.raft.group != nil && fs.raft.group.IsVoter() && fs.state.Votes(fs.self)
}

// Knows reports whether d is or was in the chat, as a member or as a keeper (storage-only peer).
func (fs *Facts) Knows(d demes.DeviceID) bool {
	_, was := fs.state.Gone[d]
	return was || fs.state.Includes(d)
}

// IsForgottenOwnEvent reports whether this device signed event e but has no record of doing so. Such an event
// proves that the local data is stale, for example restored from a backup. That does not hold for a silenced device,
// whose unsettled events are not loaded after a restart.
func (fs *Facts) IsForgottenOwnEvent(e *demes.Event) bool {
	if e.ID.Device != fs.self {
		return false
	}
	me := fs.state.Members[fs.self]
	return e.ID.Seq > fs.lastOwnSigned() && (me == nil || !me.Leaving)
}

// lastOwnSigned returns the sequence number of the last event that this device has signed.
func (fs *Facts) lastOwnSigned() uint64 {
	seq, _ := fs.pending.End(fs.state, fs.self)
	return seq
}

// membersPerScaleStep is the number of members for each multiple by which ScaledInterval stretches an interval.
const membersPerScaleStep = 10

// ScaledInterval lengthens an interval of ms milliseconds in proportion to the number of members. In a small chat
// it returns ms unchanged. Periodic reports, such as presence and read receipts, use it so that each device's
// traffic does not grow with the chat.
func (fs *Facts) ScaledInterval(ms int64) int64 {
	return ms * max(1, int64(len(fs.state.Members))/membersPerScaleStep)
}
