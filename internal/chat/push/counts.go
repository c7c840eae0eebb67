package push

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A notification counts the messages that its browser lacks, and that nobody has read or deleted (spec/server.md#notifications).

const (
	// maxCounted bounds the messages that a server remembers of one chat. No notification shows a higher number.
	maxCounted = 1_000
	// chatPrefix is how many characters of its id name a chat in a Correction.
	chatPrefix = 8
)

// counted has the sequence numbers of each author's messages that count for some subscriber, ascending.
type counted map[demes.DeviceID][]uint64

// after returns an author's messages after a sequence number.
func (c counted) after(author demes.DeviceID, seq uint64) []uint64 {
	at, isListed := slices.BinarySearch(c[author], seq)
	if isListed {
		at++
	}
	return c[author][at:]
}

// countFor returns the number on a subscriber's notification.
func (p *Pushes) countFor(s *subscriber) (count int) {
	count = s.countMentions()
	for author := range p.stored.Counted {
		if !p.isBarred(s, author) {
			count += len(p.stored.Counted.after(author, s.countsAfter(author)))
		}
	}
	return count
}

// deleteMessage takes a message out of the counts and the owed pushes, if by may delete it.
func (p *Pushes) deleteMessage(by demes.DeviceID, id demes.EventID) {
	if !p.roster.MayAmend(by, id.Device, &wire.Amend{Kind: &wire.Amend_Delete{Delete: true}}, 0) {
		return
	}
	for _, s := range p.stored.Subscribers {
		wasMentioned := p.deleteMentions(s, func(m mention) bool { return m.Message == id })
		if wasMentioned {
			s.CorrectedAt = p.facts.Now().Wall
		}
	}
	all := p.stored.Counted[id.Device]
	at, isCounted := slices.BinarySearch(all, id.Seq)
	if !isCounted {
		return
	}
	var previous uint64
	if at > 0 {
		previous = all[at-1]
	}
	p.stored.Counted[id.Device], p.isDirty = slices.Delete(all, at, at+1), true
	for _, s := range p.stored.Subscribers {
		if id.Seq > s.countsAfter(id.Device) {
			s.CorrectedAt = p.facts.Now().Wall
		}
		switch {
		case s.Owed[id.Device] != id.Seq:
		case previous > s.Announced[id.Device]:
			s.Owed[id.Device] = previous
		default:
			delete(s.Owed, id.Device)
		}
	}
}

// pruneCounted deletes the messages that count for nobody. Beyond maxCounted, it evicts the oldest of the author
// who has the most.
func (p *Pushes) pruneCounted() {
	all, total := p.stored.Counted, 0
	for author := range all {
		oldest := p.stored.Seen[author]
		for _, s := range p.stored.Subscribers {
			oldest = min(oldest, s.countsAfter(author))
		}
		all[author] = all.after(author, oldest)
		total += len(all[author])
	}
	for ; total > maxCounted; total-- {
		busiest := slices.MaxFunc(demes.SortedDevices(all), func(a, b demes.DeviceID) int { return len(all[a]) - len(all[b]) })
		all[busiest] = all[busiest][1:]
	}
	maps.DeleteFunc(all, func(_ demes.DeviceID, seqs []uint64) bool { return len(seqs) == 0 })
}

// Revision changes whenever Corrections may.
func (p *Pushes) Revision() int { return p.revision }

// Corrections returns the counts that have fallen since their browsers were last open.
func (p *Pushes) Corrections() map[demes.DeviceID]Correction {
	all := map[demes.DeviceID]Correction{}
	for d, s := range p.stored.Subscribers {
		if s.CorrectedAt != 0 {
			all[d] = Correction{Chat: p.facts.ChatID().String()[:chatPrefix], Count: p.countFor(s), IsRead: s.IsReadElsewhere, At: s.CorrectedAt}
		}
	}
	return all
}
