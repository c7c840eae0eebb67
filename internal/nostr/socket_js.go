package nostr

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"syscall/js"

	"github.com/demes-chat/demes/internal/platform/webclient"
)

// maxUnread bounds the bytes of messages that wait for read. A browser cannot slow down their sender.
const maxUnread = 32 << 20

var (
	// errTooBig is returned for a message above maxMessage, or more than maxUnread.
	errTooBig = errors.New("the relay has sent too much")
	errClosed = errors.New("the WebSocket is closed")
)

// socket is the browser's WebSocket. Unlike that of coder/websocket, its close uses a code that browsers allow, and
// never waits for the peer: a browser holds back later handshakes with a host behind one that is not closed.
type socket struct {
	value   js.Value
	handler js.Func
	opened  chan struct{}
	arrived chan struct{}   // signals that unread has grown
	ctx     context.Context // ends with the socket
	end     context.CancelCauseFunc
	release sync.Once

	mu          sync.Mutex
	unread      [][]byte
	unreadBytes int
}

// eventHandlers are the properties of a WebSocket that handle its events.
var eventHandlers = []string{"onopen", "onmessage", "onerror", "onclose"}

// dialSocket opens a WebSocket. A browser hides the response to the handshake, so that has no headers.
func dialSocket(ctx context.Context, url string, _ *webclient.Client) (*socket, *http.Response, error) {
	s := &socket{opened: make(chan struct{}), arrived: make(chan struct{}, 1)}
	err := catch(func() { s.value = js.Global().Get("WebSocket").New(url) })
	if err != nil {
		return nil, nil, err
	}
	s.ctx, s.end = context.WithCancelCause(context.Background())
	s.handler = js.FuncOf(func(_ js.Value, args []js.Value) any {
		s.handleEvent(args[0])
		return nil
	})
	for _, name := range eventHandlers {
		s.value.Set(name, s.handler)
	}
	select {
	case <-s.opened:
		return s, &http.Response{StatusCode: http.StatusSwitchingProtocols}, nil
	case <-s.ctx.Done():
		err = context.Cause(s.ctx)
	case <-ctx.Done():
		err = ctx.Err()
	}
	s.close()
	return nil, nil, err
}

func (s *socket) handleEvent(event js.Value) {
	switch event.Get("type").String() {
	case "open":
		close(s.opened)
	case "message":
		if data := event.Get("data"); data.Type() == js.TypeString { // the protocol has only text
			s.enqueue([]byte(data.String()))
		}
	default:
		s.end(errClosed)
	}
}

func (s *socket) enqueue(message []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(message) > maxMessage || s.unreadBytes+len(message) > maxUnread {
		s.end(errTooBig)
		return
	}
	s.unread = append(s.unread, message)
	s.unreadBytes += len(message)
	select {
	case s.arrived <- struct{}{}:
	default:
	}
}

func (s *socket) dequeue() (message []byte, exists bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.unread) == 0 {
		return nil, false
	}
	message, s.unread[0], s.unread = s.unread[0], nil, s.unread[1:]
	s.unreadBytes -= len(message)
	return message, true
}

// read returns the next message, also one that has arrived before the socket ended.
func (s *socket) read(ctx context.Context) ([]byte, error) {
	for ctx.Err() == nil {
		message, exists := s.dequeue()
		if exists {
			return message, nil
		}
		if s.ctx.Err() != nil {
			return nil, context.Cause(s.ctx)
		}
		select {
		case <-s.arrived:
		case <-s.ctx.Done():
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// write passes a message to the browser, which buffers it.
func (s *socket) write(_ context.Context, data []byte) error {
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}
	return catch(func() { s.value.Call("send", string(data)) })
}

// ping fails: a page cannot send one.
func (*socket) ping(context.Context) error { return errors.ErrUnsupported }

func (s *socket) close() {
	s.end(errClosed)
	s.release.Do(func() {
		for _, name := range eventHandlers {
			s.value.Set(name, js.Null())
		}
		s.handler.Release()
		s.value.Call("close")
	})
}

// catch returns the exception that a call to JavaScript throws.
func catch(call func()) (err error) {
	defer func() {
		switch thrown := recover().(type) {
		case nil:
		case js.Error:
			err = fmt.Errorf("WebSocket: %w", thrown)
		default:
			panic(thrown)
		}
	}()
	call()
	return nil
}
