package runner

import (
	"time"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// maxIdleWait limits the delay that is added when the timer finds nothing to do, in milliseconds: a chat whose
// deadline never advances must not spin.
const maxIdleWait = 50

// idleAfter is how long a chat must receive nothing but unchanged heartbeats before it may go idle, in
// milliseconds. It exceeds every timeout for a silent device, so if these heartbeats were insufficient, the chat
// has noticed.
const idleAfter = 3 * wire.QuietBeat

// nextWakeup returns how long the chat's goroutine can sleep until its next deadline. wanted is false if it needs
// no timer, and can sleep until the next input.
func (r *Runner) nextWakeup() (wait time.Duration, wanted bool) {
	if r.broken != nil {
		return time.Duration(r.expireAt-r.cfg.Now().Mono) * time.Millisecond, r.expireAt != 0
	}
	next, exact := r.unstored.retryAt, false
	if r.unstored.output == nil {
		next, exact = r.deadline()
		next = session.Earlier(next, r.contacts.former.next)
		next = session.Earlier(next, r.janitor.Due())
	}
	next = session.Earlier(next, r.Feed.Due())
	if next == 0 {
		return 0, false
	}
	now := r.cfg.Now()
	left := max(next-now.Mono, int64(min(r.emptyTurns, maxIdleWait)))
	if !exact {
		left = timing.Stretch(now.Wall, left)
	}
	return time.Duration(left) * time.Millisecond, true
}

// deadline returns the time at which the chat's timers next need to run, in monotonic ms. exact is false if the
// wake-up may be delayed to save power.
func (r *Runner) deadline() (at int64, exact bool) {
	// While a chat is idle, the connection manager watches its heartbeats, so the wake-up may be late.
	at, quiet := r.chat.IdleUntil()
	if quiet && r.cfg.Now().Mono >= r.activeAt+idleAfter && r.contacts.links.EnterIdle() {
		return at, false
	}
	// A chat that has no traffic but cannot go idle needs an exact timer. It would mistake a late wake-up for a stall
	// of this computer, and would then wait twice as long for a dead Raft leader.
	return r.chat.Deadline(), quiet
}
