package relaytest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	maxAhead   = 15 * time.Minute // how far in the future an event may be dated, as in strfry
	maxDelayed = 64               // messages; more than a client has in flight

	tooLarge = "invalid: event too large"
)

// A session is one client's WebSocket. The relay's lock guards it.
type session struct {
	relay   *Relay
	ctx     context.Context
	end     context.CancelFunc
	filters map[string]nip01.Filter
	out     [][]any // messages to send
	endless []any   // a message to send whenever there is no other
	queued  chan struct{}
	idle    *time.Timer // see Faults.Idle; may be nil

	challenge string // "" until it was sent
	signer    string // the key that the client has authenticated with, or ""
}

// A delayed message is handled when it is due.
type delayed struct {
	message nip01.Message
	due     time.Time
}

func (s *session) run(socket *websocket.Conn) {
	var parts sync.WaitGroup
	defer parts.Wait()
	defer s.end()
	in := make(chan delayed, maxDelayed)
	defer close(in)
	parts.Go(func() { s.write(socket) })
	parts.Go(func() {
		for d := range in {
			select {
			case <-time.After(time.Until(d.due)):
				s.handle(d.message)
			case <-s.ctx.Done():
			}
		}
	})
	for {
		_, data, err := socket.Read(s.ctx)
		if err != nil {
			return
		}
		s.relay.mu.Lock()
		s.resetIdleTimer()
		due := time.Now().Add(s.relay.faults.Delay)
		s.relay.mu.Unlock()
		in <- delayed{nip01.Decode(data), due}
	}
}

func (s *session) write(socket *websocket.Conn) {
	defer s.end()
	for {
		s.relay.mu.Lock()
		message := s.endless
		if len(s.out) > 0 {
			message, s.out = s.out[0], s.out[1:]
		}
		s.relay.mu.Unlock()
		if message != nil {
			if socket.Write(s.ctx, websocket.MessageText, nip01.Encode(message...)) != nil {
				return
			}
			continue
		}
		select {
		case <-s.queued:
		case <-s.ctx.Done():
			return
		}
	}
}

// resetIdleTimer records traffic in either direction.
func (s *session) resetIdleTimer() {
	if s.idle != nil {
		s.idle.Stop()
	}
	if timeout := s.relay.faults.Idle; timeout > 0 {
		s.idle = time.AfterFunc(timeout, s.end)
	}
}

func (s *session) onPing(context.Context, []byte) (answer bool) {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	s.relay.stats.Pings++
	s.resetIdleTimer()
	return !s.relay.faults.Silent
}

func (s *session) send(message ...any) {
	if s.relay.faults.Silent {
		return
	}
	s.resetIdleTimer()
	s.out = append(s.out, message)
	select {
	case s.queued <- struct{}{}:
	default:
	}
}

func (s *session) sendEvent(id string, e *nip01.Event) {
	faults := s.relay.faults
	if faults.Forge || faults.Alter {
		content, earlier, later := *e, *e, *e
		content.Content = "AAAA" + e.Content[min(4, len(e.Content)):]
		earlier.CreatedAt -= 3600
		later.CreatedAt += 3600
		for _, forged := range []*nip01.Event{&content, &earlier, &later} {
			s.send("EVENT", id, forged)
		}
	}
	if faults.Alter {
		return
	}
	s.relay.stats.Sent++
	s.send("EVENT", id, e)
	if faults.Repeat {
		s.send("EVENT", id, e)
		s.send("EVENT", id, e)
	}
}

func (s *session) handle(m nip01.Message) {
	var e nip01.Event
	var f nip01.Filter
	signed := slices.Contains([]string{"EVENT", "AUTH"}, m.Text(0)) && m.Get(1, &e) && e.Verify()
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	switch kind := m.Text(0); {
	case s.relay.faults.Silent:
	case s.relay.faults.Notice != "":
		s.send("NOTICE", s.relay.faults.Notice)
	case kind == "EVENT":
		s.post(&e, signed)
	case kind == "AUTH":
		s.authenticate(&e, signed)
	case kind == "REQ" && m.Get(2, &f):
		s.request(m.Text(1), f)
	case kind == "CLOSE":
		delete(s.filters, m.Text(1))
	default:
		s.send("NOTICE", "invalid: unknown message")
	}
}

func (s *session) post(e *nip01.Event, signed bool) {
	r := s.relay
	r.stats.Posts++
	reason := cmp.Or(s.checkSigner(e.Author), r.rejectReason(e, signed))
	if reason == tooLarge && r.faults.Notices {
		s.send("NOTICE", "event exceeded max size")
		return
	}
	if !r.faults.NoOK {
		s.send("OK", e.ID, reason == "", reason)
	}
	dropped := r.faults.Drop || r.faults.DropEvery > 0 && r.stats.Posts%r.faults.DropEvery == 0
	if reason == "" && !dropped {
		r.acceptedAt = append(r.acceptedAt, time.Now())
		r.store(e)
	}
}

// rejectReason returns the reason for the relay to reject e, or "" if it accepts e. signed is set if the signature
// of e is valid.
func (r *Relay) rejectReason(e *nip01.Event, signed bool) string {
	r.acceptedAt = lastMinute(r.acceptedAt)
	faults, age := r.faults, r.now().Sub(time.Unix(e.CreatedAt, 0))
	switch {
	case !signed:
		return "invalid: bad signature"
	case faults.Refuse != "":
		return faults.Refuse
	case faults.Payment:
		return "restricted: pay 1000 sats to write here"
	case e.Difficulty() < faults.Limits.ProofOfWork:
		return fmt.Sprintf("pow: difficulty %d is less than %d", e.Difficulty(), faults.Limits.ProofOfWork)
	case faults.Bucket && !r.allowEvent():
		return "rate-limited: slow down, please"
	case faults.PerMinute > 0 && len(r.acceptedAt) >= faults.PerMinute:
		return "rate-limited: slow down"
	case faults.Limits.ContentLength > 0 && len(e.Content) > faults.Limits.ContentLength:
		return tooLarge
	case age < -maxAhead, faults.Limits.Oldest > 0 && age > time.Duration(faults.Limits.Oldest)*time.Second:
		return "invalid: created_at is too far from now"
	}
	return ""
}

func (s *session) request(id string, f nip01.Filter) {
	r := s.relay
	r.stats.Requests++
	if reason := s.checkSigner(""); reason != "" {
		s.send("CLOSED", id, reason)
		return
	}
	r.requestedAt = lastMinute(r.requestedAt)
	if r.faults.Requests > 0 && len(r.requestedAt) >= r.faults.Requests {
		s.send("CLOSED", id, "rate-limited: slow down")
		return
	}
	r.requestedAt = append(r.requestedAt, time.Now())
	page := r.query(f)
	switch limit := r.faults.Limits.Subscriptions; {
	case r.faults.Closed != "":
		s.send("CLOSED", id, r.faults.Closed)
	case limit > 0 && len(s.filters) >= limit && r.faults.Notices:
		s.send("NOTICE", "ERROR: too many concurrent REQs")
	case limit > 0 && len(s.filters) >= limit:
		s.send("CLOSED", id, "error: too many subscriptions")
	case r.faults.OneAuthor && len(f.Authors) != 1:
		s.send("CLOSED", id, "ERROR: bad req: filter validation failed")
	case r.faults.Giant:
		s.send("NOTICE", strings.Repeat("x", 4<<20))
	case r.faults.Flood:
		s.endless = []any{"EVENT", id, nip01.Event{Content: "junk"}}
		s.send(s.endless...)
	case r.faults.Endless && len(page) > 0:
		s.endless = []any{"EVENT", id, page[0]}
		s.send(s.endless...)
	default:
		s.filters[id] = f
		for _, e := range page {
			s.sendEvent(id, e)
		}
		if !r.faults.NoEOSE {
			s.send("EOSE", id)
		}
	}
}

// allowEvent counts an event against Faults.Bucket, and reports whether the rate allows it.
func (r *Relay) allowEvent() bool {
	const size, refill, period = 10, 2, 3 * time.Minute
	tick := time.Now().Truncate(period)
	r.debt = max(0, r.debt-refill*int(tick.Sub(r.creditedAt)/period))
	r.creditedAt = tick
	if r.debt == size {
		return false
	}
	r.debt++
	return true
}

func lastMinute(times []time.Time) []time.Time {
	return slices.DeleteFunc(times, func(at time.Time) bool { return time.Since(at) >= time.Minute })
}
