package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
)

// stoppedExpiryInterval is the maximum time between two expiry checks of a stopped chat that has expiring
// messages, in milliseconds.
const stoppedExpiryInterval = 60_000

// DeleteHere deletes a message from this device. The other members and devices keep it.
func (cs *chats) DeleteHere(ctx context.Context, id demes.ChatID, target demes.EventID) error {
	return cs.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Contents().DeleteHere(target) })
}

// ClearHistory deletes all of a chat's messages from this device, and waits until they are erased. If ctx ends
// first, the deletion continues in the background.
func (cs *chats) ClearHistory(ctx context.Context, id demes.ChatID) error {
	if _, err := cs.find(id); err != nil {
		return err
	}
	if err := cs.imports.ClearImports(id); err != nil { // first, because a restart resumes only the rest
		return err
	}
	step := func(c *chat.Chat, now demes.Now) error { return c.At(now).Contents().Clear() }
	for {
		done, err := submitToChat(ctx, cs, id, step, func(c *chat.Chat) (bool, error) { return c.Contents().ClearAt() == 0, nil })
		if done || err != nil {
			return err
		}
		step = func(c *chat.Chat, _ demes.Now) error { c.Contents().ClearNextBatch(); return nil }
	}
}

// deleteExpired deletes the chat's expired messages, and reports whether there were any. It runs before any input
// is handled, so that nobody receives a message that expired while this device was off or asleep.
func (r *runner) deleteExpired() (did bool) {
	for r.broken == nil && r.unstored.output == nil {
		r.chat.At(r.now())
		if at := r.chat.Contents().Timers().ExpiresAt(); at == 0 || at > r.chat.Facts().Now().Wall {
			break
		}
		r.chat.Contents().Timers().DeleteExpired()
		did = true
		if out, any := r.chat.Output(); any {
			r.flush(&out) // if it cannot be stored, the turn stalls
		}
	}
	return did
}

// deleteExpiredFromStore deletes a chat's expired messages directly from the store, and schedules the next check.
// It is used when the chat cannot run, because of an error or because it needs newer software.
func (r *runner) deleteExpiredFromStore() {
	now := r.now()
	b, next, err := contents.Expired(r.store, r.id, now.Wall)
	if b != nil {
		r.files.isStopped = true
		r.files.addTo(b)
		if err = r.writer.commit(b); err == nil {
			r.files.commitChanges()
			r.hub.ForgetMessages(r.id.String())
		}
	}
	switch {
	case err != nil:
		r.expireAt = now.Mono + stoppedExpiryInterval
	case next != 0:
		r.expireAt = now.Mono + min(max(next-now.Wall, 1), stoppedExpiryInterval)
	default:
		r.expireAt = 0
	}
}
