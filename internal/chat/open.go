package chat

import (
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
)

// Open loads a chat from its persisted state after a restart, migrating data of the first release if necessary.
func Open(cfg session.Config, now demes.Now, saved *journal.Saved) (*Chat, error) {
	old := isFirstRelease(saved)
	if old {
		if err := upgradeValues(saved.Values); err != nil {
			return nil, fmt.Errorf("open chat of the first release: %w", err)
		}
	}
	state, err := snapshots.StoredState(saved)
	if err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := checkRules(state, cfg); err != nil {
		return nil, err
	}
	decoded, err := ledger.Decode(state, saved.Values[snapshots.ValueTree], true)
	if err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c := newChat(cfg, now, decoded)
	if err := c.restoreSettled(saved); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c.restoreUnsettled(saved)
	if !old {
		c.keys.Load(saved)
	} else if err := c.upgrader.upgrade(saved); err != nil {
		return nil, fmt.Errorf("open chat of the first release: %w", err)
	}
	if err := c.resumeComponents(saved); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c.updatePhase()
	if c.facts.State().IsMember(c.facts.Self()) && !old { // a member that left keeps voting until it is replaced
		c.voting.EnterLine(saved, false)
	}
	c.explainRestored(saved.Values[session.ValueRestored])
	c.resumeLeave(saved.Values)
	return c.ifReadable()
}

// restoreSettled brings the saved state up to the end of the log, with the people who are or were in the chat.
func (c *Chat) restoreSettled(saved *journal.Saved) error {
	c.snapshots.MarkTreeSaved()
	if err := c.readValues(saved.Values); err != nil {
		return err
	}
	if !c.facts.Config().Planted.Has(planted.Rewind) {
		if err := c.snapshots.Replay(); err != nil {
			return err
		}
		c.owner.MarkLoaded()
	}
	if err := c.rosterFiller.restoreRoster(saved.Values); err != nil {
		return err
	}
	if err := c.receipts.Collector().Restore(saved.Values); err != nil {
		return err
	}
	return c.reads.RestoreMarks(saved.Values)
}

// restoreUnsettled loads the events that have no place in the log yet, and the outbox.
func (c *Chat) restoreUnsettled(saved *journal.Saved) {
	if c.facts.Config().Planted.Has(planted.Forget) {
		saved.Tail, saved.Outbox = nil, nil
	}
	held := c.contents.Aside().RestoreAside(saved.Values, saved.Tail)
	c.facts.Pending().Restore(c.facts.State(), held)
	c.setAsideRefused(held, c.contents.Aside().OutlastsRestart) // a device that is out cannot restore its own events
	c.outbox.Load(saved.Outbox)
	c.outbox.Restore()
}

// resumeComponents restores the components that need the log, the pending events or the keys.
func (c *Chat) resumeComponents(saved *journal.Saved) error {
	c.keys.ResumeRefresh()
	if err := c.contents.Restore(saved.Values); err != nil {
		return err
	}
	if err := c.history.Restore(saved.Values); err != nil {
		return err
	}
	if err := c.restoreChanges(saved.Values); err != nil {
		return err
	}
	if err := c.peers.RestoreVersions(saved.Values); err != nil {
		return err
	}
	c.links.reviewOwnVersion()
	if c.isLastMember() || c.facts.IsKeeper() {
		c.status.MarkChecked()
	}
	return c.audit.Restore(saved.Values[audit.ValueSigned])
}

// ifReadable returns c, or the error if reading the store failed during initialization.
func (c *Chat) ifReadable() (*Chat, error) {
	if err := c.facts.Err(); err != nil {
		return nil, err
	}
	return c, nil
}

// restoreChanges loads the chat's system messages. Those that an older release did not store are derived from the
// log, once.
func (c *Chat) restoreChanges(values journal.Values) error {
	if c.changes.Restore(values) {
		return nil
	}
	start, err := c.snapshots.Earliest()
	if err != nil {
		return err
	}
	return c.changes.Rebuild(start)
}

// readValues restores the components' state from the persisted key-value pairs, before the log is replayed.
func (c *Chat) readValues(values journal.Values) error {
	c.voting.Restore(values)
	c.snapshots.Restore(values)
	c.retention.restore(values)
	c.elections.Restore(values)
	c.servers.Restore(values)
	c.prekeys.Restore(values)
	c.pushes.Restore(values)
	c.pushMemos.Restore(values)
	c.outbox.ReadMarks().RestoreRead(values)
	c.outbox.RestoreSent(values)
	c.outbox.RestoreCopied(values)
	c.contents.Features().Restore(values)
	c.upgrader.final = readFinal(values[valueFinal])
	return errors.Join(c.owner.Restore(values), c.metadata.RestoreTitle(values), c.metadata.Restore(values), c.membership.Restore(values), c.mailRaft.Restore(values), c.mailbox.Restore(values),
		c.replication.RestoreCarried(values), c.proofs.Restore(values), c.peers.Attendance().Restore(values), c.recovery.Restore(values))
}
