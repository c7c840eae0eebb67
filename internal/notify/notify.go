// Package notify chooses who shows a notification, so that each screen shows it once.
//
// Every open page of the UI responds to a notify event with an offer of what it could do. On each screen, the
// first of these notifies the user:
//
//  1. a page that the user looks at, which needs no notification
//  2. a page that may show notifications
//  3. the system, on the node's own screen
//  4. any page, which can only play the sound
//
// Pages keep no state here, so one that is frozen or gone delays a notification and cannot lose it.
package notify

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// OfferTimeout is how long pages have to respond. A push waits longer, to know whether it is needed.
	OfferTimeout = time.Second
	// maxRounds bounds the notifications that are retained for pages that respond late.
	maxRounds = 256
	// maxOffers bounds the answers to one notification: no more pages can be open.
	maxOffers = 64
)

// StreamID identifies a notify event in the live stream.
type StreamID struct {
	Run string
	Seq uint64
}

// Ability is what a page can do about a notification.
type Ability string

// The abilities, the most useful first.
const (
	Seen    Ability = "seen"    // the user looks at the page
	Allowed Ability = "allowed" // it may show notifications
	Unable  Ability = "unable"
)

// Offer is a page's answer to a notify event.
type Offer struct {
	Screen string // the same for all tabs of a browser on another computer; empty: the node's own
	Can    Ability
}

// Chooser chooses who shows each notification. It is safe for concurrent use.
type Chooser struct {
	pages     func() int
	hasSystem bool

	mu     sync.Mutex
	rounds []*round // oldest first
}

// round is the choice for one notification. Chooser.mu guards it.
type round struct {
	id       StreamID
	until    time.Time
	offers   []*Offer
	answered chan struct{}     // closed when all pages have answered
	chosen   map[string]*Offer // by screen, once it is decided there; nil: no page

	systemDone  chan struct{} // closed when the system has had its turn
	systemShows bool
}

// NewChooser returns a Chooser that waits for one offer per open page; pages returns their number. If hasSystem is
// set, the caller must call NotifySystem for every notify event.
func NewChooser(pages func() int, hasSystem bool) *Chooser {
	return &Chooser{pages: pages, hasSystem: hasSystem}
}

// Answer records a page's offer to show a notification, waits for the other pages, and reports whether this page
// should notify the user.
func (c *Chooser) Answer(ctx context.Context, id StreamID, offer Offer) (tells bool) {
	r := c.join(id, &offer)
	if !r.wait(ctx) || c.choose(r, offer.Screen) != &offer {
		return false
	}
	if offer.Can != Unable || offer.Screen != "" || !c.hasSystem {
		return true
	}
	select {
	case <-r.systemDone:
		return !r.systemShows
	case <-ctx.Done():
		return false
	}
}

// NotifySystem calls show to display a system notification, unless a page on the node's own screen notifies the
// user, and reports whether either did. If unseen is set, the user is known to see no page, and none is waited
// for. Call it once per event.
func (c *Chooser) NotifySystem(ctx context.Context, id StreamID, unseen bool, show func() (shown bool)) (told bool) {
	r := c.join(id, nil)
	defer close(r.systemDone)
	if !unseen && !r.wait(ctx) {
		return false
	}
	if page := c.choose(r, ""); !unseen && page != nil && page.Can != Unable {
		return true
	}
	r.systemShows = show()
	return r.systemShows
}

// join returns the round of a notification, with one more offer if there is one.
func (c *Chooser) join(id StreamID, offer *Offer) *round {
	pages := c.pages()
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.roundAt(id)
	if offer != nil && len(r.offers) < maxOffers {
		r.offers = append(r.offers, offer)
	}
	select {
	case <-r.answered:
	default:
		if len(r.offers) >= pages {
			close(r.answered)
		}
	}
	return r
}

func (c *Chooser) roundAt(id StreamID) *round {
	if at := slices.IndexFunc(c.rounds, func(r *round) bool { return r.id == id }); at >= 0 {
		return c.rounds[at]
	}
	r := &round{
		id: id, until: time.Now().Add(OfferTimeout), chosen: map[string]*Offer{},
		answered: make(chan struct{}), systemDone: make(chan struct{}),
	}
	c.rounds = append(c.rounds[max(0, len(c.rounds)+1-maxRounds):], r)
	return r
}

// wait blocks until all pages have responded or the round has timed out. It returns false if ctx has ended.
func (r *round) wait(ctx context.Context) bool {
	select {
	case <-r.answered:
	case <-time.After(time.Until(r.until)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// choose returns the best offer of a screen. Later offers do not change it.
func (c *Chooser) choose(r *round, screen string) *Offer {
	c.mu.Lock()
	defer c.mu.Unlock()
	best, decided := r.chosen[screen]
	if decided {
		return best
	}
	for _, can := range []Ability{Seen, Allowed, Unable} {
		if at := slices.IndexFunc(r.offers, func(o *Offer) bool { return *o == Offer{screen, can} }); at >= 0 {
			best = r.offers[at]
			break
		}
	}
	if best != nil || screen == "" {
		r.chosen[screen] = best
	}
	return best
}
