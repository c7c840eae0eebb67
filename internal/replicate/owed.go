package replicate

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// A user who deletes a message on this device only must not destroy its files for the readers. The key goes with the
// message. The drive keeps the ciphertext until another device is responsible for it, and names the file to the keepers
// until no reader lacks it (spec/contents.md#files-that-are-owed).

// MaxDebtAge is for how long after its message a file is kept only for others.
const MaxDebtAge = 183 * 24 * time.Hour

// Debt says to whom, and until when, the files of a message are owed.
type Debt struct {
	Index uint64 // of the message in the log; 0: it has not settled
	Until time.Time
}

// isDueTo reports whether a peer may read the message.
func (debt Debt) isDueTo(peer Peer) bool {
	return peer.ReadsFrom != 0 && (debt.Index == 0 || peer.ReadsFrom <= debt.Index)
}

// IsOwed reports whether a file has to be kept if its message is deleted on this device.
func (d *Drive) IsOwed(m Message, id demes.Hash, debt Debt) bool {
	in := d.Network.Chat(m.Chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[id]
	return f != nil && d.isOwed(in, m, f, debt)
}

// Owe records that a message which references a file is deleted on this device. The reference ends with the debt.
func (d *Drive) Owe(m Message, id demes.Hash, size int64, debt Debt) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.addReference(m, id, size)
	d.debts[Reference{m, id}] = debt
	if f := d.files[id]; d.isHidden(f) {
		f.round.stop()
	}
	d.notifyWatchers()
}

// Reference is a message's reference to a file.
type Reference struct {
	Message
	File demes.Hash
}

// DrainEndedDebts returns the references of a chat whose debts have ended since the last call.
func (d *Drive) DrainEndedDebts(chat demes.ChatID) []Reference {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer delete(d.endedDebts, chat)
	return d.endedDebts[chat]
}

// isHidden reports whether all messages of a file are deleted on this device. d.mu must be held.
func (d *Drive) isHidden(f *file) bool {
	for m := range f.sent {
		if _, isDeleted := d.debts[Reference{m, f.id}]; !isDeleted {
			return false
		}
	}
	return true
}

// isOwed reports whether a reader still depends on this device's reference to a file. d.mu must be held.
func (d *Drive) isOwed(in Chat, m Message, f *file, debt Debt) bool {
	switch {
	case time.Now().After(debt.Until):
		return false
	case !in.Open || !d.started: // who holds it is not known yet
		return true
	case !d.isLacked(in, m, f, debt):
		return false
	}
	hasKeeper := slices.ContainsFunc(slices.Collect(maps.Values(in.Peers)), func(p Peer) bool { return p.Keeper })
	return hasKeeper || d.Blobs.Has(f.id) && !d.isPassedOn(in, m, f)
}

// markDoneIfDeleted records that a peer is done with a file, if its new list value shows that. d.mu must be held.
func (d *Drive) markDoneIfDeleted(by source, id demes.Hash, value uint64) {
	hasDeleted := value == isDropped || value != isStored && d.holds(by, id)
	if f := d.files[id]; f != nil && hasDeleted {
		f.markDone(by)
	}
}

func (f *file) markDone(by source) {
	if f.doneWith == nil {
		f.doneWith = map[source]bool{}
	}
	f.doneWith[by] = true
}

// isLacked reports whether a reader of a message is not known to have got its file. d.mu must be held.
func (d *Drive) isLacked(in Chat, m Message, f *file, debt Debt) bool {
	for device, peer := range in.Peers {
		by := source{device, m.Chat}
		isReader := debt.isDueTo(peer) && device != m.Event.Device
		if isReader && !d.hasGot(by, f.id) {
			return true
		}
	}
	return false
}

// isPassedOn reports whether another device is responsible for a file. What is known of the others may be outdated by
// mail, so responsibility for a small file passes only one way: from its author to members, to members with a lower
// id, and to keepers. Only its author posts a file at once, so that comes first. d.mu must be held.
func (d *Drive) isPassedOn(in Chat, m Message, f *file) bool {
	if d.countCopies(in, m.Chat, f.id).Waits.IsUnposted() {
		return false
	}
	toAnybody := m.Event.Device == d.Self || f.size > d.Limits.Small
	for device, peer := range in.Peers {
		isNext := peer.Keeper || device != m.Event.Device && bytes.Compare(device[:], d.Self[:]) < 0
		isStaying := peer.Keeper || peer.ReadsFrom != 0 && !peer.IsOut
		mayTakeOver := (toAnybody || isNext) && isStaying
		if mayTakeOver && d.holds(source{device, m.Chat}, f.id) {
			return true
		}
	}
	return false
}

// reviewDebts ends the debts that are paid or too old, and deletes the ciphertexts that nobody needs from this device.
func (d *Drive) reviewDebts() {
	chats := d.chats()
	var ended []Reference
	isNeeded := map[demes.Hash]bool{}
	d.mu.Lock()
	for ref, debt := range d.debts {
		f, in := d.files[ref.File], chats[ref.Chat]
		if !d.isOwed(in, ref.Message, f, debt) {
			ended = append(ended, ref)
			d.endedDebts[ref.Chat] = append(d.endedDebts[ref.Chat], ref)
		} else if d.isHidden(f) && d.Blobs.HasPart(f.id) {
			isNeeded[f.id] = isNeeded[f.id] || d.Blobs.Has(f.id) && !d.isPassedOn(in, ref.Message, f)
		}
	}
	d.mu.Unlock()
	for _, ref := range ended {
		d.Drop(ref.Message, ref.File)
	}
	for id, needed := range isNeeded {
		if !needed {
			d.remove(id)
			d.Wake()
		}
	}
}

// OwnOwedFiles returns the owed files of this device's own messages in a chat, with their sizes.
func (d *Drive) OwnOwedFiles(chat demes.ChatID) map[demes.Hash]int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	sizes := map[demes.Hash]int64{}
	for ref := range d.debts {
		if ref.Chat == chat && ref.Event.Device == d.Self {
			sizes[ref.File] = d.files[ref.File].size
		}
	}
	return sizes
}

// SoleCopies returns the files of this account's messages in a chat that its devices may take along when they leave:
// no other person or keeper is known to hold them, and the mailbox lacks them.
func (d *Drive) SoleCopies(chat demes.ChatID) (all []Reference) {
	in := d.Network.Chat(chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, f := range d.filesOf(chat) {
		event, _ := d.messageOf(f, chat)
		isOwn := event.Device == d.Self || in.isOwnPeer(event.Device)
		if !isOwn || d.mailed[chat][id].IsPosted {
			continue
		}
		m := Message{chat, event}
		if d.isOnlyOnOwnDevices(in, m, id) && d.isLacked(in, m, f, Debt{}) {
			all = append(all, Reference{m, id})
		}
	}
	return all
}

// isOwnPeer reports whether a device is another one of this account.
func (in Chat) isOwnPeer(device demes.DeviceID) bool {
	peer, isPeer := in.Peers[device]
	return isPeer && !peer.Keeper && peer.Account == in.Mine
}

// isOnlyOnOwnDevices reports whether a device of this account may hold a file, and no other is known to. Another
// device is presumed to hold the files of its own messages. d.mu must be held.
func (d *Drive) isOnlyOnOwnDevices(in Chat, m Message, id demes.Hash) bool {
	mayBeHeld := d.Blobs.Has(id) || m.Event.Device != d.Self
	for device := range in.Peers {
		if !d.holds(source{device, m.Chat}, id) {
			continue
		}
		if !in.isOwnPeer(device) {
			return false
		}
		mayBeHeld = true
	}
	return mayBeHeld
}

// HasReader reports whether a debt has not ended, and another device of a chat may read its message.
func (d *Drive) HasReader(chat demes.ChatID, debt Debt) bool {
	return time.Now().Before(debt.Until) && slices.ContainsFunc(slices.Collect(maps.Values(d.Network.Chat(chat).Peers)), debt.isDueTo)
}
