package replicate

import (
	"github.com/demes-chat/demes"
)

// lowShare: space is low with less than a tenth of a quota left.
const lowShare = 10

// Rooms returns whether a keeper's space runs out, and the use of each of the chats. Only undelivered files count
// towards a warning, since the others make room.
func (d *Drive) Rooms(ids []demes.ChatID) (overall demes.Room, v *demes.KeeperStorageView, err error) {
	v = &demes.KeeperStorageView{}
	free, err := d.Blobs.Free()
	if err != nil {
		return "", v, err
	}
	chats := d.chats()
	d.mu.Lock()
	defer d.mu.Unlock()
	used, kept, refused := d.used(), d.noUsage(), []*file{}
	for id, f := range d.files {
		isStored := f.batched || d.Blobs.HasPart(id)
		switch {
		case !isStored && !f.noRoom || d.needOf(f, chats) != undelivered:
		case isStored:
			kept.add(f)
			v.UndeliveredFiles++
		default:
			refused = append(refused, f)
		}
	}
	v.UndeliveredBytes = kept.total
	free += used.total - kept.total
	isFull := d.chatsWithoutRoom(refused, kept, free)
	overall = d.Limits.room(kept.total, d.Limits.Total, free)
	for _, id := range ids {
		one := demes.ChatStorageView{Chat: id.String(), Files: used.chat[id], Undelivered: kept.chat[id], Limit: d.Limits.quotaOf(id, used.homes)}
		one.Room = d.Limits.room(one.Undelivered, one.Limit, free)
		switch {
		case isFull[id] || overall == demes.RoomFull:
			one.Room = demes.RoomFull
		case one.Room == "":
			one.Room = overall
		}
		v.Chats = append(v.Chats, one)
	}
	return overall, v, nil
}

// chatsWithoutRoom returns the chats of those files that do not fit. d.mu must be held.
func (d *Drive) chatsWithoutRoom(files []*file, used usage, free int64) map[demes.ChatID]bool {
	chats := map[demes.ChatID]bool{}
	for _, f := range files {
		if !d.fitsQuota(f, used, free) {
			for _, chat := range f.chats() {
				chats[chat] = true
			}
		}
	}
	return chats
}

// room rates the use of a quota, and the free disk space.
func (l Limits) room(used, quota, free int64) demes.Room {
	switch {
	case used >= quota || free <= l.MinFree:
		return demes.RoomFull
	case quota-used < quota/lowShare || free < l.MinFree+l.MinFree/2:
		return demes.RoomLow
	}
	return ""
}
