package nostr

import (
	"net/http"
	"time"
)

// How far a cursor lags behind the relay's time, because events can arrive with an earlier timestamp.
const (
	// slack covers backdating and a slow upload.
	slack = 10 * time.Minute
	// blindSlack is for a relay that does not report its time. Timestamps then come from the senders' clocks, which
	// may be set to a wrong time zone.
	blindSlack = 26 * time.Hour

	// maxJump is how far the local clock may jump before the relay's time is fetched again.
	maxJump = time.Minute
)

// A clock estimates a relay's time. All senders stamp their events with it, so a sender's wrong clock cannot put
// an event behind a reader's cursor.
type clock struct {
	ahead time.Duration // offset from the local clock
	slack int64         // seconds
	set   time.Time
}

// newClock estimates a relay's clock from the Date header in h. arrived is the local time at which the HTTP
// response was received. Without a plausible date, it falls back to the local clock.
func newClock(h http.Header, arrived time.Time) clock {
	date, err := http.ParseTime(h.Get("Date"))
	if err != nil || date.Unix() < seconds(2*EventTTL) {
		return localClock()
	}
	return clock{ahead: date.Sub(arrived), slack: seconds(slack), set: time.Now()}
}

// localClock returns the estimate for a relay whose time is unknown.
func localClock() clock { return clock{slack: seconds(blindSlack), set: time.Now()} }

func (c clock) isBlind() bool { return c.slack == seconds(blindSlack) }

func (c clock) now() int64 { return time.Now().Add(c.ahead).Unix() }

// jumped reports whether the local clock was changed, or the computer was suspended, since the relay reported its
// time.
func (c clock) jumped() bool {
	return (wallClock().Sub(c.set) - time.Since(c.set)).Abs() > maxJump
}

// Time returns the latest time that the box's connected relays tell, or the zero time if none does.
func (b *Box) Time() (latest time.Time) {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	for _, rd := range b.readers {
		c := rd.relay.conn
		if c == nil || c.clock.isBlind() || c.clock.jumped() {
			continue
		}
		if at := wallClock().Add(c.clock.ahead); at.After(latest) {
			latest = at
		}
	}
	return latest
}
