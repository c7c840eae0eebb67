package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that stops reading the box says so in a last slip. The others then promise it nothing, and repeat nothing
// for it (spec/mail.md#slips).

const (
	// maxFarewells bounds the farewells of others that one letter passes on.
	maxFarewells = 16
	// maxFarewellBytes bounds one that is stored for that.
	maxFarewellBytes = 256
	// partingTimeout is how long a farewell stays the last letter if mailboxes are on again at once, in ms.
	partingTimeout = 5_000
)

// recordFarewell records that a device reads no more letters, unless it has written since.
func (rs *Readers) recordFarewell(from demes.DeviceID, s *wire.Slip, raw []byte) {
	written := uint64(max(s.GetWrittenMs(), 0))
	r := rs.stored.Recipients[from]
	switch {
	case rs.facts.State().Members[from] != nil:
		r = rs.recipient(from)
	case r == nil:
		r = rs.stored.Expelled[from]
	}
	if r == nil || written < r.Number || written <= r.OffAt {
		return
	}
	r.OffAt, r.KnowsOut = written, s.GetFarewell() == wire.Slip_OUT
	rs.signals.markChanged()
	if len(raw) <= maxFarewellBytes {
		r.Farewell = raw
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// recordUnread records what a connected member says of its user's consent.
func (rs *Readers) recordUnread(r *recipient, unread bool) {
	if unread == (r.OffAt != 0) {
		return
	}
	r.OffAt, r.Farewell = 0, nil
	rs.signals.markChanged()
	if unread {
		r.OffAt = max(r.Number, uint64(max(rs.wall(), 1)))
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// farewells returns the stored farewells of members, for those who were away when they were posted.
func (rs *Readers) farewells() (all [][]byte) {
	for _, d := range demes.SortedDevices(rs.stored.Recipients) {
		if r := rs.stored.Recipients[d]; r.Farewell != nil && len(all) < maxFarewells {
			all = append(all, r.Farewell)
		}
	}
	return all
}

// mayServe reports whether answers may be repeated for a device: it is not out, and has not said farewell.
func (rs *Readers) mayServe(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	return !rs.roster.IsOut(d) && (r == nil || r.OffAt == 0)
}
