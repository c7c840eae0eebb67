package mailbox

import (
	"math"
	"slices"

	"github.com/demes-chat/demes/internal/wire"
)

// The secret is not rotated while the mailbox is off, so a former member may know that of the last box. Reopening
// then goes through an interim box: the same relays with a fresh secret, which no amend names. The members learn of
// it by pointers, and read it as a lead (spec/members.md#interim-boxes).

// interimLine is the line that a pointer to an interim box names. No log is in it, so no release adopts that lead.
const interimLine = math.MaxUint64

func (l *lead) isInterim() bool { return l.Line == interimLine }

// needsInterim reports whether letters have to go to an interim box.
func (m *Mailbox) needsInterim() bool {
	return m.phase() == phaseReopening && m.stored.lastOpen().isStale(m.facts.State())
}

// safeInterim returns the interim box, or nil if there is none whose secret only members know.
func (m *Mailbox) safeInterim() *box {
	if b := m.stored.Interim; b != nil && !b.isStale(m.facts.State()) {
		return b
	}
	return nil
}

// reviewInterim opens an interim box if one is needed. It waits until the personal box is read, so that the members
// share one.
func (m *Mailbox) reviewInterim() {
	if !m.read || !m.needsInterim() || m.safeInterim() != nil {
		return
	}
	k, state := &m.stored, m.facts.State()
	b := m.newBox(&wire.Mailbox{Secret: m.newSecret(), Week: weekOf(m.wall()), Seen: state.Head.Index})
	b.Relays, b.Spares = k.lastOpen().Relays, k.lastOpen().Spares
	isShared := func(l *lead) bool { return l.isInterim() && !m.roster.IsOut(l.From) && !l.isStale(state) }
	if at := slices.IndexFunc(k.Leads, isShared); at >= 0 {
		shared := k.Leads[at]
		b.Secret, b.Week = shared.Secret, shared.Week
		b.Seen = min(b.Seen, shared.Seen)
	} else {
		for d := range state.Members {
			m.stragglers.mark(d)
		}
	}
	k.Interim = b
	k.Reposted = 0 // nobody may read an earlier interim box any more
	m.leadsChanged()
}

// interimPointer returns the slip that names the interim box. Its index makes the receiver drop the lead as soon as it
// has a box after the newest.
func (k *storedState) interimPointer(since int64) *wire.Slip {
	pointer := k.Interim.wireAt(since)
	pointer.Index = k.newest().Index + 1
	return &wire.Slip{Kind: &wire.Slip_Pointer{Pointer: pointer}, Head: &wire.Head{Line: interimLine}}
}

// endOffPeriod decides which box gets the entries from while the mailbox was off, before next is added.
func (m *Mailbox) endOffPeriod(next *box) {
	k := &m.stored
	off, interim := k.newest(), m.safeInterim()
	k.Interim = nil
	if len(next.Relays) == 0 || !k.lastOpen().isStale(m.facts.State()) {
		k.Boxes = k.Boxes[:len(k.Boxes)-1] // the box before gets them
		return
	}
	k.Reposted = 0 // a repetition sends pointers to next, which gets them unless there is an interim box
	if interim != nil {
		interim.Index, interim.Proof = off.Index, off.Proof
		*off = *interim
	}
}
