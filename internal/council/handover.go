package council

import (
	"bytes"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/wire"
)

const (
	// passVoteTimeout is how long, in ms, a host that has passed on the only vote keeps prompting the new voter to
	// campaign. By then the new voter leads or is offline.
	passVoteTimeout = 30_000
)

// handover is the state of a planned leadership transfer, on the old host and on the new one
// (spec/log.md#handover).
type handover struct {
	cfg     *Config
	clock   *clock
	peers   *peers
	replica *replica
	hosting *hosting
	out     *outbox

	plan
	// granted is the signed handover that this device received from the leader of grantedTerm.
	granted     *wire.Handover
	grantedTerm uint64
}

// plan is the old host's state during a handover. It is zero while none is in progress.
type plan struct {
	stage handoverStage
	to    uint64 // the next host, as Raft id
	since int64  // when it began
	// signed is this host's signed permission for its successor to campaign at once.
	signed *wire.Handover
	nextAt int64 // passing: when to send the handover again
}

// handoverStage is the progress of a handover.
type handoverStage int

const (
	idle         handoverStage = iota // no handover
	transferring                      // RawNode transfers the leadership, and refuses proposals meanwhile
	passing                           // the only vote has moved to the next host, which is prompted until it leads
)

// clear discards the state of a leadership transfer that this device has started. It keeps the record of any
// transfer to this device.
func (h *handover) clear() { h.plan = plan{} }

func (h *handover) inProgress() bool { return h.to != 0 }

// deadline returns the time to resend the signed leadership transfer to its target, in monotonic ms, or 0 if no
// resend is scheduled.
func (h *handover) deadline() int64 {
	if h.stage == passing {
		return h.nextAt
	}
	return 0
}

// begin starts a leadership transfer to the member with the given Raft id. If this device is the only voter, begin
// proposes a configuration change in which the target replaces it as the only voter.
func (h *handover) begin(to uint64, cause wire.HostRecord_Cause) error {
	next := plan{stage: transferring, to: to, since: h.clock.now, signed: h.signHandover(to, cause)}
	if h.replica.isSoleVoter() {
		if err := h.hosting.proposeChange([]uint64{to}); err != nil {
			return err
		}
		next.stage = passing
	}
	h.plan, h.granted, h.grantedTerm = next, nil, 0
	if h.stage == transferring {
		h.hosting.transferTo(to)
	}
	return nil
}

// step advances a leadership transfer in progress, and ends it once it has completed or timed out. It runs after
// each Ready and at each Tick. lastHost is the Raft id of the last known leader.
func (h *handover) step(lastHost uint64) {
	switch h.stage {
	case transferring:
		// RawNode gives up after electionTicks. Then this device stays host.
		if h.replica.view.transferee == 0 {
			h.clear()
		}
	case passing:
		h.promptSuccessor(lastHost)
	}
}

// promptSuccessor reminds the target of a leadership transfer to start its election, at most once per heartbeat
// interval. lastHost is the Raft id of the last known leader.
func (h *handover) promptSuccessor(lastHost uint64) {
	// The reminder is needed when the only voter hands over, because the successor may not know yet that it is now the
	// voter. The transfer ends on a timeout, or once another device leads.
	switch {
	case lastHost != h.replica.self || h.clock.now > h.since+passVoteTimeout:
		h.clear()
	case !h.replica.isHost() && h.clock.now >= h.nextAt:
		h.nextAt = h.clock.now + h.clock.beat
		h.out.send(Message{To: h.peers.device(h.to), Handover: h.signed})
	}
}

// signHandover returns this leader's signed permission for the member with the given Raft id to campaign at once.
func (h *handover) signHandover(to uint64, cause wire.HostRecord_Cause) *wire.Handover {
	device := h.peers.device(to)
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(&wire.HandoverBody{
		Chat: h.cfg.Chat[:], Line: h.cfg.Line, Term: h.replica.view.term, To: device[:], Cause: cause,
	})
	if err != nil {
		panic("council: a hand-over note cannot be encoded: " + err.Error())
	}
	return &wire.Handover{Body: body, Device: h.cfg.Self[:], Signature: h.cfg.Sign(body)}
}

// storeHandover stores the leader's signed permission for this device to campaign at once.
func (h *handover) storeHandover(signed *wire.Handover) {
	h.granted, h.grantedTerm = signed, h.replica.view.term
}

// campaign starts a Raft election at once, to complete a leadership transfer to this device. It takes the old
// leader's Raft id and that leader's signed permission to campaign, and stores the permission.
func (h *handover) campaign(host uint64, signed *wire.Handover) error {
	h.storeHandover(signed)
	r := h.replica
	return r.step(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: &host, To: &r.self, Term: new(r.view.term)})
}

// namedByLastHost reports whether the leader of the previous term has signed a leadership transfer to this device.
func (h *handover) namedByLastHost() bool {
	return h.granted != nil && h.grantedTerm+1 == h.replica.view.term
}

// HandoverCause returns the cause that the previous leader stated. It is meaningful only if HandedOver is true.
func (g *Group) HandoverCause() wire.HostRecord_Cause {
	body := &wire.HandoverBody{}
	_ = wire.Unmarshal(g.handover.granted.GetBody(), body) // the guard has checked it
	return body.GetCause()
}

// attachmentFor returns the signed leadership transfer to attach to the outgoing Raft message m, or nil if m needs
// none.
func (h *handover) attachmentFor(m *pb.Message) *wire.Handover {
	switch m.GetType() {
	case pb.MsgTimeoutNow:
		return h.signed
	case pb.MsgVote:
		if bytes.Equal(m.GetContext(), campaignTransfer) {
			return h.granted
		}
	case pb.MsgSnap, pb.MsgApp, pb.MsgHeartbeat:
		return h.transferProof()
	}
	return nil
}

// transferProof returns the previous leader's signed statement that it handed the leadership to this device, or
// nil if none is needed. Without this proof, voters that still see the previous leader alive would reject this
// device.
func (h *handover) transferProof() *wire.Handover {
	// Once this device has led for maxSilence ms, no voter needs the proof any more.
	if !h.namedByLastHost() || h.clock.now > h.hosting.since+maxSilence {
		return nil
	}
	return h.granted
}
