package runner

import (
	"github.com/demes-chat/demes/internal/chat/contents"
)

// stoppedExpiryInterval is the maximum time between two expiry checks of a stopped chat that has expiring
// messages, in milliseconds.
const stoppedExpiryInterval = 60_000

// deleteExpired deletes the chat's expired messages, and reports whether there were any. It runs before any input
// is handled, so that nobody receives a message that expired while this device was off or asleep.
func (r *Runner) deleteExpired() (did bool) {
	for r.broken == nil && r.unstored.output == nil {
		r.chat.At(r.cfg.Now())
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
func (r *Runner) deleteExpiredFromStore() {
	now := r.cfg.Now()
	b, next, err := contents.Expired(r.cfg.Store, r.ID, now.Wall)
	if b != nil {
		r.files.isStopped = true
		r.files.addTo(b)
		if err = r.writer.commit(b); err == nil {
			r.files.commitChanges()
			r.cfg.Hub.ForgetMessages(r.ID.String())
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
