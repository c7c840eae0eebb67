package council

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Ready holds the state that the driver must persist and the messages that it must send. The package comment gives
// the order of the steps.
type Ready struct {
	// MustSync requires that the Ready is synced to disk before Advance is called, and before any message is sent that
	// is not Early.
	MustSync bool

	Hard   []byte // Raft's term, vote and commit index, if changed
	Config []byte // the configuration as of Applied, if changed
	Mail   []byte // this device's role in a term by mail, if changed

	// Snapshot, if not nil, replaces the whole log. Delete all stored entries first; its index and term become
	// Saved.Compacted.
	Snapshot *Snapshot
	// Entries must be written to the log, replacing all entries from Entries[0].Index on.
	Entries []Entry
	// CompactTo is the index up to which stored entries must be deleted, or 0. CompactTo and CompactTerm then become
	// Saved.Compacted.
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
	// Early allows sending the message before the Ready is persisted. That is safe for a leader's entries, because the
	// leader counts itself towards their quorum only after Advance.
	Early     bool
	Raft      *wire.Raft
	Suspicion *wire.Suspicion
	Handover  *wire.Handover
}

// Ready returns the state to persist and the messages to send, or false if there are none. After returning true,
// it returns false until Advance is called.
func (g *Group) Ready() (Ready, bool) {
	// If a round leaves nothing for the driver to do, advance here and try again. Each round makes progress.
	for !g.replica.frozen && g.pending == nil {
		var r Ready
		var rd raft.Ready
		if !g.replica.hasReady() && g.out.empty() && !g.mail.hasUnsaved() {
			break
		}
		if err := g.replica.do(func() error {
			rd = g.replica.node.Ready()
			g.fillReady(&r, rd)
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
	sameState := r.Hard == nil && r.Config == nil && r.Mail == nil
	sameLog := r.Snapshot == nil && len(r.Entries) == 0 && r.CompactTo == 0
	noOutput := len(r.Committed) == 0 && len(r.Messages) == 0
	return sameState && sameLog && noOutput
}

// Advance notifies the group that the last Ready has been persisted.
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

// fillReady converts the output of the Raft library into r, which lists the data to persist and the messages to
// send. It also updates the in-memory log.
func (g *Group) fillReady(r *Ready, rd raft.Ready) {
	g.replica.store(r, rd)
	g.mail.store(r)
	if len(rd.Entries) > 0 {
		g.hosting.proposalsAppended()
	}
	g.guard.resetSafeLast()
	g.replica.apply(r, rd.CommittedEntries)
	for _, m := range rd.Messages {
		if to := g.peers.device(m.GetTo()); to != (demes.DeviceID{}) && !g.out.isRedundantAck(m) {
			early := !r.MustSync || m.GetType() == pb.MsgApp || m.GetType() == pb.MsgHeartbeat
			r.Messages = append(r.Messages, Message{To: to, Early: early, Raft: g.envelope(m)})
		}
	}
	r.Messages = append(r.Messages, g.out.drain()...)
}

// envelope encodes the outgoing Raft message m for the wire, and attaches proof of a leadership transfer if the
// receiver needs it. If m grants a vote or carries a snapshot, envelope also records the send time, for later
// timeouts.
func (g *Group) envelope(m *pb.Message) *wire.Raft {
	g.election.recordGrantedVote(m)
	if m.GetType() == pb.MsgSnap {
		g.hosting.snapshotSent(m.GetTo())
	}
	return &wire.Raft{Message: encode(m), Handover: g.handover.attachmentFor(m)}
}

// encode marshals a protobuf message of the Raft library deterministically. It panics on an error, which cannot
// occur.
func encode(m proto.Message) []byte {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic("council: a message of the library cannot be encoded: " + err.Error())
	}
	return data
}
