package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Leave takes the user out of the chat, with all their devices. Nothing that these write counts
// from then on, and the next commit removes them. A host hands over first
// (docs/protocol.md#leaving).
func (c *Chat) Leave(now demes.Now) error {
	c.At(now)
	if c.IsKeeper() {
		return demes.Problem(demes.CodeNotAllowed, "A keeper cannot leave by itself", "Ask the person who added it, the founder or an admin to remove it: in the page, under Members.")
	}
	if c.Gone() || c.Phase() == demes.PhaseLeft || c.outbox.Left() {
		return nil
	}
	if c.isOutdated() {
		return session.UpdateProblem()
	}
	c.outbox.BeginLeave()
	c.tryLeave()
	return nil
}

// tryLeave writes the leave event once this device is not the host, or nobody could take
// over.
func (c *Chat) tryLeave() {
	if !c.outbox.Leaving() {
		return
	}
	if c.Raft().IsHost() && c.hosting.Depart() {
		return
	}
	if c.outbox.SubmitLeave() {
		c.setPhase()
	}
}

// followDeparture lets this device leave if its person has left on one that did not know it.
func (c *Chat) followDeparture() {
	if me := c.State().Members[c.Self()]; me != nil && !me.Leaving && !c.outbox.Left() && !c.outbox.Leaving() && c.Departed(c.Self()) {
		c.outbox.BeginLeave()
		c.tryLeave()
	}
}

// prepareLeave is called when the leave event is the next to be signed. It puts the commit before it
// that silences the user's other devices. It reports false if the event has to wait.
func (c *Chat) prepareLeave() bool {
	if !c.isUpToDate() {
		return false
	}
	leave, own, said := c.outbox.Unsigned()[0], c.Pending().Logs[c.Self()], &wire.Leave{}
	payload := c.State().Departure(c.Self())
	if wire.Unmarshal(leave.Payload, said) != nil || !said.GetPerson() || payload == nil || len(own) > 0 && ledger.IsDeparture(own[len(own)-1]) {
		return true
	}
	c.outbox.PrependCommit(payload)
	return true
}

// isUpToDate reports whether this device has settled as much as another one that it has heard from. If
// not, it asks them. After a time offline, it may not know all devices of its person, or that it is out
// already. Then a signed leave event would stay pending, and settle when the person has come back.
func (c *Chat) isUpToDate() bool {
	if c.Raft().IsHost() || len(c.State().Members) == 1 {
		return true
	}
	peers := c.ConnectedPeers()
	for _, d := range peers {
		if c.Peers()[d].Answered() && c.SettledBy(d) <= c.State().Head.Index {
			return true
		}
	}
	for _, d := range peers {
		c.replication.CompareWithin(d, c.Config().Timing.Resend)
	}
	return false
}

// LeavingNow reports whether this device is leaving, and a connected member has yet to carry
// that out. If the program ends before, the others wait for this device.
func (c *Chat) LeavingNow() bool {
	me := c.State().Members[c.Self()]
	leaves := c.outbox.Leaving() || c.outbox.Left() || me != nil && me.Leaving
	return leaves && !c.Gone() && len(c.ConnectedMembers()) > 0
}
