package sim

import (
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The judge of S13 reads removals and changes of role from the entries that a node stores. One that a rollback takes
// from the disk must soon be in force again, unless the node's user has agreed.

// carryOverWithin is how long a running node may lack a change that it has rolled back, in ms.
const carryOverWithin = 5_000

// keptChanges has the changes that each node has settled.
type keptChanges map[*Node]*changeLog

// changeLog is what the judge knows of one node.
type changeLog struct {
	settled  []settledChange
	undone   []settledChange
	undoneAt int64 // since when it has been running without them; 0: it has not
	consents int   // that its chat had counted

	roles map[demes.DeviceID]demes.Role // of those who were in the chat at the end of its last turn; none for a keeper
}

// settledChange is a removal if it has no role.
type settledChange struct {
	index, line uint64
	of, by      *Node
	role        demes.Role
	isCarried   bool // it is a removal, and the node has made it in a later line, or met its remover at the rollback: C4 checks the rest
	isAgreed    bool // the user has agreed to go elsewhere since it settled
}

func (s settledChange) String() string {
	if s.role == "" {
		return fmt.Sprintf("the removal of %s at %d", s.of.Name, s.index)
	}
	return fmt.Sprintf("that %s became %s at %d", s.of.Name, s.role, s.index)
}

func (k keptChanges) of(n *Node) *changeLog {
	if k[n] == nil {
		k[n] = &changeLog{}
	}
	return k[n]
}

func (l *changeLog) agree() {
	for i := range l.settled {
		l.settled[i].isAgreed = true
	}
}

func (l *changeLog) stopped() { l.undoneAt, l.consents = 0, 0 }

// recordChanges follows a batch that has become durable.
func (c *checker) recordChanges(n *Node, b *journal.Batch) {
	l := c.changes.of(n)
	c.recordConsent(n)
	if b.Unsettle != nil {
		l.takeBack(*b.Unsettle, n.keeper && c.haveMostMoved(n))
		for i, s := range l.undone {
			isOwn := s.by == n && s.line != 0
			l.undone[i].isCarried = s.isCarried || s.role == "" && (isOwn || n.meets(s.by))
		}
	}
	for _, s := range b.Settled {
		l.settled = slices.DeleteFunc(l.settled, func(old settledChange) bool { return old.index >= s.Index }) // a power cut has taken it
		l.settled = append(l.settled, c.changesIn(s, l.roles)...)
	}
}

func (c *checker) recordConsent(n *Node) {
	l, count := c.changes.of(n), n.chat.Recovery().ConsentCount()
	if count > l.consents {
		l.agree()
	}
	l.consents = count
}

func (l *changeLog) takeBack(to uint64, isAllowed bool) {
	l.settled = slices.DeleteFunc(l.settled, func(s settledChange) bool {
		if s.index > to && !s.isAgreed && !isAllowed {
			l.undone = append(l.undone, s)
		}
		return s.index > to
	})
}

// meets reports whether a node has a link to another, or to anybody if that is itself.
func (n *Node) meets(other *Node) bool {
	return slices.ContainsFunc(n.world.Nodes, func(peer *Node) bool {
		return peer != n && (peer == other || n == other) && n.links[peer.ID].connected
	})
}

// haveMostMoved reports whether most people have left the order in which a keeper has ended its last turn.
func (c *checker) haveMostMoved(keeper *Node) bool {
	people, moved, left := 0, 0, c.heads[keeper]
	for _, n := range c.world.Nodes {
		if c.changes.of(keeper).roles[n.ID] == "" {
			continue
		}
		people++
		if head := c.heads[n]; head.Line != left.Line || c.orders.hasForked(head.Line, head.Index) {
			moved++
		}
	}
	return 2*moved > people
}

// changesIn returns what an entry changes for those who had the given roles.
func (c *checker) changesIn(s journal.Entry, roles map[demes.DeviceID]demes.Role) (changes []settledChange) {
	e, role := s.Event, &wire.Role{}
	if e == nil || s.Void != "" {
		return nil
	}
	isRoleChange := e.Kind == demes.KindRole && wire.Unmarshal(e.Payload, role) == nil
	given := map[uint32]demes.Role{0: demes.RoleMember, 1: demes.RoleAdmin}[role.GetRole()]
	for _, n := range c.world.Nodes {
		had, wasIn := roles[n.ID]
		switch {
		case !wasIn:
		case e.Kind == demes.KindCommit && ledger.Removes(e, n.ID) && c.world.removed[n.ID]:
			changes = append(changes, settledChange{index: s.Index, line: s.Line, of: n, by: c.world.node(e.ID.Device)})
		case isRoleChange && had != given && slices.Equal(role.GetAccount(), n.cert.GetAccount()):
			changes = append(changes, settledChange{index: s.Index, of: n, role: given})
		}
	}
	return changes
}

// checkChangesKept checks at the end of a turn that the node has not undone a change unasked (S13).
func (c *checker) checkChangesKept(n *Node) {
	l, state := c.changes.of(n), n.chat.Facts().State()
	c.recordConsent(n)
	l.roles = rolesIn(state, l.roles)
	l.undone = slices.DeleteFunc(l.undone, func(s settledChange) bool {
		return l.roles[s.of.ID] == s.role || s.isCarried && n.chat.Roster().IsOut(s.of.ID)
	})
	switch {
	case len(l.undone) == 0:
		l.undoneAt = 0
	case l.undoneAt == 0:
		l.undoneAt = c.world.now
		c.world.At(carryOverWithin, func() { n.input(func() {}) })
	case c.world.now-l.undoneAt >= carryOverWithin:
		c.broke(S13, "%s has undone %v, and its user has not agreed", n.Name, l.undone[0])
	}
}

// rolesIn returns the roles of the members who have not left. It reuses a map, which may be nil.
func rolesIn(state *ledger.State, roles map[demes.DeviceID]demes.Role) map[demes.DeviceID]demes.Role {
	if roles == nil {
		roles = map[demes.DeviceID]demes.Role{}
	}
	maps.DeleteFunc(roles, func(d demes.DeviceID, _ demes.Role) bool { return !state.IsMember(d) || state.Members[d].Leaving })
	for d, m := range state.Members {
		if !m.Leaving {
			roles[d] = m.Role
		}
	}
	return roles
}
