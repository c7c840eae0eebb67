package p2p

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/pipe"
)

// A browser has a pipe to each server of its chats, and circuits through those to the other members
// (spec/wire.md#pipes). Nobody searches for it, or tries to reach it directly.

// hasBrowser reports whether this node or the peer is a browser.
func (p *pair) hasBrowser() bool { return p.t.isBrowser || p.isBrowser.Load() }

// isServer reports whether the peer advertises an address for browsers.
func (p *pair) isServer() bool {
	return slices.ContainsFunc(p.dialer.advertisedAddresses(), address.IsPipe)
}

// withBrowser adapts a dial policy to a pair with a browser. Its circuit stays, and a sleeping node waits to be dialled.
func (c dialPolicy) withBrowser() dialPolicy {
	c.keepRelayed, c.initiateDirect = true, false
	c.noDial = c.noDial || c.slow
	return c
}

// reportReached tells the Handler of a successful dial. A link with a browser does not count.
func (p *pair) reportReached() {
	if !p.hasBrowser() {
		p.t.handler.Reached(p.device)
	}
}

// SetPaused closes all links and refuses new ones, or dials the peers again. When a pause returns, the Handler knows of
// the closed links.
func (t *Transport) SetPaused(paused bool) {
	wasPaused := t.isPaused.Swap(paused)
	switch {
	case paused == wasPaused:
	case paused:
		t.closeLinks("this node pauses")
	default:
		t.redialDisconnected()
	}
}

func (t *Transport) closeLinks(reason string) {
	for _, p := range t.allPairs() {
		p.mu.Lock()
		links := slices.Clone(p.links)
		p.mu.Unlock()
		for _, l := range links {
			l.close(reason)
		}
		p.selectActive()
	}
}

// A pipe may be silent for 1.2 s after the browser's network may have changed. That is counted in ticks, so a stall
// of this node's one thread, during which it reads nothing, costs only one.
const (
	pipeCheckTick  = 200 * time.Millisecond
	maxSilentTicks = 6
)

// checkPipes closes each pipe whose server does not reply, and so its circuits. A browser gets no error from a
// WebSocket that a change of network has cut, and heartbeats would take silenceTimeout.
func (t *Transport) checkPipes() {
	for _, p := range t.allPairs() {
		for _, l := range p.readyLinks() {
			if !l.relayed && !l.replies() {
				l.close("no reply after a change of network")
			}
		}
	}
	t.redialDisconnected()
}

// replies reports whether the server reacts to a new stream. Every release greets one, or resets it. The wait lasts
// while other data arrives, because on a slow link the reply queues behind that.
func (l *link) replies() bool {
	addr := l.conn.RemoteMultiaddr()
	pipes, isPipe := l.pair.t.swarm.TransportForDialing(addr).(*pipe.Transport)
	if !isPipe {
		return true
	}
	ctx, cancel := context.WithCancel(l.pair.t.ctx)
	defer cancel()
	replied := make(chan bool, 1)
	l.pair.t.spawn(func() { replied <- l.awaitReply(ctx) })
	ticker := time.NewTicker(pipeCheckTick)
	defer ticker.Stop()
	for silent, received := 0, pipes.Received(addr); silent < maxSilentTicks; {
		select {
		case hasReplied := <-replied:
			return hasReplied
		case <-ticker.C:
			silent++
		}
		if now := pipes.Received(addr); now != received {
			silent, received = 0, now
		}
	}
	return false
}

// awaitReply opens a stream, and reports whether the peer has reacted to it before the context ends.
func (l *link) awaitReply(ctx context.Context) bool {
	stream, err := l.conn.NewStream(ctx)
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { _ = stream.Reset() })
	_, _ = stream.Read(make([]byte, 1))
	return ctx.Err() == nil
}
