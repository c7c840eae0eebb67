package test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/wire"
)

// released returns the program of a release.
func released(t *testing.T, r compat.Release) string {
	t.Helper()
	long(t)
	if !group.Offline() {
		t.Skip("old releases ask the router and the public DHT: run this in a network namespace")
	}
	program, err := r.Binary()
	if errors.Is(err, compat.ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	return program
}

// lobbyWith starts n nodes of a program in one lobby.
func lobbyWith(t *testing.T, program string, n int) *group.Group {
	t.Helper()
	g := group.New(t, program, t.TempDir())
	t.Cleanup(g.Close)
	g.Open(n)
	return g
}

// update stops a node, and starts it with another program.
func update(n *group.Node, program string) {
	if n.Alive() {
		n.Leave()
		n.ExitCode()
	}
	n.Binary = program
	n.Start()
}

// shown waits until one node shows another's release like this.
func shown(g *group.Group, viewer, other *group.Node, release demes.Release, incompatible bool) {
	g.Helper()
	g.Until(group.WaitTimeout, viewer.Name+" to show the release of "+other.Name, func() error {
		for _, m := range viewer.View().Members {
			if m.Device == other.Device && (m.Release != release || m.Incompatible != incompatible || m.Online == incompatible) {
				return fmt.Errorf("release %q, incompatible %v, online %v", m.Release, m.Incompatible, m.Online)
			}
		}
		return nil
	})
}

// hosts makes a node the host, and lets it settle some messages of everybody.
func hosts(g *group.Group, traffic *group.Traffic, n *group.Node) {
	g.Helper()
	handsOver(g, n)
	g.UntilSettled(traffic.Accepted() + 20)
}

// handsOver makes a node the host.
func handsOver(g *group.Group, n *group.Node) {
	g.Helper()
	g.Until(group.WaitTimeout, n.Name+" to host", func() error {
		if host := g.Host(); host != n {
			_ = host.Call("POST", "/chats/"+g.Chat+"/handover", map[string]string{"device": n.Device}, nil) // it refuses while that one catches up
			return fmt.Errorf("%s hosts", host.Name)
		}
		return nil
	})
}

func TestTheNumberOfThisReleaseFollowsTheLast(t *testing.T) {
	if last := len(compat.All()); wire.Release != last+1 && wire.Release != last {
		t.Errorf("wire.Release is %d after %d releases", wire.Release, last)
	}
}

// TestAChatIsUpdatedMemberByMember is promise U1 with the last release's own program. In every mix, each of
// the two programs hosts, and everybody writes all the time.
func TestAChatIsUpdatedMemberByMember(t *testing.T) {
	old := released(t, compat.Last())
	g := lobbyWith(t, old, 3)
	g.Start()
	traffic := g.Send(50*time.Millisecond, 1, g.Nodes...)
	first, second, third := g.Nodes[0], g.Nodes[1], g.Nodes[2]

	update(first, binary)
	shown(g, first, second, demes.ReleaseOlder, false)
	hosts(g, traffic, first)
	oldGuest := g.AddWith(old)
	oldGuest.Join(first.Invite())
	hosts(g, traffic, third)
	newGuest := g.AddWith(binary)
	newGuest.Join(second.Invite())

	second.Kill() // with a redo log to replay
	update(second, binary)
	hosts(g, traffic, second)
	hosts(g, traffic, oldGuest)
	update(third, binary)
	hosts(g, traffic, oldGuest)
	update(oldGuest, binary)
	hosts(g, traffic, newGuest)

	traffic.Stop()
	traffic.CheckSettled(g.UntilEqual())
	for _, n := range g.Others(first) {
		shown(g, first, n, "", false)
	}
}

// TestAMemberWithTheFirstReleaseIsShownAsThat: that release speaks another protocol.
func TestAMemberWithTheFirstReleaseIsShownAsThat(t *testing.T) {
	g := lobbyWith(t, released(t, compat.All()[0]), 3)
	g.StartSoon()
	update(g.Nodes[0], binary)
	shown(g, g.Nodes[0], g.Nodes[1], demes.ReleaseOlder, true)
	update(g.Nodes[1], binary)
	shown(g, g.Nodes[0], g.Nodes[1], "", false)
}

func TestAJoinerIsToldThatTheMembersHaveToUpdate(t *testing.T) {
	g := lobbyWith(t, released(t, compat.All()[0]), 3)
	g.StartSoon()
	members, link := g.Running(), g.Nodes[0].Invite()
	guest := g.AddWith(binary)
	var join demes.JoinView
	guest.Must("POST", "/joins", map[string]string{"link": link}, &join)
	until := func(what string, is func() bool) {
		g.Until(group.WaitTimeout, what, func() error {
			guest.Must("GET", "/joins/"+join.Join, nil, &join)
			if join.State == demes.JoinFailed {
				t.Fatalf("%+v\n%s", join.Problem, g.State())
			} else if !is() {
				return fmt.Errorf("%s: %+v, tried %+v", join.State, join.Problem, join.Tried)
			}
			return nil
		})
	}
	until("the advice", func() bool { return join.Problem != nil && strings.Contains(join.Problem.Title, "have to update") })
	for _, n := range members {
		update(n, binary)
	}
	until("the join", func() bool { return join.State == demes.JoinJoined })
}
