package view

import (
	"time"

	"github.com/demes-chat/demes/internal/chat"
)

// Times in milliseconds.
const (
	// holdDelay is how long a notification waits in case the user reads its message on another device. That read mark
	// may arrive by way of the host's status.
	holdDelay = 3_000
	// maxHoldDelay ends the wait even if a catch-up continues. A phone stays awake for 20 s on request.
	maxHoldDelay = 15_000
	// catchUpAge is the age above which a message is considered part of a catch-up.
	catchUpAge = 10_000
)

// held queues the notices that will become one notification, unless the user reads the messages first.
type held struct {
	notices []notice // oldest first
	since   int64    // Mono ms
	due     int64    // Mono ms; 0: nothing waits
}

// scheduleHold decides whether to delay ("hold") a message's notification, because the user may turn out to have
// read the message on another device. If so, it sets the timer and returns true.
func (f *Feed) scheduleHold(c *chat.Chat, sent time.Time) bool {
	now, h := f.cfg.Now(), &f.held
	// The delay lets a read receipt from another of the user's devices arrive first. It applies if such a device is
	// online, or if the message was sent long ago, which means that this device is catching up.
	late := now.Wall-sent.UnixMilli() > catchUpAge
	if h.due == 0 {
		if !late && !isOnlineElsewhere(c) {
			return false
		}
		h.since, h.due = now.Mono, now.Mono+holdDelay
		if f.cfg.StayAwake != nil {
			f.cfg.StayAwake()
		}
	}
	if late {
		h.due = min(now.Mono+c.Facts().ScaledInterval(holdDelay), h.since+maxHoldDelay)
	}
	return true
}

// isOnlineElsewhere reports whether another of the user's devices is online and not in low-power sleep.
func isOnlineElsewhere(c *chat.Chat) bool {
	for d := range c.Facts().State().Members {
		isOtherOwnDevice := d != c.Facts().Self() && c.Roster().IsMine(d)
		if isOtherOwnDevice && c.Hosts().Online(d) && !c.Hosts().IsAsleep(d) {
			return true
		}
	}
	return false
}

// releaseHeld publishes the delayed notifications as a single one, once their delay has expired. Messages that
// were read meanwhile are omitted.
func (f *Feed) releaseHeld(c *chat.Chat) {
	h := f.held
	if h.due == 0 || f.cfg.Now().Mono < h.due {
		return
	}
	f.held = held{}
	if news := f.prefs.filterNotices(c, h.notices); len(news) > 0 {
		f.sendNotification(c, news)
	}
}
