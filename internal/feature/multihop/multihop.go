// Package multihop reaches the members of a very large chat who are online, but have no direct link to this device
// (spec/log.md#links-in-large-chats). Traffic for one of them gets a link on demand; a signal for all of them is
// relayed by a voter, as a hint.
package multihop

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/fanout"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/feature/miniapp/realtime"
	"github.com/demes-chat/demes/internal/wire"
)

// intervalPerMember, times the number of members, is the minimum time in ms between two hints of one kind that a
// voter forwards. It limits the voter's upload to about 60 KB/s for each kind.
const intervalPerMember = 2

// Members returns the members of a very large chat who are online and awake, but have no direct link to this
// device. It returns nil for a smaller chat.
func Members(all []summary.Member, self demes.DeviceID, isUp func(demes.DeviceID) bool) map[demes.DeviceID]bool {
	if len(all) <= fanout.Threshold {
		return nil
	}
	out := map[demes.DeviceID]bool{}
	for _, m := range all {
		if !m.IsOnline || m.IsAsleep || m.IsKeeper {
			continue
		}
		if m.Device != self && !isUp(m.Device) {
			out[m.Device] = true
		}
	}
	return out
}

func isVeryLarge(c *chat.Chat) bool {
	return len(c.Facts().State().Members) > fanout.Threshold && c.Facts().Phase() == demes.PhaseLive
}

func frameOf(c *chat.Chat, hint *wire.Hint) []byte {
	id := c.Facts().ChatID()
	return wire.Marshal(&wire.Frame{Chat: id[:], Line: c.Facts().State().Head.Line, Kind: &wire.Frame_Hint{Hint: hint}})
}

// SendHint announces that the user is typing or using a mini app to members who are not directly connected. It
// sends the hint to one Raft voter for forwarding, preferably not the leader. It does nothing unless the chat is
// very large.
func SendHint(c *chat.Chat, hint *wire.Hint, send func(demes.DeviceID, []byte)) {
	self, state := c.Facts().Self(), c.Facts().State()
	if !isVeryLarge(c) || state.Votes(self) || c.Roster().IsSilent() {
		return
	}
	host, _ := c.Hosts().CurrentHost()
	for i := range state.Council {
		if d := state.Council[(int(self[0])+i)%len(state.Council)]; d != host && c.Peers().IsConnected(d) && !c.Hosts().IsAsleep(d) {
			send(d, frameOf(c, hint))
			return
		}
	}
	if c.Peers().IsConnected(host) {
		send(host, frameOf(c, hint))
	}
}

// Node holds the node's operations that handling a hint may invoke.
type Node struct {
	Send     func(demes.DeviceID, []byte)
	Want     func(demes.DeviceID)
	Typing   func(*chat.Chat, demes.DeviceID) // shows a typing indicator, unless the user has silenced that device
	Realtime *realtime.Channels
}

// Hints handles the hints of one chat, in its goroutine. The zero value is ready.
type Hints struct {
	typingAt, appAt int64 // Mono ms when the next hint of each kind may be forwarded
}

// Handle processes a received hint: a notice that a member is typing or using a mini app. In a very large chat,
// hints travel through a Raft voter, so Handle forwards a first-hand hint and acts on a forwarded one.
func (h *Hints) Handle(c *chat.Chat, now demes.Now, from demes.DeviceID, hint *wire.Hint, n Node) {
	state, author := c.Facts().State(), wire.Device(hint.GetAuthor())
	isIn := func(d demes.DeviceID) bool { return state.IsMember(d) && !c.Roster().IsOut(d) && d != c.Facts().Self() }
	switch {
	case !isVeryLarge(c) || c.Facts().IsKeeper() || !isIn(from):
	case len(hint.GetAuthor()) == 0:
		// The hint names no author, so it is about its sender.
		h.forward(c, now, from, hint, n)
	case !state.Votes(from) || !isIn(author):
	case hint.GetApp() == nil:
		if c.Contents().Standing(from).Allows(policy.Alert) {
			n.Typing(c, author)
		}
		// The author uses a mini app that is also open on this device, so dial the author.
	case c.Contents().Standing(author).Allows(policy.Exchange) && n.Realtime.IsOpen(realtime.App{Chat: c.Facts().ChatID(), Message: wire.GetRef(hint.GetApp())}):
		n.Want(author)
	}
}

// forward relays the notice that a member is typing or using a mini app to the non-voting members who are
// connected and awake. It does nothing unless this device is a Raft voter and the rate limit allows it.
func (h *Hints) forward(c *chat.Chat, now demes.Now, from demes.DeviceID, hint *wire.Hint, n Node) {
	state, next, passed := c.Facts().State(), &h.typingAt, &wire.Hint{Author: from[:]}
	if hint.GetApp() != nil {
		next, passed.App = &h.appAt, wire.PutRef(wire.GetRef(hint.GetApp()))
	}
	if !state.Votes(c.Facts().Self()) || now.Mono < *next {
		return
	}
	*next = now.Mono + intervalPerMember*int64(len(state.Members))
	frame := frameOf(c, passed)
	for _, d := range c.Peers().ConnectedMembers() {
		isRecipient := d != from && !state.Votes(d) && !c.Roster().IsOut(d)
		if isRecipient && !c.Hosts().IsAsleep(d) {
			n.Send(d, frame)
		}
	}
}
