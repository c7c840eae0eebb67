package node

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/feature/calls"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/calls/call"
	"github.com/demes-chat/demes/internal/wire"
)

// This file connects the chats with voice and video calls, which run in package calls.

// callStepTimeout limits the wait for a chat to record a step of a call.
const callStepTimeout = 2 * time.Second

// openCalling constructs the component that runs voice and video calls.
func (n *Node) openCalling() {
	n.calls = calls.New(calls.Config{
		Self: n.me.Device, Network: func() calls.Network { return n.transport }, Browser: browser.Config{Port: n.cfg.CallPort, Hosts: n.cfg.CallHosts},
		IsBrowser: n.cfg.Browser, OnBrowserLeft: n.cfg.OnCallLeft,
		Want: n.links.Want, RecordStep: n.recordCallStep, Publish: n.hub.Publish, Now: n.now, Log: n.log,
	})
}

// Packet passes a peer's packet to the component that runs voice and video calls.
func (h handler) Packet(from demes.DeviceID, packet []byte) { h.chats.calls.Packet(from, packet) }

// Calls returns the ongoing voice and video calls in the user's chats.
func (cs *chats) Calls() []demes.CallView { return cs.calls.All() }

// Call returns a chat's ongoing voice or video call. If there is none, the view has no participants.
func (cs *chats) Call(id demes.ChatID) (demes.CallView, error) {
	if _, err := cs.find(id); err != nil {
		return demes.CallView{}, err
	}
	return cs.calls.View(id), nil
}

// JoinCall joins or starts a voice or video call in a chat, and answers the browser's WebRTC offer. This device
// stays in the call while that connection lasts. In the browser app there is no such connection.
func (cs *chats) JoinCall(ctx context.Context, id demes.ChatID, offer demes.CallOffer) (demes.CallAnswer, error) {
	_, err := submitToChat(ctx, cs, id, nil, func(c *chat.Chat) (bool, error) { return true, c.Outbox().CheckCalling() })
	if err != nil {
		return demes.CallAnswer{}, err
	}
	if cs.calls.IsBrowser() {
		return cs.enterCall(ctx, id, offer, nil)
	}
	source, err := cs.calls.Connect(ctx, id, offer.Offer)
	if err != nil {
		return demes.CallAnswer{}, err
	}
	joined, err := cs.enterCall(ctx, id, offer, source)
	if err != nil {
		source.Close()
		return demes.CallAnswer{}, err
	}
	joined.Answer = source.Answer
	return joined, nil
}

// enterCall joins or starts a call on the chat's goroutine. source is nil in a browser.
func (cs *chats) enterCall(ctx context.Context, id demes.ChatID, offer demes.CallOffer, source *browser.Source) (demes.CallAnswer, error) {
	var session call.Session // the chat's goroutine writes it
	err := cs.change(ctx, id, func(r *runner, c *chat.Chat, now demes.Now) (err error) {
		if source == nil && !c.Servers().OffersCalls() {
			return errNoCallServer
		}
		joining := calls.Joining{Room: r.callRoom(), Source: source, Pairs: offer.Pairs, Change: offer.CallChange, Message: offer.Message}
		if !offer.Resume {
			joining.Start = c.At(now).Features().Calls.Start
		}
		session, err = cs.calls.Join(id, joining)
		if err == nil {
			r.acceptImplicitly() // a call needs connections to the others
		}
		return err
	})
	if err != nil {
		return demes.CallAnswer{}, err
	}
	return demes.CallAnswer{Session: session.String()}, nil
}

var errNoCallServer = demes.Problem(demes.CodeNotAllowed, "Calls in a browser need the chat's own server", "An admin can add one, or update it.")

// CallRelays returns the relays that a page may use for the pairs of a chat's call.
func (cs *chats) CallRelays(ctx context.Context, id demes.ChatID) ([]demes.CallRelay, error) {
	return readChat(ctx, cs, id, func(_ *runner, c *chat.Chat) ([]demes.CallRelay, error) { return c.Servers().CallRelays(), nil })
}

// SendCallSignal passes the page's signal to another participant of a chat's call. own and to are sessions.
func (cs *chats) SendCallSignal(id demes.ChatID, own, to string, signal demes.CallSignal) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	return cs.calls.SendSignal(id, own, to, signal)
}

// CallSignal returns the latest signal of the participant with a session.
func (cs *chats) CallSignal(id demes.ChatID, from string) (demes.CallSignal, error) {
	if _, err := cs.find(id); err != nil {
		return demes.CallSignal{}, err
	}
	return cs.calls.Signal(id, from)
}

// IsInCall reports whether this device is in any call.
func (cs *chats) IsInCall() bool { return cs.calls.IsInCall() }

// FeedCall lets the browser receive the audio and video of one other participant in a chat's call. It returns the
// WebRTC answer to the browser's offer. session identifies the participant.
func (cs *chats) FeedCall(ctx context.Context, id demes.ChatID, session, offer string) (v demes.CallAnswer, err error) {
	if _, err = cs.find(id); err == nil {
		v.Session = session
		v.Answer, err = cs.calls.Feed(ctx, id, session, offer)
	}
	return v, err
}

// ChangeCall updates this device's state in a chat's call: whether it is muted, and which video it sends.
func (cs *chats) ChangeCall(id demes.ChatID, change demes.CallChange) (v demes.CallView, err error) {
	if _, err = cs.find(id); err == nil {
		err = cs.calls.Change(id, change)
	}
	return cs.calls.View(id), err
}

// LeaveCall hangs up this device's voice or video call in a chat. sessionID is optional: pass the id from JoinCall
// to hang up only if that session is still the current one.
func (cs *chats) LeaveCall(id demes.ChatID, sessionID string) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	return cs.calls.Leave(id, sessionID)
}

// DeclineCall declines the call that is ringing in a chat.
func (cs *chats) DeclineCall(id demes.ChatID) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	return cs.calls.Decline(id)
}

// recordCallStep adds a state change of a voice or video call to the call's message in the chat history. It also
// works while the node shuts down. Errors are only logged.
func (cs *chats) recordCallStep(id demes.ChatID, message demes.EventID, step *wire.CallStep) {
	ctx, cancel := context.WithTimeout(context.Background(), callStepTimeout)
	defer cancel()
	if r := cs.runner(id); r != nil {
		if err := r.mutate(ctx, func(c *chat.Chat, now demes.Now) error { return c.At(now).Features().Calls.RecordStep(message, step) }); err != nil {
			cs.log.Debug("a step of a call was not noted", "chat", id.Short(), "err", err)
		}
	}
}

// updateCallRoom passes the chat's current members and keys to its ongoing voice or video call, if there is one.
func (r *runner) updateCallRoom() {
	if r.calls.HasCall(r.id) {
		r.calls.SetRoom(r.id, r.callRoom())
	}
}

// quitCall leaves the chat's voice or video call when the chat stops running. Otherwise this device would stay in
// the call without learning of removed members.
func (r *runner) quitCall() { r.calls.SetRoom(r.id, call.Room{}) }

// callRoom returns the chat's members and key material for use in a voice or video call. It returns the zero Room
// if this device may not take part in the chat's calls.
func (r *runner) callRoom() call.Room {
	c := r.chat
	isLive := !r.feed.Hidden() && c.Facts().Phase() == demes.PhaseLive
	if !isLive || c.Facts().Gone() || c.Roster().IsBlocked() {
		return call.Room{}
	}
	room := call.Room{Members: map[demes.DeviceID]call.Member{}, Power: r.power.get(), Quiet: true, Pushed: c.PushNotes().Ringing()}
	add := func(d demes.DeviceID, m call.Member) {
		m.Name, m.Asleep, m.Connected = wire.GetLine(c.Roster().Name(d)), c.Hosts().IsAsleep(d), c.Peers().IsConnected(d)
		if m.Connected {
			_, m.Relayed = r.relayOf(d)
		}
		room.Members[d] = m
	}
	people := map[demes.AccountID]bool{}
	for d, m := range c.Facts().State().Members {
		if !c.Roster().IsOut(d) {
			add(d, call.Member{Account: m.Account})
			people[m.Account] = true
			room.Quiet = room.Quiet && (c.Roster().IsMine(d) || !c.Contents().Standing(d).Allows(policy.Alert))
		}
	}
	for d := range c.Facts().State().Keepers {
		add(d, call.Member{Keeper: true})
	}
	room.Pair = len(people) == 2
	if keys := c.Keys(); keys.Current() {
		group := keys.Group()
		base, _ := group.Export(call.KeyLabel, nil, call.KeySize) // without the key, nothing is encrypted
		room.Epoch = call.Epoch{Number: group.Epoch(), Leaf: uint32(group.Self()), Base: base}
	}
	return room
}
