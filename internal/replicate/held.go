package replicate

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// holding is the file lists that a peer has announced for one chat.
type holding struct {
	held    list
	wanted  list  // only on a keeper
	assumed idSet // files that it has sent, or confirmed in a letter, since its last announcement
}

// holdingOf returns the announced lists of a peer for modification, and creates them if needed. d.mu must be held.
func (d *Drive) holdingOf(by source) *holding {
	if d.others[by] == nil {
		d.others[by] = &holding{assumed: idSet{}}
	}
	return d.others[by]
}

// holds reports whether a peer is known to hold a file. d.mu must be held.
func (d *Drive) holds(by source, id demes.Hash) bool { return d.others[by].has(id) }

// has reports whether a file is announced or assumed. h may be nil.
func (h *holding) has(id demes.Hash) bool {
	return h != nil && (h.held.rows[id] == isStored || h.assumed[id])
}

// hasGot reports whether a peer is known to hold a file, or to be done with it. d.mu must be held.
func (d *Drive) hasGot(by source, id demes.Hash) bool {
	f := d.files[id]
	return d.holds(by, id) || f != nil && f.doneWith[by]
}

// IsHeldByAny reports whether one of the given devices of a chat is known to hold a file, to be done with it, or to
// have left with it. This device may be among them.
func (d *Drive) IsHeldByAny(chat demes.ChatID, id demes.Hash, devices []demes.DeviceID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(devices, func(device demes.DeviceID) bool {
		if device == d.Self {
			return d.Blobs.Has(id) || d.files[id] != nil && d.files[id].isDropped
		}
		return d.hasHeld(source{device, chat}, id) || d.hasGot(source{device, chat}, id)
	})
}

// lacksRoom reports whether a peer has announced that it should store a file but has no room. d.mu must be held.
func (d *Drive) lacksRoom(by source, id demes.Hash) bool {
	h := d.others[by]
	return h != nil && h.held.rows[id] == hasNoRoom
}

// recordHeld replaces a peer's list of held files with its full announcement.
func (d *Drive) recordHeld(by source, files *wire.FilesHeld) {
	var next list
	for _, id := range files.GetFiles() {
		next.put(wire.HashOf(id), isStored)
	}
	for _, id := range files.GetNoRoom() {
		next.put(wire.HashOf(id), hasNoRoom)
	}
	for _, id := range files.GetDropped() {
		next.put(wire.HashOf(id), isDropped)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, value := range next.rows {
		d.retryIfNew(by, id, value)
		d.markDoneIfDeleted(by, id, value)
	}
	for id := range d.holdingOf(by).held.rows {
		d.markDoneIfDeleted(by, id, next.rows[id])
	}
	d.holdingOf(by).held = next
	d.markAnnounced(by)
}

// applyHeldChanges applies a delta to the list of the files that a peer holds. It reports whether the resulting
// checksum matches the peer's.
func (d *Drive) applyHeldChanges(by source, changes *wire.ListChanges) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	h := d.holdingOf(by)
	for _, row := range changes.GetRows() {
		id := wire.HashOf(row.GetFile())
		d.retryIfNew(by, id, row.GetValue())
		d.markDoneIfDeleted(by, id, row.GetValue())
		h.held.put(id, row.GetValue())
	}
	if !h.held.hasSum(changes) {
		return false
	}
	d.markAnnounced(by)
	return true
}

// retryIfNew cancels the retry delay of a file if the list value shows that the peer is a new holder. d.mu must be
// held.
func (d *Drive) retryIfNew(by source, id demes.Hash, value uint64) {
	if f := d.files[id]; f != nil && value == isStored && !d.holds(by, id) {
		f.retryAt = 0
	}
}

// markAnnounced records that a peer's list is up to date: it discards the assumptions about the peer, marks the
// chat for saving and wakes the watchers. d.mu must be held.
func (d *Drive) markAnnounced(by source) {
	for id := range d.others[by].assumed {
		d.markDoneIfDeleted(by, id, d.others[by].held.rows[id])
	}
	clear(d.others[by].assumed)
	d.unsaved[by.chat] = true
	d.notifyWatchers()
}

// Copies counts the devices that hold a complete copy of a file, and says what the file waits for.
type Copies struct {
	Here    bool // this device
	Dropped bool // this device has dropped it to make room
	Members int  // devices of members, with this one
	Keepers int
	Server  demes.ServerCopy // at the best of the keepers; empty without any, or if the file is not here

	Waits         demes.FileWait
	PostedPercent int            // of a file that waits to be posted
	Holder        demes.DeviceID // a device that has the file, if it waits to arrive here
}

// Copies counts the devices of a chat that hold a complete copy of a file. Config.Changed is called when the
// result changes later.
func (d *Drive) Copies(chat demes.ChatID, id demes.Hash) Copies {
	in := d.withReachable(chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.countCopies(in, chat, id)
	if f := d.files[id]; f != nil {
		if before, was := f.shown[chat]; !was {
			f.shown[chat] = now
		} else if before != now {
			f.shown[chat] = outdated
		}
	}
	return now
}

// outdated is a sentinel for a file for which Copies has returned different results. It equals no real count.
var outdated = Copies{Members: -1}

// countCopies counts the devices of a chat that hold a complete copy of a file. d.mu must be held.
func (d *Drive) countCopies(in Chat, chat demes.ChatID, id demes.Hash) (c Copies) {
	c.Here = d.Blobs.Has(id)
	if c.Here {
		c.Members++
	}
	for device, peer := range in.Peers {
		switch {
		case !d.holds(source{device, chat}, id):
		case peer.Keeper:
			c.Keepers++
		default:
			c.Members++
		}
	}
	if f := d.files[id]; f != nil {
		c.Dropped = f.isDropped && !c.Here
		c.Waits, c.Holder = d.waitOf(in, chat, f, c)
	}
	if c.Here {
		c.Server = d.serverCopy(in, chat, id)
	}
	if c.Waits.IsUnposted() {
		c.PostedPercent = d.mailed[chat][id].Percent
	}
	return c
}

// notifyCopiesChanged calls Config.Changed for each message with a file whose number of copies differs from the
// one last reported, because a device has fetched the file or left.
func (d *Drive) notifyCopiesChanged() {
	var changed []Message
	chats := map[demes.ChatID]Chat{}
	for _, id := range d.Network.Chats() {
		chats[id] = d.withReachable(id)
	}
	d.mu.Lock()
	d.pruneFormerMembers(chats)
	for id, f := range d.files {
		for chat, before := range f.shown {
			now := d.countCopies(chats[chat], chat, id)
			if now == before || !chats[chat].Open {
				continue
			}
			f.shown[chat] = now
			for m := range f.sent {
				if m.Chat == chat {
					changed = append(changed, m)
				}
			}
		}
	}
	d.mu.Unlock()
	for _, m := range changed {
		d.Changed(m.Chat, m.Event)
	}
}

// pruneFormerMembers sets aside the file lists of devices that have left their chats. A device that returns begins a
// new list. d.mu must be held.
func (d *Drive) pruneFormerMembers(chats map[demes.ChatID]Chat) {
	isPeer := func(by source, _ *holding) bool {
		_, in := chats[by.chat].Peers[by.device]
		return in
	}
	maps.DeleteFunc(d.former, isPeer)
	for by, h := range d.others {
		if !chats[by.chat].Open || isPeer(by, h) {
			continue
		}
		delete(d.others, by)
		switch {
		case d.Keeper:
		case d.former[by] == nil:
			d.former[by] = h
		default: // a move reports holders again as the history arrives
			maps.Copy(d.former[by].assumed, h.assumed)
		}
	}
}

// hasHeld reports whether a peer holds a file, or did when it left. d.mu must be held.
func (d *Drive) hasHeld(by source, id demes.Hash) bool {
	return d.holds(by, id) || d.former[by].has(id)
}
