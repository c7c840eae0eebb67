package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// recordDelivered records the delivery and read receipts in a letter (mailbox message), and notifies the UI.
func (rs *readers) recordDelivered(l *letter) {
	facts := rs.facts
	if l.GetHave().GetHead().GetLine() == facts.State().Head.Line {
		rs.reads.RecordMarks(l.from, l.GetHeld(), l.GetRead(), session.ReadLacks(l.GetLacks()))
	}
	if own := markOf(l, facts.Self()); rs.hasEvent(own) {
		r := rs.recipient(l.from)
		rs.stored.changed = rs.stored.changed || r.HeldOwn != own
		r.HeldOwn = own
		rs.applyHeldOwn(l.from, r)
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// applyHeldOwn marks this device's own events as delivered to a member, according to the member's last receipt
// from the relays. It skips a connected member, which reports delivery directly.
func (rs *readers) applyHeldOwn(d demes.DeviceID, r *recipient) {
	if !rs.peers.IsConnected(d) && rs.hasEvent(r.HeldOwn) {
		rs.peers.Peer(d).RecordHeld(demes.EventID{Device: rs.facts.Self(), Seq: r.HeldOwn.Seq})
	}
}

// restoreDelivered reapplies the persisted delivery receipts, once after a restart, so that messages are still
// shown as delivered. The receipts are not fetched from the relays again.
func (rs *readers) restoreDelivered() {
	if rs.restored {
		return
	}
	rs.restored = true
	for _, d := range demes.SortedDevices(rs.stored.Recipients) {
		if r := rs.stored.Recipients[d]; r.HeldOwn.Seq != 0 {
			rs.applyHeldOwn(d, r)
		}
	}
}

// hasUnpostedRead reports whether the user has a new receipt to post to the store-and-forward relays: a read
// position, an early receipt, or contents that the last letter named as missing.
func (m *Mailbox) hasUnpostedRead() bool {
	if m.hasUnpostedEarly() {
		return true
	}
	gotContents := m.reads.OwnLacks().HasShrunkSince(m.stored.LacksPosted)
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

// hasUnpostedEarly reports whether an author without a link lacks an early receipt. With a host, the message settles
// before a letter would arrive.
func (m *Mailbox) hasUnpostedEarly() bool {
	if m.facts.Mode() != demes.ModeProvisional {
		return false
	}
	for _, one := range m.receipts.Reporter().Early() {
		needsLetter := m.WroteRecently(one.Author) && !m.peers.IsConnected(one.Author)
		if needsLetter && !slices.ContainsFunc(m.stored.EarlyPosted, one.IsCoveredBy) {
			return true
		}
	}
	return false
}
