package history_test

import (
	"errors"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// device is a member's device with its history.
type device struct {
	*sessiontest.Device
	history *history.History
}

func with(d *sessiontest.Device) device {
	lines := d.NewChanges()
	return device{d, history.New(d.Facts, d.Roster, d.Peers, d.Verifier, d.Status, d.Session.Turn, contents.New(d.Facts, d.Roster, d.Peers, d.Hosts, d.Reads, d.Session.Turn, d.NewOutbox(), d.Keys(), lines), lines)}
}

// join has A[2] join a chat of two with one message, by an invite that may share the history.
func join(t *testing.T, shares bool) (s *ledgertest.Script, founder, newcomer device) {
	s = sessiontest.Chat(t, 2)
	s.SendMessage(s.A[0], "before", "")
	key := ledgertest.KeyOf(99)
	s.ApplyEvent(s.A[0], demes.KindInvite, wire.Marshal(&wire.Invite{InviteKey: key[32:], Uses: 1, NotAfterMs: s.Now + 1000, History: shares}), "")
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], key)))
	founder, newcomer = with(sessiontest.As(s, s.A[0])), with(sessiontest.Newcomer(s, s.A[2]))
	newcomer.Connect(s.A[0], s.A[1])
	newcomer.history.Begin()
	newcomer.history.Continue()
	return s, founder, newcomer
}

// answer returns the founder's answer to what the newcomer has asked.
func answer(s *ledgertest.Script, founder, newcomer device) *wire.Settled {
	s.T.Helper()
	if err := founder.history.Serve(newcomer.Self(), newcomer.OneSentTo(s.A[0]).GetFetch()); err != nil {
		s.T.Fatal(err)
	}
	return founder.OneSentTo(s.A[2]).GetSettled()
}

// messages does the next step, and returns how many settled messages the store shows then.
func (d device) messages(t *testing.T) int {
	t.Helper()
	d.Wait(history.BatchInterval)
	d.history.Continue()
	d.Turn()
	shown, err := d.Disk.Messages(d.ChatID(), 0, 0, 10)
	if err != nil {
		t.Fatal(err)
	}
	return len(shown)
}

func TestHistoryIsShownOnlyWhenItLeadsToTheJoinedState(t *testing.T) {
	s, founder, newcomer := join(t, true)
	whole := answer(s, founder, newcomer)
	last := len(whole.Entries) - 1
	if err := newcomer.history.Step(founder.Self(), &wire.Settled{From: 1, Entries: whole.Entries[:last]}); err != nil {
		t.Fatal(err)
	}
	if newcomer.messages(t) != 0 {
		t.Error("a message is shown while the last entry is missing")
	}
	if err := newcomer.history.Step(founder.Self(), &wire.Settled{From: uint64(last) + 1, Entries: whole.Entries[last:]}); err != nil {
		t.Fatal(err)
	}
	if newcomer.messages(t) != 1 {
		t.Error("the message of the proven history is not shown")
	}
}

func TestMemberThatTellsAFalseHistoryIsNotAskedAgain(t *testing.T) {
	s, founder, newcomer := join(t, true)
	lie := answer(s, founder, newcomer)
	lie.Entries[len(lie.Entries)-1].LogMs++ // no signature covers it, only the running hash
	if err := newcomer.history.Step(founder.Self(), lie); !errors.Is(err, wire.ErrInvalid) {
		t.Fatalf("got %v, want %v", err, wire.ErrInvalid)
	}
	newcomer.Wait(history.RetryMaxDelay)
	newcomer.history.Continue()
	if got := newcomer.OneSentTo(s.A[1]).GetFetch().GetFrom(); got != 1 {
		t.Errorf("the other member is asked from %d, want from the beginning", got)
	}
}

func TestNextMemberIsAskedForTheHistoryAfterAWait(t *testing.T) {
	s, _, newcomer := join(t, true)
	newcomer.OneSentTo(s.A[0])
	newcomer.Wait(history.RequestTimeout - 1)
	newcomer.history.Continue()
	if len(newcomer.Turn().Frames) != 0 {
		t.Fatal("the first member was not given its time")
	}
	newcomer.Wait(1)
	newcomer.history.Continue()
	if newcomer.OneSentTo(s.A[1]).GetFetch() == nil {
		t.Error("the next member was not asked")
	}
}

func TestUnsharedHistoryIsNeitherFetchedNorServed(t *testing.T) {
	_, founder, newcomer := join(t, false)
	if got := newcomer.Turn().Frames; len(got) != 0 {
		t.Errorf("the newcomer asks: %v", got)
	}
	err := founder.history.Serve(newcomer.Self(), &wire.Fetch{From: 1, History: true})
	if got := founder.Turn().Frames; !errors.Is(err, wire.ErrInvalid) || len(got) != 0 {
		t.Errorf("the founder answers with %v and the error %v, want only %v", got, err, wire.ErrInvalid)
	}
}

func TestAQuestionThatWasLostWithItsConnectionIsRepeated(t *testing.T) {
	s, _, newcomer := join(t, true)
	newcomer.OneSentTo(s.A[0])
	newcomer.Wait(history.RequestTimeout - 1)
	newcomer.history.Connected(s.A[0].ID)
	if newcomer.OneSentTo(s.A[0]).GetFetch().GetFrom() != 1 {
		t.Error("the member is not asked on its new connection")
	}
	newcomer.Wait(1)
	newcomer.history.Continue()
	if newcomer.OneSentTo(s.A[1]).GetFetch() == nil {
		t.Error("a member that keeps connecting holds up the others")
	}
}
