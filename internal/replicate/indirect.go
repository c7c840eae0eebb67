package replicate

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// In a very large chat, most members are connected only to the voters and keepers, and so receive only their file
// lists. Voters and keepers receive everybody's lists, and name the holders of a file in their responses.
const (
	// maxHolderHints is how many holders a response names.
	maxHolderHints = 3
	// maxSuccessors is how many of the next devices in line are notified that this device has no room for a file.
	maxSuccessors = 8
)

// indirectMembers returns the members of a chat that are online, but connected only on demand.
func (d *Drive) indirectMembers(chat demes.ChatID) map[demes.DeviceID]bool {
	if d.Indirect == nil {
		return nil
	}
	return d.Indirect(chat)
}

// encodeHolderHints returns the response for a file that this device lacks: it names some connected members that
// hold the file.
func (d *Drive) encodeHolderHints(chat demes.ChatID, id demes.Hash) []byte {
	in, answer := d.Network.Chat(chat), &wire.FileAnswer{}
	d.mu.Lock()
	defer d.mu.Unlock()
	for device := range in.Peers {
		if len(answer.Holders) < maxHolderHints && d.holds(source{device, chat}, id) && d.Network.IsUp(device) {
			answer.Holders = append(answer.Holders, device[:])
		}
	}
	return wire.Marshal(answer)
}

// recordHolderHints records the devices that a member has named as holders of f. The hints only decide whom to
// dial.
func (d *Drive) recordHolderHints(f *file, holders [][]byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, raw := range holders[:min(len(holders), maxHolderHints)] {
		if device := wire.Device(raw); !slices.Contains(f.holderHints, device) {
			f.holderHints = append(f.holderHints[max(0, len(f.holderHints)+1-2*maxHolderHints):], device)
		}
	}
}

// dialIndirectHolders requests connections to the sender and the hinted holders of f, if they are online without a
// direct link. A small file first gets time to reach the voters, or else everybody would dial its sender.
func (d *Drive) dialIndirectHolders(f *file) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f.size <= d.Limits.Small && time.Since(f.since) < retryDelay || d.isAsleep() {
		return
	}
	for m := range f.sent {
		for device := range d.indirectMembers(m.Chat) {
			if device == m.Event.Device || slices.Contains(f.holderHints, device) {
				d.Network.Want(device)
			}
		}
	}
}

// dialSuccessors requests connections, once per file, to the indirect members that are next in line to store the
// large file f: they must learn that this device has no room for it. d.mu must be held.
func (d *Drive) dialSuccessors(f *file, chats map[demes.ChatID]Chat) {
	if f.successorsDialed || f.size <= d.Limits.Small || d.Keeper {
		return
	}
	f.successorsDialed = true
	compare := func(a, b demes.DeviceID) int {
		x, y := demes.Sum(f.id[:], a[:]), demes.Sum(f.id[:], b[:])
		return bytes.Compare(x[:], y[:])
	}
	for _, chat := range f.chats() {
		line := slices.SortedFunc(maps.Keys(chats[chat].indirect), compare)
		mine, _ := slices.BinarySearchFunc(line, d.Self, compare)
		for _, device := range line[mine:min(len(line), mine+maxSuccessors)] {
			d.Network.Want(device)
		}
	}
}
