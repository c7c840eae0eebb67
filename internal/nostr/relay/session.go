package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	maxSubscriptions = 20
	// maxBacklog is how many new notes may wait for a reader. One that falls further behind is disconnected, and
	// fetches them by a query.
	maxBacklog = 1024
	// writeTimeout lets the largest note pass a line of 20 kbit/s.
	writeTimeout = 30 * time.Second
)

const errRateLimited = refusal("rate-limited: this mailbox is busy")

// A session is one client's connection. Only its own goroutine writes to the socket, so a slow reader blocks nobody
// else. It reads one note at a time from the store, so a backlog takes little memory.
type session struct {
	relay      *Relay
	path, chat string
	ctx        context.Context
	cancel     context.CancelFunc
	socket     *websocket.Conn
	backlog    chan delivery

	mu            sync.Mutex // the session's goroutine, which alone changes the map, reads without it
	subscriptions map[string]*subscription
}

type subscription struct {
	id      string
	filters []filter
}

// A delivery is a stored note that is due for a subscription.
type delivery struct {
	to  *subscription
	row int64
}

func newSession(r *Relay, path, chat string) *session {
	s := &session{relay: r, path: path, chat: chat, backlog: make(chan delivery, maxBacklog), subscriptions: map[string]*subscription{}}
	s.ctx, s.cancel = context.WithCancel(r.ctx)
	return s
}

// run serves the socket until either side ends it.
func (s *session) run(socket *websocket.Conn) {
	var reading sync.WaitGroup
	defer reading.Wait()
	defer socket.CloseNow()
	s.socket = socket
	messages := make(chan []byte)
	reading.Go(func() { s.readLoop(messages) })
	for {
		select {
		case <-s.ctx.Done():
			return
		case data := <-messages:
			s.handle(data)
		case d := <-s.backlog:
			s.deliver(d)
		}
	}
}

func (s *session) readLoop(messages chan<- []byte) {
	defer s.cancel()
	s.socket.SetReadLimit(maxMessage)
	for {
		_, data, err := s.socket.Read(s.ctx)
		if err != nil {
			return
		}
		select {
		case messages <- data:
		case <-s.ctx.Done():
		}
	}
}

func (s *session) handle(data []byte) {
	pool, ok := s.relay.cfg.Grant(s.path)
	if !ok {
		s.cancel()
		return
	}
	r, err := parseRequest(data)
	switch r.verb {
	case "EVENT":
		if err == nil {
			err = s.publish(pool, &r.event)
		}
		s.send("OK", r.id, err == nil || errors.Is(err, errDuplicate), s.reason(err))
	case "REQ":
		if err == nil {
			err = s.subscribe(pool, &subscription{r.id, r.filters})
		}
		if err != nil {
			s.unsubscribe(r.id)
			s.send("CLOSED", r.id, s.reason(err))
		}
	case "READ":
		if err == nil {
			err = s.relay.recordRead(pool, r.report, time.Now().Unix())
		}
		if err != nil {
			s.send("NOTICE", s.reason(err))
		}
	case "CLOSE":
		s.unsubscribe(r.id)
	default:
		s.send("NOTICE", s.reason(err))
	}
}

// reason returns what the client is told of an error. It logs those that are no refusal.
func (s *session) reason(err error) string {
	if err == nil {
		return ""
	}
	if why, is := errors.AsType[refusal](err); is {
		return string(why)
	}
	s.relay.cfg.Log.Warn("the mailbox's database has failed", "err", err)
	return "error: the server cannot use its disk"
}

// publish persists a note, and then queues it for its subscribers.
func (s *session) publish(pool Pool, e *nip01.Event) error {
	r := s.relay
	if !r.ratesOf(pool).notes.Allow() {
		return errRateLimited
	}
	if r.cfg.HasRoom != nil && !r.cfg.HasRoom() {
		return errDiskFull
	}
	n, err := verifyNote(e, time.Now().Unix())
	if err != nil {
		return err
	}
	if r.cfg.OnNote != nil && r.cfg.OnNote(s.ctx, s.chat, e) != nil {
		return refusal("error: the chat is not running")
	}
	n.row, err = r.store.add(pool, n)
	if err != nil {
		return err
	}
	r.broadcast(s.chat, n.header)
	if err := r.makeRoom(pool); err != nil {
		r.cfg.Log.Warn("read notes were not dropped", "err", err)
	}
	return nil
}

// subscribe sends the stored notes that match. New ones wait in the backlog until the EOSE.
func (s *session) subscribe(pool Pool, sub *subscription) error {
	if !s.relay.ratesOf(pool).queries.Allow() {
		return errRateLimited
	}
	if s.subscriptions[sub.id] == nil && len(s.subscriptions) >= maxSubscriptions {
		return refusal(fmt.Sprintf("blocked: a connection has at most %d subscriptions", maxSubscriptions))
	}
	s.mu.Lock()
	s.subscriptions[sub.id] = sub
	earlier := len(s.backlog)
	s.mu.Unlock()
	// After the EOSE, a client closes the subscription that this one replaces. So what is due for that goes first.
	for range earlier {
		s.deliver(<-s.backlog)
	}
	found, err := s.relay.store.find(s.chat, sub.filters, time.Now().Unix())
	if err != nil {
		return err
	}
	for _, h := range found {
		s.deliver(delivery{sub, h.row})
	}
	s.send("EOSE", sub.id)
	return nil
}

func (s *session) unsubscribe(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.subscriptions, id)
}

// offer queues a new note for the subscriptions that match. It may be called from any goroutine.
func (s *session) offer(h header) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sub := range s.subscriptions {
		if !slices.ContainsFunc(sub.filters, func(f filter) bool { return f.matches(h) }) {
			continue
		}
		select {
		case s.backlog <- delivery{sub, h.row}:
		default:
			s.cancel()
		}
	}
}

// deliver sends a note, unless it has expired or its subscription is closed.
func (s *session) deliver(d delivery) {
	if s.ctx.Err() != nil || s.subscriptions[d.to.id] != d.to {
		return
	}
	body, err := s.relay.store.body(d.row)
	if err != nil { // the client must not take an EOSE for the end
		s.send("NOTICE", s.reason(err))
		s.cancel()
	}
	if body != nil {
		start := nip01.Encode("EVENT", d.to.id)
		s.write(slices.Concat(start[:len(start)-1], []byte(","), body, []byte("]")))
	}
}

func (s *session) send(message ...any) { s.write(nip01.Encode(message...)) }

func (s *session) write(data []byte) {
	ctx, cancel := context.WithTimeout(s.ctx, writeTimeout)
	defer cancel()
	if ctx.Err() != nil || s.socket.Write(ctx, websocket.MessageText, data) != nil {
		s.cancel()
	}
}
