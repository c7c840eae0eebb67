package node

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// The timing of address updates, in ms. Each update costs an event in every chat, so a flapping network must not
// cause many.
const (
	addressPollInterval = 2_000 // between two checks of this device's addresses
	// addressDebounce is how long the addresses must be unchanged: the transport learns them one after the other.
	addressDebounce = 2_000
	// addressRemovalDelay is the time until the loss of an address is published, if there is no new one.
	addressRemovalDelay = 10 * 60_000
	// Updates are rate limited to one per publishInterval, with a burst of publishBurst.
	publishBurst    = 4
	publishInterval = 5 * 60_000
)

// addressTracker debounces and rate limits the publication of this device's addresses. Times are in monotonic ms.
type addressTracker struct {
	seen             []string // sorted
	since            int64    // when they were first seen
	addedPublished   bool     // the added addresses were published
	removedPublished bool     // the removed addresses were published
	spent            int      // tokens used, of publishBurst
	refilledAt       int64    // when a token was last refilled
}

// addressUpdate selects which changes of this device's addresses to publish.
type addressUpdate int

const (
	publishNothing addressUpdate = iota
	publishAdded                 // publish where the chat lacks a current address
	publishAll                   // also publish where the chat lists an obsolete address
)

// observe records this device's current network addresses, and returns which address changes should now be
// announced to the chats. It debounces and rate limits the announcements. now is in monotonic ms.
func (w *addressTracker) observe(now int64, addresses []string) addressUpdate {
	sorted := slices.Sorted(slices.Values(addresses))
	if !slices.Equal(sorted, w.seen) {
		w.seen, w.since, w.addedPublished, w.removedPublished = sorted, now, false, false
	}
	for w.spent > 0 && now-w.refilledAt >= publishInterval {
		w.spent, w.refilledAt = w.spent-1, w.refilledAt+publishInterval
	}
	steady := now - w.since
	// Added and removed addresses are each announced once the list has been steady for their own delay.
	switch {
	case len(addresses) == 0, w.spent >= publishBurst:
		return publishNothing
	case !w.removedPublished && steady >= addressRemovalDelay:
		w.addedPublished, w.removedPublished = true, true
		w.spend(now)
		return publishAll
	case !w.addedPublished && steady >= addressDebounce:
		w.addedPublished = true
		w.spend(now)
		return publishAdded
	}
	return publishNothing
}

// spend consumes one token of the rate limit on announcing this device's addresses.
func (w *addressTracker) spend(now int64) {
	if w.spent == 0 {
		w.refilledAt = now
	}
	w.spent++
}

// publisher publishes changes of this device's addresses to the members of all chats.
type publisher struct {
	chats     *runner.Set
	transport *network
	mail      *courier.Mailboxes
	power     *power
	now       func() demes.Now

	tracker   addressTracker
	changedAt int64 // Mono ms of the last address change that was reported to the mailboxes
	quit      chan struct{}
	done      chan struct{}
}

func (n *Node) startPublisher() *publisher {
	p := &publisher{chats: n.chats, transport: n.transport, mail: n.mail, power: &n.power, now: n.now, quit: make(chan struct{}), done: make(chan struct{})}
	go p.run()
	return p
}

// close stops the publisher's goroutine and waits for it to exit.
func (p *publisher) close() {
	close(p.quit)
	<-p.done
}

func (p *publisher) run() {
	defer close(p.done)
	timer := time.NewTimer(timing.Until(addressPollInterval * time.Millisecond))
	defer timer.Stop()
	for {
		select {
		case <-p.quit:
			return
		case <-timer.C:
			p.publishAddresses()
			timer.Reset(timing.Until(addressPollInterval * time.Millisecond))
		}
	}
}

// publishAddresses announces this device's network addresses to the members of each chat that lists outdated ones.
// Announcements are debounced and rate limited. None is made in low-power sleep, when this device dials its peers
// itself.
func (p *publisher) publishAddresses() {
	if p.power.get().IsAsleep() {
		return
	}
	addresses := p.transport.advertised()
	what := p.tracker.observe(p.now().Mono, addresses)
	if p.tracker.since != p.changedAt {
		p.changedAt = p.tracker.since
		p.mail.NetworkChanged()
	}
	if what == publishNothing {
		return
	}
	for _, r := range p.chats.All() {
		r.Post(func(c *chat.Chat, now demes.Now) error {
			me := c.Facts().State().Members[c.Facts().Self()]
			if me == nil || me.IsRequested() { // publishAcceptance replaces that address
				return nil
			}
			hasAdded := lacks(me.Addresses, addresses)
			hasRemoved := what != publishAdded && lacks(addresses, me.Addresses)
			if !hasAdded && !hasRemoved {
				return nil
			}
			return c.At(now).Outbox().Rename(me.Name, addresses)
		})
	}
}

// lacks reports whether the first list is missing any element of the second.
func lacks(list, other []string) bool {
	return slices.ContainsFunc(other, func(a string) bool { return !slices.Contains(list, a) })
}
