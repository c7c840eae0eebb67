package nostr

import (
	"cmp"
	"crypto/sha256"
	"slices"
)

const (
	// maxInboxBytes is how much may wait for Drain before a box's readers pause. Each reader may then still add one
	// window, and the letters that it completes.
	maxInboxBytes = 4 << 20
	// maxSeen is the size of each of the two generations of letter ids that a box keeps for deduplication (1 MiB in
	// all). A letter that a relay returns after its id was evicted is delivered again.
	maxSeen = 1 << 14
)

// An inbox queues the complete letters of a box, without duplicates.
type inbox struct {
	letters      []Letter
	cost         int
	seen, former map[[16]byte]bool
}

// fingerprint returns a short hash for deduplicating messages. It is the same for all events that carry fragments
// of the same message.
func (n *relayEvent) fingerprint() [16]byte {
	sum := sha256.Sum256(append(n.Label.ID[:16:16], n.keys.signer.Author...))
	return [16]byte(sum[:])
}

// lacks reports whether n is a fragment of a message that the inbox has not received yet.
func (in *inbox) lacks(n *relayEvent) bool {
	return !n.foreign && !in.has(n.fingerprint())
}

func (in *inbox) has(fingerprint [16]byte) bool {
	return in.seen[fingerprint] || in.former[fingerprint]
}

// add queues body, a fully reassembled message, and marks it as seen for deduplication. n is any of its fragments.
func (in *inbox) add(n *relayEvent, body []byte, at stamps) {
	if in.seen == nil || len(in.seen) == maxSeen {
		in.seen, in.former = map[[16]byte]bool{}, in.seen
	}
	in.seen[n.fingerprint()] = true
	in.letters = append(in.letters, Letter{n.keys.secret, body, n.keys.signer.Author, n.fingerprint(), at, n.Label.Written})
	in.cost += len(body) + paddingStep
}

func (in *inbox) full() bool { return in.cost >= maxInboxBytes }

// drain empties the inbox and returns its messages, oldest first by their senders' clocks.
func (in *inbox) drain() (letters []Letter) {
	slices.SortStableFunc(in.letters, func(a, b Letter) int { return cmp.Compare(a.written, b.written) })
	letters = in.letters
	in.letters, in.cost = nil, 0
	return letters
}
