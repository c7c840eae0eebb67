package mailbox

import (
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A history travels in parts: the log upwards, because only so it proves itself, and then the contents, newest
// first. Each part names the cursor of the next, so that any member can go on after any pause
// (spec/members.md#enclosures).

const (
	// dailyParts is the budget of one device in one chat, for the parts after the first.
	dailyParts = 64
	// partYield is how long a device leaves a history to a member who has just posted a part, in ms. A random delay of up
	// to as much is added.
	partYield = 120_000
	// contentWindow is how many entries are read at once for their contents.
	contentWindow = 128
)

// partBudget counts the parts of one day.
type partBudget struct {
	Day   int64
	Spent int
}

// spend takes one part from the budget of the day of a Unix time in ms, and reports whether one was left.
func (b *partBudget) spend(now int64) bool {
	if b.Day != now/day {
		*b = partBudget{Day: now / day}
	}
	if b.Spent >= dailyParts {
		return false
	}
	b.Spent++
	return true
}

func isFinished(c *wire.HistoryCursor) bool { return c.GetEntry() == 0 && c.GetContent() == 0 }

// queuePart queues the next part of some member's history, once the last one is posted. The members take turns.
func (m *Mailbox) queuePart() {
	k, s := &m.stored, &m.schedule
	if s.partAt > m.now() {
		return
	}
	s.partAt = 0
	if !m.slips[Bulk].isEmpty() || !m.IsOn() {
		return
	}
	to, r := m.readers.nextPartRecipient()
	if r == nil {
		return
	}
	if !m.UsesOnlyServers() && !k.Parts.spend(m.wall()) {
		s.partAt = m.now() + day - m.wall()%day
		return
	}
	one := m.responder.answer(to, r.Rest)
	r.Parts, k.changed = r.Parts+1, true
	if one == nil {
		r.Rest = nil
		return
	}
	slip := m.slipTo(k.postingBox(len(k.Boxes)-1), &wire.Slip{Kind: &wire.Slip_Part{Part: one}})
	slip.onPosted = func() { m.recordAnswer(m.facts.Self(), one, m.wall()+letterTTL) }
	m.slips[Bulk].add(slip)
}

// recordAnswer discards the request that an enclosure at the relays answers, and keeps what is left of it. The
// enclosure stays there until expiry, in Unix ms.
func (m *Mailbox) recordAnswer(by demes.DeviceID, one *wire.Enclosure, expiry int64) {
	for _, o := range m.stored.Owed.Of(inventory.Enclosure) {
		r, ask := m.stored.Recipients[o.Reader], answeredBy(o.Detail, one)
		isRenewal := timing.Wall(expiry)-o.HeldUntil > day // its later parts are due again
		if ask != nil {
			o.Hold(timing.Wall(expiry))
		}
		if !isRenewal {
			ask = nil
		}
		if ask == nil && r != nil && one.GetFrom() != nil {
			ask = answeredBy(r.Rest, one)
		}
		if r == nil || ask == nil {
			continue
		}
		r.Service.charge(len(one.GetSealed()))
		r.Rest, m.stored.changed = nil, true
		rest := one.GetRest()
		if one.GetFrom() == nil { // its sender could not give the history
			rest = ask.GetCursor()
		}
		if !isFinished(rest) {
			r.Rest = wire.Marshal(&wire.EnclosureAsk{Key: ask.GetKey(), History: ask.GetHistory(), Cursor: rest})
		}
		switch {
		case by != m.facts.Self() && m.read:
			m.schedule.partAt = m.now() + partYield + m.jitter(partYield)
		case by == m.facts.Self() && one.GetFrom() != nil && r.Rest == nil:
			m.stored.Enclosed = max(m.stored.Enclosed, r.OwnBefore)
			m.publishStatus()
			m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed now
		}
	}
}

// answeredBy returns an encoded request if an enclosure answers it, or nil.
func answeredBy(request []byte, one *wire.Enclosure) *wire.EnclosureAsk {
	ask := &wire.EnclosureAsk{}
	if request == nil || wire.Unmarshal(request, ask) != nil || !one.IsFor(ask.GetKey()) {
		return nil
	}
	if one.GetFrom() != nil && !proto.Equal(one.GetFrom(), ask.GetCursor()) {
		return nil
	}
	return ask
}
