// Package waking decides which browsers to wake by Web Push, and when (spec/members.md#waking). A closed browser reads
// no letters, so it lists its push subscription in each of its own. The caller sends the pushes of DrainWakes, and
// reports each to Finished.
package waking

import (
	"bytes"
	"cmp"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// wakeDelay is how long a browser that may still be open has to acknowledge a message, in ms.
	wakeDelay = 10_000
	// Interval is the minimum time between two pushes to a browser that has not written in between, in ms.
	Interval = 5 * 60_000
	// openWindow is how long after its last letter a browser may still be open, in ms.
	openWindow = 600_000
	// TTL is for how long after a message its push is tried, in ms.
	TTL = 24 * 3_600_000
	// MaxSubscriptionBytes bounds what is stored of another device's subscription.
	MaxSubscriptionBytes = 2200
)

// Readers is what the mailbox knows of the other devices.
type Readers interface {
	// Subscribers returns the devices whose last letter had a subscription.
	Subscribers() map[demes.DeviceID]Subscriber
	// HasAcknowledged reports whether a letter of a device has said that it holds an event.
	HasAcknowledged(demes.DeviceID, demes.EventID) bool
}

// Subscriber is a browser that wants pushes.
type Subscriber struct {
	Subscription []byte // encoded
	WroteAt      int64  // Unix ms of its last letter
}

// Stored is the part of a Schedule that its owner persists, as JSON.
type Stored struct {
	Subscription postedSubscription `json:",omitzero"`
	NewsPosted   demes.Hash         `json:",omitzero"` // of what the last letter said of this device's pushes

	Added   map[demes.DeviceID]uint64     `json:",omitempty"` // each author's last message that was scheduled; a repost wakes nobody
	Untolds map[demes.DeviceID]*untold    `json:",omitempty"`
	Lapsed  map[demes.DeviceID]demes.Hash `json:",omitempty"` // the subscription that its service has ended
}

// untold describes the messages of which a browser's user has not been told: the browser has not acknowledged them,
// and no push has followed them. Times are Unix ms.
type untold struct {
	Oldest, Newest demes.EventID
	At, NewestAt   int64  // when a push is due for each
	FirstOwn       uint64 `json:",omitempty"` // see Untried
	HasFailed      bool   `json:",omitempty"` // At is the time of a retry
}

// Schedule holds the pushes that this device is going to send, and its own subscription.
type Schedule struct {
	facts     *session.Facts
	roster    *session.Roster
	readers   Readers
	stored    *Stored
	onChanged func()

	wakes      bool                     // the user has agreed to send pushes
	isServed   bool                     // the chat's server wakes this browser, so its letters list no subscription
	own        []byte                   // this browser's encoded subscription; nil: it wants no pushes for this chat
	isOutdated bool                     // the page has yet to replace own
	ownEnded   demes.Hash               // a subscription of this browser that a member has reported as lapsed
	sentAt     map[demes.DeviceID]int64 // Unix ms of the last push; deleted by the browser's next letter
	underWay   map[demes.DeviceID]bool
	due        []Wake
}

// NewSchedule returns the schedule that stored describes. It calls onChanged after each change of that.
func NewSchedule(facts *session.Facts, roster *session.Roster, readers Readers, stored *Stored, onChanged func()) *Schedule {
	return &Schedule{
		facts: facts, roster: roster, readers: readers, stored: stored, onChanged: onChanged,
		sentAt: map[demes.DeviceID]int64{}, underWay: map[demes.DeviceID]bool{},
	}
}

// SetWakes sets whether this device sends pushes.
func (w *Schedule) SetWakes(on bool) { w.wakes = on }

// HandleLetter ends the rate limit of a member who has written. It returns the letter's subscription for storing, or
// nil if that does not count.
func (w *Schedule) HandleLetter(from demes.DeviceID, l *wire.LetterBody) []byte {
	delete(w.sentAt, from)
	w.handleLapsed(l.GetLapsed())
	if !w.facts.State().Members[from].IsBrowser() || len(l.GetSubscription()) > MaxSubscriptionBytes {
		return nil
	}
	return bytes.Clone(l.GetSubscription())
}

// Add schedules pushes for the messages among events, which the relays now hold. A device is responsible
// for its own messages, and the host also for those of browsers, which cannot send pushes.
func (w *Schedule) Add(events []*wire.Event) {
	state, self := w.facts.State(), w.facts.Self()
	if !w.wakes || len(w.readers.Subscribers()) == 0 {
		return
	}
	for _, raw := range events {
		e, err := wire.ReadEvent(raw)
		if err != nil || e.Kind != demes.KindMessage {
			continue
		}
		isForHost := state.Host == self && state.Members[e.ID.Device].IsBrowser()
		if e.ID.Device != self && !isForHost || e.ID.Seq <= w.stored.Added[e.ID.Device] {
			continue
		}
		if w.stored.Added == nil {
			w.stored.Added = map[demes.DeviceID]uint64{}
		}
		w.stored.Added[e.ID.Device] = e.ID.Seq
		w.scheduleWakesFor(e.ID)
	}
}

// scheduleWakesFor schedules a push for a message to each subscribed browser of another person.
func (w *Schedule) scheduleWakesFor(message demes.EventID) {
	state := w.facts.State()
	for d, r := range w.readers.Subscribers() {
		isOwn := state.AccountOf(d) == state.AccountOf(message.Device)
		if isOwn || !w.canWake(d, r) || w.readers.HasAcknowledged(d, message) {
			continue
		}
		at := w.facts.Now().Wall
		if mayBeOpen := at-r.WroteAt < openWindow; mayBeOpen {
			at += wakeDelay
		}
		if w.stored.Untolds == nil {
			w.stored.Untolds = map[demes.DeviceID]*untold{}
		}
		u := cmp.Or(w.stored.Untolds[d], &untold{Oldest: message, At: at})
		u.Newest, u.NewestAt = message, at
		if !u.HasFailed && w.limitedUntil(d) == 0 {
			u.At = min(u.At, at)
			if message.Device == w.facts.Self() {
				u.FirstOwn = cmp.Or(u.FirstOwn, message.Seq)
			}
		}
		w.stored.Untolds[d] = u
		w.onChanged()
	}
}

func (w *Schedule) canWake(d demes.DeviceID, r Subscriber) bool {
	return w.wakes && !w.roster.IsOut(d) && w.stored.Lapsed[d] != demes.Sum(r.Subscription)
}

// limitedUntil returns when a browser may get its next push, in Unix ms, or 0 if it may now.
func (w *Schedule) limitedUntil(d demes.DeviceID) int64 {
	sentAt, wasWoken := w.sentAt[d]
	if since := w.facts.Now().Wall - sentAt; !wasWoken || since < 0 || since >= Interval {
		return 0
	}
	return sentAt + Interval
}

// Untried returns the sequence number of this device's first message that waits for a first push to some browser, or
// 0. Until then, the user should not close DeMes.
func (w *Schedule) Untried() (seq uint64) {
	for _, u := range w.stored.Untolds {
		if u.FirstOwn != 0 {
			seq = min(cmp.Or(seq, u.FirstOwn), u.FirstOwn)
		}
	}
	return seq
}

// Review moves the pushes that are due to the list of DrainWakes. Call it only while the box is read,
// because a later letter may acknowledge the message.
func (w *Schedule) Review() {
	if len(w.stored.Untolds)+len(w.stored.Lapsed) == 0 {
		return
	}
	subscribers := w.readers.Subscribers()
	maps.DeleteFunc(w.stored.Lapsed, func(d demes.DeviceID, ended demes.Hash) bool { return ended != demes.Sum(subscribers[d].Subscription) })
	for _, d := range demes.SortedDevices(w.stored.Untolds) {
		if w.underWay[d] {
			continue
		}
		u := w.stored.Untolds[d]
		before := *u
		r, isSubscribed := subscribers[d]
		isOpen := isSubscribed && w.canWake(d, r) && w.advance(d, u, r)
		if !isOpen {
			delete(w.stored.Untolds, d)
		}
		if !isOpen || *u != before {
			w.onChanged()
		}
	}
}

// advance starts a browser's push if that is due. It returns false if none is needed any more.
func (w *Schedule) advance(d demes.DeviceID, u *untold, r Subscriber) bool {
	now, subscription := w.facts.Now().Wall, &wire.Subscription{}
	if u.Oldest != u.Newest && w.readers.HasAcknowledged(d, u.Oldest) {
		u.Oldest, u.At = u.Newest, max(u.At, u.NewestAt)
	}
	isStale := now-u.NewestAt > TTL || u.At-now > TTL // or the clock was set back
	if isStale || w.readers.HasAcknowledged(d, u.Oldest) || wire.Unmarshal(r.Subscription, subscription) != nil {
		return false
	}
	if until := w.limitedUntil(d); until != 0 { // the last push still shows
		u.At, u.FirstOwn = until, 0
	}
	if u.At <= now {
		w.underWay[d] = true
		w.due = append(w.due, Wake{To: d, Subscription: subscription, Card: w.cardOf(u, subscription), hash: demes.Sum(r.Subscription)})
	}
	return true
}

// cardOf names the chat and the last author, if the browser shows those.
func (w *Schedule) cardOf(u *untold, to *wire.Subscription) Card {
	if !to.GetCards() {
		return Card{}
	}
	return Card{Chat: w.facts.ChatID().String(), From: u.Newest.Device.String()}
}

// Flush makes the first pushes due that wait for an acknowledgement. Call it before this device goes offline.
func (w *Schedule) Flush() {
	now := w.facts.Now().Wall
	for _, u := range w.stored.Untolds {
		if u.At-now <= wakeDelay && !u.HasFailed {
			u.At, u.NewestAt = min(u.At, now), min(u.NewestAt, now)
		}
	}
}

// Deadline returns the time of the next scheduled push, in monotonic ms, or 0 if there is none.
func (w *Schedule) Deadline() (at int64) {
	now := w.facts.Now()
	for d, u := range w.stored.Untolds {
		if !w.underWay[d] {
			at = session.Earlier(at, max(1, now.Mono+u.At-now.Wall))
		}
	}
	return at
}

// DrainWakes returns the pushes that should be sent now.
func (w *Schedule) DrainWakes() []Wake {
	due := w.due
	w.due = nil
	return due
}

// Finished records the outcome of a push.
func (w *Schedule) Finished(wake Wake, result Result) {
	u := w.stored.Untolds[wake.To]
	if !w.underWay[wake.To] || u == nil {
		return
	}
	defer w.onChanged()
	delete(w.underWay, wake.To)
	switch {
	case result.RetryInMs > 0:
		u.At, u.FirstOwn, u.HasFailed = w.facts.Now().Wall+result.RetryInMs, 0, true
		return
	case result.IsAccepted:
		w.sentAt[wake.To] = w.facts.Now().Wall
	case result.IsGone:
		if w.stored.Lapsed == nil {
			w.stored.Lapsed = map[demes.DeviceID]demes.Hash{}
		}
		w.stored.Lapsed[wake.To] = wake.hash
	}
	delete(w.stored.Untolds, wake.To)
}
