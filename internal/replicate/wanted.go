package replicate

import (
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

// A keeper cannot read which files the messages reference, so each member announces all files that it knows of. On
// a keeper, file.sent has a Message without a sequence number for each device that wants the file stored.
//
// A single member, who may lie or may have slept through a deletion, can neither delete a file nor retain it for
// ever: a file is deleted when at least half of the people who ever wanted it have withdrawn.

const (
	// maxWanting limits the devices that are tracked for each file.
	maxWanting = 16
	// maxKeeperFiles limits the files that a keeper tracks for each chat. Members who were away still name older ones.
	maxKeeperFiles = 2 * maxListed
)

// recordWanted replaces the list of a chat's files that a member wants this keeper (keyless storage peer) to
// store, and deletes the files that are then unwanted.
func (d *Drive) recordWanted(chat demes.ChatID, from demes.DeviceID, wanted *wire.FilesWanted) {
	in, m := d.Network.Chat(chat), Message{Chat: chat, Event: demes.EventID{Device: from}}
	if !d.Keeper || in.Peers[from].Keeper {
		return
	}
	d.mu.Lock()
	room := maxKeeperFiles
	for range d.filesOf(chat) {
		room--
	}
	wants, said := idSet{}, list{}
	for _, w := range wanted.GetFiles()[:min(len(wanted.GetFiles()), maxListed)] {
		id, size := wire.HashOf(w.GetId()), w.GetSize()
		said.set(id, wantedValue(size, stamp(w.GetSentS())))
		if d.files[id] == nil {
			room--
		}
		if size <= chunks.MaxFile && (d.files[id] != nil || room >= 0) {
			wants[id] = true
			d.addWanted(m, id, int64(size))
			d.files[id].stamp = max(d.files[id].stamp, stamp(w.GetSentS())) // so one member cannot make it look old
		}
	}
	for id, f := range d.byChat[chat] {
		if f.sent[m] && !wants[id] {
			delete(f.sent, m)
			f.withdrawn[m] = true
		}
	}
	d.holdingOf(source{from, chat}).wanted = said
	d.unsaved[chat] = true
	d.mu.Unlock()
	d.removeUnwanted(chat, in)
}

// applyWantedChanges applies a delta to the list of files that a member wants this keeper to store. It returns
// false if the checksums differ, so that the whole list is needed.
func (d *Drive) applyWantedChanges(by source, changes *wire.ListChanges) bool {
	if changes == nil || !d.Keeper {
		return true
	}
	d.mu.Lock()
	said := &d.holdingOf(by).wanted
	for _, row := range changes.GetRows() {
		said.put(wire.HashOf(row.GetFile()), row.GetValue())
	}
	same, wanted := said.hasSum(changes), said.asWanted()
	d.mu.Unlock()
	if same {
		d.recordWanted(by.chat, by.device, wanted)
	}
	return same
}

// addWanted records that the device in m wants this keeper to store a file, unless maxWanting devices are tracked
// for it. d.mu must be held.
func (d *Drive) addWanted(m Message, id demes.Hash, size int64) {
	if f := d.files[id]; f != nil && !f.withdrawn[m] && len(f.sent)+len(f.withdrawn) >= maxWanting {
		return
	}
	d.addReference(m, id, size)
	f := d.files[id]
	if f.withdrawn == nil {
		f.withdrawn = map[Message]bool{}
	}
	delete(f.withdrawn, m)
}

// removeUnwanted deletes the files of a chat that its members do not want any more.
func (d *Drive) removeUnwanted(chat demes.ChatID, in Chat) {
	var over []demes.Hash
	d.mu.Lock()
	for id, f := range d.byChat[chat] {
		if !f.isUnwanted(in, chat) {
			continue
		}
		maps.DeleteFunc(f.sent, func(m Message, _ bool) bool { return m.Chat == chat })
		if len(f.sent) == 0 {
			d.forget(f)
			over = append(over, id)
		}
	}
	d.mu.Unlock()
	for _, id := range over {
		d.remove(id)
	}
}

// isUnwanted reports whether a keeper should delete a file of a chat: at least half of the people who wanted it
// have withdrawn, or all are gone. The file of somebody who has left waits for the others to name it. d.mu must be held.
func (f *file) isUnwanted(in Chat, chat demes.ChatID) bool {
	people := func(all map[Message]bool) idSet {
		out := idSet{}
		for m := range all {
			if peer, is := in.Peers[m.Event.Device]; is && m.Chat == chat {
				out[demes.Hash(peer.Account)] = true
			}
		}
		return out
	}
	want, gone := people(f.sent), people(f.withdrawn)
	maps.DeleteFunc(gone, func(account demes.Hash, _ bool) bool { return want[account] })
	if len(want)+len(gone) == 0 && time.Since(f.since) < MaxDebtAge {
		hasLeft := func(m Message) bool { return m.Chat == chat && in.Left[m.Event.Device] }
		return len(in.Peers) == 0 || !slices.ContainsFunc(slices.Collect(maps.Keys(f.sent)), hasLeft)
	}
	return len(gone) >= len(want)
}

// pruneIfDue deletes, on a keeper, the files of members who have left and of a chat that the keeper has left. It looks
// when the members have changed, and otherwise hourly.
func (t *announcer) pruneIfDue() {
	in := t.drive.Network.Chat(t.chat)
	isCurrent := maps.Equal(in.Peers, t.prunedFor.Peers) && maps.Equal(in.Left, t.prunedFor.Left) && time.Since(t.prunedAt) < time.Hour
	if t.drive.Keeper && in.Open && !isCurrent {
		t.prunedFor, t.prunedAt = in, time.Now()
		t.drive.removeUnwanted(t.chat, in)
	}
}
