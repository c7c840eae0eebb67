package miniapp

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/feature/miniapp/realtime"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// The realtime channel of a mini app bypasses the chat's log. Packets go directly to the connected members, over
// links that only the two ends can read.

// SendRealtime sends packets to the instances of a mini app on other connected devices. Packets are not stored and
// may be lost; those above the rate limit are dropped.
func (ma *MiniApps) SendRealtime(ctx context.Context, id demes.ChatID, target demes.EventID, packets [][]byte) error {
	for _, data := range packets {
		if len(data) > wire.MaxRealtime {
			return demes.ProblemOf(demes.CodeBadInput, "The app's data cannot be sent", demes.Wordsf("A packet has at most %d bytes.", wire.MaxRealtime))
		}
	}
	return ma.withApp(ctx, id, target, func(c *chat.Chat) {
		for _, data := range packets {
			if !ma.cfg.Realtime.MaySend(len(data)) {
				continue
			}
			frame := wire.Marshal(&wire.Frame{
				Chat: id[:], Line: c.Facts().State().Head.Line, Kind: &wire.Frame_Realtime{Realtime: &wire.Realtime{App: wire.PutRef(target), Data: data}},
			})
			for _, d := range c.Peers().ConnectedMembers() {
				if sharesRealtime(c, d) {
					ma.cfg.Send(d, frame)
				}
			}
		}
	})
}

// ListenRealtime long-polls for packets sent by other devices that run the same mini app. Packets are numbered:
// from is the first number wanted, and next is the value to pass in the following call. If from is 0, it
// subscribes and returns at once.
func (ma *MiniApps) ListenRealtime(ctx context.Context, id demes.ChatID, target demes.EventID, from uint64) (packets [][]byte, next uint64, err error) {
	app := realtime.App{Chat: id, Message: target}
	err = ma.withApp(ctx, id, target, func(c *chat.Chat) {
		if ma.cfg.Realtime.ShouldAnnounce(app) {
			multihop.SendHint(c, &wire.Hint{App: wire.PutRef(target)}, ma.cfg.Send)
		}
	})
	if err != nil {
		return nil, 0, err
	}
	return ma.cfg.Realtime.Listen(ctx, app, from)
}

// withApp checks that message target carries a mini app, and then runs do on the chat's goroutine.
func (ma *MiniApps) withApp(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat)) error {
	_, err := view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) (struct{}, error) {
		v, err := f.Messages().Get(c, target)
		if err == nil && v.App == nil {
			err = errNoApp
		}
		if err == nil {
			do(c)
		}
		return struct{}{}, err
	})
	return err
}

// sharesRealtime reports whether the chat's mini apps may exchange realtime packets with device d. The chat must
// be active on this device, and its access policy must allow traffic with d. The policy excludes blocked members
// and storage-only peers.
func sharesRealtime(c *chat.Chat, d demes.DeviceID) bool {
	return c.Facts().Phase() == demes.PhaseLive && c.Contents().Standing(d).Allows(policy.Exchange)
}

// HandleRealtime passes a realtime packet from another device to the mini app running on this device. It drops the
// packet if it is too large, or if the chat's access policy forbids traffic with the sender.
func HandleRealtime(channels *realtime.Channels, c *chat.Chat, from demes.DeviceID, packet *wire.Realtime) {
	if sharesRealtime(c, from) && len(packet.GetData()) <= wire.MaxRealtime {
		channels.Deliver(realtime.App{Chat: c.Facts().ChatID(), Message: wire.GetRef(packet.GetApp())}, packet.GetData())
	}
}
