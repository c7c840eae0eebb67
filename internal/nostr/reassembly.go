package nostr

import (
	"cmp"
	"slices"
)

// maxPartialBytes bounds the fragments of incomplete letters that one reader buffers: two of the largest letters.
// Each reader has its own buffer, so a bad relay cannot evict a good relay's fragments.
const maxPartialBytes = 2*MaxLetter + 2<<20

// A letterKey identifies a letter uniquely within a box.
type letterKey struct {
	secret Secret
	label  label
}

func (n *relayEvent) letterKey() letterKey { return letterKey{n.keys.secret, n.Label} }

// A reassembler buffers the fragments of one reader's incomplete letters.
type reassembler struct {
	letters map[letterKey]*partialLetter
	cost    int
	dropped int64 // timestamp of the earliest evicted event, or 0
}

type partialLetter struct {
	pieces      []*relayEvent
	first, last int64 // the earliest and latest timestamps of its events
}

func (h *reassembler) add(n *relayEvent) {
	l := h.letters[n.letterKey()]
	if l == nil {
		if h.letters == nil {
			h.letters = map[letterKey]*partialLetter{}
		}
		l = &partialLetter{first: n.created, last: n.created}
		h.letters[n.letterKey()] = l
	}
	if slices.ContainsFunc(l.pieces, func(p *relayEvent) bool { return p.Offset == n.Offset && p.Length >= n.Length }) {
		return
	}
	l.pieces, l.first, l.last = append(l.pieces, n), min(l.first, n.created), max(l.last, n.created)
	for h.cost += n.cost(); h.cost > maxPartialBytes; {
		h.evictStalest()
	}
}

// evictStalest discards the incomplete message that has waited longest for its next fragment.
func (h *reassembler) evictStalest() {
	var stalest letterKey
	var found *partialLetter
	for name, l := range h.letters {
		if found == nil || l.last < found.last {
			stalest, found = name, l
		}
	}
	h.dropped = min(cmp.Or(h.dropped, found.first), found.first)
	h.remove(stalest)
}

func (h *reassembler) pieces(of letterKey) []*relayEvent {
	if l := h.letters[of]; l != nil {
		return l.pieces
	}
	return nil
}

func (h *reassembler) remove(letter letterKey) {
	for _, n := range h.pieces(letter) {
		h.cost -= n.cost()
	}
	delete(h.letters, letter)
}

// safeCursor returns the timestamp from which reading a relay can resume without losing a partly received message.
// The result is never later than readPos, the current read position.
func (h *reassembler) safeCursor(readPos int64) int64 {
	cursor := readPos
	// Go back to the first fragment of each recent partial message.
	for _, l := range h.letters {
		if readPos <= l.first+seconds(postTimeout+slack) {
			cursor = min(cursor, l.first)
		}
	}
	// Partial messages that were evicted from memory count too.
	return min(cursor, cmp.Or(h.dropped, cursor))
}

// assemble joins possibly overlapping fragments into the message that l identifies. whole is false if bytes are
// missing or the hash does not match.
func assemble(l label, pieces []*relayEvent) (body []byte, whole bool) {
	slices.SortFunc(pieces, func(a, b *relayEvent) int { return cmp.Compare(a.Offset, b.Offset) })
	var end uint32
	for _, p := range pieces {
		if p.Offset > end {
			return nil, false
		}
		end = max(end, p.Offset+p.Length)
	}
	if end < l.Size {
		return nil, false
	}
	body = make([]byte, l.Size)
	for _, p := range pieces {
		copy(body[p.Offset:], p.data)
	}
	return body, l.hash(body) == l.ID
}
