package p2p

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/dht"
	"github.com/demes-chat/demes/internal/pace"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// seekFirst is the first pause between two rounds of a search. It doubles.
	seekFirst = 4 * time.Second
	// keptFor is how long a record is good for: the DHT forgets it after two hours.
	keptFor = 40 * time.Minute
	// maxSought bounds whom a node looks for, and seekAtOnce the rounds under way.
	maxSought  = 32
	seekAtOnce = 8
	// seekTime bounds a round: three walks through the DHT.
	seekTime = 45 * time.Second
	// lookEvery is how often there may be something to do.
	lookEvery = time.Second
)

// meeting finds members that are elsewhere than they were, by sealed records in the
// BitTorrent DHT (docs/protocol.md#finding-each-other). Two devices share a secret
// because each knows the other's key; nobody else finds or reads their records.
// Who holds an invite is found in the same way, by the invite's key.
type meeting struct {
	key    ed25519.PrivateKey // of this device
	client *dht.Client
	log    *slog.Logger
	now    func() time.Time                   // says which week it is
	wanted func() []sought                    // the most urgent first
	ways   func(seen netip.AddrPort) []string // to this node, which the DHT sees there
	worked func()                             // called after each round that did

	mu       sync.Mutex
	searches map[searchID]*search
}

// sought is another side to meet.
type sought struct {
	secret []byte // shared with it; nil: that of the two keys
	own    ed25519.PublicKey
	other  ed25519.PublicKey
	most   time.Duration // the longest pause between two rounds
	found  func([]ma.Multiaddr)
}

type searchID struct {
	own, other string
	week       int64
}

// search is for one other side, at the places of one week.
type search struct {
	sought
	week int64

	// These need meeting.mu.
	stop  context.CancelFunc // ends the round under way; nil: there is none
	due   time.Time
	pause time.Duration
	state demes.Search

	// Only the round under way touches these.
	told   string // the last record, before it was sealed
	toldAt time.Time
}

// run works until the context ends.
func (m *meeting) run(ctx context.Context) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pace.Until(lookEvery)):
		}
		wanted := m.wanted()
		m.mu.Lock()
		for _, s := range due(m.update(wanted)) {
			round, stop := context.WithTimeout(ctx, seekTime)
			s.stop = stop
			rounds.Go(func() { m.end(s, m.round(round, s)) })
		}
		m.mu.Unlock()
	}
}

// moved begins all searches anew: this node is somewhere else, or has slept.
func (m *meeting) moved() {
	m.client.Moved()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.update(nil)
}

// update keeps or begins the searches that are wanted, and ends the others. It needs m.mu.
func (m *meeting) update(wanted []sought) (list []*search) {
	before := m.searches
	m.searches = map[searchID]*search{}
	for _, other := range wanted[:min(len(wanted), maxSought)] {
		for _, week := range weeksAt(m.now()) {
			id := searchID{string(other.own), string(other.other), week}
			if m.searches[id] != nil {
				continue
			}
			s := before[id]
			if s == nil {
				s = &search{sought: other, week: week, state: demes.SearchStarting}
			}
			delete(before, id)
			m.searches[id], list = s, append(list, s)
		}
	}
	for _, s := range before {
		if s.stop != nil {
			s.stop()
		}
	}
	return list
}

// due chooses the searches whose next round begins now: those that have waited longest.
func due(all []*search) []*search {
	resting := slices.DeleteFunc(slices.Clone(all), func(s *search) bool { return s.stop != nil })
	free := seekAtOnce - (len(all) - len(resting))
	ready := slices.DeleteFunc(resting, func(s *search) bool { return time.Now().Before(s.due) })
	slices.SortStableFunc(ready, func(a, b *search) int { return a.due.Compare(b.due) })
	return ready[:min(len(ready), free)]
}

// end notes how a round went, and plans the next.
func (m *meeting) end(s *search, err error) {
	state := demes.SearchWorks
	if err != nil {
		state = demes.SearchSilent
		m.log.Debug("nobody met in the DHT", "err", err)
	} else {
		m.worked()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	s.stop()
	s.stop, s.state = nil, state
	s.pause = min(max(2*s.pause, seekFirst), s.most)
	s.due = time.Now().Add(s.pause)
}

// round reads the other side's record, and writes the own one if that is needed.
func (m *meeting) round(ctx context.Context, s *search) error {
	theirs, own, err := m.places(s)
	if err != nil {
		return err
	}
	raw, err := m.client.Get(ctx, theirs.key.Public().(ed25519.PublicKey))
	if err != nil && !errors.Is(err, dht.ErrNotFound) {
		return fmt.Errorf("look for addresses: %w", err)
	}
	if ways, good := theirs.open(raw); good {
		s.found(ways)
	}
	record := recordOf(m.ways(m.client.Outside()))
	if string(record) == s.told && time.Since(s.toldAt) < keptFor {
		return nil
	}
	s.toldAt = time.Time{}
	if err := m.client.Put(ctx, own.key, own.seal.Seal(nil, nil, record, nil)); err != nil {
		return fmt.Errorf("tell own addresses: %w", err)
	}
	s.told, s.toldAt = string(record), time.Now()
	return nil
}

// places derives where the two records of a search are.
func (m *meeting) places(s *search) (theirs, own place, err error) {
	secret := s.secret
	if secret == nil {
		if secret, err = wire.SharedSecret(m.key, s.other); err != nil {
			return theirs, own, err
		}
	}
	if theirs, err = placeOf(secret, s.other, s.week); err == nil {
		own, err = placeOf(secret, s.own, s.week)
	}
	return theirs, own, err
}

// recordOf says where this node can be dialled, as much as the DHT keeps.
func recordOf(ways []string) []byte {
	w := &wire.Ways{}
	size := 0
	for _, text := range ways {
		addr, err := ma.NewMultiaddr(text)
		if err != nil || rankOf(addr) == rankLoopback {
			continue
		}
		if size += len(text) + 3; size > dht.MaxValue-sealBytes {
			break
		}
		w.Addresses = append(w.Addresses, text)
	}
	return wire.Marshal(w)
}

// state says how the searches go. It goes by the round that has ended last.
func (m *meeting) state() demes.Search {
	m.mu.Lock()
	defer m.mu.Unlock()
	state, last := demes.SearchIdle, time.Time{}
	for _, s := range m.searches {
		if ended := s.due.Add(-s.pause); !ended.Before(last) {
			state, last = s.state, ended
		}
	}
	return state
}
