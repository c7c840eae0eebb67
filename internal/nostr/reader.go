package nostr

import "time"

const (
	// maxLiveBytes bounds the live events buffered for a reader. It fetches the excess later.
	maxLiveBytes = 1 << 20
	// rereadDelay keeps a relay that repeats events from making a reader query it in a tight loop.
	rereadDelay = time.Second
)

// A reader reads one box at one relay: first the stored events, then the live ones. The client's lock guards it.
type reader struct {
	box   *Box
	relay *relay
	work  signal

	isSpare bool // its relay gets only what no other accepts

	active bool  // it should listen; see Client.updateActiveReaders
	tried  bool  // it has reached the end, or failed, at least once
	conn   *conn // the connection on which it receives live events, or nil

	through    int64 // all events before this Unix second were delivered
	behind     bool  // the relay may have later events that it will not push
	catching   bool  // it is fetching those
	reachedEnd bool  // it has caught up once on this connection
	paused     bool  // it waits for the caller to drain the inbox
	rechecks   int   // counts calls of Box.Recheck, each of which outdates a fetch in progress
	usefulAt   time.Time
	live       []*relayEvent
	liveCost   int
	partial    reassembler
	known      knownNotes
}

// setActive turns reading from the relay on or off for rd, and reports whether that was a change.
func (rd *reader) setActive(active bool) bool {
	if rd.active == active {
		return false
	}
	rd.active = active
	if !active {
		rd.attach(nil)
	}
	rd.relay.readersChanged.raise()
	rd.relay.updateDemand()
	return true
}

// attach switches the reader to the given relay connection, or to none if c is nil. After a switch, the reader
// fetches the events that it may have missed.
func (rd *reader) attach(c *conn) {
	if rd.conn == c {
		return
	}
	rd.advanceCursor()
	rd.conn, rd.behind, rd.reachedEnd = c, true, false
	rd.live, rd.liveCost = nil, 0
	rd.work.raise()
}

// bufferLive buffers an event that the relay has pushed. If the buffer overflows, the whole buffer is discarded
// and the reader refetches the events from the relay.
func (rd *reader) bufferLive(n *relayEvent) {
	rd.recordStored(n)
	switch {
	case rd.conn == nil || rd.behind || !rd.box.inbox.lacks(n):
		return
	case rd.liveCost+n.cost() > maxLiveBytes:
		rd.behind, rd.live, rd.liveCost = true, nil, 0
	default:
		rd.live, rd.liveCost = append(rd.live, n), rd.liveCost+n.cost()
	}
	rd.work.raise()
}

// advanceCursor moves the timestamp from which reading would resume forward: to the last time at which a ping showed
// the connection to be alive, minus a margin for backdated events. It does nothing while events are unprocessed.
func (rd *reader) advanceCursor() {
	c := rd.conn
	upToDate := !rd.behind && !rd.catching && len(rd.live) == 0
	if c != nil && upToDate {
		rd.through = max(rd.through, c.confirmed.Load()-c.clock.slack)
	}
}

// cursor returns the relay time, in Unix seconds, from which a new reader could resume without missing a message.
func (rd *reader) cursor() int64 {
	rd.advanceCursor()
	return rd.partial.safeCursor(rd.through)
}

// resume wakes a reader that was paused by a full inbox, after the inbox was drained.
func (rd *reader) resume() {
	if rd.paused {
		rd.paused, rd.usefulAt = false, time.Now()
		rd.work.raise()
	}
}

// run fetches the events stored at the relay and then receives live events, queuing the messages in them for
// Box.Drain. It runs in the reader's goroutine until the Box is closed.
func (rd *reader) run() {
	client := rd.box.client
	for {
		client.mu.Lock()
		closed, c, again := rd.box.closed, rd.conn, rd.reachedEnd
		due := c != nil && c.ctx.Err() == nil && rd.behind
		if due {
			rd.behind, rd.catching = false, true
		} else if !closed {
			rd.deliverLive()
		}
		client.mu.Unlock()
		switch {
		case closed:
			return
		case due:
			if again {
				sleep(c.ctx, rereadDelay)
			}
			rd.catchUp(c)
		default:
			<-rd.work
		}
	}
}

func (rd *reader) deliverLive() {
	if len(rd.live) == 0 {
		return
	}
	rd.paused = rd.box.inbox.full()
	if !rd.paused {
		rd.deliver(rd.live)
		rd.live, rd.liveCost = nil, 0
	}
}

// catchUp fetches the events that the relay has stored since the reader's position, roughly oldest first, and
// queues the messages in them for Box.Drain.
func (rd *reader) catchUp(c *conn) {
	client := rd.box.client
	began := c.clock.now()
	s := scan{conn: c, keys: rd.box.keys, authors: rd.box.authors(), onEvent: rd.markIfNeeded, wanted: func() bool { return rd.uses(c) }}
	var rechecks int
	client.locked(func() {
		rechecks = rd.rechecks
		if rd.through > began {
			rd.through = 0 // the relay's clock was wrong, or is
		}
		if rd.box.skipsStored {
			rd.through = began
		}
		s.from = max(rd.through, began-seconds(EventTTL))
		known := rd.delivered(rd.partial.safeCursor(rd.through))
		s.known = known[:min(len(known), c.limits.known)]
	})
	for done := c.checkClock() != nil; !done && rd.awaitRoom(c); {
		var notes []*relayEvent
		err := c.withSlot(func() (err error) {
			notes, done, err = s.next()
			if done {
				return rd.queryMissing(c)
			}
			return err
		})
		if err != nil {
			break
		}
		client.locked(func() {
			rd.deliver(notes)
			rd.through = max(rd.through, min(s.from, began-c.clock.slack))
			if done && rd.conn == c && rd.rechecks == rechecks {
				rd.reachedEnd = true
				rd.box.updates.raise()
				client.updateActiveReaders()
				rd.box.updateStatus()
			}
		})
	}
	client.locked(func() {
		rd.catching = false
		rd.behind = rd.behind || s.from != endOfTime
	})
}

// uses reports whether c is still the connection from which the reader receives events.
func (rd *reader) uses(c *conn) (yes bool) {
	rd.box.client.locked(func() { yes = rd.conn == c })
	return yes
}

// awaitRoom blocks while the queue of received messages is full. It reports whether c is still the reader's
// connection.
func (rd *reader) awaitRoom(c *conn) bool {
	for {
		var uses, paused bool
		rd.box.client.locked(func() {
			uses = rd.conn == c
			rd.paused = uses && rd.box.inbox.full()
			paused = rd.paused
			rd.box.updateStatus()
		})
		if !paused {
			return uses
		}
		<-rd.work
	}
}

// markIfNeeded reports whether an event is part of a message that has not been received yet. If so, it marks the
// event's relay as recently useful.
func (rd *reader) markIfNeeded(n *relayEvent) (needed bool) {
	rd.box.client.locked(func() {
		rd.recordStored(n)
		needed = rd.box.inbox.lacks(n)
		if needed {
			// The client keeps waiting for a slow relay while that relay delivers needed events.
			rd.usefulAt = time.Now()
		}
	})
	return needed
}

// deliver reassembles messages from the fragments in the given events, and queues the complete messages for the
// Drain method. It also uses fragments received from other relays.
func (rd *reader) deliver(notes []*relayEvent) {
	b := rd.box
	for _, n := range notes {
		if !b.inbox.lacks(n) {
			continue
		}
		pieces := []*relayEvent{n}
		if n.Length < n.Label.Size {
			rd.partial.add(n)
			pieces = nil
			for _, other := range b.readers {
				pieces = append(pieces, other.partial.pieces(n.letterKey())...)
			}
		}
		if body, whole := assemble(n.Label, pieces); whole {
			rd.complete(n, body)
		}
	}
}

// complete queues the letter of which n is a fragment, and drops its buffered fragments.
func (rd *reader) complete(n *relayEvent, body []byte) {
	b := rd.box
	b.inbox.add(n, body, b.watch.stampsOf(n.fingerprint()))
	b.updates.raise()
	for _, other := range b.readers {
		other.partial.remove(n.letterKey())
	}
}
