package replicate

import (
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// saveInterval is how often the peers' file lists are persisted. A crash loses no more than that, and peers
// announce their lists again when they connect. A keeper persists immediately which files it must store.
const saveInterval = time.Minute

// Store persists the replication state of each chat across restarts.
type Store interface {
	LoadFileState(chat demes.ChatID) ([]byte, error)
	SaveFileState(chat demes.ChatID, known []byte) error

	// SentAt returns the time of a message, or the zero time if that is not stored.
	SentAt(Message) time.Time
}

// SaveState persists the replication state of the chats that have changed, and logs failures.
func (d *Drive) SaveState() {
	d.mu.Lock()
	known := map[demes.ChatID][]byte{}
	for chat := range d.unsaved {
		known[chat] = wire.Marshal(d.snapshot(chat))
	}
	clear(d.unsaved)
	d.mu.Unlock()
	for chat, raw := range known {
		if err := d.Store.SaveFileState(chat, raw); err != nil {
			d.Log.Warn("who has which files will be forgotten at the next start", "chat", chat.Short(), "err", err)
		}
	}
}

// snapshot returns the replication state of a chat for persisting: which peers hold each file and, on a keeper,
// which want it stored. d.mu must be held.
func (d *Drive) snapshot(chat demes.ChatID) *wire.FilesKnown {
	out, numbers := &wire.FilesKnown{}, map[demes.DeviceID]uint32{}
	number := func(device demes.DeviceID) uint32 {
		n, has := numbers[device]
		if !has {
			n = uint32(len(numbers))
			numbers[device] = n
			out.Devices = append(out.Devices, slices.Clone(device[:]))
		}
		return n
	}
	of := func(all map[Message]bool) (devices []uint32) {
		for m := range all {
			if m.Chat == chat {
				devices = append(devices, number(m.Event.Device))
			}
		}
		return devices
	}
	var others []source
	for _, by := range slices.AppendSeq(slices.Collect(maps.Keys(d.others)), maps.Keys(d.former)) {
		if by.chat == chat {
			others = append(others, by)
		}
	}
	for id, f := range d.filesOf(chat) {
		one := &wire.FileKnown{Id: slices.Clone(id[:]), Dropped: f.isDropped, SentS: uint32(f.stamp)}
		for _, by := range others {
			if d.hasHeld(by, id) {
				one.Held = append(one.Held, number(by.device))
			} else if f.doneWith[by] {
				one.Done = append(one.Done, number(by.device))
			}
		}
		if d.Keeper {
			one.Size, one.Wanted, one.Gone = uint64(f.size), of(f.sent), of(f.withdrawn)
			one.SinceMs = f.since.UnixMilli()
		}
		out.Files = append(out.Files, one)
	}
	return out
}

// loadState loads the persisted replication state of every chat. It reports whether all chats were loaded.
func (d *Drive) loadState() (complete bool) {
	complete = true
	for _, chat := range d.Network.Chats() {
		known := &wire.FilesKnown{}
		raw, err := d.Store.LoadFileState(chat)
		if err == nil {
			err = wire.Unmarshal(raw, known)
		}
		if err != nil {
			d.Log.Warn("who has which files is forgotten", "chat", chat.Short(), "err", err)
			complete = false
		}
		d.mu.Lock()
		d.restore(chat, known)
		d.mu.Unlock()
	}
	return complete
}

// devicesAt resolves the numbers by which a snapshot names devices. It skips those that are out of range.
func devicesAt(known *wire.FilesKnown, numbers []uint32) (devices []demes.DeviceID) {
	for _, n := range numbers {
		if int(n) < len(known.GetDevices()) {
			devices = append(devices, wire.Device(known.GetDevices()[n]))
		}
	}
	return devices
}

// restore applies the persisted snapshot of a chat's replication state. d.mu must be held.
func (d *Drive) restore(chat demes.ChatID, known *wire.FilesKnown) {
	each := func(numbers []uint32, do func(demes.DeviceID)) {
		for _, device := range devicesAt(known, numbers) {
			do(device)
		}
	}
	for _, f := range known.GetFiles() {
		id := wire.HashOf(f.GetId())
		if d.Keeper {
			each(f.GetWanted(), func(device demes.DeviceID) {
				d.addReference(Message{Chat: chat, Event: demes.EventID{Device: device}}, id, int64(f.GetSize()))
			})
			if kept := d.files[id]; kept != nil {
				if f.GetSinceMs() != 0 {
					kept.since = time.UnixMilli(f.GetSinceMs())
				}
				kept.withdrawn = map[Message]bool{}
				each(f.GetGone(), func(device demes.DeviceID) {
					kept.withdrawn[Message{Chat: chat, Event: demes.EventID{Device: device}}] = true
				})
			}
		}
		if d.files[id] == nil {
			continue
		}
		d.files[id].isDropped = f.GetDropped() && !d.Blobs.Has(id)
		d.files[id].stamp = max(d.files[id].stamp, stamp(f.GetSentS()))
		for m := range d.files[id].sent {
			delete(d.holdingOf(source{m.Event.Device, chat}).assumed, id)
		}
		each(f.GetDone(), func(device demes.DeviceID) {
			d.holdingOf(source{device, chat})
			d.files[id].markDone(source{device, chat})
		})
		each(f.GetHeld(), func(device demes.DeviceID) { d.holdingOf(source{device, chat}).held.set(id, isStored) })
	}
}
