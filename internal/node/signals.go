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

// After asks the transport to connect to the members whose letters show that they are online.
func (p *router) After(c *chat.Chat) {
	state := c.Facts().State()
	for _, device := range c.Mailbox().Readers().DrainOnline() {
		hasVoter := state.Votes(device) || state.Votes(c.Facts().Self())
		if hasVoter || len(state.Members) <= maxSignallingMembers {
			p.signal(device, nil)
		}
	}
}

// signal passes a member's signal to the transport, or nil to begin, and mails what the transport sends in return.
func (p *router) signal(device demes.DeviceID, received *wire.Ways) {
	p.network.Signal(device, received, func(w *wire.Ways) {
		d := dispatch.Dispatch{
			To: device, Topic: signalTopic, Version: demes.Sum(wire.Marshal(w)), TTL: wire.PunchRequestMs,
			Frame: &wire.Frame{Kind: &wire.Frame_Ways{Ways: w}},
		}
		p.r.Post(func(c *chat.Chat, now demes.Now) error {
			c.At(now).Mailbox().Dispatches().Send(d)
			return nil
		})
	})
}
