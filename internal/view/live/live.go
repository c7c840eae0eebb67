// Package live broadcasts live events (UI updates) to listeners, and buffers the latest ones, so that a UI that
// reloads or reconnects misses nothing.
package live

import (
	"context"
	"crypto/rand"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
)

const (
	// maxBufferedEvents is how many events a listener may be behind and still resume: at a busy 100 events a second
	// that is 50 seconds, enough to reload the UI.
	maxBufferedEvents = 5000
	// maxBufferedBytes limits the approximate size of the buffered events: the longest messages are 16 KiB.
	maxBufferedBytes = 8 << 20
	// maxBehind is how many events a connected listener may be behind before it is dropped. It can resume from the
	// buffered events.
	maxBehind = 1024
	// eventBytes is the approximate size of an event without its texts.
	eventBytes = 400

	// FromNow, as the since argument of Subscribe, requests only future events.
	FromNow = uint64(math.MaxUint64)

	eventHello = "hello" // the type of the first event of every subscription
)

// transient lists the event types that are not replayed: they are stale when a listener reconnects.
var transient = map[string]bool{"typing": true, "latency": true, "notify": true, "call": true}

// Hub broadcasts live events to its listeners. It has no goroutine: Publish delivers, and never waits for a
// listener.
type Hub struct {
	run string // identifies this start of the program; sequence numbers count within it

	wantsAll atomic.Bool // see WantsEveryMessage

	mu          sync.Mutex
	seq         uint64                  // of the last event
	buffered    []demes.LiveEvent       // the replay buffer, oldest first
	bytes       int                     // approximate size of buffered
	messageRefs map[messageKey][]uint64 // for each undeleted message, the Seq of the buffered events that have it
	evicted     uint64                  // seq of the newest event that was evicted from buffered
	listeners   map[*listener]struct{}
	closed      bool
}

type listener struct {
	events chan demes.LiveEvent
	stop   func() bool // stops waiting for the end of the listener's context
}

// NewHub returns a broadcaster of UI updates that has no listeners yet. Each hub has a random id, so that a
// reconnecting listener can detect a restart.
func NewHub() *Hub {
	return &Hub{run: rand.Text(), messageRefs: map[messageKey][]uint64{}, listeners: map[*listener]struct{}{}}
}

// HasListeners reports whether the hub has any subscriber.
func (h *Hub) HasListeners() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.listeners) > 0
}

// WantsEveryMessage reports whether anybody has ever used Subscribe. Such a listener may resume at any time.
func (h *Hub) WantsEveryMessage() bool { return h.wantsAll.Load() }

// Publish assigns a UI event its sequence number and sends it to all listeners. A listener that is too far behind
// is unsubscribed. The caller must not change the event afterwards.
func (h *Hub) Publish(event demes.LiveEvent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return
	}
	h.seq++
	event.Seq, event.Run = h.seq, h.run
	if !transient[event.Type] {
		h.buffer(event)
	}
	for l := range h.listeners {
		select {
		case l.events <- event:
		default:
			h.remove(l)
		}
	}
}

// buffer appends a UI event to the replay buffer, and evicts the oldest events if the buffer is full. Any chat
// snapshot in the event is left out: it is large, would be stale on replay, and a resuming listener fetches the
// chat anyway.
func (h *Hub) buffer(event demes.LiveEvent) {
	switch event.Detail.(type) {
	case demes.ChatView, *demes.ChatView:
		event.Detail = nil
	}
	h.replaceDeleted(event)
	h.buffered = append(h.buffered, event)
	h.count(event, 1)
	for len(h.buffered) > maxBufferedEvents || h.bytes > maxBufferedBytes {
		h.count(h.buffered[0], -1)
		h.evicted = max(h.evicted, h.buffered[0].Seq)
		h.buffered[0] = demes.LiveEvent{} // frees its texts
		h.buffered = h.buffered[1:]
	}
}

// Forget removes a deleted chat's UI events from the replay buffer. A listener that reconnects later is not told
// of the gap.
func (h *Hub) Forget(chat string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.buffered = slices.DeleteFunc(h.buffered, func(event demes.LiveEvent) bool {
		if event.Chat == chat {
			h.count(event, -1)
		}
		return event.Chat == chat
	})
}

// sizeOf returns the approximate size of an event in memory, in bytes.
func sizeOf(event demes.LiveEvent) int {
	size := eventBytes + len(event.Text)
	if event.Message != nil {
		size += eventBytes + len(event.Message.Text)
	}
	for i := range event.Messages {
		size += eventBytes + len(event.Messages[i].Text)
	}
	if changes, is := event.Detail.(demes.ChangesView); is {
		size += eventBytes * len(changes.Changes)
	}
	return size
}

// Subscribe returns a channel of the UI events that follow sequence number lastSeq. Pass FromNow to receive only
// future events. The channel is closed when ctx ends, the hub closes or the listener is too slow.
//
// To detect a restart, a reconnecting listener also passes the runID of its previous subscription. If the hub has
// restarted or no longer has all the events, missed is true and nothing is replayed.
func (h *Hub) Subscribe(ctx context.Context, runID string, lastSeq uint64) (events <-chan demes.LiveEvent, missed bool) {
	h.wantsAll.Store(true)
	return h.Skim(ctx, runID, lastSeq)
}

// Skim is Subscribe for a listener that takes an EventReset in place of the messages of a catch-up.
func (h *Hub) Skim(ctx context.Context, runID string, lastSeq uint64) (events <-chan demes.LiveEvent, missed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var replay []demes.LiveEvent
	at := h.seq
	switch {
	case lastSeq == FromNow:
	case runID != "" && runID != h.run, lastSeq > h.seq, lastSeq < h.evicted:
		missed = true
	default:
		at = lastSeq
		replay = h.after(lastSeq)
	}
	l := &listener{events: make(chan demes.LiveEvent, 1+len(replay)+maxBehind)}
	// The first event is always "hello". It carries the run id, and the sequence number at which the stream begins.
	l.events <- demes.LiveEvent{Seq: at, Run: h.run, Type: eventHello}
	for _, event := range replay {
		l.events <- event
	}
	if h.closed {
		close(l.events)
		return l.events, missed
	}
	h.listeners[l] = struct{}{}
	l.stop = context.AfterFunc(ctx, func() { h.unsubscribe(l) })
	return l.events, missed
}

// after returns the buffered events that follow the given sequence number.
func (h *Hub) after(since uint64) []demes.LiveEvent {
	first := len(h.buffered)
	for first > 0 && h.buffered[first-1].Seq > since {
		first--
	}
	return h.buffered[first:]
}

func (h *Hub) unsubscribe(l *listener) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.remove(l)
}

// remove ends a listener's subscription and closes its channel, if it is still subscribed. h.mu must be held.
func (h *Hub) remove(l *listener) {
	if _, listening := h.listeners[l]; !listening {
		return
	}
	delete(h.listeners, l)
	l.stop()
	close(l.events)
}

// Close ends all subscriptions. Events that are published afterwards are dropped.
func (h *Hub) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for l := range h.listeners {
		h.remove(l)
	}
}
