package mailraft

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// backlog caches whether a pending event needs the order, until the log or the pending events change.
type backlog struct {
	head       demes.Head
	pending    int
	hasEvents  bool // that could settle
	needsOrder bool
	proposedAt uint64 // the last Raft index when the leader found nothing to append; 0: it has not looked
}

// needsOrder reports whether an event that takes effect only when it settles is ready to be ordered.
func (r *Raft) needsOrder() bool { return r.currentBacklog().needsOrder }

func (r *Raft) currentBacklog() *backlog {
	head, pending := r.facts.State().Head, r.facts.Pending().Len()
	if r.backlog.head != head || r.backlog.pending != pending {
		events := r.orderable(nil)
		r.backlog = backlog{head: head, pending: pending, hasEvents: len(events) > 0, needsOrder: r.anyNeedsOrder(events)}
	}
	return &r.backlog
}

// anyNeedsOrder reports whether one of the pending events takes effect only when it settles
// (spec/log.md#provisional-order).
func (r *Raft) anyNeedsOrder(events []*demes.Event) bool {
	amends := map[demes.EventID]bool{}
	for _, e := range events {
		if e.Kind.Decides() && e.Kind != demes.KindProfile {
			return true
		}
		if e.Kind == demes.KindAmend {
			amends[e.ID] = true
		}
	}
	if len(amends) == 0 {
		return false
	}
	for _, change := range r.contents.Views().Provisional().Unsettled {
		if amends[change.Event.ID] && waitsForOrder(change.Says) {
			return true
		}
	}
	return false
}

// waitsForOrder reports whether an amend has no effect until it settles.
func waitsForOrder(amend *wire.Amend) bool {
	switch amend.GetBoard().GetKind().(type) {
	case *wire.BoardChange_Mailbox, *wire.BoardChange_AdminsPost, *wire.BoardChange_TimerS:
		return true
	}
	return amend.GetAction().GetAppUpdate() != nil
}

// orderable returns the pending events that can follow the given ones in the log, in the order to append them.
// The weightiest commit comes first, because only the first of an epoch takes effect.
func (r *Raft) orderable(appended []*demes.Event) (out []*demes.Event) {
	last := map[demes.DeviceID]uint64{}
	for _, e := range appended {
		last[e.ID.Device] = max(last[e.ID.Device], e.ID.Seq)
	}
	pending := r.facts.Pending().InOrder()
	for _, minWeight := range r.commitWeights() {
		for _, e := range pending {
			if r.isNext(e, last) && r.roster.MayOrder(e) && r.mayAppend(e, minWeight) {
				out = append(out, e)
				last[e.ID.Device] = e.ID.Seq
			}
		}
	}
	return out
}

// weightOf ranks a commit by its removals, and then by its additions. A key renewal has weight 0.
func weightOf(commit *wire.Commit) (weight int) {
	for _, change := range commit.GetChanges() {
		weight++
		if len(change.GetRemove()) > 0 {
			weight += ledger.MaxCommitAdds
		}
	}
	return weight
}

// commitWeights returns the weights of the pending commits, and 0, in descending order.
func (r *Raft) commitWeights() []int {
	weights := []int{0}
	for author, seq := range r.facts.Pending().Commits {
		e, commit := r.facts.Pending().Get(demes.EventID{Device: author, Seq: seq}), &wire.Commit{}
		if e != nil && wire.UnmarshalChanges(e.Payload, commit) == nil {
			weights = append(weights, weightOf(commit))
		}
	}
	slices.Sort(weights)
	slices.Reverse(weights)
	return slices.Compact(weights)
}

// isNext reports whether an event follows its author's last one, and all its dependencies are settled or appended.
// appended has the last sequence number of each author among the appended events.
func (r *Raft) isNext(e *demes.Event, appended map[demes.DeviceID]uint64) bool {
	members := r.facts.State().Members
	author := members[e.ID.Device]
	if author == nil || author.Leaving || e.ID.Seq != max(author.LastSeq, appended[e.ID.Device])+1 {
		return false
	}
	return !slices.ContainsFunc(e.After, func(mark demes.Mark) bool {
		m := members[mark.Device]
		return m != nil && !m.Leaving && max(m.LastSeq, appended[mark.Device]) < mark.Seq
	})
}

// mayAppend reports whether the other voters would accept an event. They refuse a commit of a later epoch, or one
// that they cannot process (spec/members.md#judging). A commit of this epoch must also have minWeight.
func (r *Raft) mayAppend(e *demes.Event, minWeight int) bool {
	commit, epoch := &wire.Commit{}, r.facts.State().Epoch
	if e.Kind != demes.KindCommit || wire.Unmarshal(e.Payload, commit) != nil {
		return true
	}
	if commit.GetEpoch() < epoch || ledger.IsDeparture(e) {
		return true // it does not change the keys
	}
	if commit.GetEpoch() > epoch || weightOf(commit) < minWeight {
		return false
	}
	good, canJudge := r.keys.CheckCommit(e)
	return good || !canJudge
}

// nextEntries returns the entries of the pending events, for the leader to append. If none needs the order, it does so
// once in TextInterval.
func (r *Raft) nextEntries(room int) [][]byte {
	g := r.hosts.Raft().Group()
	if !r.currentBacklog().hasEvents || r.backlog.proposedAt == g.LastIndex() {
		return nil
	}
	if !r.needsOrder() && r.facts.Now().Mono < r.textsAt {
		r.reviewAt = r.textsAt
		return nil
	}
	wait := r.hosting.Sequencer().AwaitClock()
	if wait > 0 {
		r.reviewAt = r.facts.Now().Mono + wait
		return nil
	}
	var appended []*demes.Event
	for _, in := range r.hosts.Raft().Logged() {
		if in.Event != nil {
			appended = append(appended, in.Event)
		}
	}
	entries := r.encodeEntries(r.orderable(appended), room)
	if len(entries) == 0 {
		r.backlog.proposedAt = g.LastIndex()
		return nil
	}
	r.textsAt = r.facts.Now().Mono + TextInterval
	if r.facts.State().Rules() < wire.HistoryRules {
		entries = slices.Insert(entries, 0, r.hosting.Sequencer().RecordEntry(hosting.RulesRecord(wire.HistoryRules)))
	}
	return entries
}

// encodeEntries returns the Raft entries of the first events, as many as fit into room bytes.
func (r *Raft) encodeEntries(events []*demes.Event, room int) (entries [][]byte) {
	g := r.hosts.Raft().Group()
	stamp := r.hosting.Sequencer().Stamp()
	for _, e := range events {
		entry := wire.Marshal(&wire.Entry{Line: r.facts.State().Head.Line, Term: g.Term(), LogMs: stamp, What: &wire.Entry_Event{Event: wire.PutEvent(e)}})
		room -= len(entry)
		if room < 0 {
			break
		}
		entries = append(entries, entry)
	}
	return entries
}
