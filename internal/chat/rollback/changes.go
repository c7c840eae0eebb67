package rollback

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
)

// Change is a settled removal, revocation or change of role.
type Change struct {
	Index uint64 // of its entry
	LogMs int64
	Kind  demes.ChangeKind // ChangeRemoved if the person has no device left, ChangeDeviceRemoved, ChangeKeeperRemoved or ChangeRole
	Of    Party            // for a change of role, the person's longest-standing device
	By    Party            // zero for a revocation, and for the founder's succession
	Role  demes.Role       // the new one
}

// Party is a device as the ledger knew it at the time of a change.
type Party struct {
	Device  demes.DeviceID
	Account demes.AccountID // zero for a keeper
	Name    string
}

// effect identifies a change in any order, whoever has made it.
type effect struct {
	person demes.AccountID // of a change of role
	role   demes.Role      // the new one
	device demes.DeviceID
}

func (c Change) effect() effect {
	if c.Kind == demes.ChangeRole {
		return effect{person: c.Of.Account, role: c.Role}
	}
	return effect{device: c.Of.Device}
}

// HoldsIn reports whether a state shows the change. One that has never had the removed device does not.
func (c Change) HoldsIn(state *ledger.State) bool {
	member := state.Members[c.Of.Device]
	if _, isGone := state.Gone[c.Of.Device]; isGone {
		return true
	}
	if member == nil {
		return false
	}
	return member.Leaving || c.Kind == demes.ChangeRole && member.Role == c.Role
}

// Missing returns the changes that have no counterpart among others. A repeated change needs one for each time.
func Missing(changes, others []Change) (missing []Change) {
	if len(others) == 0 {
		return changes
	}
	counts := map[effect]int{}
	for _, c := range others {
		counts[c.effect()]++
	}
	for _, c := range changes {
		counts[c.effect()]--
		if counts[c.effect()] < 0 {
			missing = append(missing, c)
		}
	}
	return missing
}

// Uncontested returns the changes of one order, up to the first that another order lacks and whose author it demotes or
// removes. The author may have made that one afterwards, in an order of its own.
func Uncontested(changes, others []Change) []Change {
	takesRights := func(from Party) bool {
		return !from.Device.IsZero() && slices.ContainsFunc(others, func(c Change) bool {
			hasHandedOver := c.Of.Account == c.By.Account
			isDemotion := c.Kind == demes.ChangeRole && (c.Role == demes.RoleMember || hasHandedOver)
			return c.Of.Account == from.Account && (isDemotion || c.Kind == demes.ChangeRemoved)
		})
	}
	for _, c := range Missing(changes, others) {
		if takesRights(c.By) {
			return slices.DeleteFunc(slices.Clone(changes), func(later Change) bool { return later.Index >= c.Index })
		}
	}
	return changes
}
