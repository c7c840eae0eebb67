package sim

import (
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// ticks lets the world go on for ms and returns how often a deadline came in it.
func ticks(w *World, ms int64) (n int) {
	before := w.ticked
	w.Run(ms)
	return w.ticked - before
}

// TestWhoIsRemovedIsTold removes members of the council and others, while they are
// there.
func TestWhoIsRemovedIsTold(t *testing.T) {
	for seed := range worlds(6) {
		w := live(t, 140+seed, 4+int(seed%2)*3, lan)
		settleQuiet(t, w)
		founder := w.Nodes[0]
		gone := others(w, w.Host())[seed%3]
		if gone == founder {
			gone = others(w, w.Host())[(seed+1)%3]
		}
		if err := founder.chat.Remove(founder.clock(), gone.ID); err != nil {
			t.Fatal(err)
		}
		founder.turn()
		if !w.Until(10_000, func() bool { return gone.chat.Facts().Phase() == demes.PhaseRemoved }) {
			t.Fatalf("seed %d: %s does not know that it is removed\n%s", w.Seed, gone.Name, w.Describe())
		}
	}
}

// TestRemovedMemberIsNotWaitedFor removes a member to whom a frame was lost just
// before: nobody means to compare vectors with it any more.
func TestRemovedMemberIsNotWaitedFor(t *testing.T) {
	longtest.Only(t)
	w := live(t, 2, 5, lan)
	settleQuiet(t, w)
	w.Run(20_000)
	founder, victim := w.Nodes[0], w.Nodes[4]
	founder.input(func() {
		if err := founder.chat.Remove(founder.clock(), victim.ID); err != nil {
			t.Error(err)
		}
		founder.chat.Links().Dropped(founder.clock(), victim.ID)
	})
	if !w.Until(5_000, func() bool { return founder.chat.Facts().State().Members[victim.ID] == nil }) {
		t.Fatal(w.Describe())
	}
	w.Run(60_000)
	if n := ticks(w, 60_000); n > 600 {
		t.Errorf("%d ticks in a minute of rest", n)
	}
}

// TestSubscribersFollowEveryHost has a group with members that do not vote,
// and hosts that go one after the other.
func TestSubscribersFollowEveryHost(t *testing.T) {
	onlyLong(t)
	for seed := range worlds(10) {
		w := live(t, seed, 13, Net{DelayMin: 2, DelayMax: 60, Jitter: 5, Fsync: 3})
		settleQuiet(t, w)
		for round := range 4 {
			for i, n := range w.Up() {
				_ = n.Say(fmt.Sprint("round ", round, " of ", i))
				w.Run(5)
			}
			w.Run(w.Rand.Int64N(150))
			host := w.Host()
			if host == nil {
				t.Fatal(w.Describe())
			}
			host.Crash()
			w.Until(8_000, func() bool { return w.Host() != nil })
			w.Run(2_000)
			_ = host.Start()
			settle(t, w, 10_000)
		}
	}
}

// TestLeaveIsCarriedOutByAHostThatWasRestarted has a member leave a group in
// which nothing else happens.
func TestLeaveIsCarriedOutByAHostThatWasRestarted(t *testing.T) {
	longtest.Only(t)
	w := live(t, 6, 4, lan)
	settleQuiet(t, w)
	for _, n := range w.Nodes {
		n.Crash()
	}
	for _, n := range w.Nodes {
		_ = n.Start()
	}
	settle(t, w, 10_000)
	w.Run(200_000)
	host := w.Host()
	leaver := others(w, host)[0]
	if leaver.index == 0 {
		leaver = others(w, host)[1]
	}
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	if !w.Until(60_000, func() bool { h := w.Host(); return h != nil && h.chat.Facts().State().Members[leaver.ID] == nil }) {
		t.Fatalf("who left is still a member\n%s", w.Describe())
	}
}

// TestCouncilTakesInWhoCaughtUpLate has a voter return that needs longer to
// fetch the log than to count as present.
func TestCouncilTakesInWhoCaughtUpLate(t *testing.T) {
	onlyLong(t)
	w := live(t, 2, 3, lan)
	settleQuiet(t, w)
	away := others(w, w.Host())[0]
	away.Crash()
	w.Run(25_000)
	rest := w.Up()
	for i := range 6_000 {
		_ = rest[i%2].Say("while it is away")
		if i%40 == 0 {
			w.Run(20)
		}
	}
	settle(t, w, 60_000)
	for _, n := range rest {
		away.links[n.ID].delay = 900
	}
	if err := away.Start(); err != nil {
		t.Fatal(err)
	}
	council := func() (n int) {
		for _, m := range w.Host().chat.View().Members {
			if m.Council {
				n++
			}
		}
		return n
	}
	if !w.Until(60_000, func() bool { return w.Settled() }) {
		t.Fatal(w.Describe())
	}
	w.Until(60_000, func() bool { return council() == 3 })
	if council() != 3 {
		t.Errorf("a council of %d\n%s", council(), w.Describe())
	}
}

// TestClockThatJumpsDoesNotTakeTheLogAlong has the host's clock jump by a year.
func TestClockThatJumpsDoesNotTakeTheLogAlong(t *testing.T) {
	longtest.Only(t)
	for _, size := range []int{2, 3, 5} {
		w := live(t, 8, size, lan)
		settleQuiet(t, w)
		host := w.Host()
		host.skew = 365 * 24 * 3_600_000
		_ = host.Say("what year is it?")
		settle(t, w, 5_000)
		for _, n := range w.Nodes {
			_ = n.Say("this one")
		}
		settle(t, w, 5_000)
		if ahead := w.Nodes[0].chat.Facts().State().LogMs - w.now - epoch; ahead > 11*60_000 {
			t.Errorf("%d members: log time is %d days ahead", size, ahead/86_400_000)
		}
	}
}

// TestOneCutLink has two members that never reach each other, and a third that
// reaches both.
func TestOneCutLink(t *testing.T) {
	w := live(t, 10, 3, lan)
	settleQuiet(t, w)
	host := w.Host()
	rest := others(w, host)
	w.cut(host, rest[0], true)
	w.Run(60_000)
	for i := range 5 {
		_ = rest[0].Say(fmt.Sprint("behind the wall ", i))
		_ = rest[1].Say(fmt.Sprint("in between ", i))
		w.Run(1_000)
	}
	w.Run(60_000)
	settle(t, w, 10_000)
}

// TestNewHostWithAWrongClockDoesNotTakeTheLogAlong has a device whose clock is a
// year ahead become host.
func TestNewHostWithAWrongClockDoesNotTakeTheLogAlong(t *testing.T) {
	for seed := range worlds(10) {
		w := live(t, seed, 3, lan)
		settleQuiet(t, w)
		host := w.Host()
		for _, n := range others(w, host) {
			n.skew = 365 * 24 * 3_600_000
			break
		}
		host.Crash()
		w.Until(5_000, func() bool { return w.Host() != nil })
		_ = w.Host().Say("what year is it?")
		settle(t, w, 5_000)
		if ahead := w.Up()[0].chat.Facts().State().LogMs - w.now - epoch; ahead > 11*60_000 {
			t.Errorf("seed %d: log time is %d days ahead", seed, ahead/86_400_000)
		}
		_ = host.Start()
		settle(t, w, 10_000)
	}
}
