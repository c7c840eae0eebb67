package node

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/gate"
	"github.com/demes-chat/demes/internal/node/realtime"
	"github.com/demes-chat/demes/internal/wire"
)

// The realtime channel of a mini app goes past the chat's log: from this device straight to the
// members that it is connected with, on links that only the two ends can read.

// SendRealtime tells the copies of a mini app that run on other devices something. It is not
// stored, and may be lost.
func (cs calls) SendRealtime(ctx context.Context, id demes.ChatID, target demes.EventID, packets [][]byte) error {
	for _, data := range packets {
		if len(data) > wire.MaxRealtime {
			return demes.Problem(demes.CodeBadInput, "The app's data cannot be sent", fmt.Sprintf("A packet has at most %d bytes.", wire.MaxRealtime))
		}
	}
	return cs.inApp(ctx, id, target, func(r *runner, c *chat.Chat) {
		for _, data := range packets {
			if !cs.realtime.MaySend(len(data)) {
				continue
			}
			frame := wire.Marshal(&wire.Frame{
				Chat: id[:], Line: c.Facts().State().Head.Line, Kind: &wire.Frame_Realtime{Realtime: &wire.Realtime{App: wire.PutRef(target), Data: data}},
			})
			for d := range r.contacts.links.Connected() {
				if sharesRealtime(c, d) {
					cs.transport.Send(d, frame)
				}
			}
		}
	})
}

// ListenRealtime returns what copies of a mini app on other devices say: see realtime.Channels.Listen.
func (cs calls) ListenRealtime(ctx context.Context, id demes.ChatID, target demes.EventID, from uint64) (packets [][]byte, next uint64, err error) {
	if err := cs.inApp(ctx, id, target, func(*runner, *chat.Chat) {}); err != nil {
		return nil, 0, err
	}
	return cs.realtime.Listen(ctx, realtime.App{Chat: id, Message: target}, from)
}

// inApp does something in a chat's goroutine, if a message has a mini app.
func (cs calls) inApp(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*runner, *chat.Chat)) error {
	r, err := cs.find(id)
	if err != nil {
		return err
	}
	_, err = ask(ctx, r, nil, func(c *chat.Chat) (struct{}, error) {
		v, err := r.messages.Get(c, target)
		if err == nil && v.App == nil {
			err = errNoApp
		}
		if err == nil {
			do(r, c)
		}
		return struct{}{}, err
	})
	return err
}

// hearRealtime passes on what a copy of a mini app on another device says.
func (r *runner) hearRealtime(from demes.DeviceID, said *wire.Realtime) {
	if sharesRealtime(r.chat, from) && len(said.GetData()) <= wire.MaxRealtime {
		r.realtime.Deliver(realtime.App{Chat: r.id, Message: wire.GetRef(said.GetApp())}, said.GetData())
	}
}

// sharesRealtime reports whether apps here and on another device may hear each other. A keeper is no member.
func sharesRealtime(c *chat.Chat, d demes.DeviceID) bool {
	return c.Facts().Phase() == demes.PhaseLive && c.Contents().Standing(d).Allows(gate.Exchange)
}
