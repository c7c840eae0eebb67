package push

import (
	"bytes"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A browser gives the server its signed preview key, and the server lists it in its offers. An author posts the preview
// of its last message, and the server adds each reader's part to a push (spec/server.md#previews).

// previewInterval is the minimum time between a note with previews and one that has only previews, in ms.
const previewInterval = 1_000

func decodePreviewKey(encoded []byte) *wire.PreviewKey {
	key := &wire.PreviewKey{}
	_ = wire.Unmarshal(encoded, key) // this device has encoded it
	return key
}

// setPreviewKey stores a subscriber's key, which may be nil.
func (p *Pushes) setPreviewKey(d demes.DeviceID, s *subscriber, key *wire.PreviewKey) {
	encoded := wire.Marshal(key)
	if bytes.Equal(encoded, s.PreviewKey) {
		return
	}
	s.PreviewKey = nil
	if wire.Device(key.GetDevice()) == d && key.IsSigned() {
		s.PreviewKey = encoded
	}
	for _, member := range p.peers.ConnectedMembers() {
		p.outdated[member] = true
	}
}

// previewKeysFor returns the keys of an author's readers. They include those who have muted the chat or blocked the
// author, who must not learn of that.
func (p *Pushes) previewKeysFor(author demes.DeviceID) (keys []*wire.PreviewKey) {
	state := p.facts.State()
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s := p.stored.Subscribers[d]
		isReader := state.IsMember(d) && !p.roster.IsOut(d) && state.AccountOf(d) != state.AccountOf(author)
		if !isReader || s.PreviewKey == nil {
			continue
		}
		if key := decodePreviewKey(s.PreviewKey); key.GetNotAfterMs() > p.facts.Now().Wall {
			keys = append(keys, key)
		}
	}
	if len(keys) > wire.MaxPreviewReaders {
		return nil
	}
	return keys
}

// addPreviews keeps an author's previews in memory.
func (p *Pushes) addPreviews(from demes.DeviceID, previews *wire.Previews) {
	if previews.IsWellFormed() {
		p.previews[from] = previews
	}
}

// prunePreviews deletes the previews that no push can need. One may precede its message.
func (p *Pushes) prunePreviews() {
	maps.DeleteFunc(p.previews, func(author demes.DeviceID, previews *wire.Previews) bool {
		isEarly := previews.GetSeq() > p.stored.Seen[author] && !p.roster.IsOut(author)
		return !isEarly && !slices.ContainsFunc(previews.GetReaders(), func(r *wire.Previews_Reader) bool {
			s := p.stored.Subscribers[wire.Device(r.GetDevice())]
			return s != nil && s.Owed[author] == previews.GetSeq()
		})
	})
}

// ownPreview is the state of the preview of this device's last message.
type ownPreview struct {
	seq      uint64 // 0: none is owed
	isWanted bool   // a note waits for SetPreviews
	sealed   *wire.Previews
	postedAt int64 // Mono ms
}

func (o *ownPreview) recordPosted(posted *wire.Previews, now int64) {
	if posted == nil {
		return
	}
	o.postedAt = now
	if posted.GetSeq() == o.seq {
		o.seq = 0
	}
}

// setPreviewKeys stores the valid keys of an offer. Only new ones need to be verified.
func (n *PushNotes) setPreviewKeys(b *pushBox, offered []*wire.PreviewKey) {
	var keys [][]byte
	for _, key := range offered[:min(len(offered), wire.MaxPreviewReaders)] {
		encoded := wire.Marshal(key)
		isKnown := slices.ContainsFunc(b.PreviewKeys, func(known []byte) bool { return bytes.Equal(known, encoded) })
		if isKnown || key.IsSigned() {
			keys = append(keys, encoded)
		}
	}
	if !slices.EqualFunc(keys, b.PreviewKeys, bytes.Equal) {
		b.PreviewKeys = keys
		n.persist()
	}
}

// readersAt returns the current keys of the other people's devices that may read a new message. The server may list more.
func (n *PushNotes) readersAt(b *pushBox) (keys []*wire.PreviewKey) {
	now := n.facts.Now().Wall
	for _, encoded := range b.PreviewKeys {
		key := decodePreviewKey(encoded)
		d := wire.Device(key.GetDevice())
		isReader := n.facts.State().IsMember(d) && !n.roster.IsOut(d) && !n.roster.IsMine(d)
		if isReader && now < key.GetNotAfterMs() {
			keys = append(keys, key)
		}
	}
	return keys
}

// addPreviews adds the previews that are due to a note. It returns false if the note has to wait for SetPreviews.
func (n *PushNotes) addPreviews(b *pushBox, note *wire.PushNote) bool {
	own := &n.preview
	if own.seq == 0 || len(n.readersAt(b)) == 0 {
		own.seq = 0
		return true
	}
	if at := own.postedAt + previewInterval; note.Message == 0 && n.facts.Now().Mono < at {
		n.ackAt = at
		return true
	}
	note.Previews, own.sealed = own.sealed, nil // a retry seals again, for the readers of that time
	own.isWanted = note.Previews == nil
	return !own.isWanted
}

// WantedPreview returns the message for which the caller has to call SetPreviews, and its readers. Those are nil if there
// is none.
func (n *PushNotes) WantedPreview() (demes.EventID, []*wire.PreviewKey) {
	b := n.boxes[n.Pusher()]
	if !n.preview.isWanted || b == nil {
		return demes.EventID{}, nil
	}
	return demes.EventID{Device: n.facts.Self(), Seq: n.preview.seq}, n.readersAt(b)
}

// SetPreviews provides the WantedPreview. nil means that the message gets none.
func (n *PushNotes) SetPreviews(sealed *wire.Previews) {
	n.preview.isWanted, n.preview.sealed = false, sealed
	if sealed == nil {
		n.preview.seq = 0
	}
}
