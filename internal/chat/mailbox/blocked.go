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
func (bs *Boxes) isShutOut(d demes.DeviceID) bool {
	return !bs.roster.BlockOf(d).Allows(policy.Arrange)
}

// isDeferring reports whether a deferred box is newer than the one in use.
func (bs *Boxes) isDeferring() bool {
	return bs.stored.Deferred != nil && (bs.newest() == nil || bs.newest().Index < bs.stored.Deferred.Index)
}

// deferBox retains a box until the block of its author ends, unless a later one is deferred.
func (bs *Boxes) deferBox(author demes.DeviceID, info *wire.Mailbox) {
	if last := bs.stored.Deferred; last == nil || last.Index < info.GetIndex() {
		bs.stored.Deferred = &deferredBox{box: *bs.newBox(info), Author: author}
		bs.persist()
	}
}

// takeDeferred removes and returns the deferred box if its block has ended. Otherwise it returns nil.
func (bs *Boxes) takeDeferred() *deferredBox {
	deferred := bs.stored.Deferred
	if deferred == nil || bs.isShutOut(deferred.Author) {
		return nil
	}
	bs.stored.Deferred = nil
	return deferred
}
