package chat

import (
	"errors"
	"fmt"
	"iter"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Errors returned by Step. The caller logs them; none is fatal.
var (
	ErrStranger = errors.New("the sender is no member")
)

// VerifyAhead batch-verifies the event signatures in queued frames before they are passed to Step, which is much
// cheaper than verifying them frame by frame. It is optional: Step verifies whatever is left.
func (c *Chat) VerifyAhead(frames iter.Seq2[demes.DeviceID, *wire.Frame]) {
	var raws []*wire.Event
	for from, f := range frames {
		if c.facts.State().Members[from] == nil {
			continue
		}
		raws = append(raws, f.GetEvents().GetEvents()...)
		for _, entry := range f.GetSettled().GetEntries() {
			if e := entry.GetEvent(); e != nil {
				raws = append(raws, e)
			}
		}
	}
	c.keys.Preverify(c.verifier.OpenAhead(raws))
}

// Step processes a frame received from a connected device. Errors are only for logging: the chat keeps running.
func (c *Chat) Step(now demes.Now, from demes.DeviceID, f *wire.Frame) error {
	c.At(now)
	if c.facts.Gone() {
		c.links.declineHave(from, f)
		return nil
	}
	if c.roster.IsRevoked(from) || !c.links.checkVersion(from, f) {
		return nil
	}
	kind, state := kindOf(f), c.facts.State()
	if _, was := state.Gone[from]; was && kind.former {
		return c.replication.HandleRemovedPeer(from, f)
	}
	if !kind.from.include(state, from) {
		return fmt.Errorf("frame from %s: %w", from.Short(), ErrStranger)
	}
	if c.peers.Peer(from).RecordLine(f.GetLine()) {
		c.replication.Unsubscribe(from)
		c.contents.Fetcher().RetryDeferred()
	}
	switch {
	case !kind.anyLine && f.GetLine() != state.Head.Line:
		c.peers.SendHave(from, false) // the device that knows more lines then sends them
		return nil
	case kind.step == nil:
		return fmt.Errorf("frame of an unknown kind from %s: %w", from.Short(), wire.ErrInvalid)
	}
	return kind.step(c, from, f)
}

// stepEvents verifies the events that a peer has sent, adds them to the pending set and acknowledges them.
func (c *Chat) stepEvents(from demes.DeviceID, m *wire.Events) error {
	var problem error
	opened := c.verifier.OpenEvents(m.GetEvents())
	c.keys.Preverify(session.Fresh(opened))
	for _, o := range opened {
		e, err := o.Event, o.Err
		if err != nil {
			return fmt.Errorf("events from %s: %w", from.Short(), err)
		}
		if c.facts.IsForgottenOwnEvent(e) {
			c.status.StopAsOldCopy(from, e)
			continue
		} else if !c.peers.MayAcceptEvent(e) {
			continue
		}
		c.replication.QueueReceipt(from, e.ID.Device)
		c.peers.Peer(from).RecordHeld(e.ID)
		switch c.facts.Pending().Accept(c.facts.State(), e) {
		case ledger.Accepted:
			c.onAccepted(e, from)
		case ledger.Missing:
			c.facts.Pending().Buffer(e)
			c.replication.RecordGap(from)
		case ledger.Stranger:
			c.replication.Carry(e)
		case ledger.Forked:
			c.saveForkProof(e)
			c.hosting.Sequencer().ProposeFork(e, from)
			if e.ID.Device == c.facts.Self() {
				c.status.StopAsOldCopy(from, e) // a copy of this device wrote it
			}
			problem = fmt.Errorf("event %s is one of two: %w", e.ID, wire.ErrInvalid)
		}
	}
	accept := c.facts.Pending().AcceptBuffered
	if c.facts.Mode() == demes.ModeProvisional {
		accept = c.facts.Pending().AcceptDespiteRemovals
	}
	for _, e := range accept(c.facts.State()) {
		c.onAccepted(e, from)
	}
	return problem
}

// acceptCarried makes the carried events pending whose authors have become members.
func (c *Chat) acceptCarried() {
	known := c.replication.ReviewCarried()
	if len(known) == 0 {
		return
	}
	for _, e := range known {
		switch c.facts.Pending().Accept(c.facts.State(), e) {
		case ledger.Accepted:
			c.onAccepted(e, c.facts.Self())
		case ledger.Missing:
			c.facts.Pending().Buffer(e)
		}
	}
	for _, e := range c.facts.Pending().AcceptBuffered(c.facts.State()) {
		c.onAccepted(e, c.facts.Self())
	}
}

// onAccepted stores, decrypts, displays and replicates an event that has just become pending. from is the device
// that supplied it.
func (c *Chat) onAccepted(e *demes.Event, from demes.DeviceID) {
	c.retention.recordActivity()
	c.out.Batch().Events = append(c.out.Batch().Events, e)
	if e.ID.Device == c.facts.Self() {
		c.out.MakeStrict()
		c.links.alertCouncil(e)
	}
	if e.ID.Device == c.facts.Self() && e.Kind == demes.KindMessage && c.facts.Mail().Open {
		c.peers.Attendance().RecordSeen(e.ID.Device, c.facts.Now().Wall) // the day is active: whoever comes posts a receipt
	}
	c.contents.OpenPending(e)
	c.keys.ReportCommit(e)
	recordForPushes(c, e)
	c.hosting.Sequencer().Enqueue(e)
	c.heartbeat.RecordPending()
	if e.Kind == demes.KindLeave {
		c.updatePhase() // it may be by another device of the user
	}
	if e.Kind == demes.KindMessage {
		c.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	}
	if e.Kind.Decides() {
		c.out.Notify(session.Notice{Kind: session.NoticeMembers}) // the UI shows pending changes
	}
	c.replication.Accepted(e, from)
}

// stepHave processes a Have frame, in which a peer summarizes the data that it holds. It records the peer's log
// position, version vector and status, and sends whatever the peer lacks.
func (c *Chat) stepHave(from demes.DeviceID, m *wire.Have) error {
	if len(m.GetMarks()) > session.MaxMarks {
		return fmt.Errorf("version vector of %d marks: %w", len(m.GetMarks()), wire.ErrTooLarge)
	}
	p := c.peers.Peer(from)
	c.checkForOldCopy(from, m)
	c.peers.Attendance().RecordSeen(from, c.facts.Now().Wall)
	c.membership.HandleRemovalProofs(m.GetRemovals())
	p.RecordHead(wire.GetHead(m.GetHead()))
	p.RecordLostVote(m.GetSeatless())
	c.keys.RecordHave(from, m)
	c.links.recordPower(from, m.GetPower())
	c.reads.RecordUnseen(from, m.GetUnseen())
	c.contents.Fetcher().RequestMissedDeletions(from)
	c.mailbox.Boxes().SendBox(from)
	c.proofs.Connected(from)
	c.announcer.SendOffer(from)
	c.pushes.RecordOpen(from)
	c.receipts.Reporter().Resend(from)
	if c.roster.IsMine(from) {
		c.readSync.sharedRead = readState{} // it may have missed updates while offline
	}
	c.replication.StepHave(from, m)
	c.outbox.SaveSettledSent(from)
	c.outbox.SaveAcknowledged()
	return nil
}

// checkForOldCopy uses a member's sync message to check that this device's data is not an outdated copy, such as a
// restored backup. Until the check passes, the device may not sign events or vote (spec/log.md#old-copies).
func (c *Chat) checkForOldCopy(from demes.DeviceID, m *wire.Have) {
	c.peers.Peer(from).MarkAnswered()
	seq, _ := c.facts.Pending().End(c.facts.State(), c.facts.Self())
	remembered := wire.GetHead(m.GetRememberedHead())
	if !c.facts.Checked() && c.voting.ForgotVote(remembered) && !c.proofs.MayHaveAbandoned(remembered) {
		c.voting.GiveUpVote() // it has lost entries that it voted for, and perhaps events that it wrote
	}
	// The check passes unless the member has an event that this device signed and then forgot. In that case the device
	// waits to receive the event as proof.
	switch {
	case c.facts.Checked():
	case m.GetRemembered() <= seq:
		c.status.MarkChecked()
		c.voting.Activate()
	case wire.GetHead(m.GetHead()).Index > c.facts.State().Head.Index:
		c.replication.Request(from) // those events may have settled, and then must be fetched
	}
}
