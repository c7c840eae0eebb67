// Package hosting does the host's work: it puts events into the settled order, keeps
// the council complete, ranks the members by their connections, and hands over to the
// best placed one.
//
// Its one idea: a host decides only about order and about hosts, and each decision is
// an entry of the log that everybody can check.
//
// The caller runs ProposePending in each turn. When DutyAt has come and HasOpened
// reports true, it calls Plan and SteerCouncil. The other members use the same type for
// their side: they report to the host (TellMarks, TellLatency) and keep what it tells
// them (StepStatus).
package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/council/centrality"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of the host's work.
const (
	ProposeBatch = 256      // entries that are proposed at once
	ProposeBytes = 1 << 20  // bytes that are proposed at once, about
	MaxAheadMs   = 600_000  // ms between log time and the median of the connected members' clocks
	MaxReports   = 64 * 256 // pairs of members in the latency matrix
	MatrixShown  = 16       // members of a chat in which everybody gets the whole matrix
	// AuthorBurst and AuthorRate bound what one device can make every member store, in
	// bytes and in bytes a second: 90,000 messages at once, and 20 a second after that.
	AuthorBurst = 64 << 20
	AuthorRate  = 16 << 10
)

// Hosting is this device's work as host, and its reports to the host while another
// device is it.
type Hosting struct {
	s      *session.Session
	outbox *outbox.Outbox
	keys   *keys.Keys

	links session.PerPeer[link]
	marks toldMarks

	// The term as host, and the order of events.
	term       uint64                    // in which this device has proposed its host record; 0: it is not host
	queue      []*demes.Event            // pending events that are not proposed yet, in the order in which they came
	requeue    bool                      // the queue has to be rebuilt from the pending events
	proposed   map[demes.DeviceID]uint64 // per author, the last sequence number that was proposed
	allowances map[demes.DeviceID]allowance
	verdicts   map[demes.Hash]*verdict // what the voters say about pending commits, by event

	// The council.
	announced    []demes.DeviceID        // the voters in this host's last record
	announcedAt  int64                   // Mono ms when that was proposed
	swapAt       int64                   // Mono ms when a device last got a vote for its place in the succession
	beingRemoved map[demes.DeviceID]bool // voters that the council has to replace before a commit removes them

	// The succession.
	reports   map[[2]demes.DeviceID]*wire.Report // round trips by (from, to), as the members reported them
	dirty     bool                               // the succession may have changed
	apartAt   int64                              // Mono ms when to tell the host of connections that have ended; 0: none has
	planAt    int64                              // Mono ms when it was last computed
	planned   planned
	planWaits bool // for the next message

	paddedAt int64 // Mono ms when this host last filled the log to end a wait
	rulesAt  int64 // Mono ms when this host last proposed newer rules

	// Moving the host.
	starting    start
	hostSince   int64          // Mono ms when this device became host
	lastHost    demes.DeviceID // the host before this one
	steering    centrality.Steering
	survey      survey
	urgent      bool           // something important changed (a start, a join, a return, a delay): steering need not wait
	successor   demes.DeviceID // the device that a hand-over is under way to; zero: none
	successorAt int64          // Mono ms when that began
	yielding    yielding
	movedAt     int64 // Mono ms when the host last moved because a member asked for it

	// The host's status for all members.
	statusSent bool  // nothing has changed since the last one, except for the matrix
	sleepNews  bool  // a device has fallen asleep or woken since then
	statusAt   int64 // Mono ms before which no further one is sent
	matrixSent bool  // the matrix has not changed since it was last part of one
	matrixAt   int64 // Mono ms before which it is not sent again
}

// New returns the hosting part of a chat.
func New(s *session.Session, own *outbox.Outbox, keys *keys.Keys) *Hosting {
	h := &Hosting{s: s, outbox: own, keys: keys, links: session.NewPerPeer[link](s)}
	h.proposed, h.reports = map[demes.DeviceID]uint64{}, map[[2]demes.DeviceID]*wire.Report{}
	h.verdicts, h.beingRemoved, h.allowances = map[demes.Hash]*verdict{}, map[demes.DeviceID]bool{}, map[demes.DeviceID]allowance{}
	return h
}

// ProposePending proposes the pending events to the council if this device is host.
// Otherwise it forgets its term as host.
func (h *Hosting) ProposePending() {
	if !h.s.Raft().IsHost() || h.s.Moving() || h.s.Trouble() != nil {
		h.EndTerm()
		return
	}
	if h.term != h.s.Raft().Group().Term() && !h.openTerm() {
		return
	}
	if h.requeue {
		h.fillQueue()
	}
	for len(h.queue) > 0 && h.propose() {
	}
}

// EndTerm forgets this device's term as host.
func (h *Hosting) EndTerm() { h.term, h.queue = 0, nil }

// Enqueue takes an event that is pending for the first time.
func (h *Hosting) Enqueue(e *demes.Event) { h.queue = append(h.queue, e) }

// ProposeAgain has all pending events looked at again: one was ordered before its dependencies.
func (h *Hosting) ProposeAgain() { h.requeue = true }

// openTerm begins this device's term as host with its host record.
func (h *Hosting) openTerm() bool {
	term := h.s.Raft().Group().Term()
	h.hostSince = h.s.Now().Mono
	if !h.proposeCouncil(h.s.Raft().Group().Voters()) {
		return false
	}
	h.successor, h.lastHost = demes.DeviceID{}, h.s.State().Host
	h.term, h.dirty, h.statusSent, h.urgent = term, true, false, !h.s.Raft().Group().HandedOver()
	h.survey, h.yielding = survey{asked: h.survey.asked}, yielding{}
	h.s.DutyDone()
	h.s.WakeHost(0)
	if h.s.Raft().Group().HandedOver() {
		h.planAt = h.s.Now().Mono // the succession is good, and the members' reports are still on their way
	}
	if last := h.s.State().Host; last != h.s.Self() && !last.IsZero() {
		h.steering.Moved(h.s.Now().Mono) // do not move on at once (promise L4)
	}
	h.fillQueue()
	return true
}

// proposeCouncil proposes a host record: it says that this device hosts, and who votes.
// One opens each term, and one precedes each change of the council
// (docs/protocol.md#council).
func (h *Hosting) proposeCouncil(voters []demes.DeviceID) bool {
	slices.SortFunc(voters, demes.DeviceID.Compare)
	record := &wire.HostRecord{}
	for _, d := range voters[:min(len(voters), council.MaxVoters)] {
		record.Council = append(record.Council, d[:])
	}
	if !h.proposeRecord(&wire.RecordBody{Kind: &wire.RecordBody_Host{Host: record}}) {
		return false
	}
	h.announced, h.announcedAt = voters, h.s.Now().Mono
	return true
}

// proposeRecord signs a record for the current term and proposes it. It reports false
// if the council is busy.
func (h *Hosting) proposeRecord(body *wire.RecordBody) bool {
	body.Chat, body.Line, body.Term = h.s.RawChatID(), h.s.State().Head.Line, h.s.Raft().Group().Term()
	record := wire.SealRecord(h.s.Config().Key, body)
	data := wire.Marshal(&wire.Entry{
		Line: body.Line, Term: body.Term, LogMs: h.Stamp(), What: &wire.Entry_Record{Record: record},
	})
	return h.s.Raft().Group().Propose(data) == nil
}

// fillQueue rebuilds the queue: all pending events in provisional order. propose skips
// those that the Raft log has already.
func (h *Hosting) fillQueue() {
	h.requeue = false
	h.proposed = map[demes.DeviceID]uint64{}
	for _, in := range h.s.Raft().Logged() {
		if in.Event != nil && !h.s.Config().Planted.Has(planted.Twice) {
			h.proposed[in.Event.ID.Device] = max(h.proposed[in.Event.ID.Device], in.Event.ID.Seq)
		}
	}
	h.queue = h.s.Pending().InOrder()
}

// propose puts the next batch of the queue into the Raft log. It reports whether more
// may follow at once.
func (h *Hosting) propose() bool {
	events, data, rest := h.nextBatch()
	if len(events) > 0 && h.s.Raft().Group().Propose(data...) != nil {
		for _, e := range slices.Backward(events) {
			h.proposed[e.ID.Device] = e.ID.Seq - 1
		}
		h.queue = append(events, rest...)
		return false
	}
	h.queue = rest
	return len(events) > 0 && len(rest) > 0
}

// nextBatch takes the events from the queue that can be proposed now, with their
// entries. rest is what stays in the queue.
func (h *Hosting) nextBatch() (events []*demes.Event, entries [][]byte, rest []*demes.Event) {
	size, stamp := 0, h.Stamp()
	untimed := h.s.State().Settings.DisappearAfter > 0 && h.clocksDue() > 0 // a message would lose its time
	for i, e := range h.queue {
		if e.ID.Seq <= h.proposedUpTo(e.ID.Device) {
			continue
		}
		if !h.isNext(e) {
			rest = append(rest, e)
			continue
		}
		if untimed && e.Kind == demes.KindMessage {
			rest = append(rest, e)
			h.s.WakeHost(h.clocksDue())
			continue
		}
		if len(events) == ProposeBatch || size > ProposeBytes {
			return events, entries, append(rest, h.queue[i:]...)
		}
		if !h.WithinAllowance(e, h.s.Now().Mono) {
			rest = append(rest, e)
			h.s.WakeHost(DutyPace)
			continue
		}
		entry := wire.Marshal(&wire.Entry{
			Line: h.s.State().Head.Line, Term: h.term, LogMs: stamp, What: &wire.Entry_Event{Event: wire.PutEvent(e)},
		})
		events, entries, size = append(events, e), append(entries, entry), size+len(entry)
		h.proposed[e.ID.Device] = e.ID.Seq
	}
	return events, entries, rest
}

// proposedUpTo returns the last sequence number of an author that is settled or in the
// Raft log.
func (h *Hosting) proposedUpTo(d demes.DeviceID) uint64 {
	end := h.proposed[d]
	if m := h.s.State().Members[d]; m != nil {
		end = max(end, m.LastSeq)
	}
	return end
}

// isNext reports whether an event can settle if it is proposed now: the author's events
// before it, and those that it depends on, are settled or proposed.
func (h *Hosting) isNext(e *demes.Event) bool {
	if e.ID.Seq != h.proposedUpTo(e.ID.Device)+1 || !h.mayPropose(e) {
		return false
	}
	for _, m := range e.After {
		if h.s.Config().Planted.Has(planted.Unshown) {
			break
		}
		if member := h.s.State().Members[m.Device]; member != nil && !member.Leaving && h.proposedUpTo(m.Device) < m.Seq {
			return false
		}
	}
	return true
}

// ProposeFork proposes an event that contradicts the settled log of its author, which
// proves that the author signed two logs. When it settles, the author is silenced.
// Otherwise the events that depend on the dropped log would wait forever. A device
// that is not the host sends the event there, unless it came from there.
func (h *Hosting) ProposeFork(e *demes.Event, from demes.DeviceID) {
	m := h.s.State().Members[e.ID.Device]
	if m == nil || m.Leaving || e.ID.Seq != m.LastSeq+1 || e.Prev == m.LastHash || h.s.Moving() || h.s.Trouble() != nil {
		return
	}
	if host, known := h.s.CurrentHost(); known && host != h.s.Self() && host != from {
		h.s.SendEvents(host, []*demes.Event{e})
	}
	if !h.s.Raft().IsHost() || h.term != h.s.Raft().Group().Term() || h.proposedUpTo(e.ID.Device) != m.LastSeq {
		return
	}
	entry := wire.Marshal(&wire.Entry{
		Line: h.s.State().Head.Line, Term: h.term, LogMs: h.Stamp(), What: &wire.Entry_Event{Event: wire.PutEvent(e)},
	})
	if h.s.Raft().Group().Propose(entry) == nil {
		h.proposed[e.ID.Device] = e.ID.Seq
	}
}
