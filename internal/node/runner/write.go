package runner

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// Mutate runs the callback on the given chat's goroutine, and waits until its changes are persisted.
func (cs *Set) Mutate(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error) error {
	return cs.Change(ctx, id, func(_ *Runner, c *chat.Chat, now demes.Now) error { return do(c, now) })
}

// MutateAsMember runs the callback on the given chat's goroutine, and waits until its changes are persisted. It
// returns a user-facing error if this device is not a member.
func (cs *Set) MutateAsMember(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error) error {
	return cs.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if err := CheckMember(c); err != nil {
			return err
		}
		return do(c, now)
	})
}

// CheckMember returns a user-facing error if this device is not a member of the chat.
func CheckMember(c *chat.Chat) error {
	if why := c.Facts().FatalError(); why != nil && why.Code == demes.CodeRestored {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return demes.Problem(demes.CodeWrongPhase, "You are not in this chat any more", "Ask a member for a new invite.")
	}
	return nil
}

// Send runs the callback to create a message in a chat, and returns the message once it is persisted. If the
// idempotency key was used before, it returns that earlier message instead.
func (cs *Set) Send(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, demes.Now) (demes.EventID, error)) (demes.MessageView, error) {
	return cs.With(id, func(r *Runner) (demes.MessageView, error) { return r.Write(ctx, key, write) })
}

// Write runs the callback on the chat's goroutine to create a message, and returns the message once it is
// persisted. If the idempotency key was used before, it returns that earlier message instead. It blocks briefly if
// the user sends faster than the other members can receive.
func (r *Runner) Write(ctx context.Context, key string, write func(*chat.Chat, demes.Now) (demes.EventID, error)) (demes.MessageView, error) {
	defer r.backpressure.wait(ctx)
	var sent demes.EventID // only the chat's goroutine uses it
	return r.Query(ctx, func(c *chat.Chat, now demes.Now) (err error) {
		if seq, known := r.keys.find(key); known {
			sent = demes.EventID{Device: r.cfg.Me.Device, Seq: seq}
			return nil
		}
		if sent, err = write(c, now); err != nil {
			return err
		}
		if key != "" {
			r.keys.add(key, sent.Seq)
		}
		return nil
	}, func(c *chat.Chat) (demes.MessageView, error) { return r.Messages.Get(c, sent) })
}

// ChangeMessage looks up a message, checks that it can be changed, and passes it to the callback on the chat's
// goroutine. It waits until the callback's changes are persisted.
func (cs *Set) ChangeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error {
	return cs.Change(ctx, id, func(r *Runner, c *chat.Chat, now demes.Now) error {
		v, err := r.FindChangeable(c, target)
		if err != nil {
			return err
		}
		return do(c, now, v)
	})
}

// FindChangeable looks up a message that the user wants to edit, delete, pin or react to. It returns a user-facing
// error if the message is unknown, deleted or failed to send, or if this device is not a member.
//
// The check is made here because package chat tolerates unknown targets: a peer's edit may arrive before the
// edited message.
func (r *Runner) FindChangeable(c *chat.Chat, target demes.EventID) (demes.MessageView, error) {
	if err := CheckMember(c); err != nil {
		return demes.MessageView{}, err
	}
	v, err := r.Messages.Lookup(c, target)
	switch {
	case err != nil:
	case v.Deleted:
		err = demes.Problem(demes.CodeUnknownMessage, "This message was deleted", "It cannot be changed any more.")
	case v.State == demes.StateFailed:
		err = demes.Problem(demes.CodeWrongPhase, "This message was not sent", "Only you can see it. Send the message again.")
	}
	return v, err
}
