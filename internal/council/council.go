// Package council orders the entries of a chat with Raft. The council is the set of Raft voters, and the host is
// their leader.
//
// The package keeps Raft's safety rules and replaces its timers. Only the leader runs Raft's clock. Failure
// detection and the timing of campaigns are decided here, from heartbeats, closed connections and the agreed
// succession (leader priority). The expected successor therefore takes over, and sooner than with Raft's random
// timeouts (spec/log.md#election). The Raft library trusts its input, so a guard validates each message first
// (spec/log.md#guard).
//
// A Group is this device's Raft state machine for one line (log branch). It is pure: time, randomness and
// signatures are inputs, and the data to persist or send is its output.
//
// The driver does this after each input (spec/log.md#council):
//
//  1. Call Ready. If it has something, make Hard, Config, Mail, Snapshot, Entries, CompactTo,
//     Committed and Applied durable in one transaction.
//  2. If Config was set, call SetCheckpoint. Until then, a new voter gets no snapshot.
//  3. Call Advance.
//  4. Send Messages.
//  5. Call Ready again, until it has nothing.
//
// To change the council, the host first names the new one in the settled log. Each
// member passes that to SetCouncil. Then the host calls Reconfigure.
//
// Group passes each input to its components. A component changes only its own fields, and depends only on those
// above it in this list:
//
//	clock     the current time, and whether this process was stalled
//	peers     the members, and when each was last heard from
//	replica   the Raft node and its log: the leader and the voters
//	outbox    the queue of outgoing messages
//	detector  the failure detector
//	election  suspicions of the host, and the timing of campaigns
//	hosting   the leader's clock, proposals and snapshots
//	handover  planned leadership transfer
//	guard     validation of incoming Raft messages
//	mail      elections and appends in letters, while there is no host
//
// One callback goes in the other direction: the replica reports each change of Raft's state to
// Group.handleStateChange, which notifies the components.
//
// The package does not know chats, events or accounts: entries are bytes to it.
package council

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of a group (spec/wire.md#limits).
const (
	// MaxVoters bounds the council. Five can lose two; more only make it slower.
	MaxVoters = 5
	// MaxEntry bounds one entry, in bytes. A commit of demes.MaxLargeCommitPayload fits with
	// its body and framing.
	MaxEntry = demes.MaxLargeCommitPayload + 2*demes.MaxEventBody
	// MaxUncommitted bounds the bytes that a host has appended but not committed: ten
	// seconds of a chat with 400 messages a second. Beyond it, Propose returns ErrBusy.
	MaxUncommitted = 4 << 20
	// maxAppend is the maximum size of one append message, in bytes: several hundred chat messages, and far below
	// wire.MaxFrame.
	maxAppend = 256 << 10
	// maxInflight and maxInflightBytes bound the unacknowledged appends to one follower. They fill a quarter of
	// wire.MaxQueue, which leaves room for the rest of the chat.
	maxInflight      = 64
	maxInflightBytes = wire.MaxQueue / 4
	// maxApply bounds the committed entries of one Ready, in bytes, and so one
	// transaction.
	maxApply = 1 << 20
	// electionTicks is the number of ticks after which a host steps down if no majority
	// has answered it.
	electionTicks = 10
	// caughtUpLag is how many entries a follower may lag and still be considered caught up: one append delivers them.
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

// Config configures this device's participation in the council of one line (log branch).
type Config struct {
	Chat  demes.ChatID
	Line  uint64 // the chat's line that this group orders
	Self  demes.DeviceID
	First demes.DeviceID // the line's only voter when it begins
	// From and FromTerm are for a device that voted in this line before and has lost its Raft state. They are the
	// index and term of the settled entry that names it as a voter again. The device does not vote for a candidate
	// that lacks this entry, because it may have acknowledged entries that such a candidate does not have. Pass the
	// same values after a restart. They are 0 if no state was lost.
	From, FromTerm uint64
	// VotedTerm is the latest term in which this device may have voted before it lost its Raft state. It votes for no
	// other device up to that term.
	VotedTerm uint64
	// Sign signs the body of a signed handover (the host's permission to campaign), and Verify verifies such a
	// signature.
	Sign   func(body []byte) []byte
	Verify func(device demes.DeviceID, body, signature []byte) bool
	Rand   func() uint64
	Beat   int64 // ms between two ticks of a busy host; 0: wire.FastBeat
	// AcceptsChange reports whether this device accepts a configuration change to the given voters; added lists those
	// that have no vote yet. An unknown device is passed as the zero id. A rejected change is offered again at every
	// heartbeat. Settled entries must be accepted, whoever is offline by then. If nil, all changes are accepted.
	AcceptsChange func(index uint64, voters, added []demes.DeviceID) bool
	// AcceptsEntry reports whether this device accepts a normal entry that the host has proposed. The rules of
	// AcceptsChange apply.
	AcceptsEntry func(index uint64, data []byte) bool
	// Sleeps reports whether one end of the link to a device is suspended. The device's silence then indicates no
	// failure, except during Await. If nil, no link sleeps.
	Sleeps func(demes.DeviceID) bool

	Planted planted.Bugs
}

// Group is this device's Raft state machine for one line (log branch) of a chat.
type Group struct {
	clock    *clock
	peers    *peers
	replica  *replica
	out      *outbox
	detector *detector
	election *election
	hosting  *hosting
	handover *handover
	guard    *guard
	mail     *Mail

	pending *raft.Ready // returned by Ready and not yet acknowledged by Advance
}

// New returns a Raft group restored from the saved state, or a fresh group if that is nil. A fresh group's log
// ends at index 1 in term 1, with cfg.First as the only voter. All devices start from this same state, so any of
// them can become a voter later.
//
// Before Activate, pass all members to SetSuccession and the voters to SetCouncil. The saved log has only Raft
// ids, and these calls map them to devices.
func New(cfg Config, saved *Saved) (*Group, error) {
	if cfg.Beat <= 0 {
		cfg.Beat = wire.FastBeat
	}
	if cfg.From > 0 && cfg.FromTerm == 0 {
		return nil, errors.New("new group: FromTerm must be the term of the entry at From")
	}
	self := raftID(cfg.Self)
	if reserved(self) {
		return nil, fmt.Errorf("new group: device %s cannot take part: its id is reserved", cfg.Self.Short())
	}
	g := &Group{clock: &clock{beat: cfg.Beat}, peers: newPeers(cfg.Self), out: &outbox{}}
	first, err := g.peers.checkVoters([]demes.DeviceID{cfg.First})
	if err != nil {
		return nil, fmt.Errorf("new group: %w", err)
	}
	if g.replica, err = newReplica(&cfg, saved, first, g.handleStateChange); err != nil {
		return nil, fmt.Errorf("new group: %w", err)
	}
	g.detector = &detector{clock: g.clock, peers: g.peers, sleeps: cfg.Sleeps, delta: DefaultDelta}
	g.election = newElection(g.clock, g.peers, g.replica, g.detector, g.out, cfg.Rand)
	g.hosting = &hosting{self: self, clock: g.clock, peers: g.peers, replica: g.replica, detector: g.detector, snapshotAt: map[uint64]int64{}}
	g.handover = &handover{cfg: &cfg, clock: g.clock, peers: g.peers, replica: g.replica, hosting: g.hosting, out: g.out}
	g.guard = &guard{self: self, cfg: &cfg, clock: g.clock, peers: g.peers, replica: g.replica, election: g.election, disputed: g.hosting.heartbeatSoon}
	g.guard.resetSafeLast()
	g.mail = newMail(g.peers, g.replica, g.election, g.guard, saved)
	return g, nil
}

// handleStateChange resets the election and leader state if the Raft leader has changed, and records the new
// leader. It runs after each call to RawNode. before is the Raft status before the call.
func (g *Group) handleStateChange(before view) {
	view := g.replica.view
	switch leads, led := g.IsHost(), before.state == raft.StateLeader; {
	case leads && (!led || before.term != view.term):
		g.guard.recordLeader(view.term, g.replica.self)
		g.hosting.begin()
		g.handover.clear()
		g.election.cancelCampaign(g.clock.now)
	case led && !leads:
		g.hosting.end()
		g.election.stoppedHosting(before)
	case view.lead != 0 && view.lead != before.lead:
		g.election.hostChanged(view.lead)
	}
	if view.lead != 0 {
		g.election.recordHost(view.lead, view.term)
		g.mail.resign()
	}
}

// Mail returns the component that runs Raft by mail.
func (g *Group) Mail() *Mail { return g.mail }

// Activate lets the group vote, campaign and acknowledge entries. Do not call it until the device has verified
// that its storage was not rolled back to an old copy.
func (g *Group) Activate(now demes.Now) {
	g.clock.set(now)
	g.replica.activate()
	g.election.update()
}

// Active reports whether Activate was called.
func (g *Group) Active() bool { return g.replica.active }

// Freeze permanently stops this device from taking part in the Raft group. Call it if the device's storage was
// restored from an old copy, because new votes could contradict forgotten ones.
func (g *Group) Freeze() { g.replica.freeze() }

// Frozen reports whether the group has stopped permanently, because Freeze was called or the Raft library
// panicked.
func (g *Group) Frozen() bool { return g.replica.frozen }

// SetSuccession sets the order in which the voters take over from a failed leader, best first. Voters that are not
// listed come last.
func (g *Group) SetSuccession(devices []demes.DeviceID) {
	g.election.setSuccession(g.peers.ids(devices))
}

// SetDelta sets δ, the delay in ms by which the voters stagger their election campaigns after the leader fails. It
// should be at least two round trips and two disk writes.
func (g *Group) SetDelta(ms int64) { g.detector.setDelta(ms) }

// SetCheckpoint sets the checkpoint: the Raft snapshot that is sent to lagging followers and new voters. The
// snapshot is taken at the given Raft index. Its data is only a position in the chat's log; the receiver fetches
// the log separately (see SnapshotData).
//
// Call it after New, and then periodically, because entries after the snapshot are never evicted from memory. Also
// call it after each change of the voters (Ready.Config), or new voters get no snapshot.
func (g *Group) SetCheckpoint(applied uint64, data []byte) {
	g.replica.log.setCheckpoint(applied, data)
}

// Campaign starts a Raft election at once. It is for the first voter of a new group.
func (g *Group) Campaign(now demes.Now) {
	g.clock.set(now)
	if g.replica.alive() && g.replica.mayLead() && g.replica.isFollower() {
		g.election.startElection()
	}
}

// Propose appends entries to the Raft log. It returns ErrNotHost unless this device is the leader. ErrBusy means
// that nothing was appended and the caller can retry: a leadership transfer is in progress, or MaxUncommitted is
// reached.
func (g *Group) Propose(data ...[]byte) error { return g.hosting.propose(data) }

// Await records that this device is waiting for the leader to commit an entry. During the wait, members send
// heartbeats more often, so a shorter timeout is used to detect a failed leader.
//
// Pass the start of the wait in monotonic ms, or 0 to end the wait.
func (g *Group) Await(now demes.Now, since int64) {
	if g.detector.awaitingSince != since {
		g.clock.set(now)
		g.detector.await(since)
		g.election.update()
	}
}

// Complain asks the voters to replace the Raft leader, host, because it is leaving a member's events out of the
// log. The leader is deposed only when a majority of the voters has complained or suspects that it has failed.
func (g *Group) Complain(now demes.Now, host demes.DeviceID) {
	g.clock.set(now)
	lead := g.replica.view.lead
	followsIt := lead != 0 && lead != g.replica.self && g.peers.device(lead) == host
	if g.replica.alive() && followsIt {
		g.election.complain()
	}
}

// Handover starts to transfer the Raft leadership to another device. A nil error means only that the transfer has
// begun; the HandingOver and IsHost methods report its progress.
//
// If there are several voters, the target must be a voter with an up-to-date log. If this device is the only
// voter, the target may be any member and replaces it as the voter. In that case the caller must ensure that the
// target has the committed log.
func (g *Group) Handover(now demes.Now, to demes.DeviceID) error {
	return g.HandoverFor(now, to, wire.HostRecord_UNSTATED)
}

// HandoverFor starts a leadership transfer whose signed handover states a cause. Handover describes the conditions.
func (g *Group) HandoverFor(now demes.Now, to demes.DeviceID, cause wire.HostRecord_Cause) error {
	g.clock.set(now)
	p := g.peers.member(to)
	switch {
	case g.replica.frozen:
		return ErrFrozen
	case !g.IsHost():
		return ErrNotHost
	case p == nil:
		return fmt.Errorf("hand over: %s is no other member", to.Short())
	case !g.hosting.steady(g.handover.inProgress()):
		return ErrBusy
	}
	lacksLog := !g.replica.isSoleVoter() && !g.replica.caughtUp(p.id)
	if g.detector.silent(p) || lacksLog {
		return fmt.Errorf("hand over: %w: %s is not caught up", ErrBusy, to.Short())
	}
	return g.handover.begin(p.id, cause)
}
