package api

import (
	"context"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
)

// stream is a live socket on a pipe in memory, which works in a bubble. What is read from it is
// compared with openapi.json.
type stream struct {
	t      *testing.T
	server *Server
	conn   *websocket.Conn
}

func followPipe(t *testing.T, s *Server, query string) stream {
	t.Helper()
	near, far := net.Pipe()
	listener := make(pipeListener, 1)
	listener <- far
	close(listener)
	go func() { _ = http.Serve(listener, s) }() // ends at the second Accept
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return near, nil }}
	conn, _, err := dial(t, testHost, query, &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: transport}, Subprotocols: []string{liveProtocol, tokenProtocol()},
	})
	if err != nil {
		t.Fatalf("follow %s: %v", query, err)
	}
	synctest.Wait() // the server subscribes after it has accepted the socket
	return stream{t, s, conn}
}

func (s stream) next() demes.LiveEvent {
	s.t.Helper()
	event, frame := nextFrame(s.t, s.conn)
	checkEvent(s.t, s.server, frame)
	return event
}

// drain reads all further events, until the test ends.
func (s stream) drain() {
	var reader sync.WaitGroup
	s.t.Cleanup(reader.Wait)
	reader.Go(func() {
		for {
			_, frame, err := s.conn.Read(s.t.Context())
			if err != nil {
				if s.t.Context().Err() == nil {
					s.t.Errorf("the live socket ended early: %v", err)
				}
				return
			}
			checkEvent(s.t, s.server, frame)
		}
	})
}

// pipeListener accepts the connections that were put into it.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (pipeListener) Close() error   { return nil }
func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
