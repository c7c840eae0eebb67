package hosting

import (
	"slices"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Sequencer proposes pending events to the Raft log while this device is host (Raft leader).
type Sequencer struct {
	facts   *session.Facts
	roster  *session.Roster
	peers   *session.Peers
	hosts   *session.Hosts
	keys    *keys.Keys
	links   session.PerPeer[link]
	hosting *Hosting

	queue    []*demes.Event                   // pending events that are not proposed yet, in order of arrival
	requeue  bool                             // the queue has to be rebuilt from the pending events
	proposed map[demes.DeviceID]uint64        // per author, the last sequence number that was proposed
	limiters map[demes.DeviceID]*rate.Limiter // of bytes, by author
	verdicts map[demes.Hash]*verdict          // the voters' responses about pending commits, by event
	paddedAt int64                            // Mono ms when this host last padded the log to end a cooldown

	clockDeadline int64 // Mono ms at which events stop waiting for a member's clock; 0: none has waited
}

// ProposePending proposes the pending events to Raft if this device is the leader. Otherwise it clears this
// device's leader state.
func (sq *Sequencer) ProposePending() {
	if !sq.hosts.Raft().IsHost() || sq.facts.IsSwitchingLine() || sq.facts.FatalError() != nil {
		sq.hosting.EndTerm()
		return
	}
	if sq.hosting.term != sq.hosts.Raft().Group().Term() && !sq.hosting.openTerm() {
		return
	}
	if sq.requeue {
		sq.rebuildQueue()
	}
	for len(sq.queue) > 0 && sq.proposeBatch() {
	}
}

// Enqueue queues a newly accepted event to be proposed to Raft.
func (sq *Sequencer) Enqueue(e *demes.Event) { sq.queue = append(sq.queue, e) }

// ProposeAgain schedules all pending events to be queued for Raft again. Call it to retry an event that was
// committed but could not be applied.
func (sq *Sequencer) ProposeAgain() { sq.requeue = true }

// proposeRecord signs body as a control entry of the current term, and proposes the entry to Raft. It returns
// false if Raft is busy and rejects the proposal.
func (sq *Sequencer) proposeRecord(body *wire.RecordBody) bool {
	return sq.hosts.Raft().Group().Propose(sq.RecordEntry(body)) == nil
}

// RecordEntry signs body as a control entry of the current term, and returns it as the data of a Raft entry.
func (sq *Sequencer) RecordEntry(body *wire.RecordBody) []byte {
	body.Chat, body.Line, body.Term = sq.facts.RawChatID(), sq.facts.State().Head.Line, sq.hosts.Raft().Group().Term()
	record := wire.SealRecord(sq.facts.Config().Key, body)
	return wire.Marshal(&wire.Entry{
		Line: body.Line, Term: body.Term, LogMs: sq.Stamp(), What: &wire.Entry_Record{Record: record},
	})
}

// rebuildQueue refills the Raft proposal queue with all pending events, in display order. Events that are already
// in the Raft log are marked as proposed, so that they are not proposed twice.
func (sq *Sequencer) rebuildQueue() {
	sq.requeue = false
	sq.proposed = map[demes.DeviceID]uint64{}
	for _, in := range sq.hosts.Raft().Logged() {
		if in.Event != nil && !sq.facts.Config().Planted.Has(planted.Twice) {
			sq.proposed[in.Event.ID.Device] = max(sq.proposed[in.Event.ID.Device], in.Event.ID.Seq)
		}
	}
	sq.queue = sq.facts.Pending().InOrder()
}

// proposeBatch proposes the next batch of queued events to Raft. It reports whether another batch may follow at
// once.
func (sq *Sequencer) proposeBatch() bool {
	events, data, rest := sq.nextBatch()
	if len(events) > 0 && sq.hosts.Raft().Group().Propose(data...) != nil {
		for _, e := range slices.Backward(events) {
			sq.proposed[e.ID.Device] = e.ID.Seq - 1
		}
		sq.queue = append(events, rest...)
		return false
	}
	sq.queue = rest
	return len(events) > 0 && len(rest) > 0
}

// nextBatch selects the queued events that can be proposed now, marks them as proposed, and returns them with
// their encoded Raft entries. rest holds the events that stay queued.
func (sq *Sequencer) nextBatch() (events []*demes.Event, entries [][]byte, rest []*demes.Event) {
	wait := sq.AwaitClock()
	if wait > 0 {
		sq.hosts.ScheduleDuties(wait)
		return nil, nil, sq.queue
	}
	size, stamp, holdsMessages := 0, sq.Stamp(), sq.wouldExpireEarly()
	for i, e := range sq.queue {
		if e.ID.Seq <= sq.proposedUpTo(e.ID.Device) {
			continue
		}
		if !sq.isNext(e) || holdsMessages && e.Kind == demes.KindMessage {
			rest = append(rest, e)
			continue
		}
		if len(events) == maxProposeEntries || size > maxProposeBytes {
			return events, entries, append(rest, sq.queue[i:]...)
		}
		if !sq.Allow(e, sq.facts.Now().Mono) {
			rest = append(rest, e)
			sq.hosts.ScheduleDuties(DutyInterval)
			continue
		}
		entry := wire.Marshal(&wire.Entry{
			Line: sq.facts.State().Head.Line, Term: sq.hosting.term, LogMs: stamp, What: &wire.Entry_Event{Event: wire.PutEvent(e)},
		})
		events, entries, size = append(events, e), append(entries, entry), size+len(entry)
		sq.proposed[e.ID.Device] = e.ID.Seq
	}
	return events, entries, rest
}

// proposedUpTo returns the sequence number of author d's last event that is committed or already proposed to Raft.
func (sq *Sequencer) proposedUpTo(d demes.DeviceID) uint64 {
	end := sq.proposed[d]
	if m := sq.facts.State().Members[d]; m != nil {
		end = max(end, m.LastSeq)
	}
	return end
}

// isNext reports whether an event is ready to be proposed to Raft. The author's earlier events and the event's
// dependencies must be committed or proposed.
func (sq *Sequencer) isNext(e *demes.Event) bool {
	if e.ID.Seq != sq.proposedUpTo(e.ID.Device)+1 || !sq.roster.MayOrder(e) || !sq.mayPropose(e) {
		return false
	}
	for _, m := range e.After {
		if sq.facts.Config().Planted.Has(planted.Unshown) {
			break
		}
		if member := sq.facts.State().Members[m.Device]; member != nil && !member.Leaving && sq.proposedUpTo(m.Device) < m.Seq {
			return false
		}
	}
	return true
}

// ProposeFork proposes an event to Raft as proof that its author signed two conflicting event sequences (a fork).
// Committing the proof bans the author.
func (sq *Sequencer) ProposeFork(e *demes.Event, from demes.DeviceID) {
	m := sq.facts.State().Members[e.ID.Device]
	if m == nil || m.Leaving {
		return
	}
	isFork := e.ID.Seq == m.LastSeq+1 && e.Prev != m.LastHash
	if !isFork || sq.facts.IsSwitchingLine() || sq.facts.FatalError() != nil {
		return
	}
	// A follower forwards the event to the leader, unless the leader sent it.
	if host, known := sq.hosts.CurrentHost(); known && host != sq.facts.Self() && host != from {
		sq.peers.SendEvents(host, []*demes.Event{e})
	}
	if !sq.hosts.Raft().IsHost() || sq.hosting.term != sq.hosts.Raft().Group().Term() || sq.proposedUpTo(e.ID.Device) != m.LastSeq {
		return
	}
	// Once this entry is committed, the events that the conflict has blocked can proceed.
	entry := wire.Marshal(&wire.Entry{
		Line: sq.facts.State().Head.Line, Term: sq.hosting.term, LogMs: sq.clockStamp(), What: &wire.Entry_Event{Event: wire.PutEvent(e)},
	})
	if sq.hosts.Raft().Group().Propose(entry) == nil {
		sq.proposed[e.ID.Device] = e.ID.Seq
	}
}
