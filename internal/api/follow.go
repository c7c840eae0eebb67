package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes/internal/api/problem"
)

// Follow passes the live events to a page in the same process, which has no socket. r is the request that would
// open the socket, with the token in its Authorization header. Follow returns when the request's context ends, the
// page falls behind, or the server closes.
func (s *Server) Follow(r *http.Request, emit func(event []byte)) error {
	grant := s.sessions.Caller(r)
	if grant == nil {
		return problem.Unauthorized()
	}
	since, refusal := resumePoint(r.URL.Query())
	if refusal != nil {
		return refusal
	}
	n := s.node.Load()
	if n == nil {
		return problem.Locked()
	}
	if !s.sockets.acquire() {
		return errors.New("follow live events: too many listeners, or the server is closed")
	}
	defer s.sockets.release()
	shows, leave := s.pages.enter()
	defer leave()
	to := listener{sink: callback(emit), grant: grant, shows: shows, prepare: eventFormat(r.URL.Query())}
	s.feed(r.Context(), n, to, r.URL.Query(), since)
	return nil
}

// callback is a sink that passes each event to a function, as JSON.
type callback func(event []byte)

func (c callback) write(event any, _ bool) error {
	text, err := encodeEvent(event)
	if err != nil {
		return fmt.Errorf("encode live event: %w", err)
	}
	c(text)
	return nil
}

func (c callback) writeLast(event any)              { _ = c.write(event, false) }
func (callback) ping(context.Context) error         { return nil }
func (callback) close(websocket.StatusCode, string) {}
