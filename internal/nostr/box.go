package nostr

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// stragglerTimeout is how long Batch.CaughtUp waits for a relay that delivers nothing new, once another relay was
// read to its end.
const stragglerTimeout = 3 * time.Second

// A Box is an open mailbox: it reads and posts the letters of a set of secrets at a set of relays.
type Box struct {
	client  *Client
	keys    keyring
	updates signal

	skipsStored bool

	// The client's lock guards the rest.
	readers  []*reader
	unusable []RelayState // addresses that NormalizeURL rejects
	inbox    inbox
	watch    watchlist
	closed   bool
	caughtUp bool
	firstEnd time.Time   // when the first relay was read to its end
	timer    *time.Timer // fires when the wait for slow relays ends
	reported []RelayState
}

// A Letter is a decrypted mailbox message, with the secret under which it was posted.
type Letter struct {
	Secret Secret
	Body   []byte

	// These locate a received letter; see Box.Watch.
	author      string
	fingerprint [16]byte
	stamps      stamps

	written int64 // Unix ns
}

// WrittenAt returns when a received letter was posted, by its sender's clock.
func (l Letter) WrittenAt() time.Time { return time.Unix(0, l.written) }

// A Batch holds the letters that have arrived since the last Drain.
type Batch struct {
	// Letters are complete, and sorted oldest first as far as that is known. They include the device's own. A box
	// returns each letter once, but a box opened at a cursor repeats the last letters before it.
	Letters []Letter
	// CaughtUp is set if at least one relay is reachable and all reachable relays were read to their end. It is false
	// again while none is connected.
	CaughtUp bool
	// Cursor is the read position at each relay, and may be persisted once the letters are. It is valid only for the
	// secrets of this box and for secrets that are not yet in use.
	Cursor map[string]int64
	// Found has the numbers of the marks that a relay has returned; see Box.Recheck.
	Found []int64
}

// Open returns a Box, a handle for receiving and posting encrypted messages at the given relays. The Box receives
// the messages that are encrypted with any of the given secrets.
//
// To resume earlier reading, pass a [Batch.Cursor] as the since argument. Relays that it does not list are read
// from the beginning.
//
// The spares are read like the other relays, but get only the messages that none of those accepts.
func (c *Client) Open(relays []string, secrets []Secret, since map[string]int64, spares ...string) *Box {
	return c.open(&Box{}, relays, secrets, since, spares)
}

// OpenForPosting is Open for a caller that only posts. The Box fetches nothing that the relays have stored before.
func (c *Client) OpenForPosting(relays []string, secrets []Secret, spares ...string) *Box {
	return c.open(&Box{skipsStored: true}, relays, secrets, nil, spares)
}

func (c *Client) open(b *Box, relays []string, secrets []Secret, since map[string]int64, spares []string) *Box {
	b.client, b.keys, b.updates, b.watch = c, keyring{}, newSignal(), watchlist{stamps: map[[16]byte]stamps{}}
	for _, secret := range secrets {
		k := newKeys(secret)
		b.keys[k.signer.Author] = k
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	b.closed = c.ctx.Err() != nil
	if b.closed {
		return b
	}
	for i, url := range slices.Concat(relays, spares) {
		r, err := c.relay(url)
		if err != nil {
			b.unusable = append(b.unusable, badAddress(url, err))
		} else if !slices.ContainsFunc(b.readers, func(rd *reader) bool { return rd.relay == r }) {
			rd := &reader{box: b, relay: r, isSpare: i >= len(relays), through: max(0, since[r.url]), work: newSignal(), known: knownIn(since)}
			b.readers, r.readers[rd] = append(b.readers, rd), true
			c.start(rd.run)
		}
	}
	c.boxes[b] = true
	c.updateActiveReaders()
	b.updateStatus()
	return b
}

// Updates returns a channel that is signaled when Drain has new results or the state of a relay has changed.
func (b *Box) Updates() <-chan struct{} { return b.updates }

// Drain returns the messages received from the relays since the last call, with the current read position. Reading
// from the relays pauses while maxInboxBytes are waiting to be drained.
func (b *Box) Drain() Batch {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	batch := Batch{Letters: b.inbox.drain(), CaughtUp: b.caughtUp, Cursor: map[string]int64{}, Found: b.watch.found}
	b.watch.found = nil
	b.watch.prune(&b.inbox, batch.Letters)
	for _, rd := range b.readers {
		if cursor := rd.cursor(); cursor > 0 {
			batch.Cursor[rd.relay.url] = cursor
			for _, id := range rd.delivered(cursor) {
				batch.Cursor[knownPrefix+id] = rd.known[id].created
			}
		}
		rd.resume()
	}
	b.updateStatus()
	return batch
}

// Ready blocks until some relay is usable and its rate limit allows a post. Call it before composing a message, so
// that the message can include all data that accumulates during the wait.
func (b *Box) Ready(ctx context.Context) error { return b.awaitRoom(ctx, short) }

// ReadyForRoutine is like [Box.Ready], but also waits up to maxRoutineWait for the reserve that [Box.PostRoutine]
// leaves.
func (b *Box) ReadyForRoutine(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, maxRoutineWait)
	defer cancel()
	err := b.awaitRoom(limited, routine)
	if errors.Is(err, context.DeadlineExceeded) {
		return b.Ready(ctx)
	}
	return err
}

func (b *Box) awaitRoom(ctx context.Context, wanted class) error {
	var err error
	if failed := b.client.await(ctx, func() (bool, time.Duration) {
		if b.closed {
			err = ErrClosed
			return true, 0
		}
		wait := forever
		for _, rd := range b.readers {
			r := rd.relay
			usable := r.conn != nil || r.fault == nil && !rd.active
			if usable && !r.awaitsWaking() {
				wait = min(wait, max(r.sender.ban.wait(), r.sender.throttle.waitForClass(wanted)))
			}
		}
		return wait == 0, wait
	}); failed != nil {
		return failed
	}
	return err
}

// Post encrypts letter, an opaque message, with secret and sends it to all of b's relays. It returns as soon as
// every fragment has been read back from a relay; an OK alone does not count. Sending to the other relays continues
// in the background, even after b is closed. Post fails if every relay refuses, drops the message or is
// unreachable, although the message may still have arrived.
func (b *Box) Post(ctx context.Context, secret Secret, letter []byte) error {
	_, err := b.post(ctx, outgoing{Letter: Letter{Secret: secret, Body: letter}})
	return err
}

// PostRoutine posts like [Box.Post], but yields to the letters of that method and leaves them a reserve of the rate
// limit, until the context yielding ends. It reports whether the letter had to go to the spare relays.
func (b *Box) PostRoutine(ctx, yielding context.Context, secret Secret, letter []byte) (toSpares bool, err error) {
	stop := context.AfterFunc(yielding, func() { b.client.locked(b.wakeSenders) })
	defer stop()
	return b.post(ctx, outgoing{Letter: Letter{Secret: secret, Body: letter}, yielding: yielding})
}

func (b *Box) wakeSenders() {
	for _, rd := range b.readers {
		rd.relay.sender.posted.raise()
	}
}

// PostBulk posts like [Box.Post], but after all other letters, and leaves them a quarter of each relay's burst.
func (b *Box) PostBulk(ctx context.Context, secret Secret, letter []byte) error {
	_, err := b.post(ctx, outgoing{Letter: Letter{Secret: secret, Body: letter}, class: bulk})
	return err
}

// PostRepetition posts like [Box.PostBulk], but also after the letters of that method, and leaves half of the burst.
func (b *Box) PostRepetition(ctx context.Context, secret Secret, letter []byte) error {
	_, err := b.post(ctx, outgoing{Letter: Letter{Secret: secret, Body: letter}, class: repetition})
	return err
}

// outgoing is a letter to post, with its priority.
type outgoing struct {
	Letter
	class    class           // see post
	yielding context.Context // see PostRoutine; may be nil
}

func (b *Box) post(ctx context.Context, letter outgoing) (toSpares bool, err error) {
	err = b.postTo(ctx, false, letter)
	if !errors.Is(err, ErrNotAccepted) {
		return false, err
	}
	return true, b.postTo(ctx, true, letter)
}

// postTo posts a letter to b's spare relays, or to its other ones.
func (b *Box) postTo(ctx context.Context, spares bool, letter outgoing) error {
	if len(letter.Body) > MaxLetter {
		return ErrTooLarge
	}
	c := b.client
	var written int64
	c.locked(func() {
		c.written = max(c.written+1, time.Now().UnixNano())
		written = c.written
	})
	p := &post{
		keys: newKeys(letter.Secret), label: newLabel(letter.Body, written), body: slices.Clone(letter.Body),
		class: letter.class, yielding: letter.yielding, deadline: wallClock().Add(postTimeout),
	}
	c.mu.Lock()
	if b.closed {
		c.mu.Unlock()
		return ErrClosed
	}
	var errands []*delivery
	for _, rd := range b.readers {
		if rd.isSpare == spares {
			errands = append(errands, rd.relay.sender.add(p))
		}
	}
	c.mu.Unlock()

	err := c.await(ctx, func() (bool, time.Duration) {
		return p.accepted || !slices.ContainsFunc(errands, (*delivery).maySucceed), time.Until(p.deadline) + time.Second
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	if p.accepted {
		if p.isRoutine() {
			p.yielding = context.Background() // nothing waits for the copies at slower relays
		}
		return nil
	}
	for _, e := range errands {
		e.finished = true
		e.sender.posted.raise()
		e.sender.relay.updateDemand()
	}
	if err == nil {
		err = ErrNotAccepted
	}
	return err
}

// States returns the connection status of each relay that b uses.
func (b *Box) States() []RelayState {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	return b.states()
}

func (b *Box) states() []RelayState {
	var states []RelayState
	for _, rd := range b.readers {
		state := rd.relay.state()
		if !rd.active && rd.relay.works() {
			state = RelayState{URL: state.URL, State: Idle, Detail: "The server is read when this device wakes."}
		}
		states = append(states, state)
	}
	return append(states, b.unusable...)
}

// Close stops reading from the relays. The connections linger for a few seconds, so that the next call to
// Client.Open can reuse them.
func (b *Box) Close() {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	b.detach()
	b.client.updateActiveReaders()
}

func (b *Box) detach() {
	b.closed = true
	delete(b.client.boxes, b)
	for _, rd := range b.readers {
		rd.setActive(false)
		delete(rd.relay.readers, rd)
		rd.work.raise()
	}
	b.updateStatus()
	b.client.broadcast()
}

// updateStatus recomputes whether b is caught up, meaning that it has read all messages stored at its relays. It
// signals the Updates channel if this flag or a relay's connection state has changed. The client's lock must be
// held.
func (b *Box) updateStatus() {
	if b.timer != nil {
		b.timer.Stop()
	}
	was := b.caughtUp
	if !slices.ContainsFunc(b.readers, func(rd *reader) bool { return rd.reachedEnd && b.counts(rd) }) {
		b.caughtUp, b.firstEnd = false, time.Time{}
	} else if !b.caughtUp {
		wait := b.stragglerWait()
		b.caughtUp = wait <= 0
		if !b.caughtUp {
			b.timer = time.AfterFunc(wait, func() { b.client.locked(b.updateStatus) })
		}
	}
	if states := b.states(); b.caughtUp != was || !slices.Equal(states, b.reported) {
		b.reported = states
		b.updates.raise()
	}
}

// counts reports whether reading at a relay can stand for reading the box. A spare relay has no letters while
// another one works.
func (b *Box) counts(rd *reader) bool {
	return !rd.isSpare || !slices.ContainsFunc(b.readers, func(other *reader) bool { return !other.isSpare && other.relay.works() })
}

// stragglerWait returns how much longer to wait for slow relays before reporting that all stored messages have
// been read. The wait begins when the first relay has delivered all of its messages.
func (b *Box) stragglerWait() (wait time.Duration) {
	if b.firstEnd.IsZero() {
		b.firstEnd = time.Now()
	}
	for _, rd := range b.readers {
		switch {
		case rd.reachedEnd || !rd.active || rd.relay.fault != nil:
		case rd.paused:
			return forever
		default:
			wait = max(wait, stragglerTimeout-time.Since(b.firstEnd), stragglerTimeout-time.Since(rd.usefulAt))
		}
	}
	return wait
}

func (b *Box) authors() []string { return slices.Sorted(maps.Keys(b.keys)) }
