package council

import (
	"errors"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

func TestProposalsAtTheEdgeOfTheirLimits(t *testing.T) {
	w := settled(t, 1, 3, 3)
	host := w.node(1).group
	for size, taken := range map[int]bool{0: false, 1: true, MaxEntry: true, MaxEntry + 1: false} {
		if err := host.Propose(make([]byte, size)); (err == nil) != taken {
			t.Errorf("an entry of %d bytes: %v, want it taken: %v", size, err, taken)
		}
	}
	w.run(1_000)
	w.isolate(1, true)
	const part = 64 << 10
	for n := range MaxUncommitted / part {
		if err := host.Propose(make([]byte, part)); err != nil {
			t.Fatalf("%d bytes wait for the council, and more are refused: %v", n*part, err)
		}
	}
	if err := host.Propose([]byte("x")); !errors.Is(err, ErrBusy) {
		t.Errorf("a host with MaxUncommitted bytes takes one more: %v", err)
	}
}

func TestCheckpointsAtTheEdgeOfTheirLimit(t *testing.T) {
	for _, over := range []int{0, 1} {
		data := make([]byte, MaxCheckpoint+over)
		x := victim(t)
		x.group.replica.log.checkpoint.data = nil
		x.group.SetCheckpoint(x.group.Applied(), data)
		if taken := len(x.group.replica.log.checkpoint.data) == len(data); taken != (over == 0) {
			t.Errorf("its own of %d bytes is taken: %v", len(data), taken)
		}
		m := with(pb.MsgSnap, 1, 2, func(m *pb.Message, last uint64) {
			m.Snapshot = snapshot(last+10, 2, &pb.ConfState{Voters: []uint64{id(1), id(2), id(3)}})
			m.Snapshot.Data = data
		})(x.group.LastIndex())
		if err := x.attack(1, m, nil); errors.Is(err, ErrRefused) != (over == 1) || over == 0 && err != nil {
			t.Errorf("another's of %d bytes: %v", len(data), err)
		}
	}
}

func TestCouncilsAtTheEdgeOfTheirLimit(t *testing.T) {
	var ids []uint64
	for n := range MaxVoters + 2 {
		if got, want := validConf(&pb.ConfState{Voters: slices.Clone(ids)}), n > 0 && n <= MaxVoters; got != want {
			t.Errorf("a council of %d is valid: %v, want %v", n, got, want)
		}
		ids = append(ids, id(n+1))
	}
}
