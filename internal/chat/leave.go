package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Leave removes the user and all their devices from the chat. Their later events have no effect, and the next MLS
// commit removes the devices. If this device is the Raft leader, it first transfers leadership
// (spec/members.md#leaving).
func (c *Chat) Leave(now demes.Now) error {
	c.At(now)
	if c.facts.IsKeeper() {
		return demes.Problem(demes.CodeNotAllowed, "A server cannot leave by itself", "Ask the person who added it, the founder or an admin to remove it: in the page, under Members.")
	}
	if c.facts.Gone() || c.facts.Phase() == demes.PhaseLeft || c.outbox.Left() {
		return nil
	}
	if c.facts.IsOutdated() {
		return session.UpdateProblem()
	}
	c.outbox.BeginLeave()
	c.tryLeave()
	if c.outbox.Leaving() {
		c.out.Put(valueLeaving, []byte{1})
		c.out.MakeStrict()
	}
	return nil
}

// valueLeaving is the storage key set when the user leaves on the host, which transfers leadership before it
// writes the leave event.
var valueLeaving = storekey.NewChat("leaving", storekey.OfChat, storekey.DeletedOnRejoin)

// resumeLeave continues leaving or deleting the chat if a restart interrupted that, for example while this device
// was handing over Raft leadership.
func (c *Chat) resumeLeave(values journal.Values) {
	c.deletedAt = int64(journal.ReadNumber(values[valueDeleted]))
	if c.deletedAt != 0 {
		c.roster.MarkDeleted()
	}
	if c.deletedAt != 0 || len(values[valueLeaving]) > 0 {
		_ = c.Leave(c.facts.Now()) // does nothing if the leave event is already written
	}
}

// tryLeave submits the user's leave event if the user has asked to leave the chat. If this device is the Raft
// leader, it first tries to hand over leadership.
func (c *Chat) tryLeave() {
	if !c.outbox.Leaving() {
		return
	}
	if c.hosts.Raft().IsHost() && c.hosting.Depart() {
		return
	}
	if c.outbox.SubmitLeave() {
		c.updatePhase()
	}
}

// followDeparture makes this device leave the chat if its user has already left on another device. That is needed
// when the other device did not know about this one.
func (c *Chat) followDeparture() {
	me := c.facts.State().Members[c.facts.Self()]
	if me == nil || me.Leaving {
		return
	}
	hasBegunLeaving := c.outbox.Left() || c.outbox.Leaving()
	if !hasBegunLeaving && c.roster.Departed(c.facts.Self()) {
		c.outbox.BeginLeave()
		c.tryLeave()
	}
}

// LeavingNow reports whether this device is leaving and a connected member has yet to complete its removal. If the
// program exits before then, the others are left waiting for this device.
func (c *Chat) LeavingNow() bool {
	me := c.facts.State().Members[c.facts.Self()]
	leaveSettled := me != nil && me.Leaving
	leaves := c.outbox.Leaving() || c.outbox.Left() || leaveSettled
	return leaves && !c.facts.Gone() && len(c.peers.ConnectedMembers()) > 0
}

// departureFor returns the events that have taken this device out of the chat, if a member's advert still lists it.
func departureFor(c *Chat, visitor demes.DeviceID, advert *wire.Advert) []*wire.Event {
	isMember := c.facts.State().IsMember(visitor) && !c.roster.IsOut(visitor)
	if !c.facts.Gone() || !isMember || !advert.GetKnows() {
		return nil
	}
	return replication.Departure(c.facts, visitor, wire.GetHead(advert.GetHead()))
}

// acceptDeparture accepts the events with which a member has answered a visit, as if it had sent them in a frame.
func acceptDeparture(c *Chat, from demes.DeviceID, events []*wire.Event) {
	isMember := c.facts.State().IsMember(from) && !c.roster.IsRevoked(from)
	isHeard := isMember && !c.facts.Gone() && !c.peers.IsIncompatible(from)
	if len(events) > 0 && isHeard {
		_ = c.stepEvents(from, &wire.Events{Events: events}) // it has accepted the valid ones
	}
}
