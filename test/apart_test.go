package test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// cut cuts a node off from some others, and from nobody else.
func cut(n *group.Node, from ...*group.Node) {
	var faults []demes.LinkFault
	for _, other := range from {
		faults = append(faults, demes.LinkFault{Peer: other.Device, Cut: true})
	}
	n.SetFaults(faults...)
}

// continueAlone has each node go on without all others, in a line of its own. It does not wait for the
// offer, and so it asks again: the host may seem to be back until its connection has timed out.
func continueAlone(g *group.Group, nodes ...*group.Node) {
	g.Helper()
	line := nodes[0].View().Generation
	g.Until(group.WaitTimeout, "the chat to be continued", func() (err error) {
		for _, n := range nodes {
			v := n.View()
			if v.Host == nil && v.Generation == line && v.Mode == demes.ModeProvisional {
				n.Must("POST", "/chats/"+g.Chat+"/continue", map[string]any{}, nil)
			}
			if v.Host == nil || v.Generation == line {
				err = fmt.Errorf("%s: %s", n.Name, group.Describe(v))
			}
		}
		return err
	})
}

// untilAllRead waits until some nodes show a text as settled.
func untilAllRead(g *group.Group, text string, nodes ...*group.Node) {
	g.Helper()
	for _, n := range nodes {
		g.Until(group.WaitTimeout, fmt.Sprintf("%s to read %q", n.Name, text), func() error {
			settled, _, _, err := n.Log(g.Chat)
			if got := texts(settled)[text]; err == nil && got != 1 {
				return fmt.Errorf("it is settled %d times", got)
			}
			return err
		})
	}
}

// TestANewcomerOfAnAbandonedLineGetsThroughTheGate: Di is a stranger to the others, who let a stranger stay
// for a few seconds and questions. At first she reaches only Ann, who visits her too.
func TestANewcomerOfAnAbandonedLineGetsThroughTheGate(t *testing.T) {
	long(t)
	t.Parallel()
	g := live(t, 3)
	ann, bo, cy := g.Nodes[0], g.Nodes[1], g.Nodes[2]
	cut(ann, bo, cy)
	continueAlone(g, ann)
	di, ed := g.Add(), g.Add()
	cut(di, bo, cy, ed)
	cut(ed, ann)
	di.Join(ann.Invite())
	ed.Join(bo.Invite()) // so the commit that added Di is void there
	di.Send("in Ann's line")
	untilAllRead(g, "in Ann's line", ann, di)

	cut(di, ann, bo, cy, ed)
	cut(ann)
	cut(ed)
	ann.Send("I am back")
	untilAllRead(g, "I am back", bo, ann)
	if slices.ContainsFunc(ann.View().Members, func(m demes.MemberView) bool { return m.Device == di.Device }) {
		t.Fatal("Di is still a member")
	}
	cut(di, bo, cy, ed)
	untilAllRead(g, "in Ann's line", bo, di)
	cut(di)
	bo.Send("welcome")
	untilAllRead(g, "welcome", g.Nodes...)
}
