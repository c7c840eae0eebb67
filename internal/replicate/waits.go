package replicate

import (
	"bytes"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
)

// SetMailbox records whether this device uses a mailbox for a chat.
func (d *Drive) SetMailbox(chat demes.ChatID, inUse bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, was := d.mailed[chat]; was == inUse {
		return
	}
	delete(d.mailed, chat)
	if inUse {
		d.mailed[chat] = nil
	}
	d.notifyWatchers()
}

// PostStatus says how far a small file is on its way to a chat's mailbox.
type PostStatus = parts.Progress

// SetPostStatus records what each small file that this device has sent to a chat waits for, before it is in the
// chat's mailbox. A file that is not listed counts as waiting to be posted. A missing file is listed if it does not
// come by mail.
func (d *Drive) SetPostStatus(chat demes.ChatID, status map[demes.Hash]PostStatus) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if before, inUse := d.mailed[chat]; inUse && !maps.Equal(before, status) {
		d.mailed[chat] = status
		d.notifyWatchers()
	}
}

// waitOf returns what a file of a chat waits for, given its counted copies. If it waits to arrive here, holder is
// a device that has it, or zero if none is known. d.mu must be held.
func (d *Drive) waitOf(in Chat, chat demes.ChatID, f *file, c Copies) (wait demes.FileWait, holder demes.DeviceID) {
	message, _ := d.messageOf(f, chat)
	status, hasMailbox := d.mailed[chat]
	isSmall := f.size <= demes.MaxMailedInParts
	if !c.Here {
		if len(in.Peers) == 0 || d.mayFetch(in, chat, f.id, c) || d.needsRequest(in, chat, f) {
			return "", holder
		}
		holder = d.preferredHolder(in, chat, f.id, message.Device)
		comesByMail := hasMailbox && isSmall && status[f.id].Waits != demes.WaitsForConnection
		if comesByMail && !f.noRoom && !f.isDropped {
			return demes.WaitsForMailbox, holder
		}
		return demes.WaitsForConnection, holder
	}
	if !hasMailbox || message.Device != d.Self {
		return "", holder
	}
	listed, isListed := status[f.id]
	wait = listed.Waits
	switch {
	case !isSmall:
		wait = demes.WaitsForConnection
	case !isListed:
		wait = demes.WaitsForPosting
	}
	if wait == "" || len(d.offlineWithout(in, chat, f.id)) == 0 {
		return "", holder
	}
	return wait, holder
}

// mayFetch reports whether a missing file is worth requesting now: a holder can be reached or, if none is known,
// any peer. d.mu must be held.
func (d *Drive) mayFetch(in Chat, chat demes.ChatID, id demes.Hash, c Copies) bool {
	if c.Members+c.Keepers > 0 {
		return d.hasSource(in, chat, id)
	}
	for device := range in.Peers {
		if d.isReachable(in, device) {
			return true
		}
	}
	return false
}

// needsRequest reports whether only the user's request brings f back to a keeper that has dropped it. d.mu must be held.
func (d *Drive) needsRequest(in Chat, chat demes.ChatID, f *file) bool {
	isFetchedUnasked := f.size <= d.Limits.Small && !f.isDropped
	return !isFetchedUnasked && d.isDroppedByKeeper(in, chat, f)
}

// isDroppedByKeeper reports whether a connected keeper of a chat has dropped f. d.mu must be held.
func (d *Drive) isDroppedByKeeper(in Chat, chat demes.ChatID, f *file) bool {
	for device, peer := range in.Peers {
		by := source{device, chat}
		hasDropped := f.doneWith[by] && !d.holds(by, f.id)
		if peer.Keeper && hasDropped && d.Network.IsUp(device) {
			return true
		}
	}
	return false
}

// preferredHolder returns the device to name as the source of a file: its sender if that holds it, or else the
// member with the lowest id that does. It is zero if there is none. d.mu must be held.
func (d *Drive) preferredHolder(in Chat, chat demes.ChatID, id demes.Hash, sender demes.DeviceID) (holder demes.DeviceID) {
	for device, peer := range in.Peers {
		switch {
		case peer.Keeper || !d.holds(source{device, chat}, id):
		case device == sender:
			return sender
		case holder == demes.DeviceID{} || bytes.Compare(device[:], holder[:]) < 0:
			holder = device
		}
	}
	return holder
}
