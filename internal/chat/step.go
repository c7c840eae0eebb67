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

// Errors of Step. The shell logs them; they end nothing.
var (
	ErrStranger = errors.New("the sender is no member")
)

// Expect prepares Step for the frames that wait, with their senders. It checks the signatures of
// all their events together, which costs a fraction for each. Without it, Step does the same.
func (c *Chat) Expect(frames iter.Seq2[demes.DeviceID, *wire.Frame]) {
	var raws []*wire.Event
	for from, f := range frames {
		if c.State().Members[from] == nil {
			continue
		}
		raws = append(raws, f.GetEvents().GetEvents()...)
		for _, entry := range f.GetSettled().GetEntries() {
			if e := entry.GetEvent(); e != nil {
				raws = append(raws, e)
			}
		}
	}
	c.keys.OpenAhead(c.OpenAhead(raws))
}

// Step takes a frame from a connected device. Errors are for the log: the chat goes on.
func (c *Chat) Step(now demes.Now, from demes.DeviceID, f *wire.Frame) error {
	c.At(now)
	if c.Gone() {
		c.declineHave(from, f)
		return nil
	}
	if c.IsRevoked(from) || !c.hearVersion(from, f) {
		return nil
	}
	if _, was := c.State().Gone[from]; was && (f.GetHave() != nil || f.GetFetch() != nil) {
		return c.replication.TellGone(from, f)
	}
	if c.State().Members[from] == nil && !mayKnowMore(f) && (c.State().Keepers[from] == nil || !keeperSends(f)) {
		return fmt.Errorf("frame from %s: %w", from.Short(), ErrStranger)
	}
	if c.Peer(from).NoteLine(f.GetLine()) {
		c.replication.Unsubscribe(from)
		c.contents.AskAgain()
	}
	switch kind := f.GetKind().(type) {
	case *wire.Frame_Events:
		return c.stepEvents(from, kind.Events)
	case *wire.Frame_Appended:
		c.replication.StepAppended(from, kind.Appended)
		return nil
	case *wire.Frame_Have:
		return c.stepHave(from, kind.Have)
	case *wire.Frame_Lines:
		return c.recovery.StepLines(from, kind.Lines)
	case *wire.Frame_Fetch:
		if kind.Fetch.GetHistory() {
			return c.history.Serve(from, kind.Fetch)
		}
		return c.replication.AnswerFetch(from, kind.Fetch)
	case *wire.Frame_Settled:
		err := c.replication.StepSettled(from, kind.Settled)
		c.Raft().ReleaseSnapshot(c.Now(), c.State().Head.Index)
		return err
	case *wire.Frame_Typing:
		c.Notify(session.Notice{Kind: session.NoticeTyping, Peer: from})
		return nil
	case *wire.Frame_Power:
		c.stepPower(from, kind.Power)
		return nil
	case *wire.Frame_PowerHeard:
		c.stepPowerHeard(from, kind.PowerHeard)
		return nil
	case *wire.Frame_Knock:
		return c.membership.StepKnock(from, kind.Knock)
	case *wire.Frame_Goodbye:
		c.stepGoodbye(from)
		return nil
	case *wire.Frame_KeysAsk:
		c.hosting.AllowRejoin(from)
		return c.keys.StepKeysAsk(from, kind.KeysAsk)
	case *wire.Frame_KeysInfo:
		return c.keys.StepKeysInfo(from, kind.KeysInfo)
	case *wire.Frame_Rejoin:
		c.membership.StepRejoin(from, kind.Rejoin)
		c.stage()
		return nil
	case *wire.Frame_RevealAsk:
		return c.contents.StepRevealAsk(from, kind.RevealAsk)
	case *wire.Frame_DeletionsAsk:
		return c.contents.StepDeletionsAsk(from, kind.DeletionsAsk)
	case *wire.Frame_Deletions:
		return c.contents.StepDeletions(from, kind.Deletions)
	case *wire.Frame_Revealed:
		c.membership.HearRemovals(kind.Revealed.GetRemovals())
		return c.contents.StepRevealed(from, kind.Revealed)
	}
	if f.GetLine() != c.State().Head.Line {
		c.SendHave(from, false) // whoever knows more of the lines tells the other
		return nil
	}
	return c.stepLine(from, f)
}

// mayKnowMore reports whether a frame may come from a device that is not a member here.
// It may have been added in entries that this device lacks, and what the frame says is
// checked anyway.
func mayKnowMore(f *wire.Frame) bool {
	switch f.GetKind().(type) {
	case *wire.Frame_Settled, *wire.Frame_Raft: // a removed voter serves until it is replaced
		return true
	}
	return false
}

// keeperSends reports whether a frame may come from a keeper: it stores and relays, and has
// no say in anything else.
func keeperSends(f *wire.Frame) bool {
	switch f.GetKind().(type) {
	case *wire.Frame_Events, *wire.Frame_Appended, *wire.Frame_Have, *wire.Frame_Fetch, *wire.Frame_Settled, *wire.Frame_Lines, *wire.Frame_Goodbye,
		*wire.Frame_Power, *wire.Frame_PowerHeard:
		return true
	}
	return false
}

// stepLine takes frames that only make sense within one line.
func (c *Chat) stepLine(from demes.DeviceID, f *wire.Frame) error {
	switch kind := f.GetKind().(type) {
	case *wire.Frame_Raft:
		return c.stepRaft(from, kind.Raft)
	case *wire.Frame_Suspicion:
		if c.Raft().Group() != nil {
			c.haste.alarm()
			c.Raft().Group().Suspicion(c.Now(), from, kind.Suspicion)
		}
	case *wire.Frame_Handover:
		if c.Raft().Group() != nil {
			return c.Raft().Group().HandoverNote(c.Now(), from, kind.Handover)
		}
	case *wire.Frame_ContinueAsk:
		c.recovery.StepContinueAsk()
	case *wire.Frame_Latency:
		c.hosting.StepLatency(from, kind.Latency)
	case *wire.Frame_Status:
		if c.hosting.StepStatus(from, kind.Status) && kind.Status.GetHead() != nil {
			return c.audit.StepHead(from, kind.Status.GetHead())
		}
	case *wire.Frame_Head:
		return c.audit.StepHead(from, kind.Head)
	case *wire.Frame_HandoverAsk:
		return c.hosting.StepHandoverAsk(from, kind.HandoverAsk)
	case *wire.Frame_Marks:
		c.hosting.StepMarks(from, kind.Marks)
		c.hearReadAhead(from, kind.Marks)
	case *wire.Frame_Judge:
		return c.hosting.StepJudge(from, kind.Judge)
	default:
		return fmt.Errorf("frame of an unknown kind from %s: %w", from.Short(), wire.ErrInvalid)
	}
	return nil
}

// stepEvents accepts the events that another device sends, and acknowledges them.
func (c *Chat) stepEvents(from demes.DeviceID, m *wire.Events) error {
	var problem error
	for _, o := range c.OpenEvents(m.GetEvents()) {
		e, err := o.Event, o.Err
		if err != nil {
			return fmt.Errorf("events from %s: %w", from.Short(), err)
		}
		if c.Forgot(e) {
			c.StopAsOldCopy(from, e)
			continue
		}
		c.replication.OweReceipt(from, e.ID.Device)
		c.Peer(from).NoteHeld(e.ID)
		switch c.Pending().Accept(c.State(), e) {
		case ledger.Accepted:
			c.accepted(e, from)
		case ledger.Missing:
			c.Pending().Buffer(e)
			c.replication.NoteGap(from)
		case ledger.Forked:
			c.saveForkProof(e)
			c.hosting.ProposeFork(e, from)
			if e.ID.Device == c.Self() {
				c.StopAsOldCopy(from, e) // a copy of this device wrote it
			}
			problem = fmt.Errorf("event %s is one of two: %w", e.ID, wire.ErrInvalid)
		}
	}
	accept := c.Pending().AcceptBuffered
	if c.Mode() == demes.ModeProvisional {
		accept = c.Pending().AcceptDespiteRemovals
	}
	for _, e := range accept(c.State()) {
		c.accepted(e, from)
	}
	return problem
}

// accepted does what is due when an event is pending for the first time.
func (c *Chat) accepted(e *demes.Event, from demes.DeviceID) {
	c.shelf.heard()
	c.Batch().Events = append(c.Batch().Events, e)
	if e.ID.Device == c.Self() {
		c.MakeStrict()
		c.alertCouncil(e)
	}
	c.contents.OpenPending(e)
	c.keys.ReportCommit(e)
	c.hosting.Enqueue(e)
	c.haste.pending()
	if e.Kind == demes.KindLeave {
		c.setPhase() // it may be by another device of the user
	}
	if e.Kind == demes.KindMessage {
		c.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	}
	c.replication.Accepted(e, from)
}

// stepHave compares what another device has with what this one has, and sends what it
// lacks.
func (c *Chat) stepHave(from demes.DeviceID, m *wire.Have) error {
	if len(m.GetMarks()) > session.MaxMarks {
		return fmt.Errorf("version vector of %d marks: %w", len(m.GetMarks()), wire.ErrTooLarge)
	}
	p := c.Peer(from)
	c.compareMemory(from, m)
	c.membership.HearRemovals(m.GetRemovals())
	p.NoteHead(wire.GetHead(m.GetHead()))
	p.NoteLostVote(m.GetSeatless())
	c.hearPower(from, m.GetPower())
	c.NoteUnseen(from, m.GetUnseen())
	c.contents.RequestMissed(from)
	c.contents.RequestBoard()
	if c.IsMine(from) {
		c.sharedRead = readState{} // it may have been away
	}
	c.replication.StepHave(from, m)
	return nil
}

// compareMemory compares what a member remembers of this device with what it remembers
// itself. If that is no more, this device may sign and vote. If it is more, it waits:
// what the member has will arrive, signed by this device, and prove that this is an old
// copy (docs/protocol.md#old-copies).
func (c *Chat) compareMemory(from demes.DeviceID, m *wire.Have) {
	c.Peer(from).NoteAnswer()
	seq, _ := c.Pending().End(c.State(), c.Self())
	if !c.Checked() && c.voting.ForgotVote(wire.GetHead(m.GetRememberedHead())) {
		c.voting.GiveUpVote() // what it voted for is lost, perhaps also what it wrote
	}
	switch {
	case c.Checked():
	case m.GetRemembered() <= seq:
		c.MarkChecked()
		c.voting.Activate()
	case wire.GetHead(m.GetHead()).Index > c.State().Head.Index:
		c.replication.Request(from) // what it remembers may be settled: then no tail brings it
	}
}
