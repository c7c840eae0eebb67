package modeltest

import (
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
)

// lid suspends a node for days. Virtual time cannot stop the timers of one node, so its loops are parked where they
// call the test: in the clock and the transport. The rounds call neither, and idle on.
type lid struct {
	closed  atomic.Pointer[suspension] // nil: it is open
	sleptMs atomic.Int64
}

type suspension struct {
	since time.Time
	over  chan struct{}
}

func (l *lid) close() { l.closed.Store(&suspension{time.Now(), make(chan struct{})}) }

func (l *lid) open() {
	if s := l.closed.Load(); s != nil {
		l.sleptMs.Add(time.Since(s.since).Milliseconds())
		l.closed.Store(nil)
		close(s.over)
	}
}

// wait blocks while the lid is closed. The caller must hold no mutex: waiting for one stops virtual time.
func (l *lid) wait() {
	if s := l.closed.Load(); s != nil {
		<-s.over
	}
}

// clock returns the clock of a new process. It stands still while the lid is closed, and then only its wall time jumps.
func (l *lid) clock(running func() demes.Now) func() demes.Now {
	l.sleptMs.Store(0)
	return func() demes.Now {
		if l.closed.Load() != nil && isCalledByChatLoop() {
			l.wait()
		}
		now := running()
		now.Mono -= l.sleptMs.Load()
		if s := l.closed.Load(); s != nil {
			stopped := time.Since(s.since).Milliseconds()
			now.Mono, now.Wall = now.Mono-stopped, now.Wall-stopped
		}
		return now
	}
}

// isCalledByChatLoop reports whether a chat's goroutine reads the clock between two turns, where it holds no mutex.
func isCalledByChatLoop() bool {
	var stack [6]uintptr
	frames := runtime.CallersFrames(stack[:runtime.Callers(2, stack[:])])
	for {
		frame, more := frames.Next()
		if !more || !strings.Contains(frame.Function, "/modeltest.") {
			return strings.HasSuffix(frame.Function, "(*Runner).nextWakeup")
		}
	}
}
