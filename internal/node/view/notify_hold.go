package view

import (
	"time"

	"github.com/demes-chat/demes/internal/chat"
)

// Times in milliseconds.
const (
	// holdFor is how long a notification waits for the news that the user has read its message on
	// another device. That news may take the way through the host's status.
	holdFor = 3_000
	// holdMost ends the wait although a catch-up goes on. A phone stays awake for 20 s when it is asked to.
	holdMost = 15_000
	// lateAfter is the age from which a message is part of a catch-up.
	lateAfter = 10_000
)

// held is what waits to become one notification, unless the user reads it first.
type held struct {
	notices []notice // oldest first
	since   int64    // Mono ms
	due     int64    // Mono ms; 0: nothing waits
}

// mustWait reports whether the notification of something that was sent at a time is held, and plans its release.
// It is while the user may be reading on another device, and during a catch-up: more is to come, and
// how far the user has read comes last.
func (f *Feed) mustWait(c *chat.Chat, sent time.Time) bool {
	now, h := f.cfg.Now(), &f.held
	late := now.Wall-sent.UnixMilli() > lateAfter
	if h.due == 0 {
		if !late && !isOnlineElsewhere(c) {
			return false
		}
		h.since, h.due = now.Mono, now.Mono+holdFor
		if f.cfg.StayAwake != nil {
			f.cfg.StayAwake()
		}
	}
	if late {
		h.due = min(now.Mono+c.Facts().Calm(holdFor), h.since+holdMost)
	}
	return true
}

// isOnlineElsewhere reports whether another device of the user is online, and awake.
func isOnlineElsewhere(c *chat.Chat) bool {
	for d := range c.Facts().State().Members {
		if d != c.Facts().Self() && c.Roster().IsMine(d) && c.Hosts().Online(d) && !c.Hosts().IsAsleep(d) {
			return true
		}
	}
	return false
}

// release publishes one notification for what was held and is still unread, once that is due.
func (f *Feed) release(c *chat.Chat) {
	h := f.held
	if h.due == 0 || f.cfg.Now().Mono < h.due {
		return
	}
	f.held = held{}
	if news := f.desk.wanted(c, h.notices); len(news) > 0 {
		f.sendNews(c, news)
	}
}
