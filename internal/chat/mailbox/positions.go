package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// The next run reads on from the stored positions. So one is stored as soon as the letters before it have had all their
// effects, and no sooner (spec/mail.md#positions).

// InvitesID is the ID of Plan.Invites.
const InvitesID = 0

// Position is how far the caller has read a box. Both fields are opaque here.
type Position struct {
	Cursor map[string]int64
	Own    []byte `json:",omitempty"` // where this device's last letters are
}

// invitesPosition is how far the boxes of invites are read. They are read as one.
type invitesPosition struct {
	Position
	Covers []uint64 // the start of each secret that was read up to there
}

// SetPositions records how far the boxes of a Plan are read, by their IDs. All letters before these positions must have
// been passed on.
func (bs *Boxes) SetPositions(version uint64, positions map[uint64]Position) {
	if version == bs.version {
		bs.positions = positions
	}
}

// For returns the position at which to read some secrets. A new one has all read from the start, because its guest may
// have asked before this device knew the invite.
func (p invitesPosition) For(secrets []demes.Hash) Position {
	isNew := func(prefix uint64) bool { return !slices.Contains(p.Covers, prefix) }
	if slices.ContainsFunc(prefixesOf(secrets), isNew) {
		return Position{}
	}
	return p.Position
}

func prefixesOf(secrets []demes.Hash) (all []uint64) {
	for _, secret := range secrets {
		all = append(all, journal.ReadNumber(secret[:8]))
	}
	return all
}

// storePosition stores the position that SetPositions has reported for a box.
func (bs *Boxes) storePosition(b *box) {
	b.Position = bs.positions[b.ID]
	delete(bs.positions, b.ID)
	bs.signals.markChanged()
}

// ReadUntil returns the stored position of the newest box at a relay, in Unix seconds, or 0.
func (bs *Boxes) ReadUntil(relay string) int64 {
	if len(bs.stored.Boxes) == 0 {
		return 0
	}
	return bs.stored.Boxes[len(bs.stored.Boxes)-1].Cursor[relay]
}

// storeInvitesPosition does the same for the boxes of invites, which have the given secrets.
func (bs *Boxes) storeInvitesPosition(secrets []demes.Hash) {
	bs.stored.InvitesRead = invitesPosition{bs.positions[InvitesID], prefixesOf(secrets)}
	delete(bs.positions, InvitesID)
	bs.signals.markChanged()
}
