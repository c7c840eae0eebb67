package hosting_test

import (
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// host returns the founder's device, whose term as host has begun.
func host(s *ledgertest.Script) (*sessiontest.Device, *hosting.Hosting) {
	d := sessiontest.As(s, s.A[0])
	h := hosting.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, d.NewOutbox(), d.Keys(), d.NewProofs(), nil)
	d.Host()
	h.Sequencer().ProposePending()
	return d, h
}

func TestHostOrdersAnAnswerAfterItsQuestion(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d, h := host(s)
	question := d.Hold(s.Write(s.A[1], s.Draft(s.A[1], demes.KindMessage, []byte("?"))))
	draft := s.Draft(s.A[2], demes.KindMessage, []byte("!"))
	draft.After, draft.Lamport = []demes.Mark{{Device: s.A[1].ID, Seq: question.ID.Seq, Hash: question.Hash}}, question.Lamport+1
	answer := d.Hold(s.Write(s.A[2], draft))

	h.Sequencer().Enqueue(answer)
	h.Sequencer().Enqueue(question)
	h.Sequencer().ProposePending()
	want := []demes.EventID{question.ID, answer.ID}
	if got := d.Proposed(); !slices.Equal(got, want) {
		t.Fatalf("got the order %v, want %v", got, want)
	}
	h.Sequencer().ProposeAgain()
	h.Sequencer().ProposePending()
	if !slices.Equal(d.Proposed(), want) {
		t.Errorf("after a second look: got %v, want each event once", d.Proposed())
	}
}

func TestCommitWaitsForAVerdictButNotForEver(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, h := host(s)
	commit, _, err := s.SignPlan(s.PlanCommit(s.A[1]))
	if err != nil {
		t.Fatal(err)
	}
	h.Sequencer().Enqueue(d.Hold(commit))
	h.Sequencer().ProposePending()
	if len(d.Proposed()) != 1 {
		t.Error("the only voter can process the commit, and it was not proposed")
	}

	d = sessiontest.As(s, s.A[0])
	d.Host()
	d.Hold(commit)
	keyless := hosting.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, d.NewOutbox(), d.NewKeys(), d.NewProofs(), nil)
	keyless.Sequencer().ProposePending()
	if len(d.Proposed()) != 0 {
		t.Error("no voter has judged the commit, and it was proposed at once")
	}
	d.Wait(hosting.VerdictTimeout)
	keyless.Sequencer().ProposePending()
	if len(d.Proposed()) != 1 {
		t.Error("a voter that cannot judge stops the chat")
	}
}

func TestCouncilHasOneThreeOrFiveVoters(t *testing.T) {
	for people, want := range map[int]int{2: 1, 4: 3, 6: 5} {
		s := sessiontest.Chat(t, people)
		d, h := host(s)
		d.Connect(s.A[1:people]...)
		if got := h.Voters().WantedVoters(); len(got) != want || !slices.Contains(got, d.Self()) {
			t.Errorf("%d people are online: got the voters %v, want %d with the host", people, got, want)
		}
	}
}

func TestStampStaysNearTheMembersClocks(t *testing.T) {
	const hour = 3_600_000
	s := sessiontest.Chat(t, 3)
	d, h := host(s)
	for _, a := range s.A[1:3] {
		d.Connect(a)
		h.Marks().StepMarks(a.ID, &wire.Marks{WallMs: s.Now})
	}
	d.Owner.SetNow(demes.Now{Mono: d.Now().Mono, Wall: s.Now + hour})
	if ahead := h.Sequencer().Stamp() - s.Now; ahead != hosting.MaxAheadMs {
		t.Errorf("the host's clock jumps by an hour: the stamp is %d ms ahead, want %d", ahead, hosting.MaxAheadMs)
	}
}

func TestStatusIsTakenOnlyFromTheHost(t *testing.T) {
	s := sessiontest.Chat(t, 4)
	d, far := sessiontest.As(s, s.A[1]), s.A[3].ID
	h := hosting.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, d.NewOutbox(), d.Keys(), d.NewProofs(), nil)
	d.Follow(s.A[0], s.A[2])
	status := &wire.Status{Online: [][]byte{far[:]}}

	if h.StepStatus(s.A[2].ID, status) || d.Online(far) {
		t.Error("a member's status was taken")
	}
	if !h.StepStatus(s.A[0].ID, status) || !d.Online(far) {
		t.Error("the host's status was not taken")
	}
}
