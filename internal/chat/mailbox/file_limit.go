package mailbox

import "github.com/demes-chat/demes"

// filePartsRelease is the first release that reads files of several letters. It is also the first to name its box.
const filePartsRelease = 6

// FileLimit returns the size of the largest file that device d can receive by mail, judged by its last letter, or
// else by its last connection. An unknown release counts as this one.
func (m *Mailbox) FileLimit(d demes.DeviceID) int64 {
	v, known := m.peers.VersionOf(d)
	isOlder := known && v.Release < filePartsRelease
	if r := m.stored.Recipients[d]; r != nil && r.Number != 0 {
		isOlder = !r.NamesBox && !m.peers.HasRelease(d, filePartsRelease)
	}
	if isOlder {
		return demes.MaxMailedFile
	}
	return demes.MaxMailedInParts
}
