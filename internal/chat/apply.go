package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// forkProofs are the storage keys of each device's newest conflicting event.
var forkProofs = storekey.NewChatPrefix("fork:", storekey.OfChat, storekey.KeptOnRejoin)

// apply applies one committed log entry to the chat's state, and queues the resulting writes and UI notifications.
// Nothing else modifies the state.
func (c *Chat) apply(s ledger.Entry) ledger.Outcome {
	if wire.RulesIn(s.Record) > c.facts.Config().Rules {
		panic("chat: an entry with unknown rules was accepted") // voters and catch-up both reject such entries
	}
	council, host, slot := c.facts.State().Council, c.facts.State().Host, c.facts.State().Slot
	removals := c.roster.RemovalsIn(s.Event) // evaluated against the members before the entry
	c.roster.RecordMembersBefore(s.Event, c.facts.State())
	if s.Event != nil && s.Event.Kind == demes.KindCommit {
		c.roster.RecordBlocked()
	}
	before, invites := c.changes.Before(s.Event), c.membership.InvitesBefore(s.Event)
	out, void := c.facts.State().Apply(s)
	if c.facts.Config().Planted.Has(planted.Diverge) && c.facts.Self()[0]%2 == 0 {
		c.facts.State().Lamport++
	}
	switch out {
	case ledger.Consumed:
		c.roster.RecordDeparture(s.Event, void, c.facts.State())
		spared := c.membership.Settled(s.Event, void, removals)
		c.membership.RecordEndedInvites(s.Event, invites)
		c.recordSettled(s, void, before)
		c.changes.RecordFailedRemovals(spared)
		c.proofs.Settled(s, council, slot)
		if s.Record != nil {
			c.voting.CouncilNamed(council, s.Term, s.Slot)
			c.elections.Settled(s.Record, host)
		}
	case ledger.Early:
		c.requeueEarly(s.Event)
	}
	return out
}

// recordSettled queues a newly settled (committed) log entry for storage, and notifies the chat's components of
// it. If the entry had no effect, void gives the reason.
func (c *Chat) recordSettled(s ledger.Entry, void string, before *memberlog.Snapshot) {
	entry := session.EntryOf(c.facts.State(), s, void)
	c.changes.Settled(before, &entry)
	b := c.out.Batch()
	b.Settled = append(b.Settled, entry)
	c.retention.add(sizeOf(entry))
	c.replication.Settled(entry)
	c.mailbox.Settled(entry)
	recordForPushes(c, entry.Event)
	c.snapshots.Settled()
	c.hosting.Settled()
	c.owner.RecordSettled()
	if s.Event != nil {
		if s.Event.Kind.HasContent() {
			c.heartbeat.RecordMessage()
		}
		c.contents.OpenSettled(&entry)
		branch := c.facts.Pending().Logs[s.Event.ID.Device]
		dropped := c.facts.Pending().Settle(s.Event)
		c.dropEvents(branch[:len(dropped)], s.Event)
		if len(dropped) > 1 && s.Event.ID.Device != c.facts.Self() {
			c.reportFork(branch[1:])
		}
		if void == ledger.VoidFork {
			c.saveForkProof(s.Event)
		}
		if s.Event.ID.Device == c.facts.Self() && (len(dropped) > 0 || void == ledger.VoidFork) {
			c.status.StopAsOldCopy(demes.DeviceID{}, s.Event) // a copy of this device wrote it
		}
		if c.outbox.CommitSettled(s.Event.ID) { // our commit is decided; changes that it did not make are staged again
			if void != "" {
				c.keys.DiscardOwnCommit()
			}
			if commit := (&wire.Commit{}); void != "" && void != ledger.VoidEpoch && wire.Unmarshal(s.Event.Payload, commit) == nil {
				c.membership.DropChanges(commit)
			}
		}
		if s.Event.Kind == demes.KindCommit && void == "" {
			c.contents.KeysChanged()
			c.keys.CommitSettled(s.Event)
			c.hosting.Sequencer().ProposeAgain() // a returning device has events that were ordered without effect
		}
		if s.Event.Kind == demes.KindProfile && void == "" {
			c.roster.RecordName(s.Event)
		}
		c.outbox.ReadMarks().AdvanceOnSettled(entry)
		c.notifySettled(entry)
	}
	c.afterApply(s, void)
}

// dropEvents deletes one author's uncommitted events and their decrypted contents. The settled parameter is the
// committed event that conflicts with them, or nil if there is none.
func (c *Chat) dropEvents(log []*demes.Event, settled *demes.Event) {
	var ids []demes.EventID
	var shown, deleted []*demes.Event
	// Events that were once committed and then rolled back are kept for display.
	for _, e := range log {
		if c.contents.Aside().HadSettled(e) && (settled == nil || e.ID != settled.ID) {
			shown = append(shown, e)
		} else {
			ids, deleted = append(ids, e.ID), append(deleted, e)
		}
	}
	c.contents.Aside().SetAside(shown)
	if settled != nil && len(log) > 0 && c.contents.Aside().HadSettled(log[0]) {
		c.contents.Aside().PreserveAsSpare(log[0], settled)
	}
	if len(ids) == 0 {
		return
	}
	b := c.out.Batch()
	b.Events = slices.DeleteFunc(b.Events, func(e *demes.Event) bool { // the store would keep these
		_, dropped := slices.BinarySearchFunc(ids, e.ID, demes.EventID.Compare)
		return dropped
	})
	b.Drop = append(b.Drop, ids...)
	for _, e := range deleted {
		if settled == nil || e.ID != settled.ID || settled.Plain == nil {
			b.Forget = append(b.Forget, e.ID)
			e.Plain, e.ExpiresMs = nil, 0 // the Raft log may share e, and settle it after its author has returned
		}
	}
}

// notifySettled queues the UI notification for an event that has just been committed.
func (c *Chat) notifySettled(entry journal.Entry) {
	e := entry.Event
	switch {
	case entry.Position != 0:
		c.out.NotifySettled(e.ID)
	case e.Kind == demes.KindMessage:
		c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	default:
		c.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// afterApply does the follow-up work for a log entry that changes the protocol version or the membership, or
// starts the chat. For example, it saves a snapshot and drops the uncommitted events of removed members.
func (c *Chat) afterApply(s ledger.Entry, void string) {
	if s.Record != nil {
		if wire.RulesIn(s.Record) != 0 {
			c.snapshots.SaveState(true) // Open reads the rules from the saved state
		}
		return
	}
	if void == ledger.VoidFork || s.Event.Kind.Decides() {
		c.snapshots.SaveSoon() // membership is worth a write
		c.membership.JoinServer().SaveBase()
		c.dropSilenced()
		c.owner.ForgetGone()
		c.updatePhase()
		c.hosting.MembersChanged()
		c.membership.MembersChanged()
		c.stageCommit()
	}
	if s.Event.Kind == demes.KindStart && void == "" {
		c.hosting.Started()
		c.elections.Started()
		c.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// dropSilenced deletes the uncommitted events of silenced devices: those that have left the chat or were removed.
// Such events can never be committed.
func (c *Chat) dropSilenced() {
	for _, d := range demes.SortedDevices(c.facts.Pending().Logs) {
		if m := c.facts.State().Members[d]; m != nil && !m.Leaving {
			continue
		}
		// This device keeps its own events, so that it does not reuse their sequence numbers after rejoining: other
		// members may have them.
		if d != c.facts.Self() {
			c.dropEvents(c.facts.Pending().Logs[d], nil)
			c.facts.Pending().Drop(d)
		}
		c.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages were deleted or have failed, so the UI must reload
	}
}

// requeueEarly returns event e to the uncommitted events, for the leader to propose again. Call it when Raft has
// ordered e before an event that e depends on.
func (c *Chat) requeueEarly(e *demes.Event) {
	switch c.facts.Pending().Accept(c.facts.State(), e) {
	case ledger.Accepted:
		c.onAccepted(e, demes.DeviceID{})
	case ledger.Missing:
		c.facts.Pending().Buffer(e)
	}
	c.hosting.Sequencer().ProposeAgain()
}

// reportFork reports a member that has signed two conflicting event sequences to the Raft leader, so that the
// member gets banned. As proof it sends the given events, which form the uncommitted sequence.
func (c *Chat) reportFork(rest []*demes.Event) {
	// Without the ban, other members' events that depend on these would stay pending forever.
	for _, d := range c.hosts.Targets() {
		c.peers.SendEvents(d, rest)
	}
}

// saveForkProof persists an event that conflicts with an earlier one by the same author, as proof of the fork.
// Only the newest proof per author is retained.
func (c *Chat) saveForkProof(e *demes.Event) {
	c.out.Put(forkProofs.With(e.ID.Device.String()), wire.Marshal(wire.PutEvent(e)))
}

// rollBack truncates the committed log to the given index and restores the state at that index. The removed events
// become pending, so that they can be committed again (spec/log.md#switching-lines).
func (c *Chat) rollBack(to uint64) error {
	back, err := c.snapshots.StateAt(to)
	if err != nil {
		return err
	}
	var loose []*demes.Event
	var lost []journal.Entry
	for from := to + 1; ; {
		entries, err := c.facts.Store().Settled(c.facts.ChatID(), from, wire.MaxBatch)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			break
		}
		for _, entry := range entries {
			c.retention.add(-sizeOf(entry))
			if entry.Event != nil {
				loose, lost = append(loose, entry.Event), append(lost, entry)
			}
		}
		from = entries[len(entries)-1].Index + 1
	}
	tail := append(loose, c.facts.Pending().InOrder()...)
	back.Planted = c.facts.Config().Planted
	c.roster.RecordMembers(c.facts.State().WireMembers())
	c.owner.SetState(back, ledger.NewPending())
	c.facts.Pending().Restore(c.facts.State(), tail)
	b := c.out.Batch()
	b.Unsettle, b.Settled = &to, nil
	c.keys.Unsettle()
	c.contents.Unsettle(to)
	c.contents.Aside().RecordSettled(loose)
	c.setAsideRefused(tail, func(e *demes.Event) bool { return e.Plain != nil })
	c.changes.Unsettle(to)
	c.elections.Unsettle(to)
	c.outbox.Restore()
	c.membership.Unsettle()
	c.mailbox.Unsettle(to)
	c.proofs.Unsettle(to)
	c.gate.Unsettle()
	c.metadata.RollBackTitle(to)
	c.reads.LowerMarks()
	c.receipts.Unsettle()
	c.outbox.ReadMarks().UnsettleRead(lost)
	c.roster.UnsettleDepartures()
	b.Events = append(b.Events, loose...)
	for _, log := range undecryptedByNonMembers(c.facts, tail) {
		c.dropEvents(log, nil)
	}
	c.owner.MarkLoaded()
	c.owner.MarkSynced(back.Head)
	c.replication.Unsettle()
	c.snapshots.SaveState(true)
	return nil
}

// undecryptedByNonMembers returns the non-members' events that were never decrypted, grouped by author. They can
// be neither committed nor displayed, so the caller deletes them after a rollback.
func undecryptedByNonMembers(facts *session.Facts, events []*demes.Event) (out [][]*demes.Event) {
	logs := map[demes.DeviceID][]*demes.Event{}
	for _, e := range events {
		author := facts.State().Members[e.ID.Device]
		isStranger := author == nil || author.Leaving
		// This device's own events are excluded, so that it never reuses their sequence numbers.
		if isStranger && e.Plain == nil && e.ID.Device != facts.Self() {
			logs[e.ID.Device] = append(logs[e.ID.Device], e)
		}
	}
	for _, d := range demes.SortedDevices(logs) {
		out = append(out, logs[d])
	}
	return out
}

// setAsideRefused keeps rejected events on display if the user has already seen them, as reported by the shown
// callback.
func (c *Chat) setAsideRefused(events []*demes.Event, shown func(*demes.Event) bool) {
	// These events can no longer be committed, usually because their author is not a member.
	c.contents.Aside().SetAside(slices.DeleteFunc(slices.Clone(events), func(e *demes.Event) bool { return c.facts.Pending().Get(e.ID) != nil || !shown(e) }))
}
