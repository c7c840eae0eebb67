package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Ask answers a join request, a card, or both. The joiner repeats the identical request until it is
// refused or welcomed (docs/protocol.md#joining).
func (c *Chat) Ask(now demes.Now, from demes.DeviceID, address string, ask *wire.JoinAsk) *wire.JoinAnswer {
	c.At(now)
	answer := &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)}
	card := c.recovery.AnswerCard(from, ask.GetCard())
	if ask.GetRequest() != nil {
		answer = c.membership.AnswerJoin(from, address, ask)
	}
	answer.Card = card
	if base := answer.GetBase(); base != nil && c.State().IsMember(from) {
		if card != nil && !c.closeGap(base, from, wire.GetHead(ask.GetCard().GetHead())) {
			return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Card: card}
		}
		base.Board = c.contents.Board()
		base.Title, base.Read = c.contents.Title().Wire(), c.ReadBy(from)
		if c.IsMine(from) {
			base.Read = max(base.GetRead(), c.outbox.Receipt()) // the rest follows in Marks
		}
	}
	c.stage()
	return answer
}

// Decide admits somebody who knocks, or refuses them. In the lobby the founder decides,
// later anybody who may invite.
func (c *Chat) Decide(now demes.Now, device demes.DeviceID, in bool) error {
	err := c.At(now).membership.Decide(device, in)
	c.stage()
	return err
}

// Remove takes a member's whole account out of the chat; of the user's own account only
// the one device, which can never come back. Removing a person cancels all open invites.
func (c *Chat) Remove(now demes.Now, device demes.DeviceID) error {
	if c.isOutdated() {
		return session.UpdateProblem()
	}
	err := c.At(now).membership.Remove(device)
	c.seal() // the commit comes after the revokes, and before what the user writes next
	c.stage()
	if err == nil {
		c.Notify(session.Notice{Kind: session.NoticeMembers}) // it may have to wait

		for _, d := range c.ConnectedMembers() { // tell them now, so that their next messages are protected
			c.replication.Push(d)
		}
	}
	return err
}

// SayGoodbye tells everybody that this device disconnects now.
func (c *Chat) SayGoodbye(now demes.Now) {
	c.At(now)
	c.hosting.SignLast()
	c.SaveMarks()
	for _, d := range c.ConnectedPeers() {
		c.Send(d, &wire.Frame{Kind: &wire.Frame_Goodbye{Goodbye: &wire.Goodbye{}}})
	}
}

// declineHave tells a member that this device has no part in the chat any more. The member
// may not know it yet, and would wait for this device's vote. It also gets the last events of
// this device that it lacks, because those who have them may be lost.
func (c *Chat) declineHave(from demes.DeviceID, f *wire.Frame) {
	if f.GetHave() == nil || c.State().Members[from] == nil {
		return
	}
	c.Send(from, &wire.Frame{Kind: &wire.Frame_Goodbye{Goodbye: &wire.Goodbye{}}})
	var last []*demes.Event
	for seq := f.GetHave().GetRemembered() + 1; len(last) < replication.BringMost; seq++ {
		entry, known, err := c.Store().Event(c.ChatID(), demes.EventID{Device: c.Self(), Seq: seq})
		if err != nil || !known {
			break
		}
		last = append(last, entry.Event)
	}
	c.SendEvents(from, last)
}

// stepGoodbye takes a member's word that it disconnects, or has left the chat.
func (c *Chat) stepGoodbye(from demes.DeviceID) {
	c.Peer(from).NoteGoodbye()
	if c.Raft().Group() != nil {
		c.Raft().Group().Goodbye(c.Now(), from)
	}
	c.WakeHost(0)
}
