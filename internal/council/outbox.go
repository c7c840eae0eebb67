package council

import pb "go.etcd.io/raft/v3/raftpb"

// maxOut bounds the signed handovers and suspicions queued for the next Ready: a few for each of 256 members.
const maxOut = 1024

// outbox queues the non-Raft messages until the next Ready, and suppresses redundant acknowledgements to the host.
type outbox struct {
	messages   []Message
	acked      ack  // the last acknowledgement for the host
	commitOnly bool // the last append contained nothing but a higher commit index
}

// ack is the log position that a follower acknowledges.
type ack struct{ term, index uint64 }

// send queues a message. It drops the message if maxOut are queued, as the network might.
func (o *outbox) send(m Message) {
	if len(o.messages) < maxOut {
		o.messages = append(o.messages, m)
	}
}

func (o *outbox) empty() bool { return len(o.messages) == 0 }

// drain returns the queued messages and empties the queue.
func (o *outbox) drain() (messages []Message) {
	messages, o.messages = o.messages, nil
	return messages
}

// setCommitOnly records whether the last incoming Raft message did nothing but raise the commit index.
// isRedundantAck uses this to drop duplicate acknowledgements.
func (o *outbox) setCommitOnly(onlyCommit bool) { o.commitOnly = onlyCommit }

// isRedundantAck reports whether the outgoing Raft message m is a duplicate acknowledgement that can be dropped.
// It also remembers m for the next call.
func (o *outbox) isRedundantAck(m *pb.Message) bool {
	if m.GetType() != pb.MsgAppResp {
		return false
	}
	now := ack{m.GetTerm(), m.GetIndex()}
	// Drop a duplicate only if it answers an append that merely raised the commit index. That is safe: a leader that
	// missed the first acknowledgement sends another append.
	known := now == o.acked && o.commitOnly && !m.GetReject()
	o.acked, o.commitOnly = now, false
	return known
}
