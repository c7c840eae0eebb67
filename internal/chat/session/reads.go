package session

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Delivery is tracked per device and reading per person. Both positions only grow, so this device persists the
// highest ones reported. They stay valid while the others are offline, and after the reporting device has left
// (spec/contents.md#read-marks).

// readsValue is the storage key of the marks.
var readsValue = storekey.NewChat("reads", storekey.OfChat, storekey.DeletedOnRejoin)

// Delays for persisting changed marks, in ms. Marks are written with the next entry that settles after
// readsSaveInterval, or on their own after readsSaveTimeout, so they need no extra transaction in an active chat.
// Another person's new read position is written in the same turn, before the user sees it.
const (
	readsSaveInterval = 1_000
	readsSaveTimeout  = 4_000
)

// Reads tracks delivery and read receipts (marks): up to which message position each member has received and read
// the chat.
type Reads struct {
	facts  *Facts
	out    *Turn
	roster *Roster
	marks  marks

	ownLacks func() Lacks // nil: this device lacks nothing
}

// marks holds the members' delivery and read positions.
type marks struct {
	held      map[demes.DeviceID]uint64
	read      map[demes.AccountID]uint64
	delivered map[demes.AccountID]PositionSet
	unseen    map[demes.AccountID]uint64 // see UnseenOf
	own       uint64                     // the last read position that a device of the user sent only to the user's devices; not persisted
	// ahead holds reports that exceed the local log. They take effect as the log grows and are never persisted, or
	// else one false report would mark all future messages as read.
	ahead     map[demes.DeviceID]report
	changed   bool  // there are unsaved changes
	changedAt int64 // Mono ms of the first such change
	readMore  bool  // another person's read position has advanced since the last save
}

type report struct {
	held, read uint64
	lacks      Lacks
	line       uint64 // in another one, its positions are those of other messages
}

// markDirty flags the delivery and read receipts as having unsaved changes, and records the time of the first
// change.
func (r *marks) markDirty(now demes.Now) {
	if !r.changed {
		r.changed, r.changedAt = true, now.Mono
	}
}

func newMarks() marks {
	return marks{
		held: map[demes.DeviceID]uint64{}, read: map[demes.AccountID]uint64{}, unseen: map[demes.AccountID]uint64{}, ahead: map[demes.DeviceID]report{},
		delivered: map[demes.AccountID]PositionSet{},
	}
}

// HeldBy returns the position of the last message that device d is known to have received.
func (rs *Reads) HeldBy(d demes.DeviceID) uint64 {
	if d == rs.facts.self {
		return rs.facts.state.Position
	}
	return rs.marks.held[d]
}

// ReadBy returns the position of the last message that the owner of d is known to have read, on any device.
func (rs *Reads) ReadBy(d demes.DeviceID) uint64 { return rs.marks.read[rs.roster.PersonOf(d)] }

// ReadByPerson returns the position of the last message that a person is known to have read.
func (rs *Reads) ReadByPerson(person demes.AccountID) uint64 { return rs.marks.read[person] }

// RecordMarks records member d's delivery and read receipts. held and read are the positions of the last messages
// that d has received and read, and lacks covers those without a content. Positions beyond the local log take effect
// as the log grows.
func (rs *Reads) RecordMarks(d demes.DeviceID, held, read uint64, lacks Lacks) {
	r, m, end := &rs.marks, rs.facts.state.Members[d], rs.facts.state.Position
	delete(r.ahead, d)
	if m == nil {
		return
	}
	if max(held, read) > end {
		r.ahead[d] = report{held, read, lacks, rs.facts.state.Head.Line}
	}
	held = min(held, end)
	if held > r.held[d] && d != rs.facts.self {
		r.held[d] = held
		r.markDirty(rs.facts.now)
	}
	if d != rs.facts.self {
		rs.recordDelivered(m.Account, held, lacks)
	}
	read = min(read, end)
	if read > r.read[m.Account] && !rs.facts.IsKeeper() {
		r.read[m.Account] = read
		r.readMore = r.readMore || !rs.roster.IsMine(d)
		r.markDirty(rs.facts.now)
	}
}

// RecordKeeperHead marks all messages as delivered to d, a keeper (storage-only peer), if it has caught up with
// the local log. The given head is where the keeper's log ends.
func (rs *Reads) RecordKeeperHead(d demes.DeviceID, head demes.Head) {
	// Keepers send no delivery receipts of their own.
	if rs.facts.state.Keepers[d] != nil && head == rs.facts.state.Head && rs.facts.state.Position > rs.marks.held[d] {
		rs.marks.held[d] = rs.facts.state.Position
		rs.marks.markDirty(rs.facts.now)
		rs.out.Notify(Notice{Kind: NoticeMembers})
	}
}

// IsOnlyHere reports whether the message at position is known to exist only on this device. That is possible only
// if this device is the sole Raft voter; otherwise another voter has every committed entry.
func (rs *Reads) IsOnlyHere(position uint64) bool {
	if len(rs.facts.state.Council) != 1 || !rs.facts.state.Votes(rs.facts.self) {
		return false
	}
	for _, held := range rs.marks.held {
		if held >= position {
			return false
		}
	}
	return true
}

// RecordOwnRead records how far the user has read on d, another of their devices. The position is private: other
// people are not sent it. The call does nothing if d belongs to someone else.
func (rs *Reads) RecordOwnRead(d demes.DeviceID, read uint64) {
	if read != 0 && rs.facts.state.IsMember(d) && rs.roster.IsMine(d) {
		rs.marks.own = read
	}
}

// OwnRead returns how far the user has read on another of their devices, as last reported privately by that
// device. The position may be beyond the end of the local log.
func (rs *Reads) OwnRead() uint64 { return rs.marks.own }

// ReviewMarks reapplies the delivery and read receipts that arrived before the messages they refer to. Each takes
// effect up to the current end of the local log.
func (rs *Reads) ReviewMarks() {
	for _, d := range demes.SortedDevices(rs.marks.ahead) {
		if r := rs.marks.ahead[d]; r.line == rs.facts.state.Head.Line {
			rs.RecordMarks(d, r.held, r.read, r.lacks)
		} else {
			delete(rs.marks.ahead, d)
		}
	}
}

// LowerMarks clamps all delivery and read positions to the end of the log after a rollback, because other messages
// may reuse the later positions.
func (rs *Reads) LowerMarks() {
	r := &rs.marks
	for d := range r.held {
		r.held[d] = min(r.held[d], rs.facts.state.Position)
	}
	for account := range r.read {
		r.read[account] = min(r.read[account], rs.facts.state.Position)
	}
	for account, set := range r.delivered {
		r.delivered[account] = set.Within(1, rs.facts.state.Position)
	}
	clear(r.ahead)
	r.own = 0
	r.changed = true
	rs.SaveMarks()
}

// SaveMarksAt returns the deadline for persisting changed delivery and read positions, in monotonic ms, or 0 if
// there is nothing to persist.
func (rs *Reads) SaveMarksAt() int64 {
	if !rs.marks.changed || rs.facts.IsKeeper() {
		return 0
	}
	return rs.marks.changedAt + rs.facts.ScaledInterval(readsSaveTimeout)
}

// SaveMarksAlong saves changed marks (delivery and read receipts) ahead of their deadline, by piggybacking on a
// queued write of log entries. A new read receipt from another person is saved even if no such write is queued.
func (rs *Reads) SaveMarksAlong() {
	if b := rs.out.output.Batch; b != nil && len(b.Settled) > 0 && rs.facts.now.Mono >= rs.marks.changedAt+rs.facts.ScaledInterval(readsSaveInterval) {
		rs.SaveMarks()
	} else if rs.marks.readMore {
		rs.SaveMarks()
		rs.marks.changed = true // this turn may not be synced, so keep the regular save deadline
	}
}

// SaveMarks queues a write of the delivery and read receipts if they have changed. It omits devices that the
// chat's state no longer lists.
func (rs *Reads) SaveMarks() {
	if rs.SaveMarksAt() == 0 {
		return
	}
	r := &rs.marks
	maps.DeleteFunc(r.held, func(d demes.DeviceID, _ uint64) bool { return !rs.facts.state.Includes(d) })
	rs.out.Put(readsValue, wire.Marshal(rs.Known()))
	r.changed, r.readMore = false, false
}

// Known returns the marks as they are persisted.
func (rs *Reads) Known() *wire.KnownMarks {
	r, state, all := &rs.marks, rs.facts.state, &wire.KnownMarks{People: rs.encodeDelivered()}
	for _, d := range slices.Concat(demes.SortedDevices(state.Members), demes.SortedDevices(state.Gone), demes.SortedDevices(state.Keepers)) {
		one := &wire.Held{Device: d[:], Read: rs.ReadBy(d), Unseen: r.unseen[rs.roster.PersonOf(d)]}
		if state.Includes(d) {
			one.Held = r.held[d]
		}
		if max(one.Held, one.Read, one.Unseen) != 0 {
			all.Devices = append(all.Devices, one)
		}
	}
	return all
}

// Inherit adds what another device of the user knows of other people's receipts, on the same line. A former member
// never reports them again.
func (rs *Reads) Inherit(known *wire.KnownMarks) {
	theirs, end := Reads{facts: rs.facts, roster: rs.roster, marks: newMarks()}, rs.facts.state.Position
	theirs.restore(known)
	user := rs.roster.PersonOf(rs.facts.self)
	delete(theirs.marks.read, user)
	delete(theirs.marks.delivered, user)
	for person, read := range theirs.marks.read {
		rs.marks.read[person] = max(rs.marks.read[person], min(read, end))
	}
	for person, set := range theirs.marks.delivered {
		for _, part := range set.Within(1, end) {
			rs.marks.delivered[person] = rs.marks.delivered[person].With(part)
		}
	}
	rs.marks.changed = true
	rs.SaveMarks()
	rs.out.Notify(Notice{Kind: NoticeMembers})
}

// RestoreMarks loads the persisted delivery and read positions after a restart. The roster must be loaded first.
func (rs *Reads) RestoreMarks(values journal.Values) error {
	all := &wire.KnownMarks{}
	if err := wire.Unmarshal(values[readsValue], all); err != nil {
		return err
	}
	rs.restore(all)
	return nil
}

func (rs *Reads) restore(all *wire.KnownMarks) {
	for _, one := range all.GetDevices() {
		d := wire.Device(one.GetDevice())
		rs.marks.held[d], rs.marks.read[rs.roster.PersonOf(d)] = one.GetHeld(), one.GetRead()
		rs.marks.unseen[rs.roster.PersonOf(d)] = one.GetUnseen()
	}
	rs.restoreDelivered(all)
}
