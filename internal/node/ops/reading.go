package ops

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/multihop"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// MarkRead persists the position up to which the user has read a chat.
func (o *MessageOps) MarkRead(ctx context.Context, id demes.ChatID, position uint64) error {
	return o.MarkReadThrough(ctx, id, position, nil)
}

// MarkReadThrough marks a chat's messages as read up to the given log position or the given message, whichever is
// later. The message is optional; it lets the caller include uncommitted messages, which have no position yet.
func (o *MessageOps) MarkReadThrough(ctx context.Context, id demes.ChatID, position uint64, message *demes.EventID) error {
	_, err := o.cfg.Chats.With(id, func(r *runner.Runner) (demes.DeskView, error) { return o.markRead(ctx, r, position, message) })
	return err
}

// markRead marks the chat's messages as read up to position, and up to message if that is not nil. If anything was
// newly read, it clears the user's "mark as unread" flag. It returns the user's preferences for the chat.
func (o *MessageOps) markRead(ctx context.Context, r *runner.Runner, position uint64, message *demes.EventID) (demes.DeskView, error) {
	readOn := false
	return r.Query(ctx, func(c *chat.Chat, now demes.Now) error {
		own := c.At(now).Outbox()
		read, ahead := own.ReadMarks().Read(), own.ReadMarks().ReadAheadVersion()
		if message != nil {
			v, err := r.Messages.Lookup(c, *message)
			switch {
			case err != nil:
				return err
			case v.Position != nil:
				own.ReadMarks().MarkRead(*v.Position)
			case v.State == demes.StatePending || v.State == demes.StateSent:
				own.ReadMarks().MarkReadThrough(*message)
			}
		}
		own.ReadMarks().MarkRead(position)
		readOn = own.ReadMarks().Read() > read || own.ReadMarks().ReadAheadVersion() > ahead
		return nil
	}, func(c *chat.Chat) (demes.DeskView, error) {
		desk := r.Feed.Build(c).Desk // building the view notifies other UI clients
		if readOn && desk.MarkedUnread {
			return r.Feed.ChangePrefs(c, demes.DeskChange{MarkedUnread: new(false)})
		}
		return desk, nil
	})
}

// typingInterval is the minimum time between two typing indicators.
const typingInterval = 2 * time.Second

// Part returns the part that rate limits a chat's typing indicators.
func (o *MessageOps) Part(*runner.Runner) runner.Part { return &typingPart{} }

type typingPart struct {
	runner.NoPart
	sentAt int64 // Mono ms; 0: never
}

// Typing sends a rate-limited typing indicator to a chat's online members. It is not persisted, and may be lost.
func (o *MessageOps) Typing(ctx context.Context, id demes.ChatID) error {
	_, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (bool, error) {
		now := o.cfg.Now()
		last := r.Part[*typingPart]()
		isThrottled := last.sentAt != 0 && now.Mono < last.sentAt+typingInterval.Milliseconds()
		if c.Facts().Phase() != demes.PhaseLive || c.Roster().IsSilent() || isThrottled {
			return false, nil
		}
		last.sentAt = now.Mono
		frame := wire.Marshal(&wire.Frame{
			Chat: r.ID[:], Line: c.Facts().State().Head.Line, Kind: &wire.Frame_Typing{Typing: &wire.Typing{}},
		})
		for d := range r.ConnectedPeers() {
			if !c.Roster().IsOut(d) {
				o.cfg.Network.Send(d, frame)
			}
		}
		multihop.SendHint(c, &wire.Hint{}, func(to demes.DeviceID, frame []byte) { o.cfg.Network.Send(to, frame) })
		return true, nil
	})
	return err
}

// Receipts returns who has got a message, and who has read it.
func (o *MessageOps) Receipts(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.ReceiptsView, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (demes.ReceiptsView, error) {
		return r.Messages.Receipts(c, message)
	})
}

// Thread returns one page of the reply thread that contains a message. The page holds up to limit committed
// replies that directly precede log position beforePos. If beforePos is 0, it holds the newest replies, including
// uncommitted ones.
func (o *MessageOps) Thread(ctx context.Context, id demes.ChatID, message demes.EventID, beforePos uint64, limit int) (demes.ThreadView, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (demes.ThreadView, error) {
		return r.Messages.Thread(c, message, beforePos, limit)
	})
}

// Star stars or unstars a message. Only the user's own devices learn of it.
func (o *MessageOps) Star(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	_, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (bool, error) { return true, r.Feed.Star(c, message, on) })
	return err
}
