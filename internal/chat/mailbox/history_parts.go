package mailbox

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A history travels in parts: the log upwards, because only so it proves itself, and then the contents, newest
// first. Each part names the cursor of the next, so that any member can go on after any pause
// (spec/mail.md#enclosures).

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

// spendPart takes one part from today's budget, and reports whether one was left.
func (an *answers) spendPart() bool {
	b, today := &an.stored.Parts, an.wall()/day
	if b.Day != today {
		*b = partBudget{Day: today}
	}
	if b.Spent >= dailyParts {
		return false
	}
	b.Spent++
	return true
}

func isFinished(c *wire.HistoryCursor) bool { return c.GetEntry() == 0 && c.GetContent() == 0 }

// queuePart queues the next part of some member's history, once the last one is posted. The members take turns.
func (an *answers) queuePart() {
	if an.partAt > an.now() {
		return
	}
	an.partAt = 0
	if !an.slips.lanes[Bulk].isEmpty() || !an.boxes.IsOn() {
		return
	}
	to, r := an.nextPartRecipient()
	if r == nil {
		return
	}
	if !an.boxes.UsesOnlyServers() && !an.spendPart() {
		an.partAt = an.now() + day - an.wall()%day
		return
	}
	one := an.responder.answer(to, r.Rest)
	r.Parts = r.Parts + 1
	an.signals.markChanged()
	if one == nil {
		r.Rest = nil
		return
	}
	slip := an.slips.slipTo(an.boxes.postingBox(len(an.boxes.stored.Boxes)-1), &wire.Slip{Kind: &wire.Slip_Part{Part: one.Label()}})
	slip.Annexes = an.signAnnexes(slip.Secret, annexBodies{to: {Enclosures: []*wire.Enclosure{one}}})
	an.slips.lanes[Bulk].Post(slip, func() { an.recordAnswer(an.facts.Self(), one, an.wall()+letterTTL) })
}

// recordAnswer discards the request that an enclosure at the relays answers, and keeps what is left of it. The
// enclosure stays there until expiry, in Unix ms.
func (an *answers) recordAnswer(by demes.DeviceID, one *wire.Enclosure, expiry int64) {
	for _, o := range an.obligations.Owed.Of(inventory.Enclosure) {
		r, ask := an.readers.stored.Recipients[o.Reader], answeredBy(o.Detail, one)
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
		r.Rest = nil
		an.signals.markChanged()
		rest := one.GetRest()
		if one.GetFrom() == nil { // its sender could not give the history
			rest = ask.GetCursor()
		}
		if !isFinished(rest) {
			r.Rest = wire.Marshal(&wire.EnclosureAsk{Key: ask.GetKey(), History: ask.GetHistory(), Cursor: rest})
		}
		switch {
		case by != an.facts.Self() && an.phases.read:
			an.partAt = an.now() + partYield + an.jitter(partYield)
		case by == an.facts.Self() && one.GetFrom() != nil && r.Rest == nil:
			an.backlog.recordEnclosed(r.OwnBefore)
			an.phases.publishStatus()
			an.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed now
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

// nextPartRecipient returns the member without a link that waits for a part, and has got the fewest.
func (an *answers) nextPartRecipient() (to demes.DeviceID, next *recipient) {
	for d, r := range an.readers.stored.Recipients {
		if r.Rest == nil {
			continue
		}
		hasLink := an.peers.IsConnected(d) && an.readers.hasArrived(d) // a guest's device can be connected before it has joined
		if hasLink || !an.readers.isExpected(d, r) || an.obligations.owed(inventory.Enclosure, d) == nil {
			r.Rest = nil // it asks again if it has to
			an.signals.markChanged()
			continue
		}
		if next == nil || cmp.Or(cmp.Compare(r.Parts, next.Parts), d.Compare(to)) < 0 {
			to, next = d, r
		}
	}
	return to, next
}
