package rollback

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
)

// Baseline returns the copy of a state that Between needs after the event has been applied. It returns nil if the event
// can make no protected change, which is true of most. e is nil for a record.
func Baseline(state *ledger.State, e *demes.Event) *ledger.State {
	if e == nil || !e.Kind.Decides() {
		return nil
	}
	return state.Clone()
}

// Between returns the protected changes by which the states before and after an event differ: one for each device or
// keeper that is out, and one for each person with another role. It returns none if before is nil.
func Between(before, after *ledger.State, e *demes.Event) []Change {
	if before == nil {
		return nil
	}
	t := transition{before: before, after: after, event: e, author: partyOf(before.Members[e.ID.Device])}
	changes := slices.Concat(t.removedMembers(), t.removedKeepers(), t.roles())
	for i := range changes {
		changes[i].Index, changes[i].LogMs = after.Head.Index, after.LogMs
	}
	return changes
}

// transition is a settled event with the states around it.
type transition struct {
	before, after *ledger.State
	event         *demes.Event
	author        Party
}

// removedMembers returns a change for each device that was removed, revoked or silenced by a late commit.
func (t transition) removedMembers() (changes []Change) {
	for _, was := range activeMembers(t.before) {
		if isActive(t.after.Members[was.Device]) || t.isLeaving(was) {
			continue
		}
		c := Change{Kind: demes.ChangeRemoved, Of: partyOf(was)}
		if hasActiveDevice(t.after, was.Account) {
			c.Kind = demes.ChangeDeviceRemoved
		}
		isRevoked := was.Account == t.author.Account || t.after.Gone[was.Device].Revoked
		if !isRevoked {
			c.By = t.author
		}
		changes = append(changes, c)
	}
	return changes
}

// isLeaving reports whether a device is silenced because its own person leaves, or because it has signed two logs. That
// is no protected change: the event has the same effect in every order.
func (t transition) isLeaving(m *ledger.Member) bool {
	isAuthor := m.Device == t.author.Device
	departsWithAuthor := m.Account == t.author.Account && ledger.IsDeparture(t.event)
	return t.after.IsMember(m.Device) && (isAuthor || departsWithAuthor)
}

func (t transition) removedKeepers() (changes []Change) {
	for _, d := range demes.SortedDevices(t.before.Keepers) {
		if t.after.Keepers[d] == nil {
			keeper := Party{Device: d, Name: t.before.Keepers[d].Name}
			changes = append(changes, Change{Kind: demes.ChangeKeeperRemoved, Of: keeper, By: t.author})
		}
	}
	return changes
}

// roles returns a change for each person who was given a role, or has succeeded the founder.
func (t transition) roles() (changes []Change) {
	isListed := map[demes.AccountID]bool{} // the devices of a person share its role
	for _, now := range activeMembers(t.after) {
		was := t.before.Members[now.Device]
		if was == nil || was.Role == now.Role || isListed[now.Account] {
			continue
		}
		isListed[now.Account] = true
		c := Change{Kind: demes.ChangeRole, Of: partyOf(now), Role: now.Role}
		if t.event.Kind == demes.KindRole {
			c.By = t.author
		}
		changes = append(changes, c)
	}
	return changes
}

func isActive(m *ledger.Member) bool { return m != nil && !m.Leaving }

// activeMembers returns the members that have not left and are not silenced, the longest-standing first.
func activeMembers(state *ledger.State) (members []*ledger.Member) {
	for _, m := range state.Members {
		if isActive(m) {
			members = append(members, m)
		}
	}
	slices.SortFunc(members, func(a, b *ledger.Member) int {
		return cmp.Or(cmp.Compare(a.SinceIndex, b.SinceIndex), a.Device.Compare(b.Device))
	})
	return members
}

func hasActiveDevice(state *ledger.State, account demes.AccountID) bool {
	for _, m := range state.Members {
		if m.Account == account && isActive(m) {
			return true
		}
	}
	return false
}

// partyOf returns the zero Party for nil.
func partyOf(m *ledger.Member) Party {
	if m == nil {
		return Party{}
	}
	return Party{Device: m.Device, Account: m.Account, Name: m.Name}
}
