package sim

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// lose takes a device away for good, and ends all partitions.
func lose(w *World, n *Node) {
	n.Crash()
	w.lost[n] = true
	w.Partition()
}

// checkUnlisted fails unless a device disappears from a member's list, no warning stays, and the chat comes to rest.
func checkUnlisted(t *testing.T, w *World, out, member *Node) {
	t.Helper()
	isUnlisted := func() bool { return !member.chat.Facts().State().IsMember(out.ID) && member.chat.View().Problem == nil }
	if !w.usersUntil(120_000, isUnlisted) {
		t.Fatalf("%s is still listed: %v\n%s", out.Name, w.Err(), w.Describe())
	}
	if err := w.fallSilent(); err != nil {
		t.Fatal(err)
	}
}

// The leaver's events build on a message that only the lost founder and the leaver have had.
func TestWhoLeftInALostLineIsNotListed(t *testing.T) {
	w := linked(t, 1, 2, lan.Planted)
	founder, leaver, member := w.Nodes[0], w.Nodes[1], w.addLate(1)[0]
	w.comesInAt(member, founder)
	w.keepStrangersApart()
	w.Run(500)
	member.Crash() // before it gets a vote
	w.Run(30_000)
	_ = founder.Say("only for the leaver")
	for !leaver.disk.Has(founder.Sent[0]) && w.Err() == nil {
		w.Run(1)
	}
	_ = leaver.Say("an answer")
	w.Run(1_000)
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	awaits(t, w, 60_000, "the leaver is out", leaver.chat.Facts().Gone)
	w.Run(30_000)
	lose(w, founder)
	startAll(t, []*Node{member})
	checkUnlisted(t, w, leaver, member)
}

// The others know of the removal by its note. Nobody among them may repeat it, and the removed device has stopped.
func TestTheWarningOfARemovalInALostLineEnds(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 5, lan.Planted)
	founder, member, removed := w.Nodes[0], w.Nodes[1], w.Nodes[4]
	w.keepStrangersApart()
	goesOnAlone(t, w, removed.index)
	w.Run(5_000)
	_ = founder.Say("only in her line")
	removes(t, founder, removed)
	awaits(t, w, 60_000, "the removed device is out", removed.chat.Facts().Gone)
	w.Run(30_000)
	note := founder.chat.Roster().Excluded().GetRemovals()[0].GetProof()
	removed.Crash()
	lose(w, founder)
	member.input(func() { member.chat.Membership().HandleRemovalProofs([]*wire.RemovalProof{note}) })
	awaits(t, w, 60_000, "the warning", func() bool {
		problem := member.chat.View().Problem
		return problem != nil && strings.HasPrefix(problem.Title, "Removed, but still listed")
	})
	startAll(t, []*Node{removed})
	checkUnlisted(t, w, removed, member)
	if phase := removed.chat.View().Phase; phase != demes.PhaseRemoved {
		t.Errorf("the removed device's page says %q", phase)
	}
}

// A note of a later removal cancels the link by which a person has rightly returned, before the log shows that return.
func TestWhoCatchesUpDoesNotWarnOfAnInvitedReturn(t *testing.T) {
	longtest.Only(t)
	w := linked(t, 1, 6, lan.Planted)
	founder, behind, back, out := w.Nodes[0], w.Nodes[3], w.Nodes[4], w.Nodes[5]
	behind.Crash()
	w.Run(60_000)
	removes(t, founder, back)
	w.Run(30_000)
	back.stepOut()
	invitedAgain(t, back, founder, false)
	awaits(t, w, 60_000, "he is back", func() bool { return in(back) })
	w.Run(5_000)
	removes(t, founder, out)
	w.Run(30_000)
	note := founder.chat.Roster().Excluded().GetRemovals()[0].GetProof()
	back.Crash()
	lose(w, founder)
	startAll(t, []*Node{behind})
	behind.input(func() { behind.chat.Membership().HandleRemovalProofs([]*wire.RemovalProof{note}) })
	w.Run(120_000)
	if behind.chat.Facts().State().IsMember(out.ID) {
		t.Fatalf("%s has not caught up: %v\n%s", behind.Name, w.Err(), w.Describe())
	}
	if problem := behind.chat.View().Problem; problem != nil || behind.chat.Roster().IsOut(back.ID) {
		t.Errorf("the person who is back counts as removed, with the warning %v", problem)
	}
}

func TestADepartureCountsOnlyIfItIsSignedAndFromAMember(t *testing.T) {
	w := linked(t, 1, 3, lan.Planted)
	member, leaver := w.Nodes[1], w.Nodes[2]
	w.Partition(leaver.index)
	leaver.input(func() { _ = leaver.chat.Leave(leaver.clock()) })
	w.Run(1_000)
	var signed, altered []*wire.Event
	for _, e := range leaver.chat.Facts().Pending().InOrder() {
		copied := wire.PutEvent(e)
		copied.Signature = make([]byte, len(copied.GetSignature()))
		signed, altered = append(signed, wire.PutEvent(e)), append(altered, copied)
	}
	for _, answer := range []struct {
		what   string
		from   demes.DeviceID
		events []*wire.Event
		counts bool
	}{
		{"without signatures", leaver.ID, altered, false},
		{"from a stranger", demes.DeviceID{1}, signed, false},
		{"from the leaver", leaver.ID, signed, true},
	} {
		member.input(func() {
			member.chat.HandleVisitResponse(member.clock(), answer.from, &wire.JoinAnswer{Departure: answer.events})
		})
		w.Run(100)
		if got := member.chat.Roster().IsOut(leaver.ID); got != answer.counts {
			t.Fatalf("a departure %s: counts is %v, want %v", answer.what, got, answer.counts)
		}
	}
}
