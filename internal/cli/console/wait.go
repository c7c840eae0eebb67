package console

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// counted counts the bytes that were read.
type counted struct {
	io.Reader
	done atomic.Int64
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.done.Add(int64(n))
	return n, err
}

// ProgressThenWait is like Progress, for an upload whose answer takes a while: after the last byte, a terminal shows
// what is going on, with the seconds so far. The caller must call stop.
func (c *Console) ProgressThenWait(from io.Reader, total int64, what string) (_ io.Reader, stop func()) {
	if !IsTerminal(c.Stderr) {
		return from, func() {}
	}
	sent := &counted{Reader: c.Progress(from, 0, total)}
	stopped := make(chan struct{})
	var display sync.WaitGroup
	display.Go(func() { c.showWait(what, func() bool { return sent.done.Load() >= total }, stopped) })
	return sent, func() {
		close(stopped)
		display.Wait()
	}
}

// showWait counts the seconds during which isWaiting holds, until stopped is closed.
func (c *Console) showWait(what string, isWaiting func() bool, stopped <-chan struct{}) {
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	seconds := 0
	for {
		select {
		case <-stopped:
			if seconds > 1 {
				_, _ = fmt.Fprintln(c.Stderr)
			}
			return
		case <-ticks.C:
		}
		if isWaiting() {
			seconds++
		}
		if seconds > 1 {
			_, _ = fmt.Fprintf(c.Stderr, "\r%s: %d s ", what, seconds)
		}
	}
}
