package test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

// TestAChatByMailGoesOnWhileItsMembersUpdate has three voters of the last release who never meet again. Two of them
// settle each change of a role, and the third follows. So each program votes with the other, and follows a majority
// that runs the other. One change is open during each update.
func TestAChatByMailGoesOnWhileItsMembersUpdate(t *testing.T) {
	last := released(t, compat.Last())
	t.Parallel()
	g := newGroup(t)
	for range 3 {
		agrees(g.AddWith(last, localMailboxes))
	}
	f := meetOnce(t, g)
	ann, bo, cy := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	var before demes.ChatView
	f.visit(ann, func() { before = ann.View() })

	f.settles(f.changesRole(ann, cy, demes.RoleAdmin, "Before the updates"), ann, bo, cy)
	for i, n := range g.Nodes {
		next, previous := g.Nodes[(i+1)%3], g.Nodes[(i+2)%3]
		open := f.changesRole(ann, cy, demes.RoleMember, fmt.Sprint("During update ", i+1))
		n.Binary = binary
		f.settles(open, n, previous, next)
		f.settles(f.changesRole(ann, cy, demes.RoleAdmin, fmt.Sprint("After update ", i+1)), next, previous, n)
	}

	f.oneHead(g.Nodes...)
	for _, n := range g.Nodes {
		f.visit(n, func() {
			v := n.View()
			if v.Head.Generation != before.Head.Generation {
				t.Errorf("%s has the head %+v, and had %+v: somebody has continued without the others", n.Name, v.Head, before.Head)
			}
			if slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return !m.Council }) {
				t.Errorf("%s shows a member without a vote: %s", n.Name, group.Describe(v))
			}
			untilShows(g, n, []string{"We have met", "Before the updates",
				"During update 1", "After update 1", "During update 2", "After update 2", "During update 3", "After update 3"})
		})
	}
}

// roleChange is a change of a member's role, and the text of the message that follows it.
type roleChange struct {
	member *group.Node
	role   demes.Role
	text   string
}

// changesRole has an admin change a member's role and send a text, in one visit.
func (f family) changesRole(admin, member *group.Node, role demes.Role, text string) roleChange {
	f.t.Helper()
	change := roleChange{member, role, text}
	f.visit(admin, func() {
		admin.Must("PUT", "/chats/"+f.Chat+"/members/"+memberIn(admin.View(), member).Account+"/role", map[string]any{"role": role}, nil)
		admin.Send(text)
		untilMailed(f.Group, admin)
		if memberIn(admin.View(), member).Role == role {
			f.t.Fatalf("%s: %s has changed the role without a second voter", text, admin.Name)
		}
	})
	return change
}

// settles runs two voters in turns until both have settled the change. Then the follower has to settle it too.
func (f family) settles(change roleChange, first, second, follower *group.Node) {
	f.t.Helper()
	isSettled := func(n *group.Node) bool {
		m, _ := find(n, f.Chat, change.text)
		return m.Position != nil && memberIn(chatOf(n, f.Chat), change.member).Role == change.role
	}
	f.inTurns(change.text, isSettled, first, second)
	f.visit(follower, func() {
		sees(f.Group, follower, "the order of "+change.text, func(demes.ChatView) bool { return isSettled(follower) })
	})
}

// memberIn returns a node as a view shows it, or the zero value.
func memberIn(v demes.ChatView, n *group.Node) demes.MemberView {
	for _, m := range v.Members {
		if m.Device == n.Device {
			return m
		}
	}
	return demes.MemberView{}
}
