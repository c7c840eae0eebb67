package contents

import (
	"cmp"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Who comes back without the history keeps the earlier messages, and must not learn what was
// written in between. But some of those messages may have been deleted then. So the device asks for
// these deletions, and for nothing else (docs/protocol.md#missed-deletions).

// missedValue is the name under which the open question is stored.
const missedValue = "missed"

// maxMissed is how many deletions one answer has.
const maxMissed = 256

// missed is the question for the deletions that this device has missed.
type missed struct {
	ask     *wire.DeletionsAsk       // nil: there is none
	askedAt map[demes.DeviceID]int64 // Mono ms; -1: that member cannot answer
}

// AskForMissed notes that the log of an earlier membership ended at a head.
func (c *Contents) AskForMissed(end demes.Head) {
	switch from := cmp.Or(c.missed.ask.GetFrom(), end.Index+1); {
	case end.Index == 0 && c.missed.ask == nil: // it has kept nothing
	case from >= c.s.State().MayReadFrom(c.s.Self()): // the history has them
		c.missed = missed{}
		c.s.Put(missedValue, nil)
	case c.missed.ask == nil: // else an earlier question is still open
		c.setMissed(&wire.DeletionsAsk{Held: wire.PutHead(end), From: from})
	}
}

func (c *Contents) setMissed(ask *wire.DeletionsAsk) {
	c.missed = missed{ask, map[demes.DeviceID]int64{}}
	c.s.Put(missedValue, wire.Marshal(ask))
}

// restoreMissed reads the open question after a restart.
func (c *Contents) restoreMissed(values map[string][]byte) {
	if ask := (&wire.DeletionsAsk{}); wire.Unmarshal(values[missedValue], ask) == nil && ask.GetFrom() != 0 {
		c.missed = missed{ask, map[demes.DeviceID]int64{}}
	}
}

// RequestMissed asks a member that has just said what it holds, unless it was asked a moment ago or
// cannot answer.
func (c *Contents) RequestMissed(d demes.DeviceID) {
	at, asked := c.missed.askedAt[d]
	if c.missed.ask == nil || !c.s.State().IsMember(d) || asked && (at < 0 || c.s.Now().Mono-at < RevealAgain) {
		return
	}
	c.missed.askedAt[d] = c.s.Now().Mono
	c.s.Send(d, &wire.Frame{Kind: &wire.Frame_DeletionsAsk{DeletionsAsk: c.missed.ask}})
}

// StepDeletionsAsk answers with the deletions of messages that the asker shows to have, from the part
// of the log that it may not read.
func (c *Contents) StepDeletionsAsk(from demes.DeviceID, m *wire.DeletionsAsk) error {
	held, end := wire.GetHead(m.GetHeld()), c.s.State().MayReadFrom(from)
	answer := &wire.Deletions{From: m.GetFrom()}
	if hash, here := c.s.HashAt(held.Index); here && hash == held.Hash && m.GetFrom() > held.Index && !c.s.IsOut(from) {
		entries, err := c.s.Store().Settled(c.s.ChatID(), m.GetFrom(), wire.MaxBatch)
		if err != nil {
			return fmt.Errorf("read missed deletions: %w", err)
		}
		for _, entry := range entries {
			if entry.Index >= end || len(answer.Deletions) == maxMissed {
				break
			}
			answer.To = entry.Index
			if _, deletes := c.deletedBy(entry.Event, held.Index); deletes && entry.Void == "" {
				answer.Deletions = append(answer.Deletions, &wire.Deletion{Event: wire.PutEvent(entry.Event), Plain: entry.Event.Plain})
			}
		}
	}
	c.s.Send(from, &wire.Frame{Kind: &wire.Frame_Deletions{Deletions: answer}})
	return nil
}

// deletedBy returns the message that an event deletes, if that is stored here and did not settle
// after an index.
func (c *Contents) deletedBy(e *demes.Event, upTo uint64) (target journal.Entry, ok bool) {
	if e == nil || e.Kind != demes.KindAmend || e.Chat != c.s.ChatID() {
		return target, false
	}
	said, err := wire.OpenContent(e, e.Plain)
	if _, deletes := said.GetAmend().GetKind().(*wire.Amend_Delete); err != nil || !deletes {
		return target, false
	}
	id := wire.GetRef(said.GetAmend().GetTarget())
	target, known, err := c.s.Store().Event(c.s.ChatID(), id)
	return target, err == nil && known && target.Event.Kind == demes.KindMessage && target.Index <= upTo &&
		c.s.MayAmend(e.ID.Device, id.Device, said.GetAmend(), target.Index)
}

// StepDeletions checks and carries out the deletions in an answer, and asks for the next part.
func (c *Contents) StepDeletions(from demes.DeviceID, m *wire.Deletions) error {
	ask := c.missed.ask
	if _, asked := c.missed.askedAt[from]; !asked || len(m.GetDeletions()) > maxMissed {
		return nil
	}
	for _, one := range m.GetDeletions() {
		e, err := wire.OpenEvent(one.GetEvent())
		if err != nil {
			return fmt.Errorf("missed deletion from %s: %w", from.Short(), err)
		}
		e.Plain = c.unlessBlocked(e, one.GetPlain())
		if target, ok := c.deletedBy(e, ask.GetHeld().GetIndex()); ok {
			c.erase(target.Event.ID, Gone)
			c.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: target.Event.ID})
		}
	}
	switch {
	case m.GetFrom() != ask.GetFrom(): // another member was faster
	case m.GetTo() < m.GetFrom():
		c.missed.askedAt[from] = -1
	case m.GetTo() >= c.s.State().MayReadFrom(c.s.Self())-1:
		c.missed = missed{}
		c.s.Put(missedValue, nil)
	default:
		c.setMissed(&wire.DeletionsAsk{Held: ask.GetHeld(), From: m.GetTo() + 1})
		c.RequestMissed(from)
	}
	return nil
}
