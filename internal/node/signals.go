package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/wire"
)

// Members who are online at the same time without a link exchange their addresses through the chat's mailbox
// (spec/wire.md#hole-punching).

const (
	signalTopic = "addresses"
	// maxSignallingMembers is the size of a chat above which only voters signal and are signalled. Otherwise every
	// member who is online would answer one letter.
	maxSignallingMembers = 16
)

// signalWriters asks the transport to connect to the members whose letters show that they are online.
func (r *runner) signalWriters() {
	state := r.chat.Facts().State()
	for _, device := range r.chat.Mailbox().Readers().DrainOnline() {
		hasVoter := state.Votes(device) || state.Votes(r.me.Device)
		if hasVoter || len(state.Members) <= maxSignallingMembers {
			r.signal(device, nil)
		}
	}
}

// signal passes a member's signal to the transport, or nil to begin, and mails what the transport sends in return.
func (r *runner) signal(device demes.DeviceID, received *wire.Ways) {
	r.transport.Signal(device, received, func(w *wire.Ways) {
		d := dispatch.Dispatch{
			To: device, Topic: signalTopic, Version: demes.Sum(wire.Marshal(w)), TTL: wire.PunchRequestMs,
			Frame: &wire.Frame{Kind: &wire.Frame_Ways{Ways: w}},
		}
		r.inbox.putOperation(&operation{done: make(chan struct{}), do: func(c *chat.Chat, now demes.Now) error {
			c.At(now).Mailbox().Dispatches().Send(d)
			return nil
		}})
	})
}

// Unreachable updates the member lists of the chats, which show whether a connection to a device has failed.
func (h handler) Unreachable(demes.DeviceID) { h.chats.publishAllLater() }

// publishAllLater refreshes all chats in the UI, and does not wait for that.
func (cs *chats) publishAllLater() {
	for _, r := range cs.runners() {
		r.inbox.putOperation(&operation{done: make(chan struct{}), do: func(c *chat.Chat, _ demes.Now) error {
			r.feed.ShowMembers(c)
			return nil
		}})
	}
}
