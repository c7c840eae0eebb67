package node

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Messages returns a page of up to limit committed messages of a chat, in log order. afterPos and beforePos are
// exclusive bounds on the log position, and 0 means no bound. With no bounds, the page holds the newest messages.
// The page that ends the log also includes the uncommitted messages.
func (cs *chats) Messages(ctx context.Context, id demes.ChatID, afterPos, beforePos uint64, limit int) ([]demes.MessageView, demes.PageHead, error) {
	// If this device has rejoined the chat, its older messages may have no log position. They are listed at the
	// position where it rejoined, and do not count towards the limit.
	p, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (view.Page, error) {
		return r.messages.Page(c, afterPos, beforePos, limit)
	})
	return p.Messages, p.Head, err
}

// Previews returns the last message of each chat, newest first. It omits chats that cannot be read; the chat list
// shows their errors.
func (cs *chats) Previews(ctx context.Context) (out []demes.PreviewView) {
	for _, r := range cs.runners() {
		if p, err := readChat(ctx, cs, r.id, func(r *runner, c *chat.Chat) (demes.PreviewView, error) { return r.messages.Preview(c) }); err == nil {
			out = append(out, p)
		}
	}
	slices.SortStableFunc(out, func(a, b demes.PreviewView) int { return b.At.Compare(a.At) })
	return out
}

// FindMessage returns a chat's message by its id.
func (cs *chats) FindMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (demes.MessageView, error) { return r.messages.Lookup(c, message) })
}

// PositionBefore returns the position of the last message committed before the given time, or 0 if there is none.
// It uses a binary search.
func (cs *chats) PositionBefore(ctx context.Context, id demes.ChatID, at time.Time) (uint64, error) {
	return readChat(ctx, cs, id, func(r *runner, _ *chat.Chat) (uint64, error) { return r.messages.PositionBefore(at.UnixMilli()) })
}

// SendMessage persists a text message on this device and sends it. A repeated call with the same idempotency key
// returns the first call's message.
func (cs *chats) SendMessage(ctx context.Context, id demes.ChatID, text string, replyTo *demes.EventID, key string, options ...outbox.Option) (demes.MessageView, error) {
	return cs.send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.At(now).Outbox().SendText(text, replyTo, key, options...)
	})
}

// SendPoll persists a poll on this device and sends it. A repeated call with the same idempotency key returns the
// first call's message.
func (cs *chats) SendPoll(ctx context.Context, id demes.ChatID, poll demes.NewPoll, key string, options ...outbox.Option) (demes.MessageView, error) {
	begin := &wire.Poll{Options: poll.Options, Several: poll.Several, Places: uint32(poll.Limit)}
	return cs.send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return c.At(now).Features().Polls.Send(poll.Question, begin, key, options...)
	})
}

// send runs the callback to create a message in a chat, and returns the message once it is persisted. If the
// idempotency key was used before, it returns that earlier message instead.
func (cs *chats) send(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, demes.Now) (demes.EventID, error)) (demes.MessageView, error) {
	return withRunner(cs, id, func(r *runner) (demes.MessageView, error) { return r.write(ctx, key, write) })
}

// write runs the callback on the chat's goroutine to create a message, and returns the message once it is
// persisted. If the idempotency key was used before, it returns that earlier message instead. It blocks briefly if
// the user sends faster than the other members can receive.
func (r *runner) write(ctx context.Context, key string, write func(*chat.Chat, demes.Now) (demes.EventID, error)) (demes.MessageView, error) {
	defer r.backpressure.wait(ctx)
	var sent demes.EventID // only the chat's goroutine uses it
	return submitToRunner(ctx, r, func(c *chat.Chat, now demes.Now) (err error) {
		if seq, known := r.keys.find(key); known {
			sent = demes.EventID{Device: r.me.Device, Seq: seq}
			return nil
		}
		if sent, err = write(c, now); err != nil {
			return err
		}
		if key != "" {
			r.keys.add(key, sent.Seq)
		}
		return nil
	}, func(c *chat.Chat) (demes.MessageView, error) { return r.messages.Get(c, sent) })
}

// EditMessage replaces the text of one of the user's own messages. For a message with attachments, an empty text
// removes the caption.
func (cs *chats) EditMessage(ctx context.Context, id demes.ChatID, target demes.EventID, text string) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, v demes.MessageView) error {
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
func (cs *chats) DeleteMessage(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	// A host that needs no other voter settles the deletion in the same turn. Only settling frees the files, and on a
	// full disk it needs the reserve space that is lent to this operation.
	ended := make(chan struct{})
	err := cs.change(ctx, id, func(r *runner, c *chat.Chat, now demes.Now) error {
		if _, err := r.findChangeable(c, target); err != nil {
			return err
		}
		r.afterTurn = append(r.afterTurn, ended)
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
func (cs *chats) React(ctx context.Context, id demes.ChatID, target demes.EventID, emoji string, on bool) error {
	return cs.changeMessage(ctx, id, target, func(c *chat.Chat, now demes.Now, _ demes.MessageView) error {
		return c.At(now).Outbox().React(target, emoji, on)
	})
}

// changeMessage looks up a message, checks that it can be changed, and passes it to the callback on the chat's
// goroutine. It waits until the callback's changes are persisted.
func (cs *chats) changeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error {
	return cs.change(ctx, id, func(r *runner, c *chat.Chat, now demes.Now) error {
		v, err := r.findChangeable(c, target)
		if err != nil {
			return err
		}
		return do(c, now, v)
	})
}

// findChangeable looks up a message that the user wants to edit, delete, pin or react to. It returns a user-facing
// error if the message is unknown, deleted or failed to send, or if this device is not a member.
//
// The check is made here because package chat tolerates unknown targets: a peer's edit may arrive before the
// edited message.
func (r *runner) findChangeable(c *chat.Chat, target demes.EventID) (demes.MessageView, error) {
	if err := checkMember(c); err != nil {
		return demes.MessageView{}, err
	}
	v, err := r.messages.Lookup(c, target)
	switch {
	case err != nil:
	case v.Deleted:
		err = demes.Problem(demes.CodeUnknownMessage, "This message was deleted", "It cannot be changed any more.")
	case v.State == demes.StateFailed:
		err = demes.Problem(demes.CodeWrongPhase, "This message was not sent", "Only you can see it. Send the message again.")
	}
	return v, err
}

// Changes returns a chat's system messages, such as joins, departures and title changes, oldest first. It omits
// those from before the user cleared the history.
func (cs *chats) Changes(ctx context.Context, id demes.ChatID) ([]demes.ChangeView, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) ([]demes.ChangeView, error) {
		return r.feed.WithoutUnarrived(c, c.Changes().Shown(c.Contents().ClearedIndex())), nil
	})
}
