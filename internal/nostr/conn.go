package nostr

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	maxMessage      = 128 << 10        // bytes from a relay: twice the largest event
	responseTimeout = 20 * time.Second // for an OK, or a page's next event; enough for 55 KB on a bad link

	// Rate limit for unsolicited messages. A relay that exceeds it is disconnected.
	floodBurst    = 5000
	floodInterval = 20 * time.Millisecond
)

var (
	errLost   = &relayError{state: Unreachable, detail: "The connection to the server was lost.", unanswered: true}
	errFlood  = &relayError{state: Unreachable, detail: "The server sends far more than it was asked for.", pause: rateLimitDelay}
	errJumped = errors.New("this computer's clock has jumped")
)

// A conn is one WebSocket to a relay. It matches responses to requests, and passes on only events that are
// authentic and were requested. Any failure closes it.
type conn struct {
	socket *socket
	limits limits
	clock  clock
	slots  chan struct{} // semaphore for the queries in progress

	keepsForever bool // the relay does not support expiration (NIP-40)
	pingsByQuery bool // WebSocket pings are not available
	auth         authState

	ctx  context.Context // canceled when the connection ends, with the reason as its cause
	fail context.CancelCauseFunc

	throttled func(by int) // adjusts the number of requests that wait because of the relay's rate limit

	progress  atomic.Int64              // counts stored events received: while they arrive, other responses may be queued behind them
	heardAt   atomic.Pointer[time.Time] // when the last message or pong arrived
	confirmed atomic.Int64              // the relay's time when the last answered ping was sent

	mu            sync.Mutex
	lastID        int64
	subscriptions map[string]*subscription
	pendingOKs    map[string]chan error // by the id of an event that waits for its OK
	echo          *echo                 // nil if no event is expected back
	notice        string                // the relay's last NOTICE
}

// A subscription is a request for the events of a set of authors.
type subscription struct {
	id      string
	filter  nip01.Filter
	keys    keyring
	onEvent func(*relayEvent) // runs in the receiving goroutine, and must not block
	ended   chan error        // receives nil at the end of the stored events, or the relay's refusal
	stored  int               // how many more stored events may arrive, or -1 after their end
}

// A keyring maps a Nostr author (public key) to the keys of its secret.
type keyring map[string]*keys

func newConn(url string, socket *socket, l limits, c clock) *conn {
	cn := &conn{
		socket: socket, limits: l, clock: c, slots: make(chan struct{}, l.queries),
		subscriptions: map[string]*subscription{}, pendingOKs: map[string]chan error{},
		auth: authState{url: url, turn: make(chan struct{}, 1)},
	}
	cn.ctx, cn.fail = context.WithCancelCause(context.Background())
	cn.recordTraffic()
	return cn
}

func (c *conn) recordTraffic() { c.heardAt.Store(new(time.Now())) }

// silence returns for how long the relay has sent nothing.
func (c *conn) silence() time.Duration { return time.Since(*c.heardAt.Load()) }

// receive reads and handles the relay's messages until the connection fails or the relay floods it.
func (c *conn) receive() error {
	defer c.socket.close()
	flood := rate.NewLimiter(rate.Every(floodInterval), floodBurst)
	for {
		data, err := c.socket.read(c.ctx)
		switch {
		case errors.Is(err, errTooBig):
			return errFlood
		case err != nil:
			return errLost
		case c.handle(data):
		case flood.Tokens() < 1:
			return errFlood
		default:
			flood.ReserveN(time.Now(), 1+len(data)/(16<<10))
		}
	}
}

// handle dispatches a relay message to the request or subscription that it belongs to, and reports whether the
// message was solicited.
func (c *conn) handle(data []byte) bool {
	c.recordTraffic()
	rest, content := nip01.CutContent(data)
	m := nip01.Decode(rest)
	c.mu.Lock()
	defer c.mu.Unlock()
	kind, id := m.Text(0), m.Text(1)
	sub, verdict := c.subscriptions[id], c.pendingOKs[id]
	switch {
	case kind == "OK" && verdict != nil:
		delete(c.pendingOKs, id)
		var taken bool
		m.Get(2, &taken)
		if taken || strings.HasPrefix(m.Text(3), "duplicate:") {
			verdict <- nil
		} else {
			verdict <- errorFromReason(m.Text(3))
		}
		return true
	case kind == "AUTH":
		c.auth.challenge.Store(new(m.Text(1)))
	case kind == "NOTICE":
		c.handleNotice(m.Text(1))
	case sub == nil:
	case kind == "EVENT":
		return c.handleEvent(sub, m, content)
	case kind == "EOSE" && sub.stored >= 0:
		sub.stored = -1
		sub.ended <- nil
		return true
	case kind == "CLOSED" && sub.stored >= 0:
		delete(c.subscriptions, id)
		sub.ended <- errorFromReason(m.Text(2))
		return true
	case kind == "CLOSED":
		c.fail(errorFromReason(m.Text(2)))
	}
	return false
}

func (c *conn) handleEvent(sub *subscription, m nip01.Message, content string) bool {
	var e nip01.Event
	if !m.Get(2, &e) || !sub.filter.Matches(&e) {
		return false
	}
	e.Content = cmp.Or(e.Content, content)
	author := sub.keys[e.Author]
	if author == nil { // the random author of a query or ping
		return false
	}
	n := author.open(&e)
	if n == nil {
		return false
	}
	if sub.stored == 0 {
		c.fail(errFlood)
		return false
	}
	n.foreign = n.foreign || e.Expired(c.clock.now())
	c.matchEcho(&e)
	sub.onEvent(n)
	if sub.stored < 0 {
		return false
	}
	sub.stored--
	c.progress.Add(1)
	return true
}
