package sim

import (
	"errors"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// drive is a parts.Drive in memory, which outlasts crashes. Links carry no files, so no holder can ever be reached.
type drive struct {
	node    *Node
	stored  map[demes.Hash][]chunks.Part // by index; a missing part is zero
	holders map[fileCopy]bool
	status  map[demes.Hash]parts.Progress
	records []byte // what the planner has stored
}

// fileCopy says that a device has all of a file.
type fileCopy struct {
	device demes.DeviceID
	file   demes.Hash
}

func newDrive(n *Node) *drive {
	return &drive{node: n, stored: map[demes.Hash][]chunks.Part{}, holders: map[fileCopy]bool{}}
}

// add encrypts and stores a file, and returns its id.
func (d *drive) add(key chunks.Key, plain []byte) demes.Hash {
	var list chunks.List
	size := int64(len(plain))
	all := make([]chunks.Part, chunks.Count(size))
	for i := range all {
		all[i].Sealed = chunks.NewBox(key).Seal(nil, plain[i*chunks.Size:min(len(plain), (i+1)*chunks.Size)], i, i == len(all)-1)
		list.Add(all[i].Sealed)
	}
	for i := range all {
		all[i].List, all[i].Size, all[i].Index = list, size, i
	}
	d.stored[list.ID(size)] = all
	return list.ID(size)
}

// listed returns the files of the messages that the device can read.
func (d *drive) listed() map[demes.Hash]parts.File {
	files := map[demes.Hash]parts.File{}
	for _, m := range d.node.listed() {
		message, _ := demes.ParseEventID(m.ID)
		for _, f := range m.Files {
			id, _ := demes.ParseHash(f.ID)
			files[id] = parts.File{ID: id, Message: message, Here: d.Has(id), MayBeOwn: m.Mine}
		}
	}
	return files
}

// Files returns them in no fixed order, as the real drive does.
func (d *drive) Files() ([]parts.File, bool) { return slices.Collect(maps.Values(d.listed())), true }

func (d *drive) Has(id demes.Hash) bool {
	return len(d.stored[id]) > 0 && d.HeldParts(id) == 1<<len(d.stored[id])-1
}

func (d *drive) HeldParts(id demes.Hash) (mask uint32) {
	for i, part := range d.stored[id] {
		if part.Sealed != nil {
			mask |= 1 << i
		}
	}
	return mask
}

func (d *drive) ReadPart(id demes.Hash, index int) (chunks.Part, error) {
	if d.HeldParts(id)&(1<<index) == 0 {
		return chunks.Part{}, errors.New("no such part")
	}
	return d.stored[id][index], nil
}

func (d *drive) StorePart(part chunks.Part) parts.Outcome {
	id := part.List.ID(part.Size)
	if _, isListed := d.listed()[id]; !isListed {
		return parts.Early
	}
	if d.stored[id] == nil {
		d.stored[id] = make([]chunks.Part, part.List.Len())
	}
	d.stored[id][part.Index] = part
	return parts.Stored
}

func (d *drive) IsPeer(device demes.DeviceID) bool {
	return device != d.node.ID && d.node.chat.Facts().State().IsMember(device)
}

func (d *drive) OfflineWithout(ids ...demes.Hash) []demes.DeviceID {
	return slices.DeleteFunc(demes.SortedDevices(d.node.chat.Facts().State().Members), func(device demes.DeviceID) bool {
		return !d.IsPeer(device) || slices.ContainsFunc(ids, func(id demes.Hash) bool { return d.holders[fileCopy{device, id}] })
	})
}

func (d *drive) HasSource(demes.Hash) bool { return false }

func (d *drive) IsHeldByAny(id demes.Hash, devices []demes.DeviceID) bool {
	return slices.ContainsFunc(devices, func(device demes.DeviceID) bool { return d.holders[fileCopy{device, id}] })
}

func (d *drive) RecordReceipt(from demes.DeviceID, holds, lacks []demes.Hash) {
	listed := d.listed()
	for _, id := range holds {
		if _, isListed := listed[id]; isListed {
			d.holders[fileCopy{from, id}] = true
		}
	}
	for _, id := range lacks {
		delete(d.holders, fileCopy{from, id})
	}
}

func (d *drive) SetStatus(status map[demes.Hash]parts.Progress) { d.status = status }
