package nostr

import (
	"cmp"
	"maps"
	"slices"
)

// SetAsleep turns power saving on or off. While it is on, each Box (message queue) is read from only one of its
// relays. The client connects to the other relays only to post, and catches up on them when power saving ends.
// Posts that need proof of work wait until then.
func (c *Client) SetAsleep(asleep bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.asleep == asleep {
		return
	}
	c.asleep = asleep
	if !asleep {
		c.refresh()
	}
	c.updateActiveReaders()
	for _, r := range c.relays { // posts that need proof of work are suspended or resumed
		r.sender.posted.raise()
		r.updateDemand()
	}
	c.broadcast()
}

// NetworkChanged retries unreachable relays at once, and pings the open connections to check that they are still
// alive.
func (c *Client) NetworkChanged() { c.locked(c.refresh) }

func (c *Client) refresh() {
	for _, r := range c.relays {
		r.resetBackoff()
		if r.conn != nil {
			r.woken.raise()
		}
	}
}

// updateActiveReaders decides which relays each Box (message queue) reads from: normally all of its relays, but
// only one in power-saving mode.
func (c *Client) updateActiveReaders() {
	var chosen map[*Box]*relay
	if c.asleep {
		chosen = chooseRelays(slices.Collect(maps.Keys(c.boxes)))
	}
	for b := range c.boxes {
		// The other readers stay active until the chosen one has caught up.
		covered := slices.ContainsFunc(b.readers, func(rd *reader) bool { return rd.relay == chosen[b] && rd.reachedEnd })
		usesSpare := slices.ContainsFunc(b.readers, func(rd *reader) bool { return rd.relay == chosen[b] && rd.isSpare })
		changed := false
		for _, rd := range b.readers {
			rd.tried = rd.tried || rd.reachedEnd || rd.relay.fault != nil
			// If no relay of the box works, none is chosen and all are tried.
			isChosen := chosen[b] == nil || chosen[b] == rd.relay
			awaitsChosen := rd.active && !covered
			// The others may still post to a relay that refuses only this device.
			servesOthers := usesSpare && !rd.isSpare && rd.relay.fault == nil
			isNeeded := isChosen || awaitsChosen || servesOthers
			// Every relay is read once before it is turned off.
			active := isNeeded || !rd.tried
			changed = rd.setActive(active) || changed
		}
		if changed {
			b.updateStatus()
			c.broadcast()
		}
	}
}

// chooseRelays picks one working relay to read each of boxes from, so that few connections are needed overall
// (greedy set cover). A box without a working relay is omitted.
func chooseRelays(boxes []*Box) map[*Box]*relay {
	chosen := map[*Box]*relay{}
	for {
		serves, listening := map[*relay][]*Box{}, map[*relay]int{}
		for _, b := range boxes {
			for _, rd := range b.readers {
				if chosen[b] == nil && rd.relay.works() && b.counts(rd) {
					serves[rd.relay] = append(serves[rd.relay], b)
					if rd.reachedEnd {
						listening[rd.relay]++
					}
				}
			}
		}
		if len(serves) == 0 {
			return chosen
		}
		best := slices.MaxFunc(slices.Collect(maps.Keys(serves)), func(a, b *relay) int {
			return cmp.Or(len(serves[a])-len(serves[b]), listening[a]-listening[b], cmp.Compare(b.url, a.url))
		})
		for _, b := range serves[best] {
			chosen[b] = best
		}
	}
}
