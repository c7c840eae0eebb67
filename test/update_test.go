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

// TestAChatIsUpdatedMemberByMember is promise U1 with the last release's own program. Everybody writes all the time.
func TestAChatIsUpdatedMemberByMember(t *testing.T) {
	g := lobbyWith(t, released(t, compat.Last()), 3)
	g.Start()
	traffic := g.Send(50*time.Millisecond, 1, g.Nodes...)
	first := g.Host()
	second, third := g.Others(first)[0], g.Others(first)[1]
	link, generation := third.Invite(), first.View().Generation
	g.UntilSettled(20)

	update(first, binary)
	shown(g, first, second, demes.ReleaseOlder, true)
	shown(g, second, first, demes.ReleaseNewer, true)
	sees(g, first, "that it waits for an update", func(v demes.ChatView) bool {
		return v.StatusCause() == demes.StatusIncompatible && len(v.CanContinue) == 0
	})
	settlesMore(g, second) // the old majority

	second.Kill() // with a redo log to replay
	update(second, binary)
	shown(g, first, second, "", false)
	settlesMore(g, first) // the new majority

	update(third, binary)
	g.AddWith(binary).Join(link)
	hosts(g, traffic, third)

	traffic.Stop()
	traffic.CheckSettled(g.UntilEqual())
	for _, n := range g.Others(first) {
		shown(g, first, n, "", false)
	}
	if v := first.View(); v.Generation != generation || v.Keys.State != demes.KeysGood {
		t.Errorf("the update has cost the chat its line or its keys: %s", group.Describe(v))
	}
}

// settlesMore waits until a node has a host, and some more messages have settled there.
func settlesMore(g *group.Group, n *group.Node) {
	g.Helper()
	sees(g, n, "a host", func(v demes.ChatView) bool { return v.Host != nil })
	want := n.View().Position + 20
	sees(g, n, "further messages", func(v demes.ChatView) bool { return v.Position >= want })
}

func TestAnOutdatedJoinerIsToldToUpdate(t *testing.T) {
	old := released(t, compat.Last())
	g := lobbyWith(t, binary, 1)
	g.StartSoon()
	link, guest := g.Nodes[0].Invite(), g.AddWith(old)
	var join demes.JoinView
	guest.Must("POST", "/joins", map[string]string{"link": link}, &join)
	g.Until(group.WaitTimeout, "the refusal", func() error {
		guest.Must("GET", "/joins/"+join.Join, nil, &join)
		if join.State != demes.JoinFailed || join.Problem.Code != demes.CodeNeedsUpdate {
			return fmt.Errorf("%s: %+v, tried %+v", join.State, join.Problem, join.Tried)
		}
		return nil
	})
	update(guest, binary)
	guest.Join(link)
}

func TestAJoinerIsToldThatTheMembersHaveToUpdate(t *testing.T) {
	g := lobbyWith(t, released(t, compat.Last()), 3)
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
