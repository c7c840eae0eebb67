package replicate

import (
	"github.com/demes-chat/demes"
)

// lowShare: space is low with less than a tenth of a quota left.
const lowShare = 10

// Rooms returns whether the space for all files runs out, and the use of each of the chats.
func (d *Drive) Rooms(chats []demes.ChatID) (overall demes.Room, each []demes.ChatStorageView, err error) {
	free, err := d.Blobs.Free()
	if err != nil {
		return "", nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	used := d.used()
	refused := d.refusedChats(used, free)
	overall = d.Limits.room(used.total, d.Limits.Total, free)
	for _, id := range chats {
		one := demes.ChatStorageView{Chat: id.String(), Files: used.chat[id], Limit: d.Limits.quotaOf(id, used.homes)}
		one.Room = d.Limits.room(one.Files, one.Limit, free)
		switch {
		case refused[id] || overall == demes.RoomFull:
			one.Room = demes.RoomFull
		case one.Room == "":
			one.Room = overall
		}
		each = append(each, one)
	}
	return overall, each, nil
}

// refusedChats returns the chats with a file that does not fit. d.mu must be held.
func (d *Drive) refusedChats(used usage, free int64) map[demes.ChatID]bool {
	refused := map[demes.ChatID]bool{}
	for id, f := range d.files {
		if f.noRoom && !d.Blobs.HasPart(id) && !d.fitsQuota(f, used, free) {
			for _, chat := range f.chats() {
				refused[chat] = true
			}
		}
	}
	return refused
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
