package mailbox

import "github.com/demes-chat/demes/internal/wire"

// numbering numbers this device's letters. All of it is stored.
//
// Invariants:
//   - Last <= Number, and Number only grows during a membership.
//   - A number is at least Began, and at least the Unix ms at which its letter was composed.
type numbering struct {
	Began       uint64 // no letter of this membership has a lower number
	Number      uint64 // of this device's last letter
	Last        uint64 // the number of the last letter that a relay has accepted
	Marked      uint64 // this device's last event that a letter names
	LastRelease uint32 `json:",omitempty"` // that wrote the letter Last; 0: one before 9
}

// begin starts the numbers of a membership at a Unix time in ms.
func (n *numbering) begin(now int64) { n.Began = uint64(max(now, 0)) }

// advance assigns the number of a letter that is composed at a Unix time in ms.
func (n *numbering) advance(now int64) { n.Number = max(n.Number+1, n.Began, uint64(max(now, 0))) }

// recordPosted records that a relay has accepted a letter, which names this device's events up to marked.
func (n *numbering) recordPosted(number, marked uint64) {
	n.Last, n.Marked, n.LastRelease = number, marked, wire.Release
}

// isLastOutdated reports whether an earlier protocol has written this device's last letter.
func (n *numbering) isLastOutdated() bool {
	return n.Last != 0 && wire.IsOutdated(&wire.Version{Release: n.LastRelease})
}

func (n *numbering) reset() { *n = numbering{} }
