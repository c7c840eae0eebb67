package council

import (
	"bytes"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// checker checks the invariants of the whole council at every step.
type checker struct {
	leaders map[uint64]int       // election safety: one leader per term
	votes   map[[2]uint64]uint64 // one vote per (voter, term), across crashes
	order   map[uint64]Entry     // log matching: committed entries by index
	last    uint64               // highest committed index
	applied map[int]uint64
	led     map[[2]uint64]bool
}

// invariant names one of the checks.
type invariant string

const (
	oneLeader    invariant = "one leader per term"
	leaderHasAll invariant = "a leader has all that is committed"
	neverBack    invariant = "what is applied stays"
	oneOrder     invariant = "one order"
	oneVote      invariant = "S7, one vote per term"
)

// broke ends the test. Its first argument tells a caught which check has failed.
func (w *world) broke(which invariant, format string, args ...any) {
	w.t.Fatalf("%s: seed %d, %d ms: %s", which, w.seed, w.now, fmt.Sprintf(format, args...))
}

func newChecker() checker {
	return checker{map[uint64]int{}, map[[2]uint64]uint64{}, map[uint64]Entry{}, 0, map[int]uint64{}, map[[2]uint64]bool{}}
}

// leads checks that nobody else leads this term, and that the leader has everything
// that is committed.
func (c *checker) leads(x *node) {
	term := x.group.Term()
	if other, known := c.leaders[term]; known && other != x.n {
		x.w.broke(oneLeader, "%d and %d both lead term %d", other, x.n, term)
	}
	c.leaders[term] = x.n
	if key := [2]uint64{uint64(x.n), term}; !c.led[key] {
		c.led[key] = true
		if x.group.LastIndex() < c.last && x.group.replica.log.before.Index < c.last {
			x.w.broke(leaderHasAll, "%d leads term %d with a log up to %d, committed is %d", x.n, term, x.group.LastIndex(), c.last)
		}
	}
}

// persisted checks that committed entries are the same everywhere and never change.
func (c *checker) persisted(x *node, r Ready) {
	if r.Applied < c.applied[x.n] {
		x.w.broke(neverBack, "%d went back from %d to %d", x.n, c.applied[x.n], r.Applied)
	}
	c.applied[x.n] = r.Applied
	for _, e := range r.Committed {
		if known, ok := c.order[e.Index]; ok && (known.Term != e.Term || !bytes.Equal(known.Data, e.Data)) {
			x.w.broke(oneOrder, "%d has %q at %d, others %q", x.n, e.Data, e.Index, known.Data)
		}
		c.order[e.Index] = e
		c.last = max(c.last, e.Index)
	}
	hard := &pb.HardState{}
	if err := proto.Unmarshal(x.disk.saved.Hard, hard); err != nil {
		x.w.t.Fatal(err)
	}
	if hard.GetVote() != 0 {
		c.voted(x, hard.GetTerm(), hard.GetVote())
	}
}

// sent checks that a vote or an acknowledgement is on disk before it is sent.
func (c *checker) sent(x *node, m Message) {
	if m.Raft == nil {
		return
	}
	message := &pb.Message{}
	if err := proto.Unmarshal(m.Raft.GetMessage(), message); err != nil {
		x.w.t.Fatal(err)
	}
	hard := &pb.HardState{}
	if err := proto.Unmarshal(x.disk.saved.Hard, hard); err != nil {
		x.w.t.Fatal(err)
	}
	switch message.GetType() {
	case pb.MsgVoteResp:
		if !message.GetReject() {
			c.voted(x, message.GetTerm(), message.GetTo())
			if hard.GetTerm() < message.GetTerm() {
				x.w.t.Fatalf("seed %d: vote of %d in term %d left before it was durable", x.w.seed, x.n, message.GetTerm())
			}
		}
	case pb.MsgAppResp:
		s := x.disk.saved
		if !message.GetReject() && message.GetIndex() > s.Compacted.Index+uint64(len(s.Entries)) {
			x.w.t.Fatalf("seed %d: %d acknowledged %d before it was durable", x.w.seed, x.n, message.GetIndex())
		}
	}
}

func (c *checker) voted(x *node, term, candidate uint64) {
	key := [2]uint64{uint64(x.n), term}
	if before, ok := c.votes[key]; ok && before != candidate {
		x.w.broke(oneVote, "%d voted for %d and %d in term %d", x.n, before, candidate, term)
	}
	c.votes[key] = candidate
}

// forget lets a device begin again after it has lost its Raft state. It may vote again
// in an old term. The other checks make sure that this elects nobody who lacks
// committed entries.
func (c *checker) forget(n int) {
	delete(c.applied, n)
	for key := range c.votes {
		if key[0] == uint64(n) {
			delete(c.votes, key)
		}
	}
}
