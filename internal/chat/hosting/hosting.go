// Package hosting implements the duties of the host (the Raft leader): it orders events, keeps the council (the
// voters) complete, ranks the members by latency, and hands over to the best connected member.
//
// A host decides only about order and about who hosts, and each decision is a log entry that every member can
// verify.
//
// The caller runs ProposePending in each turn. When DutyAt has passed and IsTermOpen reports true, it calls
// UpdateSuccession and ManageCouncil. The other members use the same type to report to the host (ReportMarks,
// ReportLatency) and to record its status (StepStatus).
package hosting

import (
	"slices"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/delta"
	"github.com/demes-chat/demes/internal/chat/elections"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of the host's work.
const (
	maxProposeEntries   = 256      // entries in one Raft proposal
	maxProposeBytes     = 1 << 20  // approximate bytes in one Raft proposal
	MaxAheadMs          = 600_000  // ms between log time and the median of the connected members' clocks
	MaxReports          = 64 * 256 // pairs of members in the latency matrix
	FullMatrixThreshold = 16       // largest chat in which every member receives the whole latency matrix
	// AuthorBurst and AuthorRate bound what one device can make every member store, in
	// bytes and in bytes a second: 90,000 messages at once, and 20 a second after that.
	AuthorBurst = 64 << 20
	AuthorRate  = 16 << 10
)

// Hosting performs the host's duties while this device is host, and reports to the host otherwise.
type Hosting struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	out    *session.Turn

	outbox    *outbox.Outbox
	keys      *keys.Keys
	proofs    *proof.Proofs
	elections *elections.Elections
	board     Board // may be nil
	roles     Roles // may be nil

	links session.PerPeer[link]

	sequencer     *Sequencer
	voters        *Voters
	marks         *Marks
	statusEncoder delta.Encoder // delta-encodes the status in a large chat
	statusDecoder delta.Decoder // decodes the host's status deltas

	// The term as host, and the order of events.
	term uint64 // Raft term in which this device proposed its host record; 0: it is not host

	// The council.
	beingRemoved map[demes.DeviceID]bool // voters that the council has to replace before a commit removes them

	// The succession.
	reports             map[[2]demes.DeviceID]*wire.Report // round trips by (from, to), as the members reported them
	dirty               bool                               // the succession may have changed
	unreachableReportAt int64                              // Mono ms when lost connections are reported to the host; 0: none to report
	planAt              int64                              // Mono ms when the succession was last computed
	planned             planned
	planDeferred        bool // a new succession is deferred until the next message

	rulesAt int64 // Mono ms when this host last proposed newer rules

	// Moving the host.
	starting    start
	hostSince   int64          // Mono ms when this device became host
	lastHost    demes.DeviceID // the host before this one
	steering    centrality.Steering
	survey      survey
	urgent      bool                  // something important changed (a start, a join, a return, a latency): steering need not wait
	successor   demes.DeviceID        // target of the handover in progress; zero: none
	successorAt int64                 // Mono ms when the handover began
	isByMail    bool                  // it passes an only vote, and began without a link to the successor
	cause       wire.HostRecord_Cause // of that handover
	yielding    yielding
	heirRetryAt int64 // Mono ms before which no further handover to the heir begins
	movedAt     int64 // Mono ms of the last handover that a member requested

	hasDelayedGuest bool // in this run, a guest had waited for longGuestWait

	// The host's status for all members.
	statusSent   bool   // nothing but the matrix has changed since the last status
	sleepChanged bool   // a device has fallen asleep or woken since the last status
	statusAt     int64  // earliest Mono ms for the next status
	signedEpoch  uint64 // of the last status that signed the whole log
	matrixSent   bool   // the matrix has not changed since a status last included it
	matrixAt     int64  // earliest Mono ms for sending the matrix again
}

// New returns the component that performs the duties of a chat's host (Raft leader). On a follower, the component
// reports this device's progress and latencies to the leader.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, out *session.Turn,
	own *outbox.Outbox, keys *keys.Keys, proofs *proof.Proofs, results *elections.Elections,
) *Hosting {
	h := &Hosting{facts: facts, roster: roster, peers: peers, hosts: hosts, reads: reads, out: out, outbox: own, keys: keys, proofs: proofs, elections: results, links: session.NewPerPeer[link](peers)}
	h.sequencer = &Sequencer{facts: h.facts, roster: h.roster, peers: h.peers, hosts: h.hosts, keys: h.keys, links: h.links, hosting: h}
	h.voters = &Voters{facts: h.facts, peers: h.peers, hosts: h.hosts, links: h.links, hosting: h}
	h.marks = &Marks{facts: h.facts, peers: h.peers, hosts: h.hosts, reads: h.reads, out: h.out, outbox: h.outbox, links: h.links, hosting: h}
	h.sequencer.proposed, h.reports = map[demes.DeviceID]uint64{}, map[[2]demes.DeviceID]*wire.Report{}
	h.beingRemoved = map[demes.DeviceID]bool{}
	h.sequencer.verdicts = map[demes.Hash]*verdict{}
	h.sequencer.limiters = map[demes.DeviceID]*rate.Limiter{}
	return h
}

// EndTerm clears this device's state as Raft leader: its term and its queue of events to propose.
func (h *Hosting) EndTerm() { h.term, h.sequencer.queue = 0, nil }

// openTerm begins this device's term as Raft leader. It proposes the log record that announces the new leader, and
// queues all pending events. It returns false if Raft rejects the proposal.
func (h *Hosting) openTerm() bool {
	term := h.hosts.Raft().Group().Term()
	h.hostSince = h.facts.Now().Mono
	if !h.proposeCouncil(h.voters.atTakeover()) {
		return false
	}
	if h.facts.State().Rules() < wire.HistoryRules && !h.sequencer.proposeRecord(RulesRecord(wire.HistoryRules)) {
		return false
	}
	h.successor, h.lastHost = demes.DeviceID{}, h.facts.State().Host
	h.term, h.dirty, h.statusSent, h.urgent = term, true, false, !h.hosts.Raft().Group().HandedOver()
	h.survey, h.yielding = survey{requests: h.survey.requests}, yielding{}
	h.hosts.ClearDutyTimer()
	h.hosts.ScheduleDuties(0)
	if h.hosts.Raft().Group().HandedOver() {
		h.planAt = h.facts.Now().Mono // the succession is good, and the members' reports are still on their way
	}
	if last := h.facts.State().Host; last != h.facts.Self() && !last.IsZero() {
		h.steering.Moved(h.facts.Now().Mono) // do not move on at once (promise L4)
	}
	h.sequencer.rebuildQueue()
	return true
}

// proposeCouncil proposes a log record that names this device as Raft leader and lists the council (the Raft
// voters). It reports whether Raft accepted the proposal. Such a record opens each term and precedes each change
// of voters (spec/log.md#council).
func (h *Hosting) proposeCouncil(voters []demes.DeviceID) bool {
	cause := wire.HostRecord_UNSTATED
	if opensTerm := h.term != h.hosts.HostTerm(); opensTerm {
		cause = h.takeoverCause()
	}
	if !h.sequencer.proposeRecord(HostRecord(h.facts.Self(), voters, cause, h.facts.Now())) {
		return false
	}
	h.voters.announced, h.voters.announcedAt = voters, h.facts.Now().Mono
	return true
}

// HostRecord sorts voters, and returns the body of the record with which a Raft leader names them as the council.
func HostRecord(author demes.DeviceID, voters []demes.DeviceID, cause wire.HostRecord_Cause, now demes.Now) *wire.RecordBody {
	slices.SortFunc(voters, demes.DeviceID.Compare)
	record := &wire.HostRecord{Author: author[:], Cause: cause}
	if cause != wire.HostRecord_UNSTATED {
		record.WallMs = now.Wall
	}
	for _, d := range voters[:min(len(voters), council.MaxVoters)] {
		record.Council = append(record.Council, d[:])
	}
	return &wire.RecordBody{Kind: &wire.RecordBody_Host{Host: record}}
}

// Sequencer returns the component that proposes pending events to Raft.
func (h *Hosting) Sequencer() *Sequencer { return h.sequencer }

// Voters returns the component that chooses the Raft voters.
func (h *Hosting) Voters() *Voters { return h.voters }

// Marks returns the component that reports how far members have committed and read the log.
func (h *Hosting) Marks() *Marks { return h.marks }
