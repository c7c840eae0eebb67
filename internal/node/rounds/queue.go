package rounds

import (
	"log/slog"
	"math"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// Queue passes the bodies of mailed frames to Config.HandleMailed, because handling them must not block a chat's
// goroutine. It is safe for concurrent use.
type Queue[T any] struct {
	mu     sync.Mutex
	queued []mailed[T]
}

type mailed[T any] struct {
	from demes.DeviceID
	body T
}

// Add queues a frame, unless its sender already has maxPerSender frames in the queue.
func (q *Queue[T]) Add(from demes.DeviceID, body T, maxPerSender int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := 0
	for _, other := range q.queued {
		if other.from == from {
			waiting++
		}
	}
	if waiting < maxPerSender {
		q.queued = append(q.queued, mailed[T]{from, body})
	}
}

func (q *Queue[T]) drain() []mailed[T] {
	q.mu.Lock()
	defer q.mu.Unlock()
	queued := q.queued
	q.queued = nil
	return queued
}

// Handle passes the queued frames to handle. One that meets a storage error stays queued, because its sender does not
// repeat it soon. Handle then returns false, and so the chats store no position beyond its letter.
func (q *Queue[T]) Handle(log *slog.Logger, handle func(from demes.DeviceID, body T) error) (isDone bool) {
	isDone = true
	for _, one := range q.drain() {
		err := handle(one.from, one.body)
		if err != nil {
			log.Debug("a mailed frame has had no effect", "from", one.from.Short(), "err", err)
		}
		if journal.IsStorageError(err) {
			q.Add(one.from, one.body, math.MaxInt)
			isDone = false
		}
	}
	return isDone
}
