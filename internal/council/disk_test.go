package council

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// disk is what survives a crash.
type disk struct {
	saved   *Saved
	history []Entry // committed entries with data, in order: the settled log
	// lostAt is when saved was lost; 0: never, or the settled log has named the device
	// again since. Then from is the entry that did so.
	lostAt int64
	from   Entry
}

// withReady returns a copy of saved, which may be nil, with the changes of a Ready.
func withReady(saved *Saved, r Ready) *Saved {
	if saved == nil {
		saved = &Saved{Compacted: Entry{Index: 1, Term: 1}}
	}
	s := *saved
	s.Entries = slices.Clone(s.Entries)
	if r.Hard != nil {
		s.Hard = r.Hard
	}
	if r.Config != nil {
		s.Config = r.Config
	}
	if r.Mail != nil {
		s.Mail = r.Mail
	}
	if r.Snapshot != nil {
		s.Entries, s.Compacted = nil, Entry{Index: r.Snapshot.Index, Term: r.Snapshot.Term}
	}
	if len(r.Entries) > 0 {
		keep := r.Entries[0].Index - s.Compacted.Index - 1
		s.Entries = append(s.Entries[:keep], r.Entries...)
	}
	if r.CompactTo > 0 {
		s.Entries = s.Entries[r.CompactTo-s.Compacted.Index:]
		s.Compacted = Entry{Index: r.CompactTo, Term: r.CompactTerm}
	}
	s.Applied = r.Applied
	return &s
}

// persist writes a Ready to the disk, and shows it to the checker.
func (x *node) persist(r Ready) {
	x.disk.saved = withReady(x.disk.saved, r)
	x.settle(r.Committed)
	x.w.check.persisted(x, r)
	if x.lazy {
		return
	}
	x.group.SetCheckpoint(r.Applied, fmt.Appendf(nil, "head %d", r.Applied))
}

// rot loses data that a good disk keeps.
func (x *node) rot() {
	if x.disk.saved == nil || !x.forgetsVote && !x.losesTail {
		return
	}
	s := *x.disk.saved
	hard := &pb.HardState{}
	if err := proto.Unmarshal(s.Hard, hard); err != nil {
		x.w.t.Fatal(err)
	}
	if x.forgetsVote {
		hard.Vote = nil
		hard.Term = new(hard.GetTerm() - 1)
	}
	if x.losesTail && len(s.Entries) > 3 {
		s.Entries = s.Entries[:len(s.Entries)-3]
		last := s.Entries[len(s.Entries)-1].Index
		hard.Commit = new(min(hard.GetCommit(), last))
		s.Applied = min(s.Applied, last)
	}
	s.Hard = encode(hard)
	x.disk.saved = &s
}

// forget loses the device's Raft state, but not the settled log.
func (x *node) forget() {
	x.disk.saved, x.disk.lostAt, x.disk.from = nil, x.w.now, Entry{}
	x.w.check.forget(x.n)
}
