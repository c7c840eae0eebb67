package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// recordDelivered records the delivery and read receipts in a letter (mailbox message), and notifies the UI.
func (m *Mailbox) recordDelivered(l *letter) {
	facts := m.facts
	if l.GetHave().GetHead().GetLine() == facts.State().Head.Line {
		m.reads.RecordMarks(l.from, l.GetHeld(), l.GetRead(), session.ReadPositions(l.GetLacks()))
	}
	if own := markOf(l, facts.Self()); m.hasEvent(own) {
		r := m.recipient(l.from)
		m.changed = m.changed || r.HeldOwn != own
		r.HeldOwn = own
		m.applyHeldOwn(l.from, r)
	}
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// applyHeldOwn marks this device's own events as delivered to a member, according to the member's last receipt
// from the relays. It skips a connected member, which reports delivery directly.
func (m *Mailbox) applyHeldOwn(d demes.DeviceID, r *recipient) {
	if !m.peers.IsConnected(d) && m.hasEvent(r.HeldOwn) {
		m.peers.Peer(d).RecordHeld(demes.EventID{Device: m.facts.Self(), Seq: r.HeldOwn.Seq})
	}
}

// restoreDelivered reapplies the persisted delivery receipts, once after a restart, so that messages are still
// shown as delivered. The receipts are not fetched from the relays again.
func (m *Mailbox) restoreDelivered() {
	if m.restored {
		return
	}
	m.restored = true
	for _, d := range demes.SortedDevices(m.stored.Recipients) {
		if r := m.stored.Recipients[d]; r.HeldOwn.Seq != 0 {
			m.applyHeldOwn(d, r)
		}
	}
}

// hasUnpostedRead reports whether the user has a new receipt to post to the store-and-forward relays: a read
// position, or contents that the last letter named as missing.
func (m *Mailbox) hasUnpostedRead() bool {
	posted, lacks := m.stored.LacksPosted, m.reads.OwnLacks()
	gotContents := posted.To != 0 && (lacks.From > posted.From || lacks.To < posted.To)
	if m.outbox.ReadMarks().Receipt() <= m.stored.ReadPosted && !gotContents {
		return false
	}
	// Only offline members who use the relays need it. Members who are online get read receipts over links.
	for d := range m.stored.Recipients {
		if m.WroteRecently(d) && !m.hosts.Online(d) {
			return true
		}
	}
	return false
}
