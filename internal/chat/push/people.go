package push

import (
	"cmp"
	"iter"
	"maps"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// What a person reads or mutes on one device holds for all their browsers (spec/server.md#a-persons-browsers). This is
// the server's side, and reports.go the member's.

// Forever is the end of a mute that has none.
const Forever = math.MaxInt64

// Mute is a person's choice to get no pushes for a chat's messages, calls and votes.
type Mute struct {
	Until int64  `json:",omitempty"` // Unix ms; 0: the chat is not muted
	Stamp uint64 `json:",omitempty"` // orders the person's choices; 0: there was none

	OnlyMentions bool `json:",omitempty"` // after Until, mentions get a push, and nothing else
}

func (m Mute) silencesMentions(now int64) bool { return now < m.Until }

func (m Mute) silencesMessages(now int64) bool { return now < m.Until || m.OnlyMentions }

// report is what a device has said of its person. Each device has its own, so that a stolen one's ends with its removal.
type report struct {
	Read    marks `json:",omitempty"`
	Mute    Mute  `json:",omitzero"`
	MutedAt int64 `json:",omitempty"` // Unix ms at which Mute arrived; it decides between equal stamps
}

// reports has those of one person's devices.
type reports map[demes.DeviceID]*report

// reportsFor iterates over the valid reports of a device's person.
func (p *Pushes) reportsFor(d demes.DeviceID) iter.Seq[*report] {
	return func(yield func(*report) bool) {
		for from, r := range p.stored.People[p.facts.State().AccountOf(d).String()] {
			if !p.roster.IsOut(from) && !yield(r) {
				return
			}
		}
	}
}

// isMuted reports whether a device's person wants no pushes for the chat now, except perhaps for mentions.
func (p *Pushes) isMuted(d demes.DeviceID) bool {
	return p.muteOf(d).silencesMessages(p.facts.Now().Wall)
}

// muteOf returns the newest choice of a device's person.
func (p *Pushes) muteOf(d demes.DeviceID) Mute {
	var newest report
	for r := range p.reportsFor(d) {
		order := cmp.Or(cmp.Compare(r.Mute.Stamp, newest.Mute.Stamp), cmp.Compare(r.MutedAt, newest.MutedAt), cmp.Compare(r.Mute.Until, newest.Mute.Until))
		if order > 0 {
			newest = *r
		}
	}
	return newest.Mute
}

// readBy returns up to where a device's person has read an author's messages. The server may not have those yet.
func (p *Pushes) readBy(d, author demes.DeviceID) (seq uint64) {
	for r := range p.reportsFor(d) {
		seq = max(seq, r.Read[author])
	}
	return seq
}

// recordReport stores what a memo says of its sender's person, and applies that to their browsers.
func (p *Pushes) recordReport(from demes.DeviceID, memo *wire.PushMemo) {
	state := p.facts.State()
	if !state.IsMember(from) || memo.GetMute() == nil && len(memo.GetRead()) == 0 {
		return
	}
	person := state.AccountOf(from).String()
	if p.stored.People[person] == nil {
		p.stored.People[person] = reports{}
	}
	r := cmp.Or(p.stored.People[person][from], &report{})
	p.stored.People[person][from], p.isDirty = r, true
	if mute := (Mute{memo.GetMute().GetUntilMs(), memo.GetMute().GetStamp(), memo.GetMute().GetOnlyMentions()}); memo.GetMute() != nil && mute != r.Mute {
		r.Mute, r.MutedAt = mute, p.facts.Now().Wall
	}
	for _, mark := range memo.GetRead() {
		if author := wire.Device(mark.GetDevice()); state.IsMember(author) {
			r.Read.raise(author, mark.GetSeq())
		}
	}

	done := r.Read
	if p.isMuted(from) {
		done = p.stored.Seen
	}
	for d, s := range p.stored.Subscribers {
		if state.AccountOf(d) != state.AccountOf(from) {
			continue
		}
		for author, seq := range done {
			s.Skipped.raise(author, min(seq, p.stored.Seen[author]))
		}
		if d != from && len(done) > 0 {
			s.CorrectedAt = p.facts.Now().Wall
			s.IsReadElsewhere = s.IsReadElsewhere || p.hasDoneAllHeld(d, s, done)
		}
	}
}

// hasDoneAllHeld reports whether done covers the messages of other people that a browser holds.
func (p *Pushes) hasDoneAllHeld(d demes.DeviceID, s *subscriber, done marks) bool {
	for author, seq := range s.Held {
		isOthers := p.facts.State().IsMember(author) && !p.roster.SamePerson(author, d)
		if isOthers && seq > done[author] {
			return false
		}
	}
	return true
}

// pruneReports deletes the reports of former members, and what was read of them.
func (p *Pushes) pruneReports() {
	state := p.facts.State()
	for person, all := range p.stored.People {
		maps.DeleteFunc(all, func(d demes.DeviceID, _ *report) bool { return !state.IsMember(d) })
		for _, r := range all {
			maps.DeleteFunc(r.Read, func(author demes.DeviceID, _ uint64) bool { return !state.IsMember(author) })
		}
		if len(all) == 0 {
			delete(p.stored.People, person)
		}
	}
}
