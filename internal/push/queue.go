package push

import (
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
)

// maxQueuedPerChat bounds the notifications queued for one chat and browser. Older ones are only counted.
const maxQueuedPerChat = 8

// timedNotification is a notification with its arrival time.
type timedNotification struct {
	demes.NotifyView
	at  time.Time
	seq uint64 // of its event
}

// chatBatch is the queued notifications of one chat, which become one push.
type chatBatch struct {
	chat    string
	notices []timedNotification // oldest first; never empty
}

// queue holds the pending pushes for one browser: at most one entry for each chat.
type queue struct {
	filled chan struct{} // has a token after add

	mu    sync.Mutex
	chats []chatBatch // longest waiting first
}

func newQueue() *queue { return &queue{filled: make(chan struct{}, 1)} }

// add merges notifications into their chat's entry, in order of time.
func (q *queue) add(w chatBatch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := slices.IndexFunc(q.chats, func(other chatBatch) bool { return other.chat == w.chat }); at >= 0 {
		q.chats[at] = merged(q.chats[at], w)
	} else {
		q.chats = append(q.chats, w)
	}
	select {
	case q.filled <- struct{}{}:
	default:
	}
}

func merged(a, b chatBatch) chatBatch {
	if b.notices[0].at.Before(a.notices[0].at) {
		a, b = b, a
	}
	a.notices = slices.Concat(a.notices, b.notices)
	for len(a.notices) > maxQueuedPerChat {
		a.notices[1].Count += a.notices[0].Count
		a.notices[1].at = a.notices[0].at
		a.notices = a.notices[1:]
	}
	return a
}

// since returns the time at which the next entry began to wait. has is false if there is none.
func (q *queue) since() (first time.Time, has bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.chats) == 0 {
		return first, false
	}
	return q.chats[0].notices[0].at, true
}

// pop removes and returns the oldest entry. has is false if the queue is empty.
func (q *queue) pop() (next chatBatch, has bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.chats) == 0 {
		return next, false
	}
	next = q.chats[0]
	q.chats = slices.Delete(q.chats, 0, 1)
	return next, true
}

// moveTo gives all entries to another queue.
func (q *queue) moveTo(other *queue) {
	for next, has := q.pop(); has; next, has = q.pop() {
		other.add(next)
	}
}
