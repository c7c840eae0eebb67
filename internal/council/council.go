// Package council puts the entries of a chat into one order, with Raft.
//
// Its one idea: Raft keeps its safety rules and loses its timers. Only the leader, who
// is the chat's host, runs Raft's clock. Who is suspected, who campaigns and when is
// decided here, from beats, closed connections and the agreed succession. So the
// expected successor takes over, and sooner than with Raft's random timeouts
// (docs/protocol.md#election). The Raft library trusts its input, so a guard checks
// each message before (docs/protocol.md#guard).
//
// A Group is this device's part in the council of one line. It is pure: time,
// randomness and signatures come in as arguments, and what must be durable or sent goes
// out.
//
// The driver does this after each input (docs/protocol.md#council):
//
//  1. Call Ready. If it has something, make Hard, Config, Snapshot, Entries, CompactTo,
//     Committed and Applied durable in one transaction.
//  2. If Config was set, call SetCheckpoint. Until then, a new voter gets no snapshot.
//  3. Call Advance.
//  4. Send Messages.
//  5. Call Ready again, until it has nothing.
//
// To change the council, the host first names the new one in the settled log. Each
// member passes that to SetCouncil. Then the host calls Reconfigure.
//
// The package does not know chats, events or accounts: entries are bytes to it.
package council

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of a group (docs/protocol.md#limits).
const (
	// MaxVoters bounds the council. Five can lose two; more only make it slower.
	MaxVoters = 5
	// MaxEntry bounds one entry, in bytes. A commit of demes.MaxCommitPayload fits with
	// its body and framing.
	MaxEntry = demes.MaxCommitPayload + 2*demes.MaxEventBody
	// MaxUncommitted bounds the bytes that a host has appended but not committed: ten
	// seconds of a chat with 400 messages a second. Beyond it, Propose returns ErrBusy.
	MaxUncommitted = 4 << 20
	// maxAppend is the size at which one append is cut: several hundred messages, and
	// far below wire.MaxFrame.
	maxAppend = 256 << 10
	// maxInflight and maxInflightBytes bound the appends on their way to one follower.
	// They fill a quarter of wire.MaxQueue, which leaves room for the rest of the chat.
	maxInflight      = 64
	maxInflightBytes = wire.MaxQueue / 4
	// maxApply bounds the committed entries of one Ready, in bytes, and so one
	// transaction.
	maxApply = 1 << 20
	// electionTicks is the number of ticks after which a host steps down if no majority
	// has answered it.
	electionTicks = 10
	// caughtUpLag is how many entries a device may be behind and still count as caught
	// up: it gets them with one append.
	caughtUpLag = 16
)

// Errors that callers branch on.
var (
	ErrNotHost  = errors.New("this device is not the host")
	ErrBusy     = errors.New("the council is busy: try again")
	ErrRefused  = errors.New("refused by the council's guard")
	ErrFrozen   = errors.New("this device takes no part in this order any more")
	ErrInactive = errors.New("this group is not active yet")
	ErrChanging = errors.New("a change of the council is under way")
)

// Config is what a device needs to take part in the council of a line.
type Config struct {
	Chat  demes.ChatID
	Line  uint64 // the chat's line that this group orders
	Self  demes.DeviceID
	First demes.DeviceID // the line's only voter when it begins
	// From and FromTerm are for a device that voted in this line before and has
	// forgotten it. They are the index and term of the settled entry that names it as a
	// voter again. The device votes for nobody who lacks that entry, because it may
	// have acknowledged entries that such a candidate does not have. Pass the same
	// after a restart. 0: it has forgotten nothing.
	From, FromTerm uint64
	// Sworn is the newest term in which this device may have voted before it forgot it.
	// It votes for nobody else up to that term.
	Sworn uint64
	// Sign signs the body of a hand-over note, and Verify checks one.
	Sign   func(body []byte) []byte
	Verify func(device demes.DeviceID, body, signature []byte) bool
	Rand   func() uint64
	Beat   int64 // ms between two ticks of a busy host; 0: wire.FastBeat
	// Takes reports whether this device accepts a change of the council to these
	// voters; added are those that have no vote yet. A device that is unknown here is
	// zero. A refused change is asked about again at every beat. Entries that are
	// settled have to be accepted, whoever is offline by now. nil: accept all.
	Takes func(index uint64, voters, added []demes.DeviceID) bool
	// TakesEntry is the same for an entry that the host has proposed.
	TakesEntry func(index uint64, data []byte) bool
}

// Group is this device's part in the council of one line.
type Group struct {
	cfg   Config
	self  uint64 // Raft id
	node  *raft.RawNode
	log   *storage
	view  view
	peers map[uint64]*peer // by Raft id, this device included
	// council is whom the settled log names as voters, as Raft ids. It can be newer
	// than the configuration in this device's Raft log.
	council []uint64
	now     int64 // Mono ms of the newest input
	due     int64 // what Deadline returned last

	guard    guard
	election election
	hosting  hosting
	handover handover
	out      outbox

	active bool // Activate was called
	// Invariant: a frozen group does not vote, acknowledge, propose or send.
	frozen bool
}

// view is the state of RawNode after the last call.
type view struct {
	term, lead, commit, transferee uint64
	state                          raft.StateType
}

// New returns a group that continues from saved, or a fresh one if that is nil. A fresh
// group has a log that ends at index 1 in term 1, with First as the only voter. That is
// the same on every device, so a device that gets a vote later can be caught up from
// there.
//
// Before Activate, call SetSuccession with all members, because the saved log knows
// voters by their Raft id only, and SetCouncil with those that vote.
func New(cfg Config, saved *Saved) (*Group, error) {
	if cfg.Beat <= 0 {
		cfg.Beat = wire.FastBeat
	}
	if cfg.From > 0 && cfg.FromTerm == 0 {
		return nil, errors.New("new group: FromTerm must be the term of the entry at From")
	}
	g := &Group{cfg: cfg, self: raftID(cfg.Self), peers: map[uint64]*peer{}}
	if reserved(g.self) {
		return nil, fmt.Errorf("new group: device %s cannot take part: its id is reserved", cfg.Self.Short())
	}
	g.peers[g.self] = &peer{id: g.self, device: cfg.Self, heard: never}
	first, err := g.checkVoters([]demes.DeviceID{cfg.First})
	if err != nil {
		return nil, fmt.Errorf("new group: %w", err)
	}
	if g.log, err = newStorage(saved, first); err != nil {
		return nil, fmt.Errorf("new group: %w", err)
	}
	g.out.hard, g.out.config = saved == nil, saved == nil
	g.skipForgottenTerms()
	g.election = election{hostHeard: never, suspectedAt: never, campaignedAt: never, grantedAt: never, askedAt: never, delta: DefaultDelta}
	if g.node, err = raft.NewRawNode(g.raftConfig()); err != nil {
		return nil, fmt.Errorf("new group: %w", err)
	}
	g.guard.safeLast = g.log.last()
	g.observe()
	return g, nil
}

// skipForgottenTerms raises this device's term past everything that it may have
// promised and forgotten: its votes, and to follow no host of an earlier term.
func (g *Group) skipForgottenTerms() {
	term, vote := max(g.cfg.FromTerm, g.cfg.Sworn), uint64(0)
	if term <= g.log.hard.GetTerm() {
		return
	}
	if term == g.cfg.Sworn {
		vote = g.self // for nobody else
	}
	g.log.hard = &pb.HardState{Term: &term, Vote: &vote, Commit: g.log.hard.Commit}
	g.out.hard = true
}

func (g *Group) raftConfig() *raft.Config {
	return &raft.Config{
		ID: g.self, ElectionTick: electionTicks, HeartbeatTick: 1,
		Storage: g.log, Applied: g.log.applied,
		MaxSizePerMsg: maxAppend, MaxCommittedSizePerReady: maxApply,
		MaxUncommittedEntriesSize: MaxUncommitted,
		MaxInflightMsgs:           maxInflight, MaxInflightBytes: maxInflightBytes,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		DisableProposalForwarding: true, ReadOnlyOption: raft.ReadOnlySafe,
		Logger: noLog{},
	}
}

// Activate lets the group vote, campaign and acknowledge. Do not call it before this
// device knows that it is not an old copy of itself.
func (g *Group) Activate(now demes.Now) {
	g.clock(now)
	g.active = true
	g.watch()
}

// Active reports whether Activate was called.
func (g *Group) Active() bool { return g.active }

// Freeze ends this device's part in this line for good. It is for an old copy of a
// device, whose votes could contradict earlier ones.
func (g *Group) Freeze() { g.frozen = true }

// Frozen reports whether Freeze was called, or an input has broken the group.
func (g *Group) Frozen() bool { return g.frozen }

// clock sets the group's time, which never goes back. If the time comes much later than
// Deadline asked for, this device was stopped for a while. Then the silence of others
// may be its own fault, and it doubts itself.
func (g *Group) clock(now demes.Now) {
	if g.due > 0 && now.Mono > g.due+g.cfg.Beat {
		g.election.doubtsUntil = now.Mono + stallDoubt
		g.due = 0
	}
	g.now = max(g.now, now.Mono)
}

// alive reports whether the group takes part.
func (g *Group) alive() bool { return g.active && !g.frozen }

// do makes one call to RawNode and observes what it changed. The guard should let
// nothing through that makes the library panic. If it does panic, only this group stops
// (promise B4).
func (g *Group) do(call func() error) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			g.frozen = true
			err = fmt.Errorf("%w: the group stopped: %v", ErrFrozen, fault)
		}
	}()
	err = call()
	g.observe()
	return err
}

// observe reads RawNode's state and reacts to a change of the host.
func (g *Group) observe() {
	status := g.node.BasicStatus()
	before := g.view
	g.view = view{
		term: status.GetTerm(), lead: status.Lead, commit: status.GetCommit(),
		transferee: status.LeadTransferee, state: status.RaftState,
	}
	switch leads, led := g.IsHost(), before.state == raft.StateLeader; {
	case leads && (!led || before.term != g.view.term):
		g.guard.leaderTerm, g.guard.leader = g.view.term, g.self
		g.hosting = hosting{since: g.now, nextTick: g.now + g.cfg.Beat, owes: true}
		g.handover.clear()
		g.election.end(g.now)
	case led && !leads:
		g.stoppedHosting(before)
	case g.view.lead != 0 && g.view.lead != before.lead:
		g.peer(g.view.lead).suspects = 0 // its suspicion was about the host before it
		g.election.end(g.now)
	}
	if g.view.lead != 0 {
		g.election.lastLead, g.election.lastTerm = g.view.lead, g.view.term
	}
}

// Propose appends entries to the order. Only the host can do that. ErrBusy means that
// nothing was appended and the caller can try again: a hand-over is under way, or
// MaxUncommitted is reached.
func (g *Group) Propose(data ...[]byte) error {
	switch {
	case g.frozen:
		return ErrFrozen
	case !g.IsHost():
		return ErrNotHost
	case g.givesVoteAway():
		return ErrBusy
	case len(data) == 0:
		return nil
	}
	entries := make([]*pb.Entry, len(data))
	for i, d := range data {
		if len(d) == 0 || len(d) > MaxEntry {
			return fmt.Errorf("propose: an entry of %d bytes, at most %d", len(d), MaxEntry)
		}
		entries[i] = &pb.Entry{Type: pb.EntryNormal.Enum(), Data: d}
	}
	g.startClock()
	err := g.do(func() error {
		return g.node.Step(&pb.Message{Type: pb.MsgProp.Enum(), From: &g.self, Entries: entries})
	})
	if errors.Is(err, raft.ErrProposalDropped) {
		return ErrBusy
	}
	return err
}
