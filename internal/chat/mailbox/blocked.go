package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/wire"
)

// In a blocked chat, the blocked person must not choose which relays this device contacts. But the other devices
// follow that choice, and nobody repeats unasked that a mailbox is off. So the change is deferred until the block ends
// (spec/members.md#the-policy).

// deferredBox is the newest box that a blocked person has created.
type deferredBox struct {
	box
	Author demes.DeviceID
}

// isShutOut reports whether a block keeps a device from changing the mailbox here.
func (m *Mailbox) isShutOut(d demes.DeviceID) bool {
	return !m.roster.BlockOf(d).Allows(policy.Arrange)
}

// addOrDeferBox switches to a box whose amend has settled, unless a block defers that.
func (m *Mailbox) addOrDeferBox(author demes.DeviceID, info *wire.Mailbox) {
	if !m.isShutOut(author) {
		m.addBox(info)
		return
	}
	if last := m.stored.Deferred; last == nil || last.Index < info.GetIndex() {
		m.stored.Deferred = &deferredBox{box: *m.newBox(info), Author: author}
		m.persist()
	}
}

// hasAnyBox reports whether there is a box in use, or a deferred one. Otherwise nothing is persisted.
func (k *storedState) hasAnyBox() bool { return len(k.Boxes) > 0 || k.Deferred != nil }

// isDeferring reports whether a deferred box is newer than the one in use.
func (k *storedState) isDeferring() bool {
	return k.Deferred != nil && (k.newest() == nil || k.newest().Index < k.Deferred.Index)
}

// applyDeferredBox switches to the deferred box if its block has ended.
func (m *Mailbox) applyDeferredBox() {
	deferred := m.stored.Deferred
	if deferred == nil || m.isShutOut(deferred.Author) {
		return
	}
	m.stored.Deferred = nil
	m.addBox(deferred.wireAt(0))
	m.persist()
}
