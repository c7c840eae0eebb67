package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
)

// obligations is the stored table of what this device owes to single readers (spec/mail.md#obligations).
//
// Invariant: only the table's methods change its rows. Each kind is added by one part: Resent and Enclosure by
// answers, Pointer by stragglers, Dispatch by package dispatch, and Welcome by package joinbox.
type obligations struct {
	Owed inventory.Table `json:",omitzero"`
}

// owed returns a reader's obligation of a kind without topics, or nil.
func (ob *obligations) owed(kind inventory.Kind, reader demes.DeviceID) *inventory.Obligation {
	return ob.Owed.Find(inventory.Key{Kind: kind, Reader: reader})
}

// isDue reports whether that obligation exists, and needs a new copy.
func (ob *obligations) isDue(kind inventory.Kind, reader demes.DeviceID) bool {
	return ob.Owed.IsDue(ob.owed(kind, reader))
}

// hasOpenRequests reports whether a member's request for a resend or an enclosure needs an answer.
func (ob *obligations) hasOpenRequests() bool {
	return len(ob.Owed.Due(inventory.Resent))+len(ob.Owed.Due(inventory.Enclosure)) > 0
}

func (ob *obligations) reset() { ob.Owed = inventory.Table{} }
