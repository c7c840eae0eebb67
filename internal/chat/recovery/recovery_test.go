package recovery_test

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// member returns the device of a member, and its part.
func member(s *ledgertest.Script, who *ledgertest.Author) (*sessiontest.Device, *recovery.Recovery) {
	d := sessiontest.As(s, who)
	return d, recoveryOf(d, d.Keys())
}

func recoveryOf(d *sessiontest.Device, k *keys.Keys) *recovery.Recovery {
	own := d.NewOutbox()
	anyLine := func(uint64) bool { return true }
	return recovery.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Status, d.Session.Turn, membership.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Session.Turn, own, k), own, k, d.NewVoting(), rollback.NewGate(d.Facts, d.Roster, d.Peers, nil), anyLine)
}

func TestSidesAreOrderedByFollowersPeopleAndLine(t *testing.T) {
	ascending := []recovery.Rank{
		{People: 9},
		{Followers: 1, People: 9},
		{Followers: 2, People: 2},
		{Followers: 2, People: 3, Line: 8},
		{Followers: 2, People: 3, Line: 7},
	}
	for i, higher := range ascending {
		for _, lower := range ascending[:i] {
			if higher.Compare(lower) <= 0 || lower.Compare(higher) >= 0 {
				t.Errorf("%+v is not above %+v", higher, lower)
			}
		}
	}
}

func TestAbsentCouncilIsLeftBehindOnlyOnTheUsersWord(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, r := member(s, s.A[1])
	if got := r.CouldContinue(); got != nil {
		t.Errorf("the host is only just lost, and the user is offered to go on without %v", got)
	}
	d.Wait(recovery.AttemptTimeout)
	r.Review()
	if d.IsSwitchingLine() || len(r.CouldContinue()) != 1 {
		t.Fatalf("moving: %v, offered: %v; want the device to stay and offer to go on", d.IsSwitchingLine(), r.CouldContinue())
	}

	if err := r.Continue([]demes.DeviceID{s.A[0].ID}); err != nil {
		t.Fatal(err)
	}
	if next, _ := r.NextLine(0); !d.IsSwitchingLine() || next == nil || next.Base != s.State.Head || next.First != d.Self() {
		t.Errorf("got %+v, want a new line of this device from the settled head", next)
	}
}

func TestOnlineVoterCannotBeCalledLost(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, r := member(s, s.A[1])
	d.Follow(s.A[0])
	sessiontest.Refused(t, "continue without the host", r.Continue([]demes.DeviceID{s.A[0].ID}), demes.CodeBadInput)
	sessiontest.Refused(t, "continue without a stranger", r.Continue([]demes.DeviceID{s.A[2].ID}), demes.CodeUnknownMember)
}

func TestWatchdogGivesUpAHostThatSettlesNothing(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d, r := member(s, s.A[1])
	d.Follow(s.A[0])
	d.Hold(s.ContentEvent(s.A[1], demes.KindMessage, &wire.MessageContent{Text: "anybody?"}))
	r.Review()

	d.Wait(recovery.HostFailureTimeout - 1)
	r.Review()
	if r.IsHostFailing() {
		t.Fatal("the host was given up early")
	}
	d.Wait(1)
	r.Review()
	if err := r.Continue([]demes.DeviceID{s.A[0].ID}); err != nil || !d.IsSwitchingLine() {
		t.Errorf("the user cannot continue without the host: %v", err)
	}
}

func TestAStandstillOfTheLogIsExcusedOnceWhileADeviceWaitsForKeys(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d := sessiontest.As(s, s.A[1])
	r := recoveryOf(d, d.NewKeys())
	d.Follow(s.A[0])
	r.Review()
	settleAfter := func(ms int64) {
		d.Wait(ms)
		r.Review()
		s.SendMessage(s.A[2], "at last", "")
		d.CatchUp()
		r.Review()
	}

	settleAfter(recovery.HostFailureTimeout + 1_000)
	if offered := r.CouldContinue(); offered != nil {
		t.Fatalf("the log has only just moved again, and the user is offered to go on without %v", offered)
	}
	settleAfter(recovery.HostFailureTimeout - 1)
	if r.IsHostFailing() {
		t.Fatal("the host was given up early")
	}
	settleAfter(1)
	if !r.IsHostFailing() {
		t.Error("a host that settles rarely withholds the keys for ever")
	}
}

func TestDeviceWithoutAHostGoesToTheLineOfTheOthers(t *testing.T) {
	s := sessiontest.Chat(t, 4)
	d, r := member(s, s.A[1])
	host := s.A[2]
	raw := wire.Marshal(&wire.Continuation{Chat: s.Chat[:], Base: wire.PutHead(s.State.Head), First: host.ID[:]})
	line := lines.LineNumber(raw)
	if err := r.StepLines(host.ID, &wire.Lines{Continuations: [][]byte{raw}}); err != nil {
		t.Fatal(err)
	}
	for _, a := range s.A[2:4] {
		d.Connect(a)
		d.Peer(a.ID).RecordLine(line)
		d.RecordHosting(a.ID, &wire.Hosting{Host: host.ID[:], Term: 1, Line: line})
	}

	r.Review()
	d.Wait(recovery.SwitchDelay)
	r.Review()
	if !d.IsSwitchingLine() || r.Goal() != line {
		t.Errorf("moving: %v, to line %d; want a move to line %d", d.IsSwitchingLine(), r.Goal(), line)
	}
}
