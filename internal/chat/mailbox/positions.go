package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// The next run reads on from the stored positions. So one is stored as soon as the letters before it have had all their
// effects, and no sooner (spec/members.md#positions).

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
func (m *Mailbox) SetPositions(version uint64, positions map[uint64]Position) {
	if version == m.version {
		m.inbox.positions = positions
	}
}

// FoundOwn records that the relays still hold a letter of this device from before its position.
func (m *Mailbox) FoundOwn(number uint64) { m.inbox.lastOwn = max(m.inbox.lastOwn, number) }

// storePositions stores the positions that are safe to resume from.
func (m *Mailbox) storePositions() {
	k, positions := &m.stored, m.inbox.positions
	if p, has := positions[InvitesID]; has && m.joinBoxes.IsIdle() {
		k.InvitesRead, k.changed = invitesPosition{p, prefixesOf(m.joinBoxes.Secrets())}, true
		delete(positions, InvitesID)
	}
	for _, b := range k.Boxes {
		if p, has := positions[b.ID]; has && !m.hasUnstoredEffects() {
			b.Position, k.changed = p, true
			delete(positions, b.ID)
		}
	}
}

// hasUnstoredEffects reports whether a restart would lose something that a letter has brought or calls for.
func (m *Mailbox) hasUnstoredEffects() bool {
	in, s := &m.inbox, &m.schedule
	isUnapplied := len(in.waiting.letters)+len(in.expulsions)+len(m.requester.responses) > 0
	isUnanswered := s.due || s.receiptAt != 0 || s.councilAt != 0 || len(m.copyCheck.proofs) > 0
	isBusy := !m.facts.IsDurable() || m.history.IsAdopting() || m.dispatches.HasUnhandled() || m.council.HasUnappended()
	mayNeedThem := !m.facts.Checked() || m.keys.NeedsKeys() || m.hasGap() && m.stored.Resend == 0
	return isUnapplied || isUnanswered || isBusy || mayNeedThem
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
