package ops

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// MessageOpsConfig holds the dependencies of a MessageOps.
type MessageOpsConfig struct {
	Chats   *runner.Set
	Network Network
	Now     func() demes.Now
}

// MessageOps reads, sends and changes messages.
type MessageOps struct {
	cfg MessageOpsConfig
}

// NewMessageOps returns a MessageOps with the given dependencies.
func NewMessageOps(cfg MessageOpsConfig) *MessageOps { return &MessageOps{cfg: cfg} }

// Changes returns a chat's system messages, such as joins, departures and title changes, oldest first. It omits
// those from before the user cleared the history.
func (o *MessageOps) Changes(ctx context.Context, id demes.ChatID) ([]demes.ChangeView, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) ([]demes.ChangeView, error) {
		return r.Feed.WithoutUnarrived(c, c.Changes().Shown(c.Contents().ClearedIndex())), nil
	})
}

// Messages returns a page of up to limit committed messages of a chat, in log order. afterPos and beforePos are
// exclusive bounds on the log position, and 0 means no bound. With no bounds, the page holds the newest messages.
// The page that ends the log also includes the uncommitted messages.
func (o *MessageOps) Messages(ctx context.Context, id demes.ChatID, afterPos, beforePos uint64, limit int) ([]demes.MessageView, demes.PageHead, error) {
	return o.LimitedMessages(ctx, id, afterPos, beforePos, limit, math.MaxInt)
}

// LimitedMessages is Messages with only the newest maxUnsettled of the uncommitted messages.
func (o *MessageOps) LimitedMessages(ctx context.Context, id demes.ChatID, afterPos, beforePos uint64, limit, maxUnsettled int) ([]demes.MessageView, demes.PageHead, error) {
	// If this device has rejoined the chat, its older messages may have no log position. They are listed at the
	// position where it rejoined, and do not count towards the limit.
	p, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (view.Page, error) {
		return r.Messages.Page(c, afterPos, beforePos, limit, maxUnsettled)
	})
	return p.Messages, p.Head, err
}

// Previews returns the last message of each chat, newest first. It omits chats that cannot be read; the chat list
// shows their errors.
func (o *MessageOps) Previews(ctx context.Context) (out []demes.PreviewView) {
	for _, r := range o.cfg.Chats.All() {
		if p, err := o.cfg.Chats.Read(ctx, r.ID, func(r *runner.Runner, c *chat.Chat) (demes.PreviewView, error) { return r.Messages.Preview(c) }); err == nil {
			out = append(out, p)
		}
	}
	slices.SortStableFunc(out, func(a, b demes.PreviewView) int { return b.At.Compare(a.At) })
	return out
}

// FindMessage returns a chat's message by its id.
func (o *MessageOps) FindMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (demes.MessageView, error) { return r.Messages.Lookup(c, message) })
}

// PositionBefore returns the position of the last message committed before the given time, or 0 if there is none.
// It uses a binary search.
func (o *MessageOps) PositionBefore(ctx context.Context, id demes.ChatID, at time.Time) (uint64, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, _ *chat.Chat) (uint64, error) { return r.Messages.PositionBefore(at.UnixMilli()) })
}

// SendMessage persists a text message on this device and sends it. A repeated call with the same idempotency key
// returns the first call's message.
func (o *MessageOps) SendMessage(ctx context.Context, id demes.ChatID, text string, replyTo *demes.EventID, key string, options ...outbox.Option) (demes.MessageView, error) {
	return o.cfg.Chats.Send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.At(now).Outbox().SendText(text, replyTo, key, options...)
	})
}

// SendPoll persists a poll on this device and sends it. A repeated call with the same idempotency key returns the
// first call's message.
func (o *MessageOps) SendPoll(ctx context.Context, id demes.ChatID, poll demes.NewPoll, key string, options ...outbox.Option) (demes.MessageView, error) {
	begin := &wire.Poll{Options: poll.Options, Several: poll.Several, Places: uint32(poll.Limit)}
	return o.cfg.Chats.Send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.At(now).Features().Polls.Send(poll.Question, begin, key, options...)
	})
}

// EditMessage replaces the text of one of the user's own messages. For a message with attachments, an empty text
// removes the caption.
func (o *MessageOps) EditMessage(ctx context.Context, id demes.ChatID, target demes.EventID, text string) error {
	return o.cfg.Chats.ChangeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
		if v.Poll != nil {
			return demes.Problem(demes.CodeNotAllowed, "A poll cannot be edited", "People have answered it as it is. Delete it and send a new one.")
		}
		if v.Call != nil {
			return demes.Problem(demes.CodeNotAllowed, "A call cannot be edited", "It can be deleted.")
		}
		if text == "" && len(v.Files) > 0 {
			text = wire.NoCaption
		}
		return c.At(now).Outbox().Edit(target, text)
	})
}

// DeleteMessage deletes a message on all devices.
func (o *MessageOps) DeleteMessage(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	// A host that needs no other voter settles the deletion in the same turn. Only settling frees the files, and on a
	// full disk it needs the reserve space that is lent to this operation.
	ended := make(chan struct{})
	err := o.cfg.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) error {
		if _, err := r.FindChangeable(c, target); err != nil {
			return err
		}
		r.CloseAfterTurn(ended)
		return c.At(now).Outbox().Delete(target)
	})
	if err == nil {
		select {
		case <-ended:
		case <-ctx.Done(): // the deletion is persisted
		}
	}
	return err
}

// React adds an emoji reaction to a message, or removes it.
func (o *MessageOps) React(ctx context.Context, id demes.ChatID, target demes.EventID, emoji string, on bool) error {
	return o.cfg.Chats.ChangeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		return c.At(now).Outbox().React(target, emoji, on)
	})
}

// DeleteHere deletes a message from this device. The other members and devices keep it.
func (o *MessageOps) DeleteHere(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	return o.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Contents().DeleteHere(target) })
}

// SharedImports returns the messages in which members have shared an import, newest first.
func (o *MessageOps) SharedImports(ctx context.Context, id demes.ChatID) (shared []demes.MessageView, err error) {
	for isComplete := false; !isComplete && err == nil; {
		shared, err = o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, _ *chat.Chat) (found []demes.MessageView, err error) {
			found, isComplete, err = r.SharedImports()
			return found, err
		})
	}
	slices.SortFunc(shared, func(a, b demes.MessageView) int { return cmp.Or(b.SentAt.Compare(a.SentAt), cmp.Compare(b.ID, a.ID)) })
	return shared, err
}
