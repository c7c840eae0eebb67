package council

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// passingTime is how long a host that gave its only vote away keeps telling the new
	// voter to campaign, in ms. By then that one leads or is offline.
	passingTime = 30_000
)

// handover is the state of a planned change of host (docs/protocol.md#handover).
type handover struct {
	stage handoverStage
	to    uint64 // the next host, as Raft id; 0: no hand-over is under way
	since int64  // when it began
	// note is this host's signed permission for the next one to campaign at once.
	note   *wire.Handover
	nextAt int64 // passing: when to send the note again
	// granted is the note that this device got from the leader of grantedTerm.
	granted     *wire.Handover
	grantedTerm uint64
}

// handoverStage is how far a hand-over is.
type handoverStage int

const (
	idle         handoverStage = iota // no hand-over
	transferring                      // RawNode transfers the lead, and refuses proposals meanwhile
	passing                           // the only vote has moved to the next host, who is told until it leads
)

// clear ends the hand-over. The note that this device got stays valid.
func (h *handover) clear() { *h = handover{granted: h.granted, grantedTerm: h.grantedTerm} }

// deadline returns when the note is sent again; 0: never.
func (h *handover) deadline() int64 {
	if h.stage == passing {
		return h.nextAt
	}
	return 0
}

// Handover gives the lead to another device. nil means that it has begun: see
// HandingOver and IsHost.
//
// A voter that is caught up gets the lead at once. A host that votes alone gives its
// vote to any member, and tells it to campaign until it leads; the caller makes sure
// that it has the settled log. In larger councils, a device needs a vote first, by
// Reconfigure.
func (g *Group) Handover(now demes.Now, to demes.DeviceID) error {
	g.clock(now)
	p := g.member(to)
	switch {
	case g.frozen:
		return ErrFrozen
	case !g.IsHost():
		return ErrNotHost
	case p == nil:
		return fmt.Errorf("hand over: %s is no other member", to.Short())
	case g.handover.to != 0 || g.Changing():
		return ErrBusy
	case g.silent(p) || !g.votesAlone() && !g.CaughtUp(to):
		return fmt.Errorf("hand over: %w: %s is not caught up", ErrBusy, to.Short())
	}
	next := handover{to: p.id, since: g.now, note: g.signNote(p.id)}
	if !g.votesAlone() {
		g.handover = next
		g.transfer()
		return nil
	}
	if err := g.change([]uint64{p.id}); err != nil {
		return err
	}
	next.stage = passing
	g.handover = next
	return nil
}

// transfer has RawNode transfer the lead to a voter.
func (g *Group) transfer() {
	g.handover.stage = transferring
	g.wake()
	g.hosting.ticks = 0 // RawNode restarts its check for a majority, too
	_ = g.do(func() error { g.node.TransferLeader(g.handover.to); return nil })
}

// continueHandover takes the next step of a hand-over, after each Ready and at each
// Tick.
func (g *Group) continueHandover() {
	h := &g.handover
	switch h.stage {
	case transferring:
		// RawNode gives up after electionTicks. Then this device stays host.
		if g.view.transferee == 0 {
			h.clear()
		}
	case passing:
		g.passVote()
	}
}

// passVote tells the new only voter to campaign, until somebody leads. That one may not
// know yet that it has the vote.
func (g *Group) passVote() {
	h := &g.handover
	switch {
	case g.election.lastLead != g.self || g.now > h.since+passingTime:
		h.clear()
	case !g.IsHost() && g.now >= h.nextAt:
		h.nextAt = g.now + g.cfg.Beat
		g.out.messages = append(g.out.messages, Message{To: g.device(h.to), Handover: h.note})
	}
}

// signNote signs this leader's permission for a device to campaign at once.
func (g *Group) signNote(to uint64) *wire.Handover {
	device := g.device(to)
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(&wire.HandoverBody{
		Chat: g.cfg.Chat[:], Line: g.cfg.Line, Term: g.view.term, To: device[:],
	})
	if err != nil {
		panic("council: a hand-over note cannot be encoded: " + err.Error())
	}
	return &wire.Handover{Body: body, Device: g.cfg.Self[:], Signature: g.cfg.Sign(body)}
}

// checkNote verifies that the leader of a term has permitted the candidate to campaign.
func (g *Group) checkNote(note *wire.Handover, term, candidate uint64) error {
	if note == nil || len(note.GetBody()) > maxNote {
		return refuse("no hand-over note for a vote that the host asked for")
	}
	body := &wire.HandoverBody{}
	if err := proto.Unmarshal(note.GetBody(), body); err != nil {
		return refuse("malformed hand-over note: %v", err)
	}
	leader, to := g.device(g.guard.leader), g.device(candidate)
	switch {
	case g.guard.leaderTerm != term || body.GetTerm() != term || g.guard.leader == 0:
		return refuse("hand-over note of term %d, leader known of term %d, wanted %d", body.GetTerm(), g.guard.leaderTerm, term)
	case string(body.GetChat()) != string(g.cfg.Chat[:]) || body.GetLine() != g.cfg.Line:
		return refuse("hand-over note of another order")
	case string(note.GetDevice()) != string(leader[:]) || string(body.GetTo()) != string(to[:]):
		return refuse("hand-over note of another host or for another device")
	case !g.cfg.Verify(leader, note.GetBody(), note.GetSignature()):
		return refuse("hand-over note with a bad signature")
	}
	return nil
}

// grant keeps the note that lets this device campaign.
func (g *Group) grant(note *wire.Handover) {
	g.handover.granted, g.handover.grantedTerm = note, g.view.term
}

// handoverProof returns the note that a new leader shows with its messages, if the last
// leader has named it. Voters that still hear the last one follow only with it. After
// maxSilence nobody hears that one any more.
func (g *Group) handoverProof() *wire.Handover {
	if g.handover.grantedTerm+1 != g.view.term || g.now > g.hosting.since+maxSilence {
		return nil
	}
	return g.handover.granted
}

// HandedOver reports whether the last host has named this one. Otherwise this one was
// elected because the last one was silent.
func (g *Group) HandedOver() bool {
	return g.IsHost() && g.handover.granted != nil && g.handover.grantedTerm+1 == g.view.term
}

// HandoverNote takes the host's note that its only vote has moved to this device, and
// campaigns.
func (g *Group) HandoverNote(now demes.Now, from demes.DeviceID, note *wire.Handover) error {
	g.clock(now)
	if !g.alive() {
		return ErrInactive
	}
	id := raftID(from)
	if g.member(from) == nil || id != g.guard.leader || g.view.state != raft.StateFollower || !g.mayLead() {
		return refuse("hand-over note from %s, who is not the host here", from.Short())
	}
	if err := g.checkNote(note, g.view.term, g.self); err != nil {
		return err
	}
	g.hear(g.member(from))
	g.grant(note)
	return g.do(func() error {
		return g.node.Step(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: &id, To: &g.self, Term: new(g.view.term)})
	})
}
