// Package relaytest provides Nostr relays for tests: a small fake with injectable faults, in memory or on
// loopback, and a real third-party relay.
package relaytest

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// Faults configure how a relay misbehaves. The zero value is a correct relay.
type Faults struct {
	Drop      bool          // responds OK, but stores nothing
	DropEvery int           // does so with every nth event
	Delay     time.Duration // between the arrival of a message and its handling
	Idle      time.Duration // closes a connection without traffic for this long, like a reverse proxy
	Repeat    bool          // sends each event three times
	Forge     bool          // sends altered copies before each event
	Alter     bool          // sends only the altered copies
	Page      int           // silently truncates results after this many events
	Cache     bool          // responds to a repeated filter with its first result
	Flood     bool          // responds to a request with endless junk
	Endless   bool          // responds to a request by repeating its newest event forever
	Giant     bool          // responds to a request with a message of 4 MiB
	NoEOSE    bool          // never signals the end of the stored events
	NoOK      bool          // stores events, but never acknowledges them
	Silent    bool          // responds to nothing, not even pings, like a dead connection
	Payment   bool          // refuses events until they are paid for
	Refuse    string        // refuses events with this reason
	Closed    string        // refuses requests with this reason
	OneAuthor bool          // refuses filters with several authors, like strfry with requireAuthorOrTag
	Requests  int           // refuses requests beyond this many a minute
	PerMinute int           // refuses events beyond this rate
	Bucket    bool          // refuses events beyond the stock rate of khatru: ten, and then two every three minutes
	SignIn    SignIn        // what it demands of authentication
	Notices   bool          // refuses surplus subscriptions and large events with only a NOTICE, like nostr-rs-relay
	Notice    string        // responds to every message with only this NOTICE

	Status     int           // responds with this HTTP status instead of a WebSocket
	Header     http.Header   // and with these headers
	Limits     nip01.Limits  // advertised in its NIP-11 document; it enforces the sizes, the counts and proof of work
	NIPs       []any         // listed in that document
	NoDocument bool          // it has none, but enforces Limits all the same
	Clock      time.Duration // how far its clock is ahead
	NoDate     bool          // it sends no Date header
}

// Stats are a relay's traffic counters.
type Stats struct {
	Notes, Bytes int // events stored now, and their size as JSON
	Connections  int // WebSockets that are open now
	Dials        int // attempts to open one
	Posts        int // events posted, including refused ones
	Requests     int
	Pings        int
	Sent         int // events sent to clients
}

// A Relay is a fake Nostr relay that stores events in memory. It is safe for concurrent use.
type Relay struct {
	URL string

	mu          sync.Mutex
	faults      Faults
	down        bool
	events      []*nip01.Event
	acceptedAt  []time.Time // when it accepted the events of the last minute
	requestedAt []time.Time // and the requests
	debt        int         // events counted against Faults.Bucket
	creditedAt  time.Time   // when debt was last lowered
	stats       Stats
	signers     []string // the keys that clients have authenticated with
	sessions    map[*session]bool
	cache       map[string][]*nip01.Event // by filter; see Faults.Cache
}

// SetFaults sets the misbehaviors that the fake relay simulates, replacing the earlier ones.
func (r *Relay) SetFaults(f Faults) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.faults = f
}

// SetDown simulates an outage: while down is set, the relay closes all connections and refuses new ones. Its
// stored events are retained.
func (r *Relay) SetDown(down bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = down
	if down {
		for s := range r.sessions {
			s.end()
		}
	}
}

// Forget deletes all stored events, to simulate data loss.
func (r *Relay) Forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = nil
}

// Events returns the stored events in order of arrival, including the test events of clients.
func (r *Relay) Events() (notes []nip01.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire()
	for _, e := range r.events {
		notes = append(notes, *e)
	}
	return notes
}

// Store adds events without validating them, and sends them to the matching subscriptions.
func (r *Relay) Store(notes ...nip01.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range notes {
		r.store(&e)
	}
}

// Stats returns a snapshot of the relay's traffic counters.
func (r *Relay) Stats() Stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expire()
	stats := r.stats
	stats.Notes, stats.Connections = len(r.events), len(r.sessions)
	for _, e := range r.events {
		stats.Bytes += len(nip01.Encode(e)) - len("[]")
	}
	return stats
}

func (r *Relay) now() time.Time { return time.Now().Add(r.faults.Clock) }

func (r *Relay) expire() {
	now := r.now().Unix()
	r.events = slices.DeleteFunc(r.events, func(e *nip01.Event) bool { return e.Expired(now) })
}

func (r *Relay) store(e *nip01.Event) {
	r.events = append(r.events, e)
	for s := range r.sessions {
		for id, f := range s.filters {
			if f.Matches(e) {
				s.sendEvent(id, e)
			}
		}
	}
}

// query returns the relay's response to f, which may be stale if Faults.Cache is set.
func (r *Relay) query(f nip01.Filter) []*nip01.Event {
	if !r.faults.Cache {
		return r.find(f)
	}
	if r.cache == nil {
		r.cache = map[string][]*nip01.Event{}
	}
	key := string(nip01.Encode(f))
	if _, cached := r.cache[key]; !cached {
		r.cache[key] = r.find(f)
	}
	return r.cache[key]
}

// find returns one page of the stored events that match f, in NIP-01 order: newest first, then by id.
func (r *Relay) find(f nip01.Filter) (page []*nip01.Event) {
	r.expire()
	for _, e := range r.events {
		if f.Matches(e) {
			page = append(page, e)
		}
	}
	slices.SortFunc(page, func(a, b *nip01.Event) int {
		return cmp.Or(cmp.Compare(b.CreatedAt, a.CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	for _, limit := range []int{f.Limit, r.faults.Page, r.faults.Limits.Page} {
		if limit > 0 && limit < len(page) {
			page = page[:limit]
		}
	}
	return page
}

// ServeHTTP serves the relay's NIP-11 information document and its WebSocket connections.
func (r *Relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	upgrade := request.Header.Get("Upgrade") != ""
	r.mu.Lock()
	faults, down, now := r.faults, r.down, r.now()
	if upgrade {
		r.stats.Dials++
	}
	r.mu.Unlock()
	w.Header()["Date"] = nil
	if !faults.NoDate {
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	}
	switch {
	case down:
		w.WriteHeader(http.StatusBadGateway)
	case faults.Status != 0:
		maps.Copy(w.Header(), faults.Header)
		w.WriteHeader(faults.Status)
	case upgrade:
		r.serveSocket(w, request)
	case faults.NoDocument || request.Header.Get("Accept") != "application/nostr+json":
		http.NotFound(w, request)
	default:
		json.NewEncoder(w).Encode(nip01.Info{Limits: faults.Limits, NIPs: faults.NIPs})
	}
}

func (r *Relay) serveSocket(w http.ResponseWriter, request *http.Request) {
	s := &session{relay: r, filters: map[string]nip01.Filter{}, queued: make(chan struct{}, 1)}
	s.ctx, s.end = context.WithCancel(context.Background())
	defer s.end()
	socket, err := websocket.Accept(w, request, &websocket.AcceptOptions{OnPingReceived: s.onPing})
	if err != nil {
		return
	}
	defer socket.CloseNow()
	r.mu.Lock()
	r.sessions[s] = true
	s.resetIdleTimer()
	if r.down {
		s.end()
	}
	socket.SetReadLimit(int64(cmp.Or(r.faults.Limits.MessageLength, 128<<10)))
	r.mu.Unlock()
	s.run(socket)
	r.mu.Lock()
	delete(r.sessions, s)
	r.mu.Unlock()
}
