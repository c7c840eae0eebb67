package view

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
)

// A flood is more messages than anybody reads while they arrive, as in a catch-up. Unless a listener wants every
// message, a feed publishes none of them. It has the UI reload now and then, and builds views only for the notification.

const (
	// Messages fill a leaky bucket, and are a flood above floodLevel. One counts twice if it is shown before it settles.
	floodLevel    = 200
	maxFloodLevel = 250
	floodDrainMs  = 20 // for each message
	// floodPause is the time without skipped messages after which the UI reloads, in milliseconds.
	floodPause = 500
	// floodReloadInterval is how often the UI reloads during a flood, in milliseconds.
	floodReloadInterval = 4_000
)

// flood tracks how fast a feed's messages arrive, and which it has skipped.
type flood struct {
	emptyAt int64 // when the bucket has drained, Mono ms
	lastAt  int64 // of the last message, Mono ms

	skippedSince int64           // Mono ms; 0: the UI is up to date
	skipped      []demes.EventID // the newest, as many as a notification counts
	forUser      []demes.EventID // all that mention the user or reply to them
}

// countArrivals counts messages that have arrived, and reports whether they are to be skipped.
func (f *Feed) countArrivals(messages int) bool {
	if messages == 0 || f.cfg.Hub.WantsEveryMessage() {
		return false
	}
	fl, now := &f.flood, f.cfg.Now().Mono
	fl.emptyAt = min(max(fl.emptyAt, now)+int64(messages)*floodDrainMs, now+maxFloodLevel*floodDrainMs)
	fl.lastAt = now
	return fl.emptyAt-now > floodLevel*floodDrainMs
}

// skip leaves a message of a flood unpublished. entry is nil if it has to be read from the store.
func (f *Feed) skip(c *chat.Chat, id demes.EventID, entry *journal.Entry) {
	fl := &f.flood
	if fl.skippedSince == 0 {
		fl.skippedSince = fl.lastAt
	}
	fl.skipped = append(fl.skipped, id)
	fl.skipped = fl.skipped[max(0, len(fl.skipped)-maxUnread):]
	if entry == nil {
		stored, isStored, _ := f.cfg.Store.Event(f.id, id) // the reload reports an error
		if !isStored {
			return
		}
		entry = &stored
	}
	if f.prefs.mentions(c, c.Views().Outline(*entry)) {
		fl.forUser = append(fl.forUser, id)
	}
}

// due returns when the UI is to reload, in Mono ms, or 0 if nothing was skipped.
func (fl *flood) due() int64 {
	if fl.skippedSince == 0 {
		return 0
	}
	return min(fl.lastAt+floodPause, fl.skippedSince+floodReloadInterval)
}

// showSkipped has the UI reload once that is due, and notifies the user of the skipped messages.
func (f *Feed) showSkipped(c *chat.Chat) {
	fl := f.flood
	if due := fl.due(); due == 0 || f.cfg.Now().Mono < due {
		return
	}
	f.flood = flood{emptyAt: fl.emptyAt, lastAt: fl.lastAt}
	var views []demes.MessageView
	seen := map[demes.EventID]bool{}
	for _, id := range slices.Concat(fl.forUser, fl.skipped) {
		if seen[id] {
			continue
		}
		seen[id] = true
		if view, known := f.find(c, id); known && !isCleared(c, view) {
			views = append(views, view)
		}
	}
	slices.SortStableFunc(views, func(a, b demes.MessageView) int { return cmp.Compare(placeOf(a), placeOf(b)) })
	f.notify(c, views)
	f.clearSentDraft(c, views)
	f.pending.reset = true
	f.pending.due = f.cfg.Now().Mono
}

// placeOf orders messages by position. Those without one come last.
func placeOf(m demes.MessageView) uint64 {
	if m.Position == nil {
		return math.MaxUint64
	}
	return *m.Position
}
