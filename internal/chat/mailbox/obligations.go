package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// isOver has a row for each kind of obligation: when one is deleted, although its reader has not confirmed it
// (spec/members.md#obligations).
var isOver = map[inventory.Kind]func(m *Mailbox, o *inventory.Obligation) bool{
	inventory.Resent: isUnserved,
	inventory.Enclosure: func(m *Mailbox, o *inventory.Obligation) bool {
		return isUnserved(m, o) && (m.stored.Recipients[o.Reader] == nil || m.stored.Recipients[o.Reader].Rest == nil)
	},
	inventory.Pointer: func(m *Mailbox, o *inventory.Obligation) bool {
		r := m.stored.everybody()[o.Reader]
		return r == nil || !m.stragglers.isStraggler(o.Reader, r) && o.HeldUntil != 0
	},
	inventory.Welcome: func(m *Mailbox, o *inventory.Obligation) bool { return m.joinBoxes.RequestedAt(o.Reader) == 0 },
	// One that has ended stays as a tombstone, or its sender would post it anew.
	inventory.Dispatch: func(m *Mailbox, o *inventory.Obligation) bool { return !m.facts.State().IsMember(o.Reader) },
}

func isUnserved(m *Mailbox, o *inventory.Obligation) bool {
	r := m.stored.Recipients[o.Reader]
	return r == nil || !r.Service.isActive(m.wall()) || !m.mayServe(o.Reader)
}

// reviewObligations deletes the obligations that are over, and schedules those whose copies are running out. It does so
// hourly, and when the box has been read. A mailbox that is off repeats nothing.
func (m *Mailbox) reviewObligations() {
	k, s, now := &m.stored, &m.schedule, timing.Wall(m.wall())
	if now/hour == s.reviewedAt/hour {
		return
	}
	s.reviewedAt = now
	k.Owed.SetHorizon(0)
	if m.IsOn() {
		k.Owed.SetHorizon(inventory.Horizon(m.facts.Self(), now))
	}
	m.endServices()
	k.changed = k.Owed.DeleteFunc(func(o *inventory.Obligation) bool { return isOver[o.Kind](m, o) }) || k.changed
	m.scheduleDispatches()
	m.joinBoxes.RenewWelcomes()
	if k.hasOpenRequests() {
		s.scheduleScan(m.now(), batchDelay, allEvents)
	}
}

// owed returns a reader's obligation of a kind without topics, or nil.
func (k *storedState) owed(kind inventory.Kind, reader demes.DeviceID) *inventory.Obligation {
	return k.Owed.Find(inventory.Key{Kind: kind, Reader: reader})
}

// isDue reports whether that obligation exists, and needs a new copy.
func (k *storedState) isDue(kind inventory.Kind, reader demes.DeviceID) bool {
	return k.Owed.IsDue(k.owed(kind, reader))
}

// hasOpenRequests reports whether a member's request for a resend or an enclosure needs an answer.
func (k *storedState) hasOpenRequests() bool {
	return len(k.Owed.Due(inventory.Resent))+len(k.Owed.Due(inventory.Enclosure)) > 0
}
