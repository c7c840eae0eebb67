package chat

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Inherit imports this device's old saved copy of the chat into c, so that old messages stay readable. Call it
// after rejoining the chat or restoring it from a backup. After an error the chat is unusable.
//
// Set stayed if the device was only cut off and never left the chat. Its unsent messages are then queued again.
func (c *Chat) Inherit(saved *journal.Saved, stayed bool) error {
	b := c.out.Batch()
	for line, was := range voting.ReadRecords(saved.Values[voting.ValueRecords]) {
		c.voting.SaveRecord(line, was)
	}
	for key := range saved.Values {
		if key.IsDeletedOnRejoin() && !c.batchWrites(key) {
			c.out.Put(key, nil)
		}
	}
	if b.Raft == nil {
		b.Raft = &journal.RaftChange{Line: c.facts.State().Head.Line, Reset: true}
	}
	spaces := []string{keys.SpaceOwn, keys.SpaceBack}
	if c.keys.Group() == nil {
		spaces = append(spaces, keys.SpaceNow) // secrets of the earlier membership's leaf
	}
	for _, space := range spaces {
		b.Secrets = append([]journal.SecretChange{{Space: space, Reset: true}}, b.Secrets...)
	}
	c.keys.LoadPast(saved)
	before, _ := snapshots.StoredState(saved) // a malformed state counts as line 0
	first := &wire.Head{}
	_ = wire.Unmarshal(saved.Values[session.ValueFirst], first)
	_ = c.roster.RestoreRoster(saved.Values) // what is malformed is learned again
	c.roster.RecordMembers(before)
	c.roster.RecordMembers(c.facts.State().WireMembers())
	c.outbox.ReadMarks().RaiseRead(outbox.StoredRead(saved.Values))
	c.outbox.ReadMarks().RestoreReadAhead(saved.Values)
	if line, last, voted := voting.StoredVote(saved); voted {
		c.voting.SaveRecord(line, last)
	}
	if known := (&wire.Lines{}); stayed && wire.Unmarshal(saved.Values[session.ValueLines], known) == nil {
		c.recovery.Inherit(known)
	}
	keep := min(c.facts.Lines().SharedUpTo(before.GetLine(), c.facts.State().Head.Line), c.facts.State().Head.Index)
	keep = c.beforeOtherOrder(keep, min(keep, before.GetIndex()))
	b.Unsettle = &keep
	c.changes.Inherit(saved.Values, keep)
	c.servers.Restore(saved.Values)
	c.pushes.Restore(saved.Values)
	c.pushMemos.Restore(saved.Values)
	c.elections.Restore(saved.Values)
	c.elections.Unsettle(keep)
	c.metadata.Inherit(saved.Values, keep)
	c.contents.Features().Restore(saved.Values)
	c.contents.Features().Unsettle(keep)
	if c.endOfLog(keep, keep).Hash == c.facts.State().Head.Hash && first.GetIndex() < keep && len(saved.Values[history.ValueTarget]) == 0 { // there is no gap
		c.history.Cancel()
		c.owner.BeginAfter(wire.GetHead(first))
		c.out.Put(session.ValueFirst, saved.Values[session.ValueFirst])
		c.contents.Fetcher().InheritMissing(saved.Values, keep)
	}
	c.signer.requeueDropped(c.inheritEvents(saved, before, c.settledAbove(keep)))
	stored := max(before.GetIndex(), first.GetIndex()+1) // the state with which it joined has no entry
	lastRead, earlier := c.readMessageHeads(c.endOfLog(min(stored, keep), keep))
	var start demes.Head
	if first.GetIndex() <= keep { // otherwise it is of a line that was given up
		start = wire.GetHead(first)
	}
	c.contents.Fetcher().ScheduleMissedDeletions(start, lastRead, earlier)
	c.inheritOutbox(saved, stayed)
	c.outbox.Restore()
	c.outbox.RestoreSent(saved.Values)
	c.membership.Inherit(saved.Values, stayed)
	return c.facts.Err()
}

// inheritEvents carries events from this device's earlier membership over to the chat that it has rejoined. It
// returns the device's own events that could not be carried over, which the caller must send again as new events.
func (c *Chat) inheritEvents(saved *journal.Saved, before *wire.State, settled []journal.Entry) (reused []journal.Entry) {
	held := map[demes.EventID]*demes.Event{}
	for _, e := range saved.Tail {
		held[e.ID] = e
	}
	var entries []journal.Entry // in the order in which they were shown
	for _, id := range contents.AsideIn(saved.Values) {
		if e := held[id]; e != nil {
			entries = append(entries, journal.Entry{Event: e})
			delete(held, id)
		}
	}
	entries = append(entries, settled...)
	tail, unsettled := slices.Collect(maps.Values(held)), map[demes.EventID]bool{}
	ledger.SortEvents(tail)
	for _, e := range tail {
		entries, unsettled[e.ID] = append(entries, journal.Entry{Event: e}), true
	}
	// Events that can still be committed become pending. Others are kept for display if the user has seen them.
	var refused []journal.Entry
	var aside, wereSettled []*demes.Event
	for _, entry := range entries {
		if endsEarlierMembership(c.facts, entry.Event) {
			entry.Void = ledger.VoidRight // so that its sequence number gets a no-op
			refused = append(refused, entry)
			continue
		}
		pending := c.facts.Pending().Accept(c.facts.State(), entry.Event) == ledger.Accepted
		if !pending && entry.Event.ID.Device == c.facts.Self() { // its dependencies may still arrive; see signer.unblock
			c.facts.Pending().Restore(c.facts.State(), []*demes.Event{entry.Event})
			pending = c.facts.Pending().Get(entry.Event.ID) == entry.Event
		}
		if !pending {
			refused = append(refused, entry)
		}
		if !unsettled[entry.Event.ID] {
			wereSettled = append(wereSettled, entry.Event)
		}
	}
	last, _ := c.facts.Pending().End(c.facts.State(), c.facts.Self())
	for _, entry := range refused {
		e := entry.Event
		isOwn := e.ID.Device == c.facts.Self()
		wasShown := e.Plain != nil && entry.Void == ""
		isOwnControl := isOwn && !e.Kind.HasContent() // another line may lack these
		if isOwn && e.ID.Seq > last {
			reused = append(reused, entry)
		} else if wasShown || isOwnControl {
			aside = append(aside, e)
			continue
		}
		c.out.Batch().Drop, c.out.Batch().Forget = append(c.out.Batch().Drop, e.ID), append(c.out.Batch().Forget, e.ID)
	}
	c.contents.Aside().Inherit(saved.Values, before, aside, unsettled)
	c.contents.Aside().RecordSettled(wereSettled)
	return reused
}

// endsEarlierMembership reports whether e is a stale, uncommitted request to leave the chat, written before its
// author rejoined. Committing it would make the author leave again.
func endsEarlierMembership(facts *session.Facts, e *demes.Event) bool {
	state := facts.State()
	// Such events arise when a person leaves on two devices at once.
	author := state.Members[e.ID.Device]
	isUnsettled := author != nil && e.ID.Seq > author.LastSeq
	if !isUnsettled || !ledger.LeavesAsPerson(e) {
		return false
	}
	seen := min(e.Seen.Index, facts.Lines().SharedUpTo(e.Seen.Line, state.Head.Line))
	return seen < author.SinceIndex
}

// reviveAside retries the events that were rejected earlier because their dependencies were missing. It queues the
// ones that are now valid to be committed.
func (c *Chat) reviveAside() {
	for next := c.contents.Aside().RetryCandidates(); len(next) > 0; next = c.contents.Aside().RetryCandidates() {
		for _, e := range next {
			if c.facts.Pending().Accept(c.facts.State(), e) == ledger.Accepted {
				c.onAccepted(e, demes.DeviceID{})
			}
		}
	}
}

// inheritOutbox requeues or discards the user's unsent messages after this device has rejoined the chat. They are
// requeued only if stayed is true, meaning that the device was merely cut off and never left.
func (c *Chat) inheritOutbox(saved *journal.Saved, stayed bool) {
	unsent := saved.Outbox
	if len(unsent) == 0 {
		return
	}
	// If saved is a stale copy of the device's data, another copy may have sent the messages (spec/log.md#old-copies).
	if stayed && len(saved.Values[session.ValueStale]) == 0 && unsent[0].Seq == c.outbox.LastOwn()+1 {
		c.outbox.Load(unsent)
		return
	}
	for _, item := range unsent {
		c.out.Batch().OutboxDone = append(c.out.Batch().OutboxDone, item.Seq)
	}
}

// settledAbove returns the committed log entries after the given index that contain events. It reads across gaps:
// the log has one before each membership of this device.
func (c *Chat) settledAbove(index uint64) (events []journal.Entry) {
	const pageSize = 256
	for {
		entries, err := c.facts.Store().From(c.facts.ChatID(), index+1, pageSize)
		if err != nil || len(entries) == 0 {
			return events
		}
		for _, entry := range entries {
			index = entry.Index
			if entry.Event != nil {
				events = append(events, entry)
			}
		}
	}
}

// maxOtherOrder bounds how far back beforeOtherOrder looks, in entries.
const maxOtherOrder = 1024

// beforeOtherOrder lowers an index of the stored log to before the first event that the new state has not settled. That
// event is of a false order, and would settle twice. The search begins some way before the index near.
func (c *Chat) beforeOtherOrder(keep, near uint64) uint64 {
	for _, entry := range c.settledAbove(near - min(near, maxOtherOrder)) {
		author := c.facts.State().Members[entry.Event.ID.Device]
		if author != nil && entry.Index > author.SinceIndex && entry.Event.ID.Seq > author.LastSeq {
			return min(keep, entry.Index-1)
		}
	}
	return keep
}

// endOfLog returns the position and hash of the last stored log entry in the index range [from, to], or zero if
// there is none.
func (c *Chat) endOfLog(from, to uint64) (end demes.Head) {
	for {
		entries, _ := c.facts.Store().Settled(c.facts.ChatID(), from, wire.MaxBatch)
		for _, entry := range entries {
			from = entry.Index + 1
			if entry.Index <= to {
				end = demes.Head{Line: entry.Line, Index: entry.Index, Hash: entry.Hash}
			}
		}
		if len(entries) == 0 || from > to {
			return end
		}
	}
}

// maxUnreadEntries bounds the entries that readMessageHeads searches.
const maxUnreadEntries = 256

// readMessageHeads returns the heads after which this device may have missed deletions, because it cannot read the
// others while it goes out of a chat. last is at the last message up to end whose content it has, or else end. It
// may have written that one itself, so earlier has those of the read messages that an unread amend follows.
func (c *Chat) readMessageHeads(end demes.Head) (last demes.Head, earlier []demes.Head) {
	from := end.Index - min(end.Index, maxUnreadEntries) + 1
	entries, _ := c.facts.Store().From(c.facts.ChatID(), from, maxUnreadEntries) // an error ends the chat
	var heads []demes.Head
	mayMissDeletion := true
	for _, entry := range slices.Backward(entries) {
		if entry.Event == nil || entry.Index > end.Index {
			continue
		}
		isRead := entry.Event.Kind == demes.KindMessage && len(entry.Event.Plain) > 1
		isUnreadAmend := entry.Event.Kind == demes.KindAmend && len(entry.Event.Plain) == 0
		switch {
		case isUnreadAmend:
			mayMissDeletion = true
		case isRead && mayMissDeletion:
			heads = append(heads, demes.Head{Line: entry.Line, Index: entry.Index, Hash: entry.Hash})
			mayMissDeletion = false
		}
	}
	if len(heads) == 0 {
		return end, nil
	}
	return heads[0], heads[1:]
}

// batchWrites reports whether a write to the storage key is already queued.
func (c *Chat) batchWrites(key storekey.Chat) bool {
	return slices.ContainsFunc(c.out.Batch().Put, func(v journal.Put) bool { return v.Key == key })
}
