package sim

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// People who are seldom online together, one situation at a time.

// allGo stops all devices of a chat at rest.
func allGo(t *testing.T, w *World) {
	t.Helper()
	settleQuiet(t, w)
	for _, n := range w.Nodes {
		n.Crash()
	}
	w.Run(1_000)
}

// TestAMajorityThatGathersLateElectsAHost: the others have been without a host for longer than an election may take.
func TestAMajorityThatGathersLateElectsAHost(t *testing.T) {
	longtest.Only(t)
	for seed := range worlds(3) {
		w := live(t, seed, 5, Net{DelayMin: 80, DelayMax: 120, Jitter: 10, Fsync: 10})
		awaits(t, w, 60_000, "five voters", func() bool { return len(w.Nodes[0].chat.Facts().State().Council) == 5 })
		allGo(t, w)
		startAll(t, w.Nodes[:2])
		w.Run(2 * recovery.AttemptTimeout)
		startAll(t, w.Nodes[2:3])
		if !w.Until(10_000, func() bool { return w.Host() != nil }) || len(w.Host().chat.Facts().Lines().Known) > 0 {
			t.Fatalf("seed %d: no host, or the chat was continued\n%s", seed, w.Describe())
		}
	}
}

// TestWhoMissedACouncilIsToldTheTruth: her message has settled while she was away, and those who vote by her log
// do not vote any more.
func TestWhoMissedACouncilIsToldTheTruth(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 4, lan.Planted)
	voters := slices.DeleteFunc(others(w, w.Host()), func(n *Node) bool { return !n.chat.Facts().HasVote() })
	away, met := voters[0], voters[1]
	away.input(func() { _, _ = away.chat.At(away.clock()).Outbox().SendText("bye", nil, "") })
	for end := w.now + 1_000; w.now < end && w.Host().chat.Facts().Pending().Len() == 0; {
		w.Run(1)
	}
	away.Crash()
	awaits(t, w, 60_000, "another council", func() bool { return !met.chat.Facts().State().Votes(away.ID) })
	allGo(t, w)
	startAll(t, []*Node{away, met})
	w.Run(5_000)
	if v := away.chat.View(); len(v.WaitingFor) != 2 || slices.Contains(v.WaitingFor, met.Name) {
		t.Errorf("she waits for %q, not for the two who are away\n%s", v.WaitingText, w.Describe())
	}
	if listed := away.listed(); len(listed) != 1 || listed[0].State == demes.StatePending {
		t.Errorf("she lists %+v, not one message that has left her device", listed)
	}
}

// TestARestartedHostOfTwoNamesItsPartner: it may be an old copy, so it admits nobody.
func TestARestartedHostOfTwoNamesItsPartner(t *testing.T) {
	w := linked(t, 1, 2, lan.Planted)
	host := w.Host()
	partner, guest, newLink := others(w, host)[0], w.addLate(1)[0], []byte("after the start!")
	allGo(t, w)
	startAll(t, []*Node{host, guest})
	if err := w.Invite(host.index, newLink); err != nil {
		t.Fatal(err)
	}
	w.Run(5_000)
	if v := host.chat.View(); v.WaitingText != partner.Name {
		t.Errorf("the chat waits for %q, not for %s", v.WaitingText, partner.Name)
	}
	for _, link := range [][]byte{oldLink, newLink} {
		answer := host.chat.HandleJoinRequest(host.clock(), guest.ID, "127.0.0.1:1", guest.request(w.inviteKey(link)))
		host.turn()
		if answer.GetState() != wire.JoinAnswer_WAITING || !slices.Equal(answer.GetAwaited(), []string{partner.Name}) {
			t.Errorf("link %q: the answer is %s for %q, not WAITING for %s", link, answer.GetState(), answer.GetAwaited(), partner.Name)
		}
	}
	w.JoinBy(guest.index, host.index, newLink)
	startAll(t, []*Node{partner})
	awaits(t, w, 20_000, "the guest is in", func() bool { return in(guest) })
}

// TestRemovalsAndRolesWaitForAMajority has the founder ask for both while she is alone, and restart.
func TestRemovalsAndRolesWaitForAMajority(t *testing.T) {
	w := linked(t, 1, 3, lan.Planted)
	founder, stays, goes := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	allGo(t, w)
	startAll(t, []*Node{founder})
	founder.setRole(stays, demes.RoleAdmin)
	removes(t, founder, goes)
	for range 2 {
		w.Run(5_000)
		if v := founder.chat.View(); !v.MembersChanging || !slices.Contains(v.WaitingFor, stays.Name) {
			t.Errorf("a change waits: %t, for %q; want one that waits for %s", v.MembersChanging, v.WaitingText, stays.Name)
		}
		founder.PowerCut()
		startAll(t, []*Node{founder})
	}
	startAll(t, []*Node{stays})
	awaits(t, w, 30_000, "both have happened", func() bool {
		f := stays.chat.Facts().State()
		return f.Members[goes.ID] == nil && f.Members[stays.ID].Role == demes.RoleAdmin
	})
}

// TestWhoMissedARemovalGetsWhatFollows: a member answers a question that never settles, because its author is
// removed. Somebody who has missed all of that meets her while there is no host.
func TestWhoMissedARemovalGetsWhatFollows(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 7, lan.Planted)
	founder := w.Nodes[0]
	rest := slices.DeleteFunc(slices.Clone(w.Nodes[1:]), func(n *Node) bool { return n.chat.Facts().HasVote() })
	asks, late := rest[0], rest[1]
	answers := w.Nodes[1+slices.IndexFunc(w.Nodes[1:], func(n *Node) bool { return n.chat.Facts().HasVote() })]
	allGo(t, w)
	startAll(t, []*Node{asks, answers})
	_ = asks.Say("question")
	w.Run(3_000)
	_ = answers.Say("answer")
	w.Run(3_000)
	asks.Crash()
	answers.Crash()
	startAll(t, slices.DeleteFunc(slices.Clone(w.Nodes), func(n *Node) bool { return n == asks || n == answers || n == late }))
	removes(t, founder, asks)
	awaits(t, w, 30_000, "the removal", func() bool { return founder.chat.Facts().State().Members[asks.ID] == nil })
	startAll(t, []*Node{answers})
	allGo(t, w)
	startAll(t, []*Node{answers, late})
	awaits(t, w, 15_000, "she reads the answer", func() bool { return slices.Contains(late.texts(), "answer") })
}

// TestANewcomerDoesNotCountAVoterWhoMissedHerJoin: that voter is connected, and refuses all her frames.
func TestANewcomerDoesNotCountAVoterWhoMissedHerJoin(t *testing.T) {
	w := linked(t, 1, 2, lan.Planted)
	host, newcomer := w.Host(), w.addLate(1)[0]
	away := others(w, host)[0]
	away.Crash()
	w.comesInAt(newcomer, host)
	awaits(t, w, 60_000, "a council of three", func() bool { return len(newcomer.chat.Facts().State().Council) == 3 })
	host.Crash()
	startAll(t, []*Node{away})
	w.Run(10_000)
	if v := newcomer.chat.View(); v.WaitingText != host.Name {
		t.Errorf("she waits for %q, want %s\n%s", v.WaitingText, host.Name, w.Describe())
	}
}
