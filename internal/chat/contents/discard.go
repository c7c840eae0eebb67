package contents

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// discarded is stored in the place of a blocked person's content. No other device is told
// (docs/protocol.md#consent).
var discarded = []byte{4}

// IsDiscarded reports whether a stored content was thrown away because its author was blocked.
func IsDiscarded(plain []byte) bool { return bytes.Equal(plain, discarded) }

// unlessBlocked returns what to store of a content that has just come. A blocked person can still
// take back what they wrote before.
func (c *Contents) unlessBlocked(e *demes.Event, plain []byte) []byte {
	if !c.s.Discards(e.ID.Device) {
		return plain
	}
	said, _ := wire.OpenContent(e, plain) // the caller has checked it
	if _, deletes := said.GetAmend().GetKind().(*wire.Amend_Delete); deletes {
		return plain
	}
	return discarded
}

// IsWithheld reports whether this device lacks the content of an event, and is not meant to get it: it is
// out of the chat, or was at that index.
func (c *Contents) IsWithheld(e *demes.Event, index uint64) bool {
	if e.Plain != nil || c.s.IsKeeper() {
		return false
	}
	return !c.s.State().IsMember(c.s.Self()) || c.s.Departed(c.s.Self()) || index != 0 && index < c.s.State().MayReadFrom(c.s.Self())
}
