// Package relay is the Nostr relay (NIP-01, NIP-11, NIP-40) of a chat's own server. It stores only the notes of
// mailboxes, and only at the paths that its owner grants (spec/server.md#the-relay).
//
//	relay.go    admits connections, and passes new notes to their subscribers
//	session.go  one connection
//	request.go  parses what a client sends
//	store.go    the notes on the disk, with their quotas
//	read.go     dropping the notes that all have read
//	local.go    a relay for trials on this machine
package relay

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/time/rate"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// The limits of one pool, which fit a chat of 250 devices that all connect at once.
const (
	defaultQuota       = 256 << 20
	maxPoolConnections = 300

	noteRate, noteBurst   = 100, 1000 // a second, and at once
	queryRate, queryBurst = 500, 5000
)

const (
	// maxConnections bounds the memory of all sessions.
	maxConnections = 2000
	// sweepInterval is how often expired notes are deleted. Queries leave them out at once.
	sweepInterval = 10 * time.Minute
)

// A Pool is the unit of quotas and limits. All pools of a chat read the same notes.
type Pool struct {
	Chat       string
	Generation uint64 // changes when a member is out
	Outdated   bool   // a former member may know the path
}

// Config configures a Relay.
type Config struct {
	File string // of the database
	// Grant returns the pool of a URL's path. It is called for each request, so a change affects open connections.
	Grant   func(path string) (pool Pool, ok bool)
	Quota   int64       // bytes in one pool; 0: defaultQuota
	HasRoom func() bool // reports whether the disk may take more; nil: until it is full
	Origins []string    // patterns for the hosts of the web pages that may connect
	Log     *slog.Logger
	// Readers, if set, returns the devices of a chat's members. Only notes that they all have read make room.
	Readers func(chat string) [][32]byte
	// OnNote, if set, gets each valid note before it is stored. An error refuses the note.
	OnNote func(ctx context.Context, chat string, e *nip01.Event) error
}

// Relay stores notes, and sends them to subscribers. It is an http.Handler.
type Relay struct {
	cfg    Config
	store  *store
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu          sync.Mutex                   // never held during I/O
	sessions    map[string]map[*session]bool // by chat
	connections int
	rates       map[Pool]rates
}

type rates struct{ notes, queries *rate.Limiter }

// Open opens or creates the relay's database.
func Open(cfg Config) (*Relay, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	notes, err := openStore(cfg.File, cmp.Or(cfg.Quota, defaultQuota))
	if err != nil {
		return nil, err
	}
	r := &Relay{cfg: cfg, store: notes, sessions: map[string]map[*session]bool{}, rates: map[Pool]rates{}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.work.Go(r.sweepLoop)
	return r, nil
}

// Close ends all connections, and closes the database.
func (r *Relay) Close() error {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.work.Wait()
	return r.store.close()
}

// IsOverQuota reports whether a pool refuses large notes for lack of space.
func (r *Relay) IsOverQuota(pool Pool) bool { return r.store.isFull(pool) }

// IsNearQuota reports whether a pool has less than a tenth of its space left.
func (r *Relay) IsNearQuota(pool Pool) bool { return r.store.isNearlyFull(pool) }

// Sizes returns the bytes that count against the quotas, by chat.
func (r *Relay) Sizes() map[string]int64 { return r.store.sizes() }

// FailedWrites returns how many notes the database has failed to store.
func (r *Relay) FailedWrites() uint64 { return r.store.failures.Load() }

func (r *Relay) sweepLoop() {
	for {
		if err := r.store.deleteExpired(r.ctx, time.Now().Unix()); err != nil {
			r.cfg.Log.Warn("expired notes were not deleted", "err", err)
		}
		r.store.deleteReports(time.Now().Unix())
		r.mu.Lock()
		maps.DeleteFunc(r.rates, func(_ Pool, l rates) bool { return l.notes.Tokens() >= noteBurst && l.queries.Tokens() >= queryBurst })
		r.mu.Unlock()
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(sweepInterval):
		}
	}
}

// ServeHTTP serves a WebSocket, or else the relay's information document.
func (r *Relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*") // as NIP-11 demands
	w.Header().Set("Access-Control-Allow-Headers", "*")
	w.Header().Set("Access-Control-Allow-Methods", "GET, OPTIONS")
	if request.Method == http.MethodOptions {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	pool, ok := r.cfg.Grant(request.URL.Path)
	if !ok {
		http.Error(w, "This server has no such mailbox.", http.StatusNotFound)
		return
	}
	if request.Header.Get("Upgrade") == "" {
		serveInfo(w)
		return
	}
	s := newSession(r, request.URL.Path, pool.Chat)
	defer s.cancel()
	if !r.admit(s, pool) {
		http.Error(w, "This mailbox has too many connections.", http.StatusTooManyRequests)
		return
	}
	defer r.release(s)
	socket, err := websocket.Accept(w, request, &websocket.AcceptOptions{OriginPatterns: r.cfg.Origins})
	if err == nil { // otherwise Accept has responded
		s.run(socket)
	}
}

func serveInfo(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/nostr+json")
	limits := nip01.Limits{MessageLength: maxMessage, Subscriptions: maxSubscriptions, Page: maxPage, Known: maxKnown, Ascending: true, Reads: true}
	_ = json.NewEncoder(w).Encode(nip01.Info{Limits: limits, NIPs: []any{1, 11, 40}}) // the client has left
}

// admit registers a session, unless its pool or the relay is full.
func (r *Relay) admit(s *session, pool Pool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	limit := maxConnections
	if pool.Outdated { // former members of many chats must not fill the relay
		limit /= 2
	}
	if r.ctx.Err() != nil || r.connections >= limit || r.isFull(pool) {
		return false
	}
	if r.sessions[s.chat] == nil {
		r.sessions[s.chat] = map[*session]bool{}
	}
	r.sessions[s.chat][s] = true
	r.connections++
	r.work.Add(1)
	return true
}

// isFull reports whether a pool has all its connections. r.mu must be held.
func (r *Relay) isFull(pool Pool) bool {
	if len(r.sessions[pool.Chat]) < maxPoolConnections {
		return false
	}
	count := 0
	for s := range r.sessions[pool.Chat] {
		if its, _ := r.cfg.Grant(s.path); its == pool {
			count++
		}
	}
	return count >= maxPoolConnections
}

func (r *Relay) release(s *session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.sessions[s.chat], s)
	r.connections--
	r.work.Done()
}

func (r *Relay) ratesOf(pool Pool) rates {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, exists := r.rates[pool]; !exists {
		r.rates[pool] = rates{rate.NewLimiter(noteRate, noteBurst), rate.NewLimiter(queryRate, queryBurst)}
	}
	return r.rates[pool]
}

// broadcast queues a stored note for the subscribers in its chat. It never blocks.
func (r *Relay) broadcast(chat string, h header) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for s := range r.sessions[chat] {
		s.offer(h)
	}
}
