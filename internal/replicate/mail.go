package replicate

import (
	"errors"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/journal"
)

// SmallFile is a file of a chat that fits into letters.
type SmallFile = parts.File

// InChat returns the drive as the mailbox of a chat uses it.
func (d *Drive) InChat(chat demes.ChatID) parts.Drive { return chatDrive{d, chat} }

type chatDrive struct {
	*Drive
	id demes.ChatID
}

func (c chatDrive) Files() ([]SmallFile, bool)                 { return c.SmallFiles(c.id) }
func (c chatDrive) Has(id demes.Hash) bool                     { return c.Blobs.Has(id) }
func (c chatDrive) HasSource(id demes.Hash) bool               { return c.Drive.HasSource(c.id, id) }
func (c chatDrive) SetStatus(status map[demes.Hash]PostStatus) { c.SetPostStatus(c.id, status) }

func (c chatDrive) StorePart(part chunks.Part) parts.Outcome {
	err := c.Drive.StorePart(c.id, part)
	switch {
	case err == nil:
		return parts.Stored
	case errors.Is(err, ErrNotYet):
		return parts.Early
	case journal.IsStorageError(err):
		return parts.Failed
	}
	return parts.Refused
}

func (c chatDrive) IsPeer(device demes.DeviceID) bool {
	_, isPeer := c.Network.Chat(c.id).Peers[device]
	return isPeer
}

func (c chatDrive) OfflineWithout(ids ...demes.Hash) []demes.DeviceID {
	return c.Drive.OfflineWithout(c.id, ids...)
}

func (c chatDrive) IsHeldByAny(id demes.Hash, devices []demes.DeviceID) bool {
	return c.Drive.IsHeldByAny(c.id, id, devices)
}

func (c chatDrive) RecordReceipt(from demes.DeviceID, holds, lacks []demes.Hash) {
	c.Drive.RecordReceipt(c.id, from, holds, lacks)
}

// SmallFiles returns the files of a chat that have at most demes.MaxMailedInParts bytes. ok is false until the drive
// has loaded which peers hold them.
func (d *Drive) SmallFiles(chat demes.ChatID) (files []SmallFile, ok bool) {
	in := d.Network.Chat(chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, f := range d.filesOf(chat) {
		if message, _ := d.messageOf(f, chat); f.size <= demes.MaxMailedInParts {
			isHere, isHidden := d.Blobs.Has(id), d.isHidden(f)
			if !isHere && (isHidden || f.isDropped) {
				continue
			}
			author, isPeer := in.Peers[message.Device]
			mayBeOwn := !isPeer || author.Account == in.Mine
			files = append(files, SmallFile{ID: id, Message: message, Here: isHere, IsHidden: isHidden, Bytes: f.size, NoRoom: f.noRoom, MayBeOwn: mayBeOwn})
		}
	}
	return files, d.started && in.Open
}

// messageOf returns a message of the chat that references f, preferring one of this device. d.mu must be held.
func (d *Drive) messageOf(f *file, chat demes.ChatID) (message demes.EventID, found bool) {
	for m := range f.sent {
		if m.Chat == chat && message.Device != d.Self {
			message, found = m.Event, true
		}
	}
	return message, found
}

// Changes returns a channel that is closed at the next change of any file, holder or connection.
func (d *Drive) Changes() <-chan struct{} { return d.watch() }

// OfflineWithout returns the members' devices that cannot be reached now, and are not known to hold any of the
// given files.
func (d *Drive) OfflineWithout(chat demes.ChatID, ids ...demes.Hash) []demes.DeviceID {
	in := d.withReachable(chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.offlineWithout(in, chat, ids...)
}

// offlineWithout returns the unreachable members' devices that have got none of the files. d.mu must be held.
func (d *Drive) offlineWithout(in Chat, chat demes.ChatID, ids ...demes.Hash) (devices []demes.DeviceID) {
	for device, peer := range in.Peers {
		hasGot := func(id demes.Hash) bool { return d.hasGot(source{device, chat}, id) }
		if !peer.Keeper && !d.isReachable(in, device) && !slices.ContainsFunc(ids, hasGot) {
			devices = append(devices, device)
		}
	}
	return devices
}

// withReachable returns a chat's devices, with those that are connected on demand: sleepers, and the online
// members of a very large chat.
func (d *Drive) withReachable(chat demes.ChatID) Chat {
	in := d.Network.Chat(chat)
	in.indirect = map[demes.DeviceID]bool{}
	maps.Copy(in.indirect, d.Network.Sleepers(chat))
	maps.Copy(in.indirect, d.indirectMembers(chat))
	return in
}

// isReachable reports whether a device is connected, or can be connected on demand.
func (d *Drive) isReachable(in Chat, device demes.DeviceID) bool {
	return in.indirect[device] || d.Network.IsUp(device)
}

// HasSource reports whether a device that is known to hold a file can be reached now.
func (d *Drive) HasSource(chat demes.ChatID, id demes.Hash) bool {
	in := d.withReachable(chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hasSource(in, chat, id)
}

// hasSource reports whether a reachable peer is known to hold a file. d.mu must be held.
func (d *Drive) hasSource(in Chat, chat demes.ChatID, id demes.Hash) bool {
	for device := range in.Peers {
		if d.holds(source{device, chat}, id) && d.isReachable(in, device) {
			return true
		}
	}
	return false
}

// RecordReceipt records and persists which files of a chat a member holds and lacks, according to its letter.
func (d *Drive) RecordReceipt(chat demes.ChatID, from demes.DeviceID, holds, lacks []demes.Hash) {
	by := source{from, chat}
	d.mu.Lock()
	h, changed := d.holdingOf(by), false
	for _, id := range holds {
		if f := d.files[id]; f != nil && f.isIn(chat) && !d.holds(by, id) {
			h.assumed[id], changed = true, true
		}
	}
	for _, id := range lacks {
		changed = changed || d.hasGot(by, id)
		if f := d.files[id]; f != nil {
			delete(f.doneWith, by)
		}
		delete(h.assumed, id)
		h.held.set(id, unlisted)
	}
	if changed {
		d.unsaved[chat] = true
		d.notifyWatchers()
	}
	d.mu.Unlock()
	if changed {
		d.SaveState()
	}
}

// ReadPart returns a verified chunk of a stored file.
func (d *Drive) ReadPart(id demes.Hash, index int) (chunks.Part, error) {
	disk, err := d.Blobs.Open(id)
	if err != nil {
		return chunks.Part{}, err
	}
	defer disk.Close()
	if index >= disk.List.Len() {
		return chunks.Part{}, errors.New("the file is smaller than its message says")
	}
	sealed, err := disk.Read(index, make([]byte, chunks.SealedLen(index, disk.Size)))
	return chunks.Part{List: disk.List, Size: disk.Size, Index: index, Sealed: sealed}, err
}

// HeldParts returns which of a file's first 32 chunks are stored, as a bit mask.
func (d *Drive) HeldParts(id demes.Hash) (mask uint32) {
	disk, err := d.Blobs.Open(id)
	if err != nil {
		return 0
	}
	defer disk.Close()
	for i := range min(disk.List.Len(), 32) {
		if disk.Has(i) {
			mask |= 1 << i
		}
	}
	return mask
}

// ErrNotYet means that a file cannot be stored now, but may be later: no message of the chat references it, or it
// is being fetched.
var ErrNotYet = errors.New("the file cannot be stored yet")

// errNoRoom means that a file exceeds a quota.
var errNoRoom = errors.New("the file does not fit into the quotas")

// StorePart stores a verified part of a file, if a message of the chat references the file and it fits into the
// quotas of a background fetch. With its last part, the file is durable.
func (d *Drive) StorePart(chat demes.ChatID, part chunks.Part) error {
	id := part.List.ID(part.Size)
	f, err := d.reserve(chat, id, part.Size)
	if f == nil {
		return err
	}
	disk, err := d.Blobs.Begin(id, part.List, part.Size)
	if err == nil {
		err = disk.Write(part.Index, part.Sealed)
		err = errors.Join(err, disk.Close())
	}
	d.RemoveIfUnused(id) // its message may have been deleted meanwhile
	d.mu.Lock()
	defer d.mu.Unlock()
	f.batched = false
	if err == nil {
		d.notifyWatchers()
	}
	return err
}

// reserve excludes a file of a chat from background fetches, so that the caller can write it. size is its proven
// size. The result is nil if the file is stored already, or if there is an error.
func (d *Drive) reserve(chat demes.ChatID, id demes.Hash, size int64) (*file, error) {
	free, err := d.Blobs.Free()
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[id]
	switch {
	case f == nil || !f.isIn(chat):
		return nil, ErrNotYet
	case d.Blobs.Has(id) || d.isHidden(f) || f.isDropped:
		return nil, nil
	case f.round != nil || f.batched:
		return nil, ErrNotYet
	}
	f.size, f.proven = size, true
	f.noRoom = !d.Blobs.HasPart(id) && !d.fitsQuota(f, d.used(), free)
	if f.noRoom {
		return nil, errNoRoom
	}
	f.batched = true
	return f, nil
}
