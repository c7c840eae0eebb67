// Package waking decides which browsers to wake by Web Push, and when (spec/members.md#waking). A closed browser reads
// no letters, so it lists its push subscription in each of its own. The caller sends the pushes.
package waking

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// wakeDelay is how long a browser that may still be open has to acknowledge a message, in ms.
	wakeDelay = 15_000
	// wakeInterval is the minimum time between two pushes to a browser that has not written in between, in ms.
	wakeInterval = 5 * 60_000
	// openWindow is how long after its last letter a browser may still be open, in ms.
	openWindow = 600_000
	// maxSubscriptionBytes bounds what is stored of another device's subscription.
	maxSubscriptionBytes = 2200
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

// Schedule holds the pushes that this device is going to send, and its own subscription.
type Schedule struct {
	facts   *session.Facts
	roster  *session.Roster
	readers Readers
	posted  *PostedSubscription

	own     []byte // this browser's encoded subscription; nil: it wants no pushes for this chat
	pending map[demes.DeviceID]pendingWake
	sentAt  map[demes.DeviceID]int64 // Mono ms of the last push; deleted by the browser's next letter
	due     []*wire.Subscription
}

// NewSchedule returns an empty schedule. The caller persists posted after each call of Posted.
func NewSchedule(facts *session.Facts, roster *session.Roster, readers Readers, posted *PostedSubscription) *Schedule {
	return &Schedule{
		facts: facts, roster: roster, readers: readers, posted: posted,
		pending: map[demes.DeviceID]pendingWake{}, sentAt: map[demes.DeviceID]int64{},
	}
}

// pendingWake is a push that is sent unless the browser acknowledges the message in time.
type pendingWake struct {
	at      int64 // Mono ms
	message demes.EventID
}

// PostedSubscription describes the subscription in this device's last letter.
type PostedSubscription struct {
	Hash demes.Hash // zero: there was none
	Gone int        // how many former members the chat had when the subscription was first posted
}

// SetSubscription sets the push subscription that this device's letters list. nil means none.
func (w *Schedule) SetSubscription(s *wire.Subscription) {
	w.own = nil
	if s != nil {
		w.own = wire.Marshal(s)
	}
}

// Subscription returns this device's encoded subscription for its next letter, or nil.
func (w *Schedule) Subscription() []byte { return w.own }

// IsSubscriptionExposed reports whether a member has left since this device first posted its current subscription.
// The former member could go on sending pushes, so the caller should replace the subscription's key.
func (w *Schedule) IsSubscriptionExposed() bool {
	posted := w.posted
	return w.own != nil && posted.Hash == hashOrZero(w.own) && posted.Gone != len(w.facts.State().Gone)
}

// HasUnposted reports whether this device's subscription has changed since its last letter.
func (w *Schedule) HasUnposted() bool {
	return w.posted.Hash != hashOrZero(w.own)
}

// Posted records the subscription in a letter that a relay has accepted.
func (w *Schedule) Posted(raw []byte) {
	if hash := hashOrZero(raw); hash != w.posted.Hash {
		*w.posted = PostedSubscription{Hash: hash, Gone: len(w.facts.State().Gone)}
	}
}

func hashOrZero(raw []byte) demes.Hash {
	if len(raw) == 0 {
		return demes.Hash{}
	}
	return demes.Sum(raw)
}

// HandleLetter ends the rate limit of a member who has written. It returns the letter's subscription for storing, or
// nil if that does not count.
func (w *Schedule) HandleLetter(from demes.DeviceID, subscription []byte) []byte {
	delete(w.sentAt, from)
	if !w.facts.State().Members[from].IsBrowser() || len(subscription) > maxSubscriptionBytes {
		return nil
	}
	return bytes.Clone(subscription)
}

// Add schedules pushes for the messages among events, which the relays now hold. A device is responsible
// for its own messages, and the host also for those of browsers, which cannot send pushes.
func (w *Schedule) Add(events []*wire.Event) {
	state, self := w.facts.State(), w.facts.Self()
	if state.Members[self].IsBrowser() || len(w.readers.Subscribers()) == 0 {
		return
	}
	for _, raw := range events {
		e, err := wire.ReadEvent(raw)
		if err != nil || e.Kind != demes.KindMessage {
			continue
		}
		isForHost := state.Host == self && state.Members[e.ID.Device].IsBrowser()
		if e.ID.Device == self || isForHost {
			w.scheduleWakesFor(e.ID)
		}
	}
}

// scheduleWakesFor schedules a push for a message to each subscribed browser of another person.
func (w *Schedule) scheduleWakesFor(message demes.EventID) {
	state := w.facts.State()
	for d, r := range w.readers.Subscribers() {
		if state.AccountOf(d) == state.AccountOf(message.Device) {
			continue
		}
		at := w.facts.Now().Mono
		if mayBeOpen := w.facts.Now().Wall-r.WroteAt < openWindow; mayBeOpen {
			at += wakeDelay
		}
		w.pending[d] = pendingWake{at: session.Earlier(w.pending[d].at, at), message: message}
	}
}

// Review moves the pushes that are due to the list of DrainWakes. Call it only while the box is read,
// because a later letter may acknowledge the message.
func (w *Schedule) Review() {
	if len(w.pending) == 0 {
		return
	}
	for _, d := range demes.SortedDevices(w.pending) {
		wake := w.pending[d]
		if wake.at > w.facts.Now().Mono {
			continue
		}
		delete(w.pending, d)
		s := &wire.Subscription{}
		r, isSubscribed := w.readers.Subscribers()[d]
		if isSubscribed && w.needsWake(d, wake.message) && wire.Unmarshal(r.Subscription, s) == nil {
			w.due, w.sentAt[d] = append(w.due, s), w.facts.Now().Mono
		}
	}
}

// needsWake reports whether a browser is still a member, lacks a message, and is not rate limited.
func (w *Schedule) needsWake(d demes.DeviceID, message demes.EventID) bool {
	sentAt, wasWoken := w.sentAt[d]
	isRateLimited := wasWoken && w.facts.Now().Mono-sentAt < wakeInterval
	return !w.roster.IsOut(d) && !w.readers.HasAcknowledged(d, message) && !isRateLimited
}

// Deadline returns the time of the next scheduled push, in monotonic ms, or 0 if there is none.
func (w *Schedule) Deadline() (at int64) {
	for _, wake := range w.pending {
		at = session.Earlier(at, wake.at)
	}
	return at
}

// DrainWakes returns the subscriptions of the browsers that should be woken now.
func (w *Schedule) DrainWakes() []*wire.Subscription {
	due := w.due
	w.due = nil
	return due
}
