package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A slip is a letter that says nothing of its sender's progress (spec/members.md#slips). Slips are posted beside the
// other letters, and so never delay one.

// Lane selects a sequence of slips, of which the caller posts one at a time.
type Lane int

// The lanes.
const (
	Short     Lane = iota // pointers, expulsions, hails and farewells
	Bulk                  // parts of a history
	Responses             // to join requests
	Lanes                 // how many there are
)

// maxSlipAttempts is how often a slip is posted before it is left to the next repetition.
const maxSlipAttempts = 6

var slipBackoff = timing.Backoff[int64]{Min: minLetterInterval, Max: minResendDelay}

// Slip is a signed letter with the place to post it.
type Slip struct {
	Relays []string
	Spares []string
	Secret demes.Hash
	Raw    []byte

	IsUrgent bool // it has no later chance, so it may use the reserve of the rate limit

	onPosted func() // may be nil
	failures int
}

// SlipQueue holds the slips of one lane until a relay has taken them. It is not persisted.
type SlipQueue struct {
	queued  []*Slip
	retryAt int64 // Mono ms; 0: the lane is not backing off
}

// Next returns the slip to post now, or nil. It returns the same one until Done is called.
func (q *SlipQueue) Next() *Slip {
	if len(q.queued) == 0 || q.retryAt != 0 {
		return nil
	}
	return q.queued[0]
}

// Done records whether a relay has taken a slip. One that failed goes to the end of the queue.
func (q *SlipQueue) Done(now demes.Now, s *Slip, posted bool) {
	if q.Next() != s {
		return
	}
	q.queued = q.queued[1:]
	if posted {
		if s.onPosted != nil {
			s.onPosted()
		}
		return
	}
	q.retryAt = now.Mono + slipBackoff.Delay(s.failures)
	s.failures++
	if s.failures < maxSlipAttempts {
		q.add(s)
	}
}

// Post queues a slip. It calls onPosted if a relay takes it.
func (q *SlipQueue) Post(s *Slip, onPosted func()) {
	s.onPosted = onPosted
	q.add(s)
}

// Has reports whether a slip is still queued.
func (q *SlipQueue) Has(s *Slip) bool { return slices.Contains(q.queued, s) }

func (q *SlipQueue) add(s *Slip) { q.queued = append(q.queued, s) }

func (q *SlipQueue) isEmpty() bool { return len(q.queued) == 0 }

// tick ends a backoff that has passed.
func (q *SlipQueue) tick(now int64) {
	if q.retryAt <= now {
		q.retryAt = 0
	}
}

// Slips returns the queue of a lane.
func (m *Mailbox) Slips(lane Lane) *SlipQueue { return &m.slips[lane] }

// postResponse queues the response to a join request. One relay is enough for a slip, and a guest may know only the
// newest. So while older ones are in use, those of the newest box get a slip of their own.
func (m *Mailbox) postResponse(secret demes.Hash, raw []byte, onPosted func()) (isQueued func() bool) {
	all, newest := m.Plan().Invites.Relays, m.Relays()
	slips := []*Slip{{Relays: all, Secret: secret, Raw: raw, IsUrgent: true}}
	if len(newest) > 0 && len(newest) < len(all) {
		slips = append(slips, &Slip{Relays: newest, Secret: secret, Raw: raw, IsUrgent: true})
	}
	for _, s := range slips {
		m.slips[Responses].Post(s, onPosted)
	}
	return func() bool { return slices.ContainsFunc(slips, m.slips[Responses].Has) }
}

// slipTo returns a slip for one of the chat's boxes.
func (m *Mailbox) slipTo(b *box, s *wire.Slip) *Slip {
	return &Slip{Relays: b.Relays, Spares: m.sparesFor(b), Secret: b.secretIn(weekOf(m.wall())), Raw: m.signSlip(s, m.stored.Number)}
}

// stepSlip handles a slip from one of the chat's boxes. raw is its letter.
func (m *Mailbox) stepSlip(from demes.DeviceID, s *wire.Slip, raw []byte) {
	switch {
	case from == m.facts.Self():
	case s.GetFarewell() != wire.Slip_NONE:
		m.readers.recordFarewell(from, s, raw)
	case m.roster.IsOut(from):
	case s.GetHail():
		m.answerHail(from, s)
	case s.GetPart() != nil:
		m.recordAnswer(from, s.GetPart(), min(s.GetWrittenMs(), m.wall())+letterTTL)
		m.requester.readEnclosure(from, s.GetPart())
	}
}
