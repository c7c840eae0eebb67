package rollback

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
)

// Change is a settled removal, revocation or change of role.
type Change struct {
	Index  uint64 // of its entry
	Device demes.DeviceID
	View   demes.ChangeView
}

// effect identifies a change in any order, whoever has made it.
type effect struct {
	person string     // of a change of role
	role   demes.Role // the new one
	device demes.DeviceID
}

func (c Change) effect() effect {
	if c.View.Kind == demes.ChangeRole {
		return effect{person: c.View.Member.Account, role: c.View.Role}
	}
	return effect{device: c.Device}
}

// HoldsIn reports whether a state shows the change. One that has never had the removed device does not.
func (c Change) HoldsIn(state *ledger.State) bool {
	member := state.Members[c.Device]
	if _, isGone := state.Gone[c.Device]; isGone {
		return true
	}
	if member == nil {
		return false
	}
	return member.Leaving || c.View.Kind == demes.ChangeRole && member.Role == c.View.Role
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
	takesRights := func(from *demes.ChangePerson) bool {
		return from != nil && slices.ContainsFunc(others, func(c Change) bool {
			isDemotion := c.View.Kind == demes.ChangeRole && c.View.Role == demes.RoleMember
			return c.View.Member.Account == from.Account && (isDemotion || c.View.Kind == demes.ChangeRemoved)
		})
	}
	for _, c := range Missing(changes, others) {
		if takesRights(c.View.By) {
			return slices.DeleteFunc(slices.Clone(changes), func(later Change) bool { return later.Index >= c.Index })
		}
	}
	return changes
}

// Collector reads the changes from consecutive settled entries.
type Collector struct {
	members *memberlog.Snapshot
	Changes []Change
}

// NewCollector returns a Collector for the entries after a state.
func NewCollector(state *ledger.State) *Collector { return &Collector{members: memberlog.Of(state)} }

var protectedKinds = []demes.ChangeKind{demes.ChangeRemoved, demes.ChangeDeviceRemoved, demes.ChangeKeeperRemoved, demes.ChangeRole}

// Add reads the next entry. Leaving is no change: the device that has left repeats it in every order.
func (c *Collector) Add(entry *journal.Entry) {
	if !memberlog.Concerns(entry) {
		return
	}
	views, _ := c.members.Apply(entry, 0)
	e := entry.Event
	if e == nil || e.Kind == demes.KindLeave || ledger.IsDeparture(e) || entry.Void == ledger.VoidFork {
		return
	}
	for _, view := range views {
		if slices.Contains(protectedKinds, view.Kind) {
			device, _ := demes.ParseDeviceID(view.Member.Device) // memberlog has written it
			c.Changes = append(c.Changes, Change{Index: entry.Index, Device: device, View: view})
		}
	}
}
