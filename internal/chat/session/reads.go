package session

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A device holds messages, and a person reads them. Both only grow, so this device stores the most
// that it has heard: it stays true while the others are away, and when the device that said it is
// gone (docs/protocol.md#read-marks).

// readsValue is the name under which the marks are stored.
const readsValue = "reads"

// When changed marks are stored, in ms: with the next entry that settles after readsPace, and by
// themselves after readsWait. So they cost no commit while people write. That somebody has read more
// is stored in the same turn, before the user sees it.
const (
	readsPace = 1_000
	readsWait = 4_000
)

// reads are the positions up to which the members have the chat, and have read it.
type reads struct {
	held   map[demes.DeviceID]uint64
	read   map[demes.AccountID]uint64
	unseen map[demes.AccountID]uint64 // see UnseenOf
	own    uint64                     // the last read mark that a device of the user told only its own; never stored
	// ahead are reports beyond the log here. They count as far as it grows, and are never stored:
	// otherwise one false report would mark all future messages as read.
	ahead     map[demes.DeviceID]report
	changed   bool  // since they were stored
	changedAt int64 // Mono ms of the first such change
	readMore  bool  // another person has, since they were stored
}

type report struct{ held, read uint64 }

func (r *reads) change(now demes.Now) {
	if !r.changed {
		r.changed, r.changedAt = true, now.Mono
	}
}

func newReads() reads {
	return reads{held: map[demes.DeviceID]uint64{}, read: map[demes.AccountID]uint64{}, unseen: map[demes.AccountID]uint64{}, ahead: map[demes.DeviceID]report{}}
}

// HeldBy returns up to which position a device is known to have the messages.
func (s *Session) HeldBy(d demes.DeviceID) uint64 {
	if d == s.self {
		return s.state.Position
	}
	return s.reads.held[d]
}

// ReadBy returns up to which position the person of a device is known to have read, on any device.
func (s *Session) ReadBy(d demes.DeviceID) uint64 { return s.reads.read[s.PersonOf(d)] }

// NoteMarks takes a report on how far a member holds and has read the chat.
func (s *Session) NoteMarks(d demes.DeviceID, held, read uint64) {
	r, m, end := &s.reads, s.state.Members[d], s.state.Position
	if delete(r.ahead, d); m == nil {
		return
	}
	if max(held, read) > end {
		r.ahead[d] = report{held, read}
	}
	if held = min(held, end); held > r.held[d] && d != s.self {
		r.held[d] = held
		r.change(s.now)
	}
	if read = min(read, end); read > r.read[m.Account] && !s.IsKeeper() { // an older host tells keepers too
		r.read[m.Account] = read
		r.readMore = r.readMore || !s.IsMine(d)
		r.change(s.now)
	}
}

// NoteKept takes the head that a keeper has. A keeper reports no marks: it holds the messages if it has all of the log here.
func (s *Session) NoteKept(d demes.DeviceID, head demes.Head) {
	if s.state.Keepers[d] != nil && head == s.state.Head && s.state.Position > s.reads.held[d] {
		s.reads.held[d] = s.state.Position
		s.reads.change(s.now)
		s.Notify(Notice{Kind: NoticeMembers})
	}
}

// IsOnlyHere reports whether no other device is known to have the message at a position. That takes a
// chat in which this device alone decides the order: otherwise another voter has what is settled.
func (s *Session) IsOnlyHere(position uint64) bool {
	if len(s.state.Council) != 1 || !s.state.Votes(s.self) {
		return false
	}
	for _, held := range s.reads.held {
		if held >= position {
			return false
		}
	}
	return true
}

// NoteOwnRead takes a read mark that other people are not told.
func (s *Session) NoteOwnRead(d demes.DeviceID, read uint64) {
	if read != 0 && s.state.IsMember(d) && s.IsMine(d) {
		s.reads.own = read
	}
}

// OwnRead returns the last mark of NoteOwnRead. It may be beyond the log here.
func (s *Session) OwnRead() uint64 { return s.reads.own }

// ReviewMarks counts the reports that were ahead of the log as far as it goes now.
func (s *Session) ReviewMarks() {
	for _, d := range demes.SortedDevices(s.reads.ahead) {
		s.NoteMarks(d, s.reads.ahead[d].held, s.reads.ahead[d].read)
	}
}

// LowerMarks forgets what was said of positions that the log has no more: other messages may get them.
func (s *Session) LowerMarks() {
	r := &s.reads
	for d := range r.held {
		r.held[d] = min(r.held[d], s.state.Position)
	}
	for account := range r.read {
		r.read[account] = min(r.read[account], s.state.Position)
	}
	clear(r.ahead)
	r.own = 0
	r.changed = true
	s.SaveMarks()
}

// SaveMarksAt returns when SaveMarks is due, in Mono ms; 0: nothing has changed.
func (s *Session) SaveMarksAt() int64 {
	if !s.reads.changed || s.IsKeeper() {
		return 0
	}
	return s.reads.changedAt + s.Calm(readsWait)
}

// SaveMarksAlong calls SaveMarks if this turn stores settled entries anyway, or shows that somebody has read more.
func (s *Session) SaveMarksAlong() {
	if b := s.out.Batch; b != nil && len(b.Settled) > 0 && s.now.Mono >= s.reads.changedAt+s.Calm(readsPace) {
		s.SaveMarks()
	} else if s.reads.readMore {
		s.SaveMarks()
		s.reads.changed = true // this turn may not be synced, so the usual time to store them stays
	}
}

// SaveMarks stores the marks with this turn, without those of people whom the state has forgotten.
func (s *Session) SaveMarks() {
	if s.SaveMarksAt() == 0 {
		return
	}
	r, all := &s.reads, &wire.KnownMarks{}
	maps.DeleteFunc(r.held, func(d demes.DeviceID, _ uint64) bool { return !s.state.Includes(d) })
	for _, d := range slices.Concat(demes.SortedDevices(s.state.Members), demes.SortedDevices(s.state.Gone), demes.SortedDevices(s.state.Keepers)) {
		if held, read, unseen := r.held[d], s.ReadBy(d), r.unseen[s.PersonOf(d)]; held != 0 || read != 0 || unseen != 0 {
			all.Devices = append(all.Devices, &wire.Held{Device: d[:], Held: held, Read: read, Unseen: unseen})
		}
	}
	s.Put(readsValue, wire.Marshal(all))
	r.changed, r.readMore = false, false
}

// RestoreMarks reads the marks after a restart, when the roster has been read.
func (s *Session) RestoreMarks(values map[string][]byte) error {
	all := &wire.KnownMarks{}
	if err := wire.Unmarshal(values[readsValue], all); err != nil {
		return err
	}
	for _, one := range all.GetDevices() {
		d := wire.Device(one.GetDevice())
		s.reads.held[d], s.reads.read[s.PersonOf(d)] = one.GetHeld(), one.GetRead()
		s.reads.unseen[s.PersonOf(d)] = one.GetUnseen()
	}
	return nil
}
