package mailbox

import (
	"cmp"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// recordDelivered records the delivery and read receipts in a letter (mailbox message), and notifies the UI.
func (rs *Readers) recordDelivered(l *letter) {
	facts := rs.facts
	if l.GetHave().GetHead().GetLine() == facts.State().Head.Line {
		rs.reads.RecordMarks(l.from, l.GetHeld(), l.GetRead(), session.ReadLacks(l.GetLacks()))
	}
	own := markOf(l, facts.Self())
	isNamed := own.Seq != 0 || l.hasAllMarks()
	if isNamed && rs.hasEvent(own) {
		r := rs.recipient(l.from)
		if r.HeldOwn != own {
			rs.signals.markChanged()
		}
		r.HeldOwn = own
		rs.applyHeldOwn(l.from, r)
	}
	rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// applyHeldOwn marks this device's own events as delivered to a member, according to the member's last receipt
// from the relays. It skips a connected member, which reports delivery directly.
func (rs *Readers) applyHeldOwn(d demes.DeviceID, r *recipient) {
	if !rs.peers.IsConnected(d) && rs.hasEvent(r.HeldOwn) {
		rs.peers.Peer(d).RecordHeld(demes.EventID{Device: rs.facts.Self(), Seq: r.HeldOwn.Seq})
	}
}

// restoreDelivered reapplies the persisted delivery receipts, once after a restart, so that messages are still
// shown as delivered. The receipts are not fetched from the relays again.
func (rs *Readers) restoreDelivered() {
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

// recordHoldings records the version vector and the spare relays that a device's newest letter names.
func (rs *Readers) recordHoldings(l *letter, r *recipient) {
	r.Spares = l.GetSpares()
	holds := map[demes.DeviceID]uint64{}
	if !l.hasAllMarks() {
		maps.Copy(holds, r.holds)
	}
	for _, raw := range l.GetHave().GetMarks() {
		mark := wire.GetMark(raw)
		holds[mark.Device] = mark.Seq
	}
	r.holds, r.Pending = holds, maps.Clone(holds)
	maps.DeleteFunc(r.Pending, func(d demes.DeviceID, seq uint64) bool {
		author := rs.facts.State().Members[d]
		return author == nil || seq <= author.LastSeq
	})
}

// recordNewest records a letter with a higher number than all before. Its sender has this device's log up to index.
func (rs *Readers) recordNewest(l *letter, r *recipient, index uint64) {
	r.Number, r.Index, r.OwedSince = l.GetNumber(), max(r.Index, index), 0
	r.Box, r.NamesBox = cmp.Or(l.GetBox(), r.Box), l.GetBox() != 0
	r.Revoked = l.GetRevoked()[:min(len(l.GetRevoked()), len(demes.Hash{}))]
	if r.Number > r.OffAt {
		r.OffAt, r.Farewell, r.KnowsOut = 0, nil, false
	}
	rs.signals.markChanged()
}

// recordWrittenAt records when that letter was written, which is not later than now.
func (rs *Readers) recordWrittenAt(l *letter, r *recipient) {
	r.WroteAt = int64(min(l.GetNumber(), uint64(max(rs.wall(), 0))))
}

// recordHail records that a device reads the newest box by a pointer, and has the log only as far as its hail says.
func (rs *Readers) recordHail(r *recipient, hail *wire.Slip) {
	r.HailedAt, r.NamesBox, r.OwedSince = hail.GetWrittenMs(), true, 0
	r.Index, r.holds = rs.sharedIndex(wire.GetHead(hail.GetHead())), nil
}

// recordWelcome records that this device has let a guest in by mail, who therefore reads letters.
func (rs *Readers) recordWelcome(r *recipient) {
	r.Welcomed, r.NamesBox = true, true
	r.OffAt, r.Farewell, r.KnowsOut = 0, nil, false
}
