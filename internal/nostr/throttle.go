package nostr

import (
	"math/rand/v2"
	"time"

	"golang.org/x/time/rate"
)

const (
	burst             = 80               // events that a device may post to a relay at once
	eventInterval     = 3 * time.Second  // after that: twice what a lively conversation needs
	slowEventInterval = 20 * time.Second // after a first rate-limit error
	maxEventInterval  = 3 * time.Minute  // the slowest rate that a relay's rate-limit errors can lead to
	slowdownTTL       = time.Hour        // after this long without such an error, the default rate applies again

	// serverRate replaces eventInterval at a chat's own server, in events a second. Ten devices fit into its limit.
	serverRate = 10

	// These keep a conversation that uses the whole rate from starving routine letters.
	maxRoutineWait = 2 * time.Minute // for the reserve, before such a letter is queued anyway
	maxOvertakes   = 10              // events that may pass the oldest in a row: a letter of 256 KiB, and news

	maxBackdate = 3 * time.Minute // room for a burst, and for chance
)

// A class is the priority of a letter. Lower classes are posted first.
type class int

const (
	short      class = iota // a letter of one event
	long                    // it leaves an eighth of the burst to short ones
	routine                 // one event that no user waits for; it leaves a fifth
	backlog                 // several such events; they leave a quarter
	bulk                    // it leaves a quarter too
	repetition              // bulk that the relays have had before; it leaves half
)

// A throttle rate-limits the events that are posted to one relay. It learns the relay's own token bucket from its
// rate-limit errors. The zero value is ready to use.
type throttle struct {
	isOwnServer bool

	limiter    *rate.Limiter
	interval   time.Duration // between events, as learned; 0 while the default applies
	complained time.Time     // time of the relay's last rate-limit error
	notBefore  time.Time     // end of the pause after that error

	sinceError int // events posted since that error
	sinceFull  int // events accepted since the bucket was last full
}

// current returns the rate limiter for posts to the relay. It first restores the default rate if the relay's last
// rate-limit error is older than slowdownTTL.
func (t *throttle) current() *rate.Limiter {
	forgiven := t.interval > 0 && time.Since(t.complained) >= slowdownTTL
	if t.limiter == nil || forgiven {
		t.interval = 0
		t.limiter = rate.NewLimiter(rate.Every(eventInterval), burst)
		if t.isOwnServer {
			t.limiter.SetLimit(serverRate)
		}
	}
	return t.limiter
}

// wait returns the time until the rate limit allows the next event.
func (t *throttle) wait() time.Duration { return t.waitFor(1) }

// waitForClass returns the time until the rate limit allows an event of a class, and still has the reserve for the
// lower classes, if the relay allows bursts at all.
func (t *throttle) waitForClass(c class) time.Duration {
	size, reserve := t.current().Burst(), 0
	switch c {
	case long:
		reserve = max(1, size/8)
	case routine:
		reserve = max(1, size/5)
	case backlog, bulk:
		reserve = max(1, size/4)
	case repetition:
		reserve = max(1, size/2)
	}
	return t.waitFor(min(1+reserve, size))
}

func (t *throttle) waitFor(tokens int) time.Duration {
	limiter := t.current()
	seconds := (float64(tokens) - limiter.Tokens()) / float64(limiter.Limit())
	refill := time.Duration(seconds * float64(time.Second)).Round(time.Microsecond)
	return max(0, refill, time.Until(t.notBefore))
}

// consume charges one event to the rate limit, even if that exceeds it.
func (t *throttle) consume() {
	limiter := t.current()
	if limiter.Tokens() >= float64(limiter.Burst()) {
		t.sinceFull = 0
	}
	t.sinceFull++
	t.sinceError++
	limiter.Reserve()
}

// slowDown handles a rate-limit error for the last event: it pauses, and estimates the relay's burst and rate anew.
//
// The burst is what the relay has accepted since the bucket was last full. The relay's bucket is empty at each
// error, so the events between two errors give its rate. Idle time distorts both, so one error changes them only
// within bounds.
func (t *throttle) slowDown() {
	size := t.current().Burst()
	t.sinceFull--
	if t.interval == 0 {
		t.interval = slowEventInterval
		size = min(size, t.sinceFull)
	} else {
		measured := time.Since(t.complained) / time.Duration(max(1, t.sinceError-1))
		t.interval = min(max(measured, t.interval*5/4), 3*t.interval, maxEventInterval)
		size = min(size, max(size/2, t.sinceFull))
	}
	size = max(1, size)
	t.complained, t.sinceError = time.Now(), 0
	t.limiter = rate.NewLimiter(rate.Every(t.interval), size)
	t.limiter.ReserveN(t.complained, size)
	t.notBefore = t.complained.Add(rateLimitDelay)
}

// A stamper chooses the created_at timestamps of events. Relays paginate only by the second, so each event of a
// device gets a second of its own. The timestamps start in the past, because relays reject future times, and at a
// random offset, so that devices that post simultaneously seldom collide.
type stamper struct {
	last int64
}

func (s *stamper) next(now, backdate int64) int64 {
	s.last++
	if s.last < now-backdate || s.last > now {
		s.last = now - backdate + rand.Int64N(backdate/2+1)
	}
	return s.last
}
