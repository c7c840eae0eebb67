package replicate

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A user makes room by dropping files whose messages stay. A device marks its copy first, and then has a peer confirm
// its own. So two that drop a file at once do not rely on each other (spec/contents.md#making-room).

// An Outcome says what becomes of a file that the user wants to drop. A higher one is more of an obstacle.
type Outcome int

// The outcomes.
const (
	NotHere   Outcome = iota
	Elsewhere         // another member holds it, and a connected peer serves it
	LastCopy          // perhaps no other member holds it
	Owed              // a reader depends on this copy, which is never dropped
)

// Release names files to drop, with the debts of their messages.
type Release struct {
	Chat       demes.ChatID
	Files      map[Reference]Debt
	LastCopies bool // drop those too
	IsDryRun   bool // ask no peer, and drop nothing
}

// Release drops files of a chat from this device, and returns the outcome for each.
func (d *Drive) Release(ctx context.Context, r Release) map[demes.Hash]Outcome {
	in := d.Network.Chat(r.Chat)
	outcomes, marked := d.markReleased(in, r)
	if r.IsDryRun {
		return outcomes
	}
	for id := range d.confirmations(ctx, in, r.Chat, slices.Collect(maps.Keys(marked))) {
		outcomes[id] = Elsewhere
	}
	var dropped []*file
	d.mu.Lock()
	for id, f := range marked {
		isGivenUp := outcomes[id] == LastCopy && r.LastCopies && ctx.Err() == nil
		f.isDropping = outcomes[id] == Elsewhere || isGivenUp
		if f.isDropping {
			dropped = append(dropped, f)
		}
	}
	d.mu.Unlock()
	d.finishDrop(dropped)
	return outcomes
}

// markReleased returns the outcomes if no peer confirms a copy, and marks the files that a confirmation would free. In
// a dry run, it takes each connected holder's confirmation for granted.
func (d *Drive) markReleased(in Chat, r Release) (outcomes map[demes.Hash]Outcome, marked map[demes.Hash]*file) {
	outcomes, marked = map[demes.Hash]Outcome{}, map[demes.Hash]*file{}
	pinned := idSet{}
	d.mu.Lock()
	defer d.mu.Unlock()
	for ref, debt := range r.Files {
		f := d.files[ref.File]
		if f == nil || f.isDropping || !d.Blobs.Has(f.id) {
			continue
		}
		isAwaited := time.Now().Before(debt.Until) && d.isLacked(in, ref.Message, f, debt)
		isPinned := d.isPinned(in, r.Chat, f)
		outcome := LastCopy
		switch {
		case isPinned:
			outcome = Owed
		case r.IsDryRun && d.hasSource(in, r.Chat, f.id): // only a keeper may know who else holds it
			outcome = Elsewhere
		case isAwaited && (d.countCopies(in, r.Chat, f.id).Members == 1 || !d.isPassedOn(in, ref.Message, f)):
			outcome = Owed
		}
		outcomes[f.id] = max(outcomes[f.id], outcome)
		pinned[f.id] = pinned[f.id] || isPinned
	}
	for id := range outcomes {
		if !pinned[id] && !r.IsDryRun {
			d.files[id].isDropping, marked[id] = true, d.files[id]
		}
	}
	return outcomes, marked
}

// isPinned reports whether f has to stay whoever holds it in a chat: it waits for its first post, or another chat has it
// too, whose readers may depend on it. d.mu must be held.
func (d *Drive) isPinned(in Chat, chat demes.ChatID, f *file) bool {
	isOwedElsewhere := func(m Message) bool {
		return m.Chat != chat && d.isLacked(d.Network.Chat(m.Chat), m, f, Debt{}) && !d.isPassedOn(d.Network.Chat(m.Chat), m, f)
	}
	isKnown := in.Open && d.started
	return !isKnown || d.countCopies(in, chat, f.id).Waits.IsUnposted() || slices.ContainsFunc(slices.Collect(maps.Keys(f.sent)), isOwedElsewhere)
}

// confirmations tells connected peers, the keepers first, that this device drops some files. It returns those that one
// of them holds.
func (d *Drive) confirmations(ctx context.Context, in Chat, chat demes.ChatID, ids []demes.Hash) idSet {
	var keepers, members []demes.DeviceID
	for device, peer := range in.Peers {
		switch {
		case !d.Network.IsUp(device):
		case peer.Keeper:
			keepers = append(keepers, device)
		case peer.ReadsFrom != 0 && len(members) < maxTries:
			members = append(members, device)
		}
	}
	confirmed := idSet{}
	for _, device := range append(keepers, members...) {
		for part := range slices.Chunk(ids, maxListed) {
			held, err := d.requestHeld(ctx, source{device, chat}, part)
			if err != nil {
				d.Log.Debug("a peer has not confirmed its files", "peer", device.Short(), "err", err)
				break
			}
			for _, id := range part {
				if held[id] {
					confirmed[id] = true
				}
			}
		}
		ids = slices.DeleteFunc(ids, func(id demes.Hash) bool { return confirmed[id] })
	}
	return confirmed
}

// requestHeld tells a peer that this device drops those of some files that the peer holds, and returns them.
func (d *Drive) requestHeld(ctx context.Context, of source, ids []demes.Hash) (idSet, error) {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	ask := &wire.FileAsk{Chat: of.chat[:]}
	for _, id := range ids {
		ask.Dropping = append(ask.Dropping, id[:])
	}
	s, err := d.dial(ctx, of.device, ask)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	raw, err := s.receive(nil, maxRequest)
	if err != nil {
		return nil, err
	}
	answer, held := &wire.FilesHeld{}, idSet{}
	err = wire.Unmarshal(raw, answer)
	for _, id := range answer.GetFiles() {
		held[wire.HashOf(id)] = true
	}
	return held, err
}

// confirmHeld returns which of the files that a peer is about to drop stay here, and persists that the peer lacks them.
// A keeper may evict its copy, or be restored without it. So it confirms only what another member holds too.
func (d *Drive) confirmHeld(by source, ids [][]byte) *wire.FilesHeld {
	in, answer := d.Network.Chat(by.chat), &wire.FilesHeld{}
	d.mu.Lock()
	for _, raw := range ids {
		f := d.files[wire.HashOf(raw)]
		isShown := f != nil && f.isIn(by.chat) && !d.isHidden(f)
		if !isShown || f.isDropping || !d.Blobs.Has(f.id) {
			continue
		}
		f.markDone(by)
		d.holdingOf(by).held.put(f.id, isDropped)
		delete(d.holdingOf(by).assumed, f.id)
		if !d.Keeper || d.preferredHolder(in, by.chat, f.id, demes.DeviceID{}) != (demes.DeviceID{}) {
			answer.Files = append(answer.Files, raw)
		}
	}
	d.unsaved[by.chat] = true
	d.notifyWatchers()
	d.mu.Unlock()
	d.SaveState()
	return answer
}

// finishDrop deletes files that are marked as dropping.
func (d *Drive) finishDrop(files []*file) {
	if len(files) == 0 {
		return
	}
	d.mu.Lock()
	for _, f := range files {
		d.markDropped(f)
	}
	d.mu.Unlock()
	for _, f := range files {
		d.remove(f.id)
	}
	d.SaveState() // after the deletion, which a full disk needs first
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range files {
		f.isDropping = false
	}
	d.notifyWatchers()
}

// markDropped stops the background fetches of f. d.mu must be held.
func (d *Drive) markDropped(f *file) {
	f.isDropped, f.requests, f.predecessor = true, nil, source{}
	d.markUnsaved(f)
}

// undrop lets a dropped file come again in every way, because the user wants it.
func (d *Drive) undrop(f *file) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f.isDropped && !f.isDropping {
		f.isDropped = false
		d.markUnsaved(f)
	}
}

// markUnsaved records a change of f. d.mu must be held.
func (d *Drive) markUnsaved(f *file) {
	for m := range f.sent {
		d.unsaved[m.Chat] = true
	}
	d.notifyWatchers()
}
