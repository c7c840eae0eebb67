package nostr

import (
	"errors"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// minRefusalDelay is the pause after a first refusal, which may be a rate limit in other words.
	minRefusalDelay = 30 * time.Second
	// probeDelay is how long after a pause the sender waits for a letter, before it posts a test event instead.
	probeDelay = 10 * time.Second
)

// refusalPause returns how long to leave a relay alone after t, which follows so many refusals in a row.
func refusalPause(t *relayError, earlier int) time.Duration {
	return timing.Backoff[time.Duration]{Min: minRefusalDelay, Max: t.pause}.Delay(earlier)
}

// A writeBan is a relay's refusal of this device's events. It does not affect reading, and outlasts connections.
type writeBan struct {
	cause    *relayError // nil: the last event was accepted
	until    time.Time
	refusals int // since the relay last accepted an event of a letter
}

// wait returns the time until the next event may be tried.
func (b *writeBan) wait() time.Duration { return max(0, time.Until(b.until)) }

// works reports whether the relay is not known to fail, for reading or for posting.
func (r *relay) works() bool { return r.fault == nil && r.sender.ban.cause == nil }

// absorbRefusal suspends posting with exponential backoff if err is the refusal of an event, and returns nil. It
// returns any other error unchanged. The client's lock must be held.
func (s *sender) absorbRefusal(c *conn, err error) error {
	t, _ := errors.AsType[*relayError](err)
	if t == nil || t.state != Refused || c.ctx.Err() != nil {
		return err
	}
	if s.ban.cause == nil {
		s.relay.client.log.Info("relay refuses notes", "relay", logName(s.relay.url), "why", t.Error())
	}
	if t.difficulty > 0 { // nos.lol words its rate limit as a demand for work
		s.throttle.slowDown()
	}
	pause := refusalPause(t, s.ban.refusals)
	s.ban = writeBan{cause: t, until: wallClock().Add(pause), refusals: s.ban.refusals + 1}
	s.posted.raise()
	s.relay.notifyStateChange()
	return nil
}

// liftBan records that the relay has accepted an event. The client's lock must be held.
func (s *sender) liftBan() {
	if s.ban.cause != nil {
		s.ban.cause, s.ban.until = nil, time.Time{}
		s.relay.notifyStateChange()
	}
}

// probeWait returns the time until a test event should find out whether a refusal still holds. The client's lock
// must be held.
func (s *sender) probeWait() time.Duration {
	if s.ban.cause == nil || s.relay.client.asleep || len(s.queue) > 0 {
		return forever
	}
	return max(s.throttle.wait(), time.Until(s.ban.until.Add(probeDelay)))
}
