package api

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/api/site"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/view/live"
)

const (
	liveProtocol = "demes.v1"

	pingInterval = 15 * time.Second
	pongTimeout  = 10 * time.Second
	writeTimeout = 10 * time.Second
	closeTimeout = time.Second
	maxLiveInput = 4 << 10 // clients send nothing on this socket
)

// serveLive sends live events over a WebSocket until the client goes, reads too
// slowly, or the server closes.
func (s *Server) serveLive(w http.ResponseWriter, r *http.Request) {
	since, refusal := liveRequest(r)
	if refusal != nil {
		if refusal.Status == http.StatusUpgradeRequired {
			w.Header().Set("Connection", "Upgrade")
			w.Header().Set("Upgrade", "websocket")
		}
		problem.Write(w, refusal)
		return
	}
	n := s.node.Load()
	if n == nil {
		problem.Write(w, problem.Locked())
		return
	}
	if !s.sockets.acquire() {
		problem.Write(w, problem.New(http.StatusTooManyRequests, demes.CodeTooMany, "Too many pages or tools follow this node", "Close some of these pages or tools."))
		return
	}
	defer s.sockets.release()
	cork := &cork{}
	conn, err := websocket.Accept(corked{w, cork}, r, &websocket.AcceptOptions{Subprotocols: []string{liveProtocol}})
	if err != nil {
		s.cfg.Log.Debug("a live socket was not accepted", "error", err)
		return
	}
	to := listener{sink: socket{conn, cork}, grant: signin.GrantOf(r.Context()), prepare: eventFormat(r.URL.Query())}
	if site.FromBrowser(r) {
		shows, leave := s.pages.enter()
		defer leave()
		to.shows = shows
	}
	// The request's context means nothing once the connection is taken over.
	gone, leave := context.WithCancel(context.Background())
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		defer leave()
		awaitDisconnect(conn, cork)
	}()
	s.feed(gone, n, to, r.URL.Query(), since)
	_ = conn.CloseNow()
	<-heard
}

// awaitDisconnect reads from the socket until the client disconnects, which also answers its pings. Clients must
// not send anything, so any message closes the socket. (Conn.CloseRead does the same and then waits 15 seconds for
// itself.)
func awaitDisconnect(conn *websocket.Conn, cork *cork) {
	conn.SetReadLimit(maxLiveInput)
	if _, _, err := conn.Reader(context.Background()); err == nil {
		socket{conn, cork}.close(websocket.StatusPolicyViolation, "clients must not send anything")
	}
}

// liveRequest validates a request for live events before the WebSocket upgrade, and returns the sequence number to
// resume after.
func liveRequest(r *http.Request) (since uint64, refusal *problem.Problem) {
	since, refusal = resumePoint(r.URL.Query())
	if refusal != nil {
		return 0, refusal
	}
	if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") || r.Header.Get("Sec-WebSocket-Key") == "" {
		return 0, problem.New(http.StatusUpgradeRequired, problem.CodeUpgrade, "Live events come over a WebSocket", "Connect with a WebSocket client.")
	}
	if offered := signin.Subprotocols(r); len(offered) > 0 && !slices.Contains(offered, liveProtocol) {
		return 0, problem.BadField("header.Sec-WebSocket-Protocol", "must offer "+liveProtocol)
	}
	return since, nil
}

// resumePoint validates the query of a request for live events, and returns the sequence number to resume after.
func resumePoint(query url.Values) (since uint64, refusal *problem.Problem) {
	since = live.FromNow
	if text := query.Get("since"); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return 0, problem.BadField("query.since", "must be a sequence number")
		}
		since = n
	}
	if len(query.Get("run")) > 128 {
		return 0, problem.BadField("query.run", "is longer than 128 characters")
	}
	for _, flag := range []string{"brief", "skim"} {
		if !slices.Contains([]string{"", "true", "false"}, query.Get(flag)) {
			return 0, problem.BadField("query."+flag, "must be true or false")
		}
	}
	return since, nil
}

// eventFormat returns the function that prepares the events of one connection, in the form that its query asks for.
func eventFormat(query url.Values) func(demes.LiveEvent) any {
	if query.Get("brief") == "true" {
		return sentViews{}.abbreviate
	}
	return func(event demes.LiveEvent) any { return shownEvent(event) }
}

// sink carries live events to one client.
type sink interface {
	// write sends an event. If more is set, another one follows at once, and the two may share a write.
	write(event any, more bool) error
	// writeLast sends an event, and does not wait long for a client that is not reading.
	writeLast(event any)
	// ping returns an error if the client is gone.
	ping(ctx context.Context) error
	// close tells the client why no more events follow.
	close(status websocket.StatusCode, reason string)
}

// listener is a client that receives live events.
type listener struct {
	sink
	grant *signin.Grant
	shows <-chan ShowEvent // nil: it is no page
	// prepare converts an event to what this client receives.
	prepare func(demes.LiveEvent) any
}

// feed writes events until there are no more, or the browser is signed out. Pings
// find a client that is gone.
func (s *Server) feed(gone context.Context, n *node.Node, to listener, query url.Values, since uint64) {
	ctx, cancel := context.WithCancel(gone)
	defer cancel()
	subscribe := n.Live
	if query.Get("skim") == "true" {
		subscribe = n.Skim
	}
	events, missed := subscribe(ctx, query.Get("run"), since)
	ping := time.NewTicker(pingInterval)
	defer ping.Stop()
	var at EventPlace          // of the last event
	var shows <-chan ShowEvent // nil until the stream has been opened
	for {
		select {
		case event, open := <-events:
			if !open {
				to.close(websocket.StatusTryAgainLater, "too slow; resume with since")
				return
			}
			if !to.grant.Holds() {
				continue // select takes any case that is ready
			}
			if missed {
				event, missed = asReset(event), false
			}
			at, shows = EventPlace{event.Seq, event.Run}, to.shows
			if to.write(to.prepare(event), len(events) > 0) != nil {
				return
			}
		case show := <-shows:
			show.EventPlace = at
			if to.write(show, false) != nil {
				return
			}
		case <-ping.C:
			if to.ping(ctx) != nil {
				return
			}
		case <-gone.Done():
			return
		case <-to.grant.Ended():
			to.close(websocket.StatusPolicyViolation, "signed out")
			return
		case <-s.sockets.end.Done():
			if shows != nil {
				to.writeLast(QuitEvent{at, eventQuit})
			}
			to.close(websocket.StatusGoingAway, "the node is stopping")
			return
		}
	}
}

// socket is the sink of a WebSocket.
type socket struct {
	conn *websocket.Conn
	cork *cork // limits how long a write takes
}

func (s socket) write(event any, more bool) error {
	text, err := encodeEvent(event)
	if err != nil {
		return err
	}
	s.cork.hold(more)
	defer s.cork.hold(false) // pings and their answers never wait
	return s.conn.Write(context.Background(), websocket.MessageText, text)
}

func (s socket) writeLast(event any) {
	limit := time.AfterFunc(closeTimeout, func() { _ = s.cork.conn.Close() })
	defer limit.Stop()
	_ = s.write(event, false)
}

func (s socket) ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pongTimeout)
	defer cancel()
	return s.conn.Ping(ctx)
}

// close closes the WebSocket, and waits only briefly for the client's response.
func (s socket) close(status websocket.StatusCode, reason string) {
	limit := time.AfterFunc(closeTimeout, func() { _ = s.cork.conn.Close() }) // CloseNow would wait for Close
	defer limit.Stop()
	_ = s.conn.Close(status, reason)
}

// asReset makes the greeting tell the client that it missed something and must
// fetch anew what it shows.
func asReset(event demes.LiveEvent) demes.LiveEvent {
	return demes.LiveEvent{Seq: event.Seq, Run: event.Run, Type: EventReset}
}

// encodeEvent returns an event as one line of JSON.
func encodeEvent(event any) ([]byte, error) {
	var frame bytes.Buffer
	encoder := json.NewEncoder(route.Spell(&frame))
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(event); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(frame.Bytes(), []byte("\n")), nil
}

// shownEvent prepares an event for clients: it replaces nil lists with empty ones and parses the text of its
// messages.
func shownEvent(event demes.LiveEvent) demes.LiveEvent {
	if event.Message != nil {
		message := route.WholeMessage(*event.Message)
		event.Message = &message
	}
	event.Messages = route.WholeMessages(event.Messages)
	switch detail := event.Detail.(type) {
	case demes.ChatView:
		event.Detail = route.WholeChat(detail)
	case *demes.ChatView:
		if detail != nil {
			event.Detail = route.WholeChat(*detail)
		}
	case demes.JoinView:
		detail.Tried = route.List(detail.Tried)
		event.Detail = detail
	}
	return event
}
