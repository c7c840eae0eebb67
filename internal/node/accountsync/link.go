package accountsync

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// envelopeInfo is the HPKE info string for a part on a link.
	envelopeInfo = "demes account"
	// typingPauseMs is how long a draft must stay unchanged before it is sent.
	typingPauseMs = 3_000
	// repeatInterval is the time between two sends of a part that Repeats.
	repeatInterval = time.Minute
	// maxQueuedBytes limits the unhandled frames of one sender, who may be any member.
	maxQueuedBytes = wire.MaxQueue
)

// link is the state of one connection, which loses no frames.
type link struct {
	key       []byte // the peer's; nil until it has accepted this device as its own
	isGreeted bool
	parts     map[string]*linkedPart
}

func newLink() link { return link{parts: map[string]*linkedPart{}} }

// linkedPart is what the peer was told of a part.
type linkedPart struct {
	told, toldCore demes.Hash
	sent           [2]demes.Hash // the versions of this device and of the peer, when the content was last sent
	seen           demes.Hash    // this device's version at the last Sync
	changedAt      int64         // Mono ms
}

// arrival is a frame from a link or, without one, the start of a new link.
type arrival struct {
	from  demes.DeviceID
	frame *wire.AccountSync
	size  int
}

// unmerged is a decrypted part that is not stored yet.
type unmerged struct {
	from     demes.DeviceID
	document []byte
}

// Connected records a new link to any device. It does not block.
func (s *Syncer) Connected(device demes.DeviceID) { s.Receive(device, nil, 0) }

// Receive queues a frame from a link. It does not block.
func (s *Syncer) Receive(from demes.DeviceID, frame *wire.AccountSync, size int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	queued := 0
	for _, other := range s.inbox {
		if other.from == from {
			queued += other.size
		}
	}
	if queued+size <= maxQueuedBytes {
		s.inbox = append(s.inbox, arrival{from, frame, size})
	}
	s.Wake()
}

// handleInbox drops the frames of all but the given devices.
func (s *Syncer) handleInbox(ctx context.Context, others []demes.DeviceID) {
	s.mu.Lock()
	inbox := s.inbox
	s.inbox = nil
	s.mu.Unlock()
	for _, one := range inbox {
		if p := s.peers[one.from]; p != nil && one.frame == nil {
			p.link = newLink()
		}
		if one.frame != nil && slices.Contains(others, one.from) {
			s.handleFrame(one.from, one.frame)
		}
	}
	s.unmerged = slices.DeleteFunc(s.unmerged, func(one unmerged) bool {
		if !slices.Contains(others, one.from) {
			return true
		}
		return !journal.IsStorageError(s.merge(ctx, one.from, one.document))
	})
}

func (s *Syncer) handleFrame(from demes.DeviceID, frame *wire.AccountSync) {
	p := s.peer(from)
	if key := frame.GetKey(); len(key) == wire.EnvelopeKeyBytes {
		if p.link.key == nil {
			p.link.isGreeted = false // it may have dropped a greeting that came before it knew this device
		}
		p.link.key = key
	}
	for _, part := range frame.GetParts() {
		p.has[part.GetName()] = wire.HashOf(part.GetVersion())
		if len(part.GetDocument()) == 0 {
			continue
		}
		document, err := s.envelopes.Unseal(envelopeInfo, part.GetDocument())
		if err != nil {
			s.cfg.Log.Debug("a part of the account cannot be decrypted", "from", from.Short(), "err", err)
			continue
		}
		s.unmerged = append(s.unmerged, unmerged{from, document})
	}
}

func (s *Syncer) merge(ctx context.Context, from demes.DeviceID, document []byte) error {
	err := s.cfg.Node.Merge(ctx, from, document)
	if err != nil {
		s.cfg.Log.Debug("a part of the account is not merged", "from", from.Short(), "err", err)
	}
	return err
}

// sendOverLink sends the parts that the peer lacks, and then the other versions that it was not told.
func (s *Syncer) sendOverLink(ctx context.Context, to demes.DeviceID, parts []Part) {
	l := &s.peer(to).link
	if !l.isGreeted {
		key, err := s.envelopes.Key()
		l.isGreeted = err == nil && s.sendVersions(to, parts, key)
	}
	if !l.isGreeted {
		return
	}
	var untold []Part
	for _, part := range parts {
		if s.isDraftHeld(to, part) {
			continue
		}
		if s.isDue(to, part) {
			s.sendPart(ctx, to, part)
		}
		if l.part(part.Name).told != part.Version {
			untold = append(untold, part)
		}
	}
	if len(untold) > 0 {
		s.sendVersions(to, untold, nil)
	}
}

func (l *link) part(name string) *linkedPart {
	if l.parts[name] == nil {
		l.parts[name] = &linkedPart{}
	}
	return l.parts[name]
}

// isDraftHeld reports whether only the draft has changed, while the user is typing or the peer sleeps.
func (s *Syncer) isDraftHeld(to demes.DeviceID, part Part) bool {
	state, now := s.peer(to).link.part(part.Name), s.cfg.Now().Mono
	if state.seen != part.Version {
		state.seen, state.changedAt = part.Version, now
	}
	isTyping := part.HasDraft && now < state.changedAt+typingPauseMs
	return part.hasOnlyNewDraft(state.told, state.toldCore) && (isTyping || s.cfg.Node.Sleeps(to)())
}

// isDue reports whether a part's content should be sent. That happens once for each pair of versions, so two devices
// that cannot agree fall silent.
func (s *Syncer) isDue(to demes.DeviceID, part Part) bool {
	p := s.peer(to)
	theirs := p.has[part.Name]
	if p.link.key == nil || part.IsEmpty || theirs == part.Version {
		return false
	}
	if p.link.part(part.Name).sent != [2]demes.Hash{part.Version, theirs} {
		return true
	}
	return part.Repeats && s.repeats.IsDue(part.Name+to.String(), s.cfg.Now().Mono, repeatInterval, s.cfg.Node.Sleeps(to))
}

func (s *Syncer) sendPart(ctx context.Context, to demes.DeviceID, part Part) {
	p := s.peer(to)
	out := &wire.AccountSync_Part{Name: part.Name, Version: part.Version[:]}
	document, _ := part.Encode(ctx)
	if len(document) > 0 {
		var err error
		if out.Document, err = wire.SealEnvelope(p.link.key, envelopeInfo, document); err != nil {
			s.cfg.Log.Debug("a part of the account cannot be encrypted", "to", to.Short(), "err", err)
		}
		if !s.send(to, &wire.AccountSync{Parts: []*wire.AccountSync_Part{out}}) {
			return
		}
		p.link.recordTold(part)
	}
	p.link.part(part.Name).sent = [2]demes.Hash{part.Version, p.has[part.Name]}
	if part.Repeats {
		s.repeats.Sent(part.Name+to.String(), s.cfg.Now().Mono)
	}
}

// sendVersions reports whether the frame was sent. With a key, it is a greeting.
func (s *Syncer) sendVersions(to demes.DeviceID, parts []Part, key []byte) bool {
	frame := &wire.AccountSync{Key: key}
	for _, part := range parts {
		frame.Parts = append(frame.Parts, &wire.AccountSync_Part{Name: part.Name, Version: part.Version[:]})
	}
	if !s.send(to, frame) {
		return false
	}
	for _, part := range parts {
		s.peer(to).link.recordTold(part)
	}
	return true
}

func (l *link) recordTold(part Part) {
	state := l.part(part.Name)
	state.told, state.toldCore = part.Version, part.Core
}

func (s *Syncer) send(to demes.DeviceID, frame *wire.AccountSync) bool {
	return s.cfg.Node.Send(to, wire.Marshal(&wire.Frame{Kind: &wire.Frame_AccountSync{AccountSync: frame}}))
}
