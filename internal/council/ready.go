package council

import (
	"bytes"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxOut bounds the notes and suspicions that wait for the next Ready: a few for each
// of 256 members.
const maxOut = 1024

// Ready is what the driver has to do now; see the package comment for the order.
type Ready struct {
	// MustSync says that all of this must survive a power cut before Advance is called, and
	// before any message leaves that is not Early.
	MustSync bool

	Hard   []byte // Raft's term, vote and commit index, if changed
	Config []byte // the configuration as of Applied, if changed

	// Snapshot replaces the whole log if it is not nil. Forget all entries first;
	// Saved.Compacted is its index and term from now on.
	Snapshot *Snapshot
	// Entries are to be written to the log, in place of everything from
	// Entries[0].Index on.
	Entries []Entry
	// CompactTo is the index up to which to forget the entries; 0: none.
	// Saved.Compacted is then CompactTo and CompactTerm.
	CompactTo, CompactTerm uint64

	// Committed are the newly committed entries that have data, in their order.
	Committed []Entry
	Applied   uint64 // the index up to which everything committed was returned

	Messages []Message
}

// Snapshot is the new beginning of the log after a snapshot was received.
type Snapshot struct {
	Index, Term uint64
	Data        []byte // what the sender passed to SetCheckpoint
}

// Message is a message to one device. One of Raft, Suspicion and Handover is set.
type Message struct {
	To demes.DeviceID
	// Early says that the message may leave before the Ready is stored. A leader's entries
	// may, because it counts itself among those who have them only after Advance.
	Early     bool
	Raft      *wire.Raft
	Suspicion *wire.Suspicion
	Handover  *wire.Handover
}

// outbox is what waits for the next Ready.
type outbox struct {
	messages     []Message
	hard, config bool        // to be returned again, though RawNode counts them as saved
	pending      *raft.Ready // returned, and Advance was not called yet
	acked        ack         // what the host was told last
	committed    bool        // the last append contained nothing but a higher commit index
}

// ack is what a follower says that it has.
type ack struct{ term, index uint64 }

// Ready returns what must be made durable and sent, or false if there is nothing. Until
// Advance is called, it returns nothing more.
func (g *Group) Ready() (Ready, bool) {
	// If there is nothing for the driver to do, advance here and look again. Each round
	// makes progress.
	for !g.frozen && g.out.pending == nil {
		var r Ready
		var rd raft.Ready
		if len(g.out.messages) > maxOut {
			g.out.messages = g.out.messages[:maxOut]
		}
		if !g.node.HasReady() && !g.out.hard && len(g.out.messages) == 0 && !g.log.overfull() {
			break
		}
		if err := g.do(func() error {
			rd = g.node.Ready()
			g.collect(&r, rd)
			return nil
		}); err != nil {
			break
		}
		g.out.pending = &rd
		g.compact(&r)
		g.continueHandover()
		g.watch()
		if !r.empty() {
			return r, true
		}
		g.Advance()
		if !g.node.HasReady() {
			break
		}
	}
	return Ready{}, false
}

func (r *Ready) empty() bool {
	return r.Hard == nil && r.Config == nil && r.Snapshot == nil && len(r.Entries) == 0 &&
		len(r.Committed) == 0 && r.CompactTo == 0 && len(r.Messages) == 0
}

// Advance says that the last Ready is durable.
func (g *Group) Advance() {
	if g.out.pending == nil {
		return
	}
	rd := *g.out.pending
	g.out.pending = nil
	if g.frozen {
		return
	}
	_ = g.do(func() error { g.node.Advance(rd); return nil })
	g.continueHandover()
	g.watch()
}

// collect converts RawNode's Ready, and applies it to the log in memory.
func (g *Group) collect(r *Ready, rd raft.Ready) {
	r.MustSync = rd.MustSync || !raft.IsEmptySnap(rd.Snapshot)
	if !raft.IsEmptySnap(rd.Snapshot) {
		g.log.restore(rd.Snapshot)
		meta := rd.Snapshot.GetMetadata()
		r.Snapshot = &Snapshot{Index: meta.GetIndex(), Term: meta.GetTerm(), Data: rd.Snapshot.GetData()}
		g.out.config = true
	}
	g.log.append(rd.Entries)
	if len(rd.Entries) > 0 {
		g.hosting.proposedConf = false
	}
	g.guard.safeLast = g.log.last()
	for _, e := range rd.Entries {
		r.Entries = append(r.Entries, fromRaft(e))
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		g.log.hard, g.out.hard = rd.HardState, true
	}
	for _, e := range rd.CommittedEntries {
		g.log.applied, g.log.appliedTerm = e.GetIndex(), e.GetTerm()
		switch {
		case e.GetType() != pb.EntryNormal:
			if g.applyChange(e.GetData()) {
				g.out.config = true
			}
		case len(e.GetData()) > 0:
			r.Committed = append(r.Committed, fromRaft(e))
		}
	}
	r.Applied = g.log.applied
	if g.out.hard {
		r.Hard, g.out.hard = encode(g.log.hard), false
	}
	if g.out.config {
		r.Config, g.out.config = encode(g.log.conf), false
	}
	for _, m := range rd.Messages {
		if to := g.device(m.GetTo()); to != (demes.DeviceID{}) && !g.needless(m) {
			early := !r.MustSync || m.GetType() == pb.MsgApp || m.GetType() == pb.MsgHeartbeat
			r.Messages = append(r.Messages, Message{To: to, Early: early, Raft: g.envelope(m)})
		}
	}
	r.Messages = append(r.Messages, g.out.messages...)
	g.out.messages = nil
}

// needless reports whether a message would tell the host nothing new: the host has only said
// what is committed, and knows that this device has it. If the host has missed that, it asks
// again, and that is answered.
func (g *Group) needless(m *pb.Message) bool {
	if m.GetType() != pb.MsgAppResp {
		return false
	}
	now := ack{m.GetTerm(), m.GetIndex()}
	known := now == g.out.acked && g.out.committed && !m.GetReject()
	g.out.acked, g.out.committed = now, false
	return known
}

// envelope wraps a Raft message for the wire, with a hand-over note if it needs one.
func (g *Group) envelope(m *pb.Message) *wire.Raft {
	g.voteGranted(m)
	out := &wire.Raft{Message: encode(m)}
	switch m.GetType() {
	case pb.MsgTimeoutNow:
		out.Note = g.handover.note
	case pb.MsgVote:
		if bytes.Equal(m.GetContext(), campaignTransfer) {
			out.Note = g.handover.granted
		}
	case pb.MsgSnap:
		g.peer(m.GetTo()).snapshotAt = g.now
		out.Note = g.handoverProof()
	case pb.MsgApp, pb.MsgHeartbeat:
		out.Note = g.handoverProof()
	}
	return out
}

// compact tells the driver to drop old entries from the disk, and drops still older ones from memory.
func (g *Group) compact(r *Ready) {
	if g.log.applied >= g.log.dropped+2*keepOnDisk {
		g.log.dropped = g.log.applied - keepOnDisk
		r.CompactTo = g.log.dropped
		r.CompactTerm, _ = g.log.Term(r.CompactTo) // memory has all that the disk has
	}
	if !g.log.overfull() {
		return
	}
	needed := g.log.applied
	if g.IsHost() {
		g.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
			if id != g.self && !g.silent(g.peer(id)) {
				needed = min(needed, p.Match)
			}
		})
	}
	if to := g.log.surplus(needed); to != 0 {
		g.log.compactTo(to)
	}
}

// encode returns the encoding of a message of the library, which cannot fail.
func encode(m proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic("council: a message of the library cannot be encoded: " + err.Error())
	}
	return data
}

// noLog drops the library's log lines. What matters in them is returned or observed.
type noLog struct{}

func (noLog) Debug(...any)            {}
func (noLog) Debugf(string, ...any)   {}
func (noLog) Error(...any)            {}
func (noLog) Errorf(string, ...any)   {}
func (noLog) Info(...any)             {}
func (noLog) Infof(string, ...any)    {}
func (noLog) Warning(...any)          {}
func (noLog) Warningf(string, ...any) {}
func (noLog) Fatal(...any)            { panic("council: raft stopped") }
func (noLog) Panic(...any)            { panic("council: raft stopped") }

func (noLog) Fatalf(format string, args ...any) { panic("council: " + format) }
func (noLog) Panicf(format string, args ...any) { panic("council: " + format) }
