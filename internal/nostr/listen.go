package nostr

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// listen keeps subscriptions open on c for all new events that this device wants from the relay, until the
// connection ends. Each subscription covers many authors, because relays allow only a few subscriptions. The
// filters have no "since" bound, so that backdated events are not missed.
func (r *relay) listen(c *conn) error {
	l := listener{conn: c, onEvent: r.dispatch}
	for {
		var readers []*reader
		wanted := keyring{}
		r.client.locked(func() {
			for rd := range r.readers {
				if rd.active {
					readers = append(readers, rd)
					maps.Copy(wanted, rd.box.keys)
				}
			}
		})
		if err := l.syncSubscriptions(wanted); err != nil {
			return err
		}
		r.client.locked(func() {
			for _, rd := range readers {
				if rd.active && r.conn == c {
					rd.attach(c)
				}
			}
		})
		if !r.readersChanged.wait(c.ctx, forever) {
			return nil
		}
	}
}

// dispatch passes a live event from the relay to every reader that is subscribed to the event's author.
func (r *relay) dispatch(n *relayEvent) {
	r.client.mu.Lock()
	defer r.client.mu.Unlock()
	for rd := range r.readers {
		if rd.box.keys[n.keys.signer.Author] != nil {
			rd.bufferLive(n)
		}
	}
}

// A listener holds the long-lived subscriptions of one connection.
type listener struct {
	conn    *conn
	onEvent func(*relayEvent)
	open    []*subscription
}

// syncSubscriptions updates the open subscriptions, replacing as few as possible, so that they cover exactly the
// authors in wanted.
func (l *listener) syncSubscriptions(wanted keyring) error {
	size := l.conn.limits.authors
	if len(wanted) > size*l.conn.limits.listeners {
		return &relayError{state: Refused, detail: tooSmall, pause: softRefusalDelay}
	}
	missing := maps.Clone(wanted)
	for _, sub := range l.open {
		for _, author := range sub.filter.Authors {
			delete(missing, author)
		}
	}
	toAdd := slices.Collect(maps.Keys(missing))
	for i := 0; i < len(l.open) || len(toAdd) > 0; i++ {
		if i == len(l.open) {
			l.open = append(l.open, &subscription{})
		}
		had := l.open[i].filter.Authors
		authors := slices.DeleteFunc(slices.Clone(had), func(author string) bool { return wanted[author] == nil })
		n := min(len(toAdd), size-len(authors))
		authors, toAdd = append(authors, toAdd[:n]...), toAdd[n:]
		if !slices.Equal(authors, had) {
			if err := l.conn.withSlot(func() error { return l.replace(i, authors, wanted) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// replace swaps subscription i for a subscription to authors, or just closes it if authors is empty. It opens the
// new subscription first, so that no event is missed.
func (l *listener) replace(i int, authors []string, wanted keyring) (err error) {
	old := l.open[i]
	l.open[i] = &subscription{}
	if len(authors) > 0 {
		ring := keyring{}
		for _, author := range authors {
			ring[author] = wanted[author]
		}
		// Some relays treat a limit of 0 as unlimited.
		l.open[i], err = l.conn.subscribe(ring, nip01.Filter{Authors: authors, Limit: 1}, l.onEvent)
	}
	if err != nil || old.id == "" {
		return err
	}
	return l.conn.unsubscribe(old)
}
