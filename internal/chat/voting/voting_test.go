package voting_test

import (
	"testing"

	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/storekey"
)

// name settles a host record with these voters, and reports it.
func name(s *ledgertest.Script, d *sessiontest.Device, v *voting.Voting, voters ...*ledgertest.Author) {
	s.T.Helper()
	before := d.State().Council
	s.Record(s.A[0], s.State.Term, ledgertest.HostRecord(voters...), ledger.Consumed)
	d.CatchUp()
	v.CouncilNamed(before, s.State.Term, s.Slot)
}

// found returns the founder of a new chat, and its vote, which nobody has activated.
func found(t *testing.T) (*sessiontest.Device, *voting.Voting) {
	s := ledgertest.NewScript(t, 0)
	d := sessiontest.As(s, s.A[0])
	return d, d.NewVoting()
}

// saveReady stores what the Raft group has made ready.
func saveReady(d *sessiontest.Device, v *voting.Voting) {
	for r, ok := d.Raft().NextReady(); ok; r, ok = d.Raft().NextReady() {
		v.SaveReady(r)
		v.SaveApplied(r)
		d.Turn()
		d.Raft().Advance()
	}
}

func TestFirstVoterHostsAndRemembersItsTerm(t *testing.T) {
	d, v := found(t)
	v.EnterLine(nil, true)
	saveReady(d, v)
	if !d.Raft().IsHost() {
		t.Fatal("the first voter of a line has not made itself host")
	}
	term := d.Raft().Group().Term()

	d.NewVoting().EnterLine(d.Saved(), false)
	if g := d.Raft().Group(); g == nil || g.Term() < term {
		t.Errorf("after a restart, the device does not remember that it voted in term %d", term)
	}
}

func TestVoterWithoutItsStoredVoteStaysOutOfTheCouncil(t *testing.T) {
	d, v := found(t)
	v.EnterLine(nil, true)
	saveReady(d, v)
	saved := d.Saved()
	delete(saved.Values, storekey.StoredChat("raft.hard"))

	d.NewVoting().EnterLine(saved, false)
	if !d.LostVote() {
		t.Error("a device that does not know how it voted takes part in the council")
	}
}

func TestVoteComesOnlyByARecordNewerThanWhatWasForgotten(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d := sessiontest.As(s, s.A[1])
	v := d.NewVoting()
	v.SaveRecord(0, voting.Record{Term: 1, Last: s.Slot + 1})

	name(s, d, v, s.A[:3]...)
	if d.Raft().Group() != nil {
		t.Fatal("the device votes by a record that it may have acknowledged and forgotten")
	}
	name(s, d, v, s.A[0])
	name(s, d, v, s.A[:3]...)
	if d.Raft().Group() == nil {
		t.Error("a newer record has not given the device a vote")
	}
}

func TestGivenUpVoteStaysGoneAfterARestart(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	before := sessiontest.As(s, s.A[1])
	before.NewVoting().GiveUpVote()

	d, saved := sessiontest.As(s, s.A[1]), before.Saved()
	v := d.NewVoting()
	v.Restore(saved.Values)
	v.EnterLine(saved, false)
	if !d.IsNonVoting() {
		t.Error("the device does not tell the others that it has no vote")
	}
	name(s, d, v, s.A[:3]...)
	if d.Raft().Group() != nil {
		t.Error("a host record has given the vote back")
	}
}
