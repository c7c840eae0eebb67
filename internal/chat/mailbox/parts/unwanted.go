package parts

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A request is served for half a year. So a device that has deleted the file's message withdraws it, and does that
// again if a later copy shows that the holder has missed the withdrawal, or the receipt that stood in for it.

// unwanted is a file that this device has requested, and no longer takes.
type unwanted struct {
	ID          demes.Hash
	AskedAt     timing.Wall
	WithdrawnAt timing.Wall `json:",omitempty"` // 0: the withdrawal is due
}

// addUnwanted records a deleted file that this device has requested. Its withdrawal is due, unless a receipt has already
// closed the request.
func (m *Planner) addUnwanted(id demes.Hash, r *fileRecord) {
	if r.Asked == 0 {
		return
	}
	added := unwanted{ID: id, AskedAt: r.Asked}
	isConfirmed := r.Asks == 0 && r.Confirmed >= r.lastPrompt()
	if isConfirmed {
		added.WithdrawnAt = r.ReceiptAt
	}
	at, _ := slices.BinarySearchFunc(m.stored.Unwanted, id, func(u unwanted, id demes.Hash) int { return slices.Compare(u.ID[:], id[:]) })
	m.stored.Unwanted = slices.Insert(m.stored.Unwanted, at, added)
}

// pruneUnwanted deletes the records of requests that have timed out, and of files that a message has again.
func (m *Planner) pruneUnwanted(isKnown map[demes.Hash]bool) {
	m.stored.Unwanted = slices.DeleteFunc(m.stored.Unwanted, func(u unwanted) bool {
		return isKnown[u.ID] || m.wall-u.AskedAt > session.ServiceTimeout
	})
}

// recordCopy makes a withdrawal due again if a part of its file was posted after it.
func (m *Planner) recordCopy(id demes.Hash, posted timing.Wall) {
	for i, u := range m.stored.Unwanted {
		if u.ID == id && posted > u.WithdrawnAt+crossingTime {
			m.stored.Unwanted[i].WithdrawnAt = 0
		}
	}
}

func (m *Planner) owesWithdrawal() bool {
	return slices.ContainsFunc(m.stored.Unwanted, func(u unwanted) bool { return u.WithdrawnAt == 0 })
}

// addWithdrawals adds the due ones to a letter, each as a request for no part. It returns what records their post.
func (m *Planner) addWithdrawals(body *wire.FileLetter) (onPosted func(number timing.Wall)) {
	isAdded := map[demes.Hash]bool{}
	for _, u := range m.stored.Unwanted {
		if u.WithdrawnAt == 0 && len(body.Wants) < wire.MaxFileIDs {
			body.Wants, body.HeldParts = append(body.Wants, u.ID[:]), append(body.HeldParts, math.MaxUint32)
			isAdded[u.ID] = true
		}
	}
	return func(number timing.Wall) {
		for i, u := range m.stored.Unwanted {
			if isAdded[u.ID] {
				m.stored.Unwanted[i].WithdrawnAt = number
			}
		}
	}
}
