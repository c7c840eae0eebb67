package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// HandleJoinRequest returns the response to a device that asks to join the chat. The device repeats the identical
// request until it is refused or admitted (spec/members.md#joining).
func (c *Chat) HandleJoinRequest(now demes.Now, from demes.DeviceID, address string, ask *wire.JoinAsk) *wire.JoinAnswer {
	answer := c.answerJoin(now, from, address, ask)
	answer.Departure = departureFor(c, from, ask.GetAdvert())
	c.stageCommit()
	return answer
}

func (c *Chat) answerJoin(now demes.Now, from demes.DeviceID, address string, ask *wire.JoinAsk) *wire.JoinAnswer {
	c.At(now)
	answer := &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)}
	// If the request includes an advert (a summary of the sender's chat state), the response includes this device's advert.
	advert := c.recovery.HandleAdvert(from, ask.GetAdvert())
	if ask.GetRequest() != nil {
		answer = c.membership.JoinServer().HandleJoin(from, address, ask)
	}
	if c.membership.IsAdmitted(from) && !ask.GetReturns() {
		c.hosting.RecordGuest(ask.GetBeganMs())
	}
	answer.Advert = advert
	if base := answer.GetBase(); base != nil && c.facts.State().IsMember(from) {
		mayHaveGap := advert != nil || c.skipsEntries(base, from)
		if c.leavesWelcomeToOthers(from) || mayHaveGap && !c.closeGap(base, from, wire.GetHead(ask.GetAdvert().GetHead())) {
			return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Advert: advert}
		}
		base.Board, base.Mailboxes = c.metadata.Proofs(), c.mailbox.Boxes().ForBase(base.GetState().GetIndex())
		base.Title, base.Read = c.metadata.Title().Wire(), c.reads.ReadBy(from)
		if c.roster.IsMine(from) {
			base.Read = max(base.GetRead(), c.outbox.ReadMarks().Receipt()) // the rest follows in Marks
		}
	}
	return answer
}

// leavesWelcomeToOthers reports whether this device has left, and another member can welcome a guest. This one has
// deleted the mailbox's secret, which the guest would then never get.
func (c *Chat) leavesWelcomeToOthers(guest demes.DeviceID) bool {
	members := c.facts.State().Members
	if me := members[c.facts.Self()]; me == nil || !me.Leaving {
		return false
	}
	for d := range members {
		if d != guest && !c.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// skipsEntries reports whether a base is later than the addition of a member that has not written yet, and so may
// never have entered.
func (c *Chat) skipsEntries(base *wire.Base, d demes.DeviceID) bool {
	member := c.facts.State().Members[d]
	return member.LastSeq == 0 && base.GetState().GetIndex() > member.SinceIndex
}

// Decide answers a device that has asked to join without an invite: it admits the device if in is true, and
// otherwise refuses it. Before the chat has started, only the founder may decide. Afterwards, any member who may
// invite may decide.
func (c *Chat) Decide(now demes.Now, device demes.DeviceID, in bool) error {
	err := c.At(now).membership.JoinServer().Decide(device, in)
	c.stageCommit()
	return err
}

// Remove removes the person who owns device from the chat, with all their devices, and cancels all open invites.
// If device is one of the user's own, only that device is removed, and it can never rejoin.
func (c *Chat) Remove(now demes.Now, device demes.DeviceID) error {
	if c.facts.IsOutdated() {
		return session.UpdateProblem()
	}
	err := c.At(now).membership.Remove(device)
	c.signer.seal() // order the commit after the invite revocations and before the user's next message
	c.stageCommit()
	if err == nil {
		c.out.Notify(session.Notice{Kind: session.NoticeMembers}) // the removal may have to wait
		c.mailbox.Writer().AnnounceRemoval()

		for _, d := range c.peers.ConnectedMembers() { // push it now, so that their next messages exclude the removed device
			c.replication.Push(d)
		}
	}
	return err
}
