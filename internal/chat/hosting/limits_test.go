package hosting

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// founderOfThree returns the hosting part of the founder of a live chat, and the three members.
func founderOfThree(t *testing.T) (*Hosting, session.Owner, []demes.DeviceID) {
	script := ledgertest.NewScript(t, 2)
	script.Joins(script.A[1])
	script.Joins(script.A[2])
	script.Starts()
	s, owner := session.New(session.Config{Key: script.A[0].Key}, demes.Now{Mono: 1_000, Wall: ledgertest.Start}, script.State)
	return New(s.Facts, s.Roster, s.Peers, s.Hosts, s.Reads, s.Turn, nil, nil, nil, nil), owner, []demes.DeviceID{script.A[0].ID, script.A[1].ID, script.A[2].ID}
}

func TestAMembersClockAtTheEdgeOfTime(t *testing.T) {
	h, _, members := founderOfThree(t)
	from, now := members[1], h.facts.Now()
	for wall, want := range map[int64]int64{0: now.Wall, 1: 1, MaxWallMs: MaxWallMs, MaxWallMs + 1: now.Wall} {
		h.marks.StepMarks(from, &wire.Marks{WallMs: wall})
		if got := h.links.Get(from).clock + now.Mono; got != want {
			t.Errorf("a clock at %d counts as %d, want %d", wall, got, want)
		}
	}
}

// TestJudgementsAreBounded has a voter judge commits that nobody made.
func TestJudgementsAreBounded(t *testing.T) {
	h, _, members := founderOfThree(t)
	group, err := council.New(council.Config{Chat: h.facts.ChatID(), Self: h.facts.Self(), First: h.facts.Self(), Rand: func() uint64 { return 1 }}, nil)
	if err != nil {
		t.Fatal(err)
	}
	h.hosts.Raft().Join(group)
	group.Activate(h.facts.Now())
	group.Campaign(h.facts.Now())
	for _, ok := group.Ready(); ok; _, ok = group.Ready() {
		group.Advance()
	}
	for i := range uint64(MaxVerdicts + 1) {
		event := demes.Sum(journal.Number(i))
		if err := h.sequencer.StepJudge(members[1], &wire.Judge{Event: event[:], Good: true}); err != nil {
			t.Fatal(err)
		}
		if got, want := len(h.sequencer.verdicts), min(int(i)+1, MaxVerdicts); got != want {
			t.Fatalf("after %d judgements %d are kept, want %d", i+1, got, want)
		}
	}
}

func TestReportsAreBoundedAndGoWithTheirMembers(t *testing.T) {
	h, owner, members := founderOfThree(t)
	reports := func(from, to demes.DeviceID, p50Us int64) {
		h.StepLatency(from, &wire.Latency{Reports: []*wire.Report{{From: from[:], To: to[:], P50Us: p50Us}}})
	}
	for _, from := range members {
		for _, to := range members {
			reports(from, to, 1_000)
		}
	}
	for i := range MaxReports {
		h.reports[[2]demes.DeviceID{{1}, {byte(i), byte(i >> 8), 1}}] = &wire.Report{}
	}
	before := len(h.reports)
	reports(members[1], members[0], 77)
	if got := h.reports[[2]demes.DeviceID{members[1], members[0]}].GetP50Us(); got != 77 || len(h.reports) != before {
		t.Errorf("a pair that is known was not measured anew in a full matrix: %d, %d pairs, were %d", got, len(h.reports), before)
	}
	stranger := demes.DeviceID{9}
	h.peers.Peer(stranger)
	owner.ForgetGone()
	h.MembersChanged()
	if len(h.reports) != 6 || h.peers.All()[stranger] != nil {
		t.Errorf("%d pairs are kept of 3 members, want 6; a stranger is kept: %v", len(h.reports), h.peers.All()[stranger] != nil)
	}
}
