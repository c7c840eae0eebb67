package council

import pb "go.etcd.io/raft/v3/raftpb"

// maxOut bounds the notes and suspicions that wait for the next Ready: a few for each
// of 256 members.
const maxOut = 1024

// outbox holds the messages that are not Raft's until the next Ready, and spares the host
// acknowledgements that it has.
type outbox struct {
	messages  []Message
	acked     ack  // what the host was told last
	committed bool // the last append contained nothing but a higher commit index
}

// ack is what a follower says that it has.
type ack struct{ term, index uint64 }

// send queues a message. Beyond maxOut it is lost, as it could be on its way.
func (o *outbox) send(m Message) {
	if len(o.messages) < maxOut {
		o.messages = append(o.messages, m)
	}
}

func (o *outbox) empty() bool { return len(o.messages) == 0 }

// take returns what waits, and forgets it.
func (o *outbox) take() (messages []Message) {
	messages, o.messages = o.messages, nil
	return messages
}

// stepped notes whether the message that Raft has just taken only raised the commit index.
func (o *outbox) stepped(onlyCommit bool) { o.committed = onlyCommit }

// needless reports whether a message would tell the host nothing new: the host has only said
// what is committed, and knows that this device has it. If the host has missed that, it asks
// again, and that is answered.
func (o *outbox) needless(m *pb.Message) bool {
	if m.GetType() != pb.MsgAppResp {
		return false
	}
	now := ack{m.GetTerm(), m.GetIndex()}
	known := now == o.acked && o.committed && !m.GetReject()
	o.acked, o.committed = now, false
	return known
}
