package pipe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall/js"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// maxUnread bounds the received bytes that wait for a read. A browser cannot slow down their sender, but the
	// multiplexer's windows do.
	maxUnread = 64 << 20
	// Writes block while the browser has more than maxUnsent bytes to send. That is polled, because no event tells.
	maxUnsent     = 1 << 20
	drainInterval = 5 * time.Millisecond
	// maxMessage holds one Noise message with its length.
	maxMessage = 1<<16 + 2
)

var errClosed = errors.New("the WebSocket was closed before it opened")

// socket copies between the browser's WebSocket and one end of a net.Pipe, which supplies the deadlines.
type socket struct {
	value   js.Value
	end     net.Conn
	opened  chan struct{}
	arrived chan struct{} // signals that unread has grown
	ctx     context.Context
	cancel  context.CancelFunc

	mu          sync.Mutex
	unread      net.Buffers
	unreadBytes int
}

// dialSocket opens a WebSocket. The browser resolves the name, and checks the certificate.
func dialSocket(ctx context.Context, url string) (net.Conn, error) {
	value, err := newWebSocket(url)
	if err != nil {
		return nil, err
	}
	near, far := net.Pipe()
	s := &socket{value: value, end: far, opened: make(chan struct{}), arrived: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.subscribe()
	select {
	case <-s.opened:
		go s.receiveLoop()
		go s.sendLoop()
		return near, nil
	case <-s.ctx.Done():
		return nil, errClosed
	case <-ctx.Done():
		s.cancel()
		return nil, ctx.Err()
	}
}

// newWebSocket calls the constructor, which throws for a URL that is malformed or forbidden.
func newWebSocket(url string) (value js.Value, err error) {
	defer func() {
		if thrown := recover(); thrown != nil {
			err = fmt.Errorf("open a WebSocket: %v", thrown)
		}
	}()
	value = js.Global().Get("WebSocket").New(url)
	value.Set("binaryType", "arraybuffer")
	return value, nil
}

// subscribe handles the WebSocket's events until the context ends, and then closes everything.
func (s *socket) subscribe() {
	handler := js.FuncOf(func(_ js.Value, args []js.Value) any {
		s.handleEvent(args[0])
		return nil
	})
	s.setHandler(handler.Value)
	context.AfterFunc(s.ctx, func() {
		s.setHandler(js.Null())
		handler.Release()
		s.value.Call("close")
		_ = s.end.Close()
	})
}

func (s *socket) setHandler(handler js.Value) {
	for _, name := range []string{"onopen", "onmessage", "onerror", "onclose"} {
		s.value.Set(name, handler)
	}
}

func (s *socket) handleEvent(event js.Value) {
	switch event.Get("type").String() {
	case "open":
		close(s.opened)
	case "message":
		s.enqueue(event.Get("data"))
	default:
		s.cancel()
	}
}

// enqueue stores a message for receiveLoop. Text, or too much, ends the socket.
func (s *socket) enqueue(data js.Value) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if data.Type() != js.TypeObject || s.unreadBytes+data.Get("byteLength").Int() > maxUnread {
		s.cancel()
		return
	}
	view := js.Global().Get("Uint8Array").New(data)
	message := make([]byte, view.Length())
	js.CopyBytesToGo(message, view)
	s.unread = append(s.unread, message)
	s.unreadBytes += len(message)
	timing.Wake(s.arrived)
}

func (s *socket) takeUnread() net.Buffers {
	s.mu.Lock()
	defer s.mu.Unlock()
	unread := s.unread
	s.unread, s.unreadBytes = nil, 0
	return unread
}

func (s *socket) receiveLoop() {
	defer s.cancel()
	for {
		select {
		case <-s.arrived:
		case <-s.ctx.Done():
			return
		}
		unread := s.takeUnread()
		if _, err := unread.WriteTo(s.end); err != nil {
			return
		}
	}
}

func (s *socket) sendLoop() {
	defer s.cancel()
	message := make([]byte, maxMessage)
	view := js.Global().Get("Uint8Array").New(maxMessage) // send copies it
	for {
		n, err := s.end.Read(message)
		if err != nil || !s.awaitRoom() {
			return
		}
		js.CopyBytesToJS(view, message[:n])
		s.value.Call("send", view.Call("subarray", 0, n))
	}
}

// awaitRoom blocks while the browser's send buffer is full, and reports whether the socket is still open.
func (s *socket) awaitRoom() bool {
	for s.value.Get("bufferedAmount").Int() > maxUnsent {
		if !timing.Sleep(s.ctx, drainInterval) {
			return false
		}
	}
	return s.value.Get("readyState").Equal(s.value.Get("OPEN"))
}
