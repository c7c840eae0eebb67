package nostr

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// postTimeout is how long sending a letter to a relay is attempted. The largest letter takes seven minutes at the
	// default rate limit.
	postTimeout = 2 * time.Hour
	// maxQueued bounds the bytes that wait for one relay. All relays share one copy of a letter.
	maxQueued = 3 * MaxLetter
	// maxParts bounds the fragments of a letter to what the rate limit allows well within postTimeout.
	maxParts = 600
)

// A post is a letter that is being sent to several relays.
type post struct {
	keys     *keys
	label    label
	body     []byte
	class    class           // bulk or repetition; otherwise zero, and classOf decides
	yielding context.Context // see Box.PostRoutine; may be nil
	deadline time.Time
	readBack int  // length of the prefix that relays have returned
	accepted bool // relays have returned all of it
}

func (p *post) isRoutine() bool { return p.yielding != nil && p.yielding.Err() == nil }

// A delivery is the progress of sending one letter to one relay.
type delivery struct {
	*post
	sender   *sender
	queued   time.Time
	sent     int  // bytes that the relay has accepted
	finished bool // done or given up
}

func (e *delivery) cost() int { return len(e.body) + paddingStep }

// maySucceed reports whether this attempt to send a message to one relay can still succeed. It is false once the
// attempt has finished or expired, and while the relay is in backoff after a failure.
func (e *delivery) maySucceed() bool {
	r := e.sender.relay
	resting := r.fault != nil && r.fault.state != Limited && r.retryAt.After(e.queued)
	isSuspended := resting || e.sender.ban.until.After(e.queued)
	return !e.finished && !isSuspended && time.Now().Before(e.deadline)
}

// A sender posts letters to one relay, one event at a time. The client's lock guards it.
type sender struct {
	relay       *relay
	queue       []*delivery
	posted      signal
	throttle    throttle
	ban         writeBan
	stamper     stamper
	sizer       sizer
	rateLimited *relayError // set while the relay is rate-limiting this device
	turn        int
	overtakes   int  // consecutive events that have passed the oldest routine letter
	sending     bool // an event waits for its OK, or to be read back
	missing     int  // consecutive events that the relay has acknowledged but not returned
}

// add queues a message for sending to the relay, and returns a handle that tracks its delivery. If the message
// cannot be queued, the handle is already marked as finished.
func (s *sender) add(p *post) *delivery {
	s.prune()
	e := &delivery{post: p, sender: s, queued: wallClock()}
	excess := e.cost() - maxQueued
	for _, other := range s.queue {
		excess += other.cost()
	}
	// If the queue is full, make room by dropping the oldest messages that some other relay already has.
	for _, other := range s.queue {
		if excess > 0 && other.accepted {
			other.finished = true
			excess -= other.cost()
		}
	}
	e.finished = excess > 0
	if !e.finished {
		s.queue = append(s.queue, e)
		s.posted.raise()
		s.relay.updateDemand()
	}
	return e
}

// prune removes from the send queue the messages that are sent, abandoned or expired.
func (s *sender) prune() {
	s.queue = slices.DeleteFunc(s.queue, func(e *delivery) bool {
		e.finished = e.finished || time.Now().After(e.deadline)
		return e.finished
	})
}

// hasWork reports whether letters are queued, and posting is not suspended.
func (s *sender) hasWork() bool {
	return len(s.queue) > 0 && s.ban.wait() == 0 && !s.relay.awaitsWaking()
}

// wait returns the time until the rate limit and the backoff after a refusal allow the next event.
func (s *sender) wait() time.Duration { return max(s.throttle.wait(), s.ban.wait()) }

// busy reports whether an event is in flight to the relay or can be sent right now.
func (s *sender) busy() bool {
	s.prune()
	hasWork := s.hasWork() && s.relay.fault == nil
	return hasWork && (s.sending || s.throttle.wait() == 0)
}

// run sends the queued messages on c, fragment by fragment within the rate limit, until the connection ends.
func (s *sender) run(c *conn) error {
	client := s.relay.client
	for {
		client.mu.Lock()
		e, wait := s.next(c)
		if e == nil {
			untilProbe := s.probeWait()
			client.mu.Unlock()
			if untilProbe == 0 {
				s.relay.retest(c)
			}
			if c.ctx.Err() != nil || !s.posted.wait(c.ctx, min(wait, untilProbe)) {
				return nil
			}
			continue
		}
		s.throttle.consume()
		s.sending = true
		created := s.stamper.next(c.clock.now(), c.limits.backdate)
		piece := e.body[e.sent:min(len(e.body), e.sent+s.pieceSize(c))]
		client.mu.Unlock()

		event := e.keys.seal(e.label, e.sent, piece, created, EventTTL)
		err := s.publishAndReadBack(c, e.post, event, e.sent+len(piece))
		client.locked(func() { err = s.absorbRefusal(c, s.handleResponse(e, len(piece), err)) })
		if err != nil {
			return err
		}
	}
}

func (s *sender) pieceSize(c *conn) int {
	return min(s.sizer.size(), c.limits.eventSize) - eventOverhead
}

// next returns the queued message whose next fragment should be sent now, or nil and the time to wait.
func (s *sender) next(c *conn) (*delivery, time.Duration) {
	for _, e := range s.queue {
		e.finished = e.finished || len(e.body) > maxParts*s.pieceSize(c)
	}
	s.prune()
	s.relay.client.broadcast()
	s.relay.needChanged.raise()
	if wait := s.wait(); wait > 0 && (len(s.queue) > 0 || s.rateLimited != nil) {
		return nil, wait
	}
	if s.rateLimited != nil {
		s.rateLimited = nil
		s.relay.notifyStateChange()
	}
	if len(s.queue) == 0 || s.relay.awaitsWaking() {
		return nil, forever
	}
	if s.stamper.last == c.clock.now() {
		return nil, time.Second
	}
	first := repetition
	for _, e := range s.queue {
		first = min(first, s.classOf(c, e))
	}
	e, wait := s.nextOf(c, first)
	if e == nil {
		return nil, wait
	}
	return s.limitOvertaking(e), 0
}

// limitOvertaking returns next, or the oldest routine letter if that has been passed maxOvertakes times.
func (s *sender) limitOvertaking(next *delivery) *delivery {
	oldest := slices.IndexFunc(s.queue, (*delivery).isRoutine)
	switch {
	case oldest < 0 || s.queue[oldest] == next:
		s.overtakes = 0
	case s.overtakes == maxOvertakes:
		s.overtakes = 0
		return s.queue[oldest]
	default:
		s.overtakes++
	}
	return next
}

func (s *sender) classOf(c *conn, e *delivery) class {
	isLong := len(e.body) > s.pieceSize(c)
	switch {
	case e.class >= bulk:
		return e.class
	case e.isRoutine() && isLong:
		return backlog
	case e.isRoutine():
		return routine
	case isLong:
		return long
	}
	return short
}

// nextOf returns the queued message of a class whose turn it is, or nil and the time until the rate limit has room
// for that class.
func (s *sender) nextOf(c *conn, wanted class) (*delivery, time.Duration) {
	if wait := s.throttle.waitForClass(wanted); wait > 0 {
		return nil, wait
	}
	queue := slices.DeleteFunc(slices.Clone(s.queue), func(e *delivery) bool { return s.classOf(c, e) != wanted })
	// Every other event is for the second letter in the queue, so that a long letter does not block all others, and
	// only two of a class are incomplete at a time.
	s.turn++
	if s.turn%2 == 0 && len(queue) > 1 && queue[0].sent > 0 {
		return queue[1], 0
	}
	return queue[0], 0
}

// handleResponse handles the relay's verdict on an n-byte fragment of the queued message e. A nil verdict means
// success, and the fragment is counted as sent. If the relay objects to the rate or the size, the send rate or the
// fragment size is lowered. A fragment that was not read back is sent once more. handleResponse returns any other
// verdict.
func (s *sender) handleResponse(e *delivery, n int, verdict error) error {
	s.sending = false
	t, _ := errors.AsType[*relayError](verdict)
	switch {
	case verdict == nil:
		s.sizer.unanswered, s.missing, s.ban.refusals = 0, 0, 0
		s.liftBan()
		e.sent += n
		e.readBack = max(e.readBack, e.sent)
		if e.sent == len(e.body) {
			e.finished, e.accepted = true, true
		}
	case errors.Is(verdict, errAsleep):
	case t == errNotStored:
		s.missing++
		if s.missing >= maxMissing {
			return verdict
		}
	case t != nil && t.state == Limited:
		s.throttle.slowDown()
		s.rateLimited = t
		s.relay.notifyStateChange()
	case t != nil && t.size && n+eventOverhead > paddingStep:
		s.sizer.recordTooLarge(n + eventOverhead)
	case t != nil && t.unanswered:
		s.sizer.recordNoResponse(n + eventOverhead)
		return verdict
	default:
		return verdict
	}
	return nil
}
