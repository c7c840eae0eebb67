package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A slip is a letter that says nothing of its sender's progress (spec/mail.md#slips). Slips are posted beside the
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
	Relays  []string
	Spares  []string
	Secret  demes.Hash
	Raw     []byte
	Annexes []Annex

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

func (q *SlipQueue) clear() { *q = SlipQueue{} }

// slips signs slips, and holds the queue of each lane.
//
// Invariant: a farewell replaces all that is queued.
type slips struct {
	localLog
	out *session.Turn

	numbering *numbering
	boxes     *Boxes
	readers   *Readers

	lanes [Lanes]SlipQueue
}

// slipTo returns a slip for one of the chat's boxes.
func (sl *slips) slipTo(b *box, s *wire.Slip) *Slip {
	return &Slip{Relays: b.Relays, Spares: sl.boxes.sparesFor(b), Secret: b.secretIn(weekOf(sl.wall())), Raw: sl.signSlip(s, sl.numbering.Number)}
}

// queueFarewell replaces all queued slips by a farewell.
func (sl *slips) queueFarewell(why wire.Slip_Farewell) {
	sl.clear()
	if sl.boxes.IsOn() && len(sl.readers.stored.Recipients) > 0 {
		farewell := sl.slipTo(sl.boxes.newest(), &wire.Slip{Kind: &wire.Slip_Farewell_{Farewell: why}})
		farewell.IsUrgent = true
		sl.lanes[Short].add(farewell)
	}
}

// hailLeads asks in each lead for the entries that lead up to it, once in a run.
func (sl *slips) hailLeads() {
	for _, l := range sl.boxes.distinctLeads(weekOf(sl.wall())) {
		if !l.hailed {
			l.hailed = true
			hail := sl.slipTo(&l.box, &wire.Slip{Head: wire.PutHead(sl.facts.State().Head), Kind: &wire.Slip_Hail{Hail: true}})
			sl.lanes[Short].Post(hail, func() {
				l.isHailPosted = true
				sl.out.Notify(session.Notice{Kind: session.NoticeMode})
			})
		}
	}
}

// clear drops all queued slips.
func (sl *slips) clear() {
	for lane := range sl.lanes {
		sl.lanes[lane].clear()
	}
}
