package nostr

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	// maxWindow bounds the bytes of the events that a scan buffers.
	maxWindow = 4 << 20

	endOfTime = math.MaxInt64
)

var errUnwanted = errors.New("the box is no longer read here")

// A scan reads the stored events of a box, oldest first, in time windows of bounded size.
//
// Relays return the newest events first. So a scan pages backwards to the oldest, and whenever its buffer is full,
// it drops the newer half and marks where that began. The marks bound the later windows, and no event is fetched
// more than a few times. A chat's own server can return the oldest first, and each is then fetched once.
type scan struct {
	conn    *conn
	keys    keyring
	authors []string
	known   []string // notes that the relay may leave out
	onEvent func(*relayEvent) (needed bool)
	wanted  func() bool

	from  int64   // the first second of the next window
	marks []int64 // the last seconds of the next windows, the earliest last

	held     map[[12]byte]*relayEvent
	cost     int
	inSecond int // how many events of the second from have come, by pageForward
	longest  int // the most events that the relay has returned at once
}

// next fetches the next batch of a relay's stored events, sorted by time, and reports whether it was the last
// batch. Each batch covers one time window, and the windows go from oldest to newest.
func (s *scan) next() (notes []*relayEvent, last bool, err error) {
	s.held, s.cost = map[[12]byte]*relayEvent{}, 0
	if s.conn.limits.ascending && len(s.authors) <= s.conn.limits.authors {
		return s.pageForward()
	}
	for authors := range slices.Chunk(s.authors, s.conn.limits.authors) {
		if err := s.pageBack(authors); err != nil {
			return nil, false, err
		}
	}
	notes, s.held = s.sorted(), nil
	if len(s.marks) == 0 {
		s.from = endOfTime
		return notes, true, nil
	}
	s.from, s.marks = s.ceiling()+1, s.marks[:len(s.marks)-1]
	return notes, false, nil
}

// pageForward is next at a relay that returns the oldest events first. The next page begins in the second in which
// this one ends, and leaves out that second's events.
func (s *scan) pageForward() (notes []*relayEvent, last bool, err error) {
	if !s.wanted() {
		return nil, false, errUnwanted
	}
	var lastRefs []string
	newest := s.from
	f := nip01.Filter{Authors: s.authors, Since: s.from, Limit: s.conn.limits.page, Known: s.known, Ascending: true}
	err = s.conn.query(s.keys, f, func(n *relayEvent) {
		if s.cost > maxWindow+pageSize*paddingStep || n.created < newest {
			return
		}
		if n.created > newest {
			newest, lastRefs = n.created, nil
		}
		lastRefs = append(lastRefs, n.ref)
		if s.held[n.id] == nil && s.onEvent(n) {
			s.held[n.id] = n
			s.cost += n.cost()
		}
	})
	if err != nil {
		return nil, false, err
	}
	if newest > s.from {
		s.inSecond = 0
	}
	s.from, s.inSecond = newest, s.inSecond+len(lastRefs)
	s.known = slices.Concat(lastRefs, s.known)
	s.known = s.known[:min(len(s.known), s.conn.limits.known)]
	switch {
	case len(lastRefs) == 0:
		s.from = endOfTime
	case s.inSecond > s.conn.limits.known: // they cannot all be left out
		s.from, s.inSecond = s.from+1, 0
	}
	return s.sorted(), s.from == endOfTime, nil
}

// ceiling returns the upper bound of the time range whose events are being fetched from the relay, in Unix
// seconds. The bound is inclusive.
func (s *scan) ceiling() int64 {
	if len(s.marks) == 0 {
		return endOfTime
	}
	return s.marks[len(s.marks)-1]
}

// pageBack fetches and buffers the events of authors in the time range that is being scanned, page by page from
// newest to oldest. It continues until a page is empty, because a relay may truncate any page.
func (s *scan) pageBack(authors []string) error {
	for until := s.ceiling(); until >= s.from; until = min(until, s.ceiling()) {
		count, oldest, err := s.page(authors, s.from, until, s.conn.limits.page)
		if err != nil || count == 0 {
			return err
		}
		if oldest == until {
			if err := s.readCrowded(authors, until, count); err != nil {
				return err
			}
			oldest--
		}
		until = oldest
	}
	return nil
}

// readCrowded refetches the given authors' events for a single timestamp, because the relay may have truncated a
// response that had many of them. The count argument is the number of events in that response.
func (s *scan) readCrowded(authors []string, timestamp int64, count int) error {
	mayBeCut := func(count int) bool { return count >= s.longest && count >= min(2, s.conn.limits.page) }
	if !mayBeCut(count) {
		return nil
	}
	// Paging by time cannot separate events with one timestamp, so split the authors in half and query each half,
	// recursively.
	for half := range slices.Chunk(authors, (len(authors)+1)/2) {
		count, _, err := s.page(half, timestamp, timestamp, s.conn.limits.crowded)
		if err == nil && len(half) > 1 {
			err = s.readCrowded(half, timestamp, count)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// page runs one query for the events of authors between since and until, and buffers them. It returns their number
// and the timestamp of the oldest.
func (s *scan) page(authors []string, since, until int64, limit int) (count int, oldest int64, err error) {
	if !s.wanted() {
		return 0, 0, errUnwanted
	}
	f := nip01.Filter{Authors: authors, Since: since, Limit: limit, Known: s.known}
	if until != endOfTime {
		f.Until = until
	}
	oldest = until
	came := map[[12]byte]bool{}
	err = s.conn.query(s.keys, f, func(n *relayEvent) {
		if len(came) < crowdedPage {
			came[n.id] = true
		}
		oldest = min(oldest, n.created)
		s.hold(n)
	})
	if limit == s.conn.limits.page {
		s.longest = max(s.longest, len(came))
	}
	return len(came), oldest, err
}

// hold buffers the event n if it is new and within the time range that is being fetched. If the buffer then
// exceeds maxWindow bytes, hold drops the newer half of the events and leaves them for a later batch.
func (s *scan) hold(n *relayEvent) {
	if n.created > s.ceiling() || s.held[n.id] != nil || !s.onEvent(n) {
		return
	}
	s.held[n.id] = n
	s.cost += n.cost()
	if s.cost <= maxWindow {
		return
	}
	notes := s.sorted()
	first, last := notes[0].created, notes[len(notes)-1].created
	if first == last { // it takes a hundred devices to fill a window in one second
		s.drop(n)
		return
	}
	s.marks = append(s.marks, min(notes[len(notes)/2].created, last-1))
	for _, n := range notes {
		if n.created > s.ceiling() {
			s.drop(n)
		}
	}
}

func (s *scan) drop(n *relayEvent) {
	delete(s.held, n.id)
	s.cost -= n.cost()
}

func (s *scan) sorted() []*relayEvent {
	return slices.SortedFunc(maps.Values(s.held), func(a, b *relayEvent) int { return cmp.Compare(a.created, b.created) })
}
