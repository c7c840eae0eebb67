package store

import (
	"errors"
	"time"
)

// maxReaders bounds the read connections. Each costs about 1 MiB; two let a long catch-up run concurrently with
// the user's scrolling.
const maxReaders = 2

// pool is a bounded pool of read connections.
type pool struct {
	source source
	tokens chan struct{} // semaphore: one token for each connection that may be acquired

	mu     mutex // guards what follows
	idle   []*conn
	closed bool
}

func newPool(s source) *pool {
	p := &pool{source: s, mu: newMutex(), tokens: make(chan struct{}, maxReaders)}
	for range maxReaders {
		p.tokens <- struct{}{}
	}
	return p
}

// acquire returns a read connection, blocking while all are in use. It opens a new one only if none is idle.
func (p *pool) acquire() (*conn, error) {
	<-p.tokens
	c, err := p.popOrOpen()
	if err != nil {
		p.tokens <- struct{}{}
	}
	return c, err
}

// popOrOpen returns an idle connection or opens a new one. The caller must hold a slot of the pool's semaphore.
func (p *pool) popOrOpen() (*conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errClosed()
	}
	if n := len(p.idle); n > 0 {
		c := p.idle[n-1]
		p.idle = p.idle[:n-1]
		return c, nil
	}
	return p.source.openReader()
}

// release returns an acquired connection to the pool.
func (p *pool) release(c *conn) {
	p.mu.Lock()
	p.idle = append(p.idle, c)
	p.mu.Unlock()
	p.tokens <- struct{}{}
}

// pause waits until no connection is in use, or for the timeout. It holds the free ones back until resume is called.
func (p *pool) pause(timeout time.Duration) (resume func()) {
	held := 0
	resume = func() {
		for range held {
			p.tokens <- struct{}{}
		}
	}
	expired := time.After(timeout)
	for ; held < maxReaders; held++ {
		select {
		case <-p.tokens:
		case <-expired:
			return resume
		}
	}
	return resume
}

// close waits until all connections are released, and closes them.
func (p *pool) close() (err error) {
	for range maxReaders {
		<-p.tokens
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, c := range p.idle {
		err = errors.Join(err, c.close())
	}
	p.idle = nil
	for range maxReaders {
		p.tokens <- struct{}{} // later callers get errClosed instead of blocking
	}
	return err
}
