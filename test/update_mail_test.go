package test

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

// TestAChatByMailIsUpdatedMemberByMember has three voters of the last release who never meet again. One change of a
// role is open during each update, and its letters wait at the relay. The majority that shares a program settles it.
func TestAChatByMailIsUpdatedMemberByMember(t *testing.T) {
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
	writes := func(n *group.Node, text string) {
		f.visit(n, func() {
			n.Send(text)
			untilMailed(g, n)
		})
	}
	f.settles(f.changesRole(ann, cy, demes.RoleAdmin, "Before the updates"), ann, bo, cy)

	open := f.changesRole(ann, cy, demes.RoleMember, "During update 1")
	bo.Binary = binary
	f.settles(open, ann, cy, bo)
	f.visit(bo, func() { shown(g, bo, ann, demes.ReleaseOlder, true) })
	writes(bo, "Updated alone")

	open = f.changesRole(ann, cy, demes.RoleAdmin, "During update 2")
	ann.Binary = binary
	f.inTurns(open.text, f.hasSettled(open), ann, bo) // by newer rules, which Cy cannot follow yet
	writes(cy, "Outdated alone")

	open = f.changesRole(ann, cy, demes.RoleMember, "During update 3")
	cy.Binary = binary
	f.settles(open, cy, bo, ann)

	f.oneHead(g.Nodes...)
	for _, n := range g.Nodes {
		f.visit(n, func() {
			v := n.View()
			if v.Generation != before.Generation {
				t.Errorf("%s is in generation %d, after %d: somebody has continued without the others", n.Name, v.Generation, before.Generation)
			}
			if slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return !m.Council || m.Incompatible }) {
				t.Errorf("%s shows a member without a vote, or as outdated: %s", n.Name, group.Describe(v))
			}
			untilShows(g, n, []string{"We have met", "Before the updates",
				"During update 1", "Updated alone", "During update 2", "Outdated alone", "During update 3"})
		})
	}
}

// TestAnUpdateIsAnnouncedByMail: nobody has to write for the others to learn of it.
func TestAnUpdateIsAnnouncedByMail(t *testing.T) {
	last := released(t, compat.Last())
	t.Parallel()
	g := newGroup(t)
	for range 3 {
		agrees(g.AddWith(last, localMailboxes))
	}
	f := meetOnce(t, g)
	ann, bo, cy := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	f.settles(f.changesRole(ann, cy, demes.RoleAdmin, "Before the updates"), ann, bo, cy)
	ann.Binary = binary
	f.visit(bo, func() {
		bo.Send("Outdated")
		untilMailed(g, bo)
	})
	f.visit(ann, func() { shown(g, ann, bo, demes.ReleaseOlder, true) })
	bo.Binary = binary
	f.inTurns("the news of the update", func(n *group.Node) bool { return !memberIn(n.View(), bo).Incompatible }, bo, ann)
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

func (f family) hasSettled(change roleChange) func(*group.Node) bool {
	return func(n *group.Node) bool {
		m, _ := find(n, f.Chat, change.text)
		return m.Position != nil && memberIn(chatOf(n, f.Chat), change.member).Role == change.role
	}
}

// settles runs two voters in turns until both have settled the change. Then the follower has to settle it too.
func (f family) settles(change roleChange, first, second, follower *group.Node) {
	f.t.Helper()
	isSettled := f.hasSettled(change)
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
