package hosting

import "github.com/demes-chat/demes"

// allowance is how many bytes the host still settles for an author.
type allowance struct {
	left int64 // bytes
	at   int64 // Mono ms
}

// WithinAllowance reports whether an event fits into its author's allowance, and takes
// its size off it. The allowance grows by AuthorRate, up to AuthorBurst.
func (sq *Sequencer) WithinAllowance(e *demes.Event, now int64) bool {
	a, known := sq.allowances[e.ID.Device]
	if !known {
		a = allowance{AuthorBurst, now}
	}
	a.left, a.at = min(a.left+(now-a.at)*AuthorRate/1000, AuthorBurst), now
	enough := a.left >= int64(e.Size())
	if enough {
		a.left -= int64(e.Size())
	}
	sq.allowances[e.ID.Device] = a
	return enough
}
