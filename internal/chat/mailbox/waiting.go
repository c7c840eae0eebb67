package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/replication"
)

// The caller passes each letter once. So a letter of which some part cannot be used yet waits, whatever the reason,
// until it is used, expires or is evicted for lack of room (spec/mail.md#letters).

// MaxWaiting bounds the letters that wait, in bytes. Dropped letters are requested again.
const MaxWaiting = 16 << 20

// waitlist holds the letters that are not completely applied.
type waitlist struct {
	letters []*letter // oldest first
	size    int
	triedAt retryState // zero: a retry is due
}

// retryState is what a waiting letter may depend on.
type retryState struct {
	progress
	proofs          proof.Version
	hosted          bool // a host is known
	isSwitchingLine bool // this device is moving to another line
}

// add appends a letter if there is room. Letters that need no resend are evicted for it, oldest first.
func (w *waitlist) add(l *letter) {
	w.remove(func(old *letter) bool { return !w.hasRoomFor(l) && !old.needsResend() })
	if w.hasRoomFor(l) {
		w.letters, w.size, w.triedAt = append(w.letters, l), w.size+l.size, retryState{}
	}
}

func (w *waitlist) hasRoomFor(l *letter) bool { return w.size+l.size <= MaxWaiting }

// remove calls which once for each letter, oldest first, and removes those for which it returns true.
func (w *waitlist) remove(which func(*letter) bool) {
	w.letters = slices.DeleteFunc(w.letters, func(l *letter) bool {
		isRemoved := which(l)
		if isRemoved {
			w.size -= l.size
		}
		return isRemoved
	})
}

// markRequested records that a resend request covers all letters. They stay, because the response may take days.
func (w *waitlist) markRequested() {
	for _, l := range w.letters {
		l.isRequested = true
	}
}

// parts returns the orders in the letters, and those of them that have come since the last resend request. It
// omits a stranger's letter unless counts holds for it.
func (w *waitlist) parts(counts func(*letter) bool) (all, fresh []replication.Part) {
	for _, l := range w.letters {
		if l.Order == nil {
			continue
		}
		part := replication.Part{From: l.from, Order: l.Order}
		if !l.recorded {
			if !counts(l) {
				continue
			}
			part.From = replication.Stranger
		}
		all = append(all, part)
		if !l.isRequested {
			fresh = append(fresh, part)
		}
	}
	return all, fresh
}

// markTried records the state in which the letters were last retried.
func (w *waitlist) markTried(at retryState) { w.triedAt = at }

func (w *waitlist) clear() { *w = waitlist{} }

// needsResend reports whether a waiting letter shows a gap that no resend request covers.
func (l *letter) needsResend() bool {
	hasOrder := l.Order != nil && !l.isOfLeftLine
	return !l.isRequested && (!l.recorded || len(l.Events) > 0 || hasOrder)
}
