package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that stops reading the box says so in a last slip. The others then promise it nothing, and repeat nothing
// for it (spec/members.md#slips).

const (
	// maxFarewells bounds the farewells of others that one letter passes on.
	maxFarewells = 16
	// maxFarewellBytes bounds one that is stored for that.
	maxFarewellBytes = 256
	// partingTimeout is how long a farewell stays the last letter if mailboxes are on again at once, in ms.
	partingTimeout = 5_000
)

// SayFarewell queues the slip that says that the user is turning mailboxes off. This device posts nothing else for
// partingTimeout, within which the caller turns them off.
func (m *Mailbox) SayFarewell() {
	m.partingUntil, m.stored.OwesLetter = m.now()+partingTimeout, true
	m.persist()
	m.queueFarewell(wire.Slip_OFF)
}

// queueFarewell replaces all queued slips by a farewell.
func (m *Mailbox) queueFarewell(why wire.Slip_Farewell) {
	m.slips = [Lanes]SlipQueue{}
	if m.IsOn() && len(m.stored.Recipients) > 0 {
		farewell := m.slipTo(m.stored.newest(), &wire.Slip{Kind: &wire.Slip_Farewell_{Farewell: why}})
		farewell.IsUrgent = true
		m.slips[Short].add(farewell)
	}
}

// recordFarewell records that a device reads no more letters, unless it has written since.
func (rs *readers) recordFarewell(from demes.DeviceID, s *wire.Slip, raw []byte) {
	k, written := rs.stored, uint64(max(s.GetWrittenMs(), 0))
	r := k.Recipients[from]
	switch {
	case rs.facts.State().Members[from] != nil:
		r = rs.recipient(from)
	case r == nil:
		r = k.Expelled[from]
	}
	if r == nil || written < r.Number || written <= r.OffAt {
		return
	}
	r.OffAt, r.KnowsOut, k.changed = written, s.GetFarewell() == wire.Slip_OUT, true
	if len(raw) <= maxFarewellBytes {
		r.Farewell = raw
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// farewells returns the stored farewells of members, for those who were away when they were posted.
func (k *storedState) farewells() (all [][]byte) {
	for _, d := range demes.SortedDevices(k.Recipients) {
		if r := k.Recipients[d]; r.Farewell != nil && len(all) < maxFarewells {
			all = append(all, r.Farewell)
		}
	}
	return all
}

// readFarewells verifies and records the farewells that a letter passes on.
func (m *Mailbox) readFarewells(l *letter) {
	for _, raw := range l.GetFarewells()[:min(len(l.GetFarewells()), maxFarewells)] {
		body, from, err := wire.OpenLetter(raw, m.facts.ChatID())
		if err == nil && body.GetSlip().GetFarewell() != wire.Slip_NONE {
			m.stepSlip(from, body.GetSlip(), raw)
		}
	}
}

// recordUnread records what a connected member says of its user's consent.
func (rs *readers) recordUnread(r *recipient, unread bool) {
	if unread == (r.OffAt != 0) {
		return
	}
	r.OffAt, r.Farewell, rs.stored.changed = 0, nil, true
	if unread {
		r.OffAt = max(r.Number, uint64(max(rs.wall(), 1)))
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}
