package view

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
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

	unshownSince    int64           // of the first skipped message since the UI reloaded, Mono ms; 0: none
	unnotifiedSince int64           // of the first one in skipped, Mono ms; 0: none
	skipped         []demes.EventID // the newest, as many as a notification counts
	forUser         []demes.EventID // all new ones that mention the user or reply to them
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

// skip leaves a message of a flood unpublished.
func (f *Feed) skip(c *chat.Chat, entry journal.Entry) {
	fl, id := &f.flood, entry.Event.ID
	fl.unshownSince = cmp.Or(fl.unshownSince, fl.lastAt)
	if entry.Event.Kind != demes.KindMessage || f.prefs.isOldNews(c, entry) {
		return
	}
	fl.unnotifiedSince = cmp.Or(fl.unnotifiedSince, fl.lastAt)
	fl.skipped = append(fl.skipped, id)
	fl.skipped = fl.skipped[max(0, len(fl.skipped)-maxUnread):]
	if !f.prefs.notified.has(id) && f.prefs.mentions(c, c.Views().Outline(entry)) {
		fl.forUser = append(fl.forUser, id)
		f.prefs.newestMentions.add(id.String())
	}
}

// isOldNews reports whether a message can neither cause a notification nor change the unread messages, as in a history.
func (d *chatPrefs) isOldNews(c *chat.Chat, entry journal.Entry) bool {
	_, isCounted := d.unread.ids[entry.Event.ID]
	isNotified := d.notified.line == c.Facts().State().Head.Line && entry.Position <= d.notified.upTo
	return entry.Position != 0 && isNotified && !isCounted
}

// due returns the time of the next reload or notification, in Mono ms, or 0 if nothing was skipped.
func (fl *flood) due() int64 { return session.Earlier(fl.reloadAt(), fl.notifyAt()) }

func (fl *flood) reloadAt() int64 { return fl.pauseOrAfter(fl.unshownSince, floodReloadInterval) }

func (fl *flood) notifyAt() int64 { return fl.pauseOrAfter(fl.unnotifiedSince, maxHoldDelay) }

// pauseOrAfter returns when the flood pauses, or has lasted for maxMs. It returns 0 if since is 0.
func (fl *flood) pauseOrAfter(since, maxMs int64) int64 {
	if since == 0 {
		return 0
	}
	return min(fl.lastAt+floodPause, since+maxMs)
}

// reloadAfterSkipped has the UI reload once that is due.
func (f *Feed) reloadAfterSkipped() {
	now := f.cfg.Now().Mono
	if due := f.flood.reloadAt(); due != 0 && due <= now {
		f.flood.unshownSince, f.pending.reset, f.pending.due = 0, true, now
	}
}

// notifyOfSkipped notifies the user of the skipped messages once that is due.
func (f *Feed) notifyOfSkipped(c *chat.Chat) {
	fl := f.flood
	if due := fl.notifyAt(); due == 0 || f.cfg.Now().Mono < due {
		return
	}
	f.flood.unnotifiedSince, f.flood.skipped, f.flood.forUser = 0, nil, nil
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
	told := &f.prefs.notified
	told.overtaken = map[demes.EventID]bool{}
	for _, id := range fl.forUser {
		told.overtaken[id] = true
	}
	f.notify(c, views)
	told.overtaken = nil
	f.clearSentDraft(c, views)
}

// placeOf orders messages by position. Those without one come last.
func placeOf(m demes.MessageView) uint64 {
	if m.Position == nil {
		return math.MaxUint64
	}
	return *m.Position
}
