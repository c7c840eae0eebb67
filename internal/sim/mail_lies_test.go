package sim

import (
	"fmt"
	"math"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// deceived is a chat of four at rest, in which one of three voters lies about Raft.
type deceived struct {
	*parted
	start               *ledger.State
	liar, ann, bo, idle *Node // ann is the founder, and idle has no vote
}

func deceivedChat(t *testing.T) *deceived {
	longtest.Only(t)
	p, s, liar := withLiar(t, 4)
	return &deceived{p, s, liar, p.founder, except(p.voters, liar)[1], except(p.Nodes, p.voters...)[0]}
}

func (d *deceived) honest() []*Node { return except(d.Nodes, d.liar) }

func (d *deceived) post(l *wire.LetterBody) {
	l.Chat, l.Number = d.start.Chat[:], uint64(d.liar.clock().Wall)
	d.relay.postAs(d.liar, l)
	d.skip(1_000)
}

func withState(state *wire.VoterState) *wire.LetterBody {
	return &wire.LetterBody{Council: &wire.CouncilLetter{State: state}}
}

func leading(term, last uint64) *wire.LetterBody {
	return withState(&wire.VoterState{Role: wire.VoterState_LEADER, Term: term, LastTerm: term, LastIndex: last, Applied: last})
}

// agreeWith has a voter write a text and renew its keys, and the liar agree to all that it does. It returns
// the voter's state.
func (d *deceived) agreeWith(n *Node, signs bool) *ledger.State {
	d.visit(n, func() {
		_ = n.Say("hello")
		n.input(func() { n.chat.Membership().RequestRefresh() })
	})
	for range 6 {
		last := d.lastLetter(n).body.GetCouncil()
		echo := withState(proto.CloneOf(last.GetState()))
		echo.Council.State.Role, echo.Council.State.Applied = wire.VoterState_FOLLOWER, 0
		if head, _, err := wire.OpenHead(last.GetSettled().GetSigned(), d.Chat); err == nil && signs {
			echo.Proof = &wire.ProofLetter{Acks: []*wire.SignedHead{wire.SealHead(d.liar.key, d.Chat, head)}}
		}
		d.post(echo)
		d.visit(n)
	}
	return d.settledState(n)
}

func TestALeaderSettlesNothingThatIsOnlyAcknowledged(t *testing.T) {
	d := deceivedChat(t)
	for _, n := range []*Node{d.ann, d.bo} {
		if d.agreeWith(n, false).Head != d.start.Head {
			t.Fatalf("%s has settled without a second signature", n.Name)
		}
		d.relay.forget()
	}
	d.decides(12, d.honest()...)
}

func TestTwoSignedOrdersWithCommitsBecomeOne(t *testing.T) {
	for i, how := range slices.Repeat([]string{"by mail", "at a meeting", "at a meeting without the relay"}, 2) {
		t.Run(how, func(t *testing.T) {
			d := deceivedChat(t)
			d.check.lied = true
			for side, n := range []*Node{d.ann, d.bo} {
				if d.agreeWith(n, true).Epoch == d.start.Epoch {
					t.Fatal("the scene needs two orders with a commit each")
				}
				if side == i%2 {
					d.visit(d.idle)
				}
				d.relay.forget()
			}
			if how != "by mail" {
				d.relay.setDown(how != "at a meeting")
				d.lost[d.liar] = true
				if err := d.recover(func(string) {}); err != nil { // a user may have to confirm
					t.Fatal(err)
				}
				allGo(t, d.World)
				d.relay.setDown(false)
			}
			d.decides(12, d.honest()...)
			d.visitUntilAll(12, d.honest(), func(n *Node) bool {
				readable := slices.DeleteFunc(n.listed(), func(m demes.MessageView) bool { return m.Text != "hello" })
				return !n.chat.Keys().NeedsKeys() && len(readable) == 2
			})
		})
	}
}

func TestTwoOrdersHealAfterChangesOfTheCouncil(t *testing.T) {
	d := deceivedChat(t)
	d.check.lied = true
	tell := func(n *Node, term uint64, councils ...[]demes.DeviceID) {
		s := d.start
		for _, voters := range councils {
			d.post(asLeader(d.liar.falseOrder(s, term, voters...)))
			s = d.settledState(n)
		}
		d.relay.forget()
	}
	tell(d.ann, 9, []demes.DeviceID{d.ann.ID, d.liar.ID}, []demes.DeviceID{d.ann.ID, d.liar.ID, d.idle.ID})
	tell(d.bo, 10, d.start.Council)
	d.expireLetters()
	d.decides(12, d.honest()...)
}

// The liar appends its takeover while a slot that is too high hides it, and then lowers the slot.
func TestAFalseSlotHidesNoTakeover(t *testing.T) {
	d := deceivedChat(t)
	term := d.start.Term + 9
	d.post(asLeader(d.liar.falseOrder(d.start, term, d.start.Council...)))
	s := d.settledState(d.ann)
	lower := asLeader(d.liar.falseOrder(s, term, s.Council...))
	lower.Order.Entries[0].Slot = 1
	next := s.Clone()
	next.Head, next.LogMs = wire.GetHead(lower.Have.Head), s.LogMs+1
	takeover := asLeader(d.liar.falseOrder(next, term, d.liar.ID))

	entry, has := takeover.Order.Entries[0], d.lastLetter(d.ann).body.GetCouncil().GetState()
	data := wire.Marshal(&wire.Entry{LogMs: entry.LogMs, What: &wire.Entry_Record{Record: entry.GetRecord()}})
	appends := leading(term, has.LastIndex+1)
	appends.Council.Append = wire.Marshal(&pb.Message{
		Type: pb.MsgApp.Enum(), Term: &term, Index: &has.LastIndex, LogTerm: &has.LastTerm,
		Entries: []*pb.Entry{{Index: new(has.LastIndex + 1), Term: &term, Data: data}},
	})
	for _, l := range []*wire.LetterBody{appends, lower, takeover} {
		d.post(l)
		d.visit(d.ann)
	}
	if s := d.settledState(d.ann); s.Head != next.Head {
		t.Errorf("at %s with %d voters, want %s", s.Head, len(s.Council), next.Head)
	}
}

func TestAVoterWhoIsBeingRemovedDeposesNoLeader(t *testing.T) {
	d := deceivedChat(t)
	d.visit(d.ann, func() { removes(t, d.ann, d.liar) })
	var term uint64
	for _, n := range slices.Repeat([]*Node{d.bo, d.ann}, 4) {
		if !d.settledState(n).IsMember(d.liar.ID) {
			return
		}
		term = max(term, d.lastLetter(n).body.GetCouncil().GetState().GetTerm())
		d.post(withState(&wire.VoterState{Term: term, LastTerm: term, LastIndex: 9999}))
	}
	t.Error("the removal has not settled")
}

func TestFalseStatesAndSnapshotsStopNoDecision(t *testing.T) {
	snapshot := func(d *deceived, conf *pb.ConfState) []*wire.LetterBody {
		l, meta := leading(9, 5000), &pb.SnapshotMetadata{Index: new(uint64(5000)), Term: new(uint64(9)), ConfState: conf}
		l.Council.Snapshot = wire.Marshal(&pb.Message{
			Type: pb.MsgSnap.Enum(), Term: meta.Term, Snapshot: &pb.Snapshot{Data: wire.Marshal(wire.PutHead(d.start.Head)), Metadata: meta},
		})
		return []*wire.LetterBody{l}
	}
	for i, lies := range []func(d *deceived) []*wire.LetterBody{
		func(*deceived) []*wire.LetterBody {
			return []*wire.LetterBody{leading(999_000, 1), leading(1_998_000, 1)}
		},
		func(d *deceived) []*wire.LetterBody {
			highest := uint64(d.ann.clock().Wall / 1000)
			return []*wire.LetterBody{withState(&wire.VoterState{Term: 2, AwaitedTerm: highest, AwaitedStep: math.MaxUint64})}
		},
		func(d *deceived) []*wire.LetterBody {
			return snapshot(d, &pb.ConfState{Voters: []uint64{*raftID(d.ann), *raftID(d.bo), 7, 8, 9}})
		},
		func(d *deceived) []*wire.LetterBody {
			voters := []uint64{*raftID(d.liar), *raftID(d.ann), *raftID(d.bo)}
			return snapshot(d, &pb.ConfState{Voters: voters, VotersOutgoing: voters[:1], AutoLeave: new(true)})
		},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			d := deceivedChat(t)
			for _, l := range lies(d) {
				d.post(l)
				d.visit(d.ann)
			}
			d.decides(12, d.honest()...)
		})
	}
}
