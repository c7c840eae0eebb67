package council

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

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

// Ready returns what must be made durable and sent, or false if there is nothing. Until
// Advance is called, it returns nothing more.
func (g *Group) Ready() (Ready, bool) {
	// If there is nothing for the driver to do, advance here and look again. Each round
	// makes progress.
	for !g.replica.frozen && g.pending == nil {
		var r Ready
		var rd raft.Ready
		if !g.replica.hasReady() && g.out.empty() {
			break
		}
		if err := g.replica.do(func() error {
			rd = g.replica.node.Ready()
			g.collect(&r, rd)
			return nil
		}); err != nil {
			break
		}
		g.pending = &rd
		g.replica.compact(&r, func(id uint64) bool { return g.detector.silent(g.peers.get(id)) })
		g.proceed()
		if !r.empty() {
			return r, true
		}
		g.Advance()
		if !g.replica.node.HasReady() {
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
	if g.pending == nil {
		return
	}
	rd := *g.pending
	g.pending = nil
	if g.replica.frozen {
		return
	}
	_ = g.replica.do(func() error { g.replica.node.Advance(rd); return nil })
	g.proceed()
}

// collect converts RawNode's Ready, and applies it to the log in memory.
func (g *Group) collect(r *Ready, rd raft.Ready) {
	g.replica.store(r, rd)
	if len(rd.Entries) > 0 {
		g.hosting.appended()
	}
	g.guard.logStored()
	g.replica.apply(r, rd.CommittedEntries)
	for _, m := range rd.Messages {
		if to := g.peers.device(m.GetTo()); to != (demes.DeviceID{}) && !g.out.needless(m) {
			early := !r.MustSync || m.GetType() == pb.MsgApp || m.GetType() == pb.MsgHeartbeat
			r.Messages = append(r.Messages, Message{To: to, Early: early, Raft: g.envelope(m)})
		}
	}
	r.Messages = append(r.Messages, g.out.take()...)
}

// envelope wraps a Raft message for the wire, with a hand-over note if it needs one.
func (g *Group) envelope(m *pb.Message) *wire.Raft {
	g.election.voteGranted(m)
	if m.GetType() == pb.MsgSnap {
		g.hosting.snapshotSent(m.GetTo())
	}
	return &wire.Raft{Message: encode(m), Note: g.handover.noteFor(m)}
}

// encode returns the encoding of a message of the library, which cannot fail.
func encode(m proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic("council: a message of the library cannot be encoded: " + err.Error())
	}
	return data
}
