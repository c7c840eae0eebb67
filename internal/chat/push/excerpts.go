package push

import (
	"bytes"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A browser gives the server its signed excerpt key, and the server lists it in its offers. An author posts the excerpt
// of its last message, and the server adds each reader's part to a push (spec/server.md#excerpts).

// excerptInterval is the minimum time between a memo with excerpts and one that has only excerpts, in ms.
const excerptInterval = 1_000

func decodeExcerptKey(encoded []byte) *wire.ExcerptKey {
	key := &wire.ExcerptKey{}
	_ = wire.Unmarshal(encoded, key) // this device has encoded it
	return key
}

// setExcerptKey stores a subscriber's key, which may be nil.
func (p *Pushes) setExcerptKey(d demes.DeviceID, s *subscriber, key *wire.ExcerptKey) {
	encoded := wire.Marshal(key)
	if bytes.Equal(encoded, s.ExcerptKey) {
		return
	}
	s.ExcerptKey = nil
	if wire.Device(key.GetDevice()) == d && key.IsSigned() {
		s.ExcerptKey = encoded
	}
	for _, member := range p.peers.ConnectedMembers() {
		p.outdated[member] = true
	}
}

// excerptKeysFor returns the keys of an author's readers. They include those who have muted the chat or blocked the
// author, who must not learn of that.
func (p *Pushes) excerptKeysFor(author demes.DeviceID) (keys []*wire.ExcerptKey) {
	state := p.facts.State()
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s := p.stored.Subscribers[d]
		isReader := state.IsMember(d) && !p.roster.IsOut(d) && state.AccountOf(d) != state.AccountOf(author)
		if !isReader || s.ExcerptKey == nil {
			continue
		}
		if key := decodeExcerptKey(s.ExcerptKey); key.GetNotAfterMs() > p.facts.Now().Wall {
			keys = append(keys, key)
		}
	}
	if len(keys) > wire.MaxExcerptReaders {
		return nil
	}
	return keys
}

// addExcerpts keeps an author's excerpts in memory.
func (p *Pushes) addExcerpts(from demes.DeviceID, excerpts *wire.Excerpts) {
	if excerpts.IsWellFormed() {
		p.excerpts[from] = excerpts
	}
}

// pruneExcerpts deletes the excerpts that no push can need. One may precede its message.
func (p *Pushes) pruneExcerpts() {
	maps.DeleteFunc(p.excerpts, func(author demes.DeviceID, excerpts *wire.Excerpts) bool {
		isEarly := excerpts.GetSeq() > p.stored.Seen[author] && !p.roster.IsOut(author)
		return !isEarly && !slices.ContainsFunc(excerpts.GetReaders(), func(r *wire.Excerpts_Reader) bool {
			s := p.stored.Subscribers[wire.Device(r.GetDevice())]
			if s == nil {
				return false
			}
			mention, _ := s.owedMention()
			return s.Owed[author] == excerpts.GetSeq() || mention.Event == demes.EventID{Device: author, Seq: excerpts.GetSeq()}
		})
	})
}

// ownExcerpt is the state of the excerpt of this device's last message.
type ownExcerpt struct {
	seq      uint64 // 0: none is owed
	isWanted bool   // a memo waits for SetExcerpts
	sealed   *wire.Excerpts
	postedAt int64 // Mono ms
}

func (o *ownExcerpt) recordPosted(posted *wire.Excerpts, now int64) {
	if posted == nil {
		return
	}
	o.postedAt = now
	if posted.GetSeq() == o.seq {
		o.seq = 0
	}
}

// setExcerptKeys stores the valid keys of an offer. Only new ones need to be verified.
func (n *Memos) setExcerptKeys(b *pushBox, offered []*wire.ExcerptKey) {
	var keys [][]byte
	for _, key := range offered[:min(len(offered), wire.MaxExcerptReaders)] {
		encoded := wire.Marshal(key)
		isKnown := slices.ContainsFunc(b.ExcerptKeys, func(known []byte) bool { return bytes.Equal(known, encoded) })
		if isKnown || key.IsSigned() {
			keys = append(keys, encoded)
		}
	}
	if !slices.EqualFunc(keys, b.ExcerptKeys, bytes.Equal) {
		b.ExcerptKeys = keys
		n.persist()
	}
}

// readersAt returns the current keys of the other people's devices that may read a new message. The server may list more.
func (n *Memos) readersAt(b *pushBox) (keys []*wire.ExcerptKey) {
	now := n.facts.Now().Wall
	for _, encoded := range b.ExcerptKeys {
		key := decodeExcerptKey(encoded)
		d := wire.Device(key.GetDevice())
		isReader := n.facts.State().IsMember(d) && !n.roster.IsOut(d) && !n.roster.IsMine(d)
		if isReader && now < key.GetNotAfterMs() {
			keys = append(keys, key)
		}
	}
	return keys
}

// addExcerpts adds the excerpts that are due to a memo. It returns false if the memo has to wait for SetExcerpts.
func (n *Memos) addExcerpts(b *pushBox, memo *wire.PushMemo) bool {
	own := &n.excerpt
	if own.seq == 0 || len(n.readersAt(b)) == 0 {
		own.seq = 0
		return true
	}
	if at := own.postedAt + excerptInterval; memo.Message == 0 && n.facts.Now().Mono < at {
		n.ackAt = at
		return true
	}
	memo.Excerpts, own.sealed = own.sealed, nil // a retry seals again, for the readers of that time
	own.isWanted = memo.Excerpts == nil
	return !own.isWanted
}

// WantedExcerpt returns the message for which the caller has to call SetExcerpts, and its readers. Those are nil if there
// is none.
func (n *Memos) WantedExcerpt() (demes.EventID, []*wire.ExcerptKey) {
	b := n.boxes[n.Pusher()]
	if !n.excerpt.isWanted || b == nil {
		return demes.EventID{}, nil
	}
	return demes.EventID{Device: n.facts.Self(), Seq: n.excerpt.seq}, n.readersAt(b)
}

// SetExcerpts provides the WantedExcerpt. nil means that the message gets none.
func (n *Memos) SetExcerpts(sealed *wire.Excerpts) {
	n.excerpt.isWanted, n.excerpt.sealed = false, sealed
	if sealed == nil {
		n.excerpt.seq = 0
	}
}
