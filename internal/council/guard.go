package council

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of what a peer can send (spec/log.md#guard).
const (
	// maxTerm and maxTermJump bound terms, so that no peer can exhaust them. A million elections, one a second, take
	// eleven days.
	maxTerm     = 1 << 62
	maxTermJump = 1_000_000
	// maxIndex bounds indices, so that their sums never overflow.
	maxIndex = 1 << 62
	// maxEntries bounds the entries of one append. It is more than maxAppend can hold.
	maxEntries = 1 << 16
	// maxHandoverBytes bounds the body of a signed handover, in bytes.
	maxHandoverBytes = 256
)

// campaignTransfer is the context of a vote request that the leader itself has initiated. The library grants such
// a vote even while a host is alive.
var campaignTransfer = []byte("CampaignTransfer")

// guard validates incoming Raft messages, because the library trusts its caller completely.
type guard struct {
	self     uint64
	cfg      *Config
	clock    *clock
	peers    *peers
	replica  *replica
	election *election
	// disputed is called when a device claims a later term while the current host is alive.
	disputed func()

	// Invariant: only leader may send appends, heartbeats or snapshots in leaderTerm. It is the first device that did
	// so.
	leaderTerm, leader uint64
	// safeLast is an index that RawNode's log is guaranteed to contain, whatever was stepped since the last Ready.
	safeLast uint64
}

// refuse returns an error that wraps ErrRefused with a formatted reason.
func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrRefused}, args...)...)
}

// recordLeader records id as the only leader of term.
func (g *guard) recordLeader(term, id uint64) { g.leaderTerm, g.leader = term, id }

// hasOtherLeader reports whether a device other than id is known to lead term.
func (g *guard) hasOtherLeader(term, id uint64) bool { return term == g.leaderTerm && id != g.leader }

// resetSafeLast sets safeLast, the cap on incoming commit indexes, to the last index of the in-memory log. Call it
// after copying the Raft library's new entries to that log, when the library is known to hold every entry.
func (g *guard) resetSafeLast() { g.safeLast = g.replica.log.last() }

// lowerSafeLast lowers the cap on incoming commit indexes (safeLast) if message m may have truncated the Raft log.
// The Raft library panics on a commit index beyond the end of its log.
func (g *guard) lowerSafeLast(m *pb.Message) {
	// Only appends and snapshots can truncate the log.
	switch {
	case m.GetType() == pb.MsgApp && len(m.GetEntries()) > 0:
		g.safeLast = min(g.safeLast, max(m.GetIndex(), g.replica.view.commit))
	case m.GetType() == pb.MsgSnap:
		g.safeLast = min(g.safeLast, m.GetSnapshot().GetMetadata().GetIndex())
	}
}

// admit decodes and validates a Raft message from a link. It returns an ErrRefused if no correct voter could have
// sent the message.
func (g *guard) admit(from demes.DeviceID, m *wire.Raft) (*pb.Message, error) {
	message, err := decodeMessage(m.GetMessage())
	if err != nil {
		return nil, err
	}
	actsAsLeader := slices.Contains([]pb.MessageType{pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap}, message.GetType())
	if actsAsLeader && g.peers.get(raftID(from)).disconnected {
		return nil, refuse("%s is not connected", from.Short())
	}
	if message.GetTerm() >= g.replica.view.term && !g.replica.isKnownVoter(raftID(from)) && !g.admitsNonVoter(message) {
		return nil, refuse("%s has no vote", from.Short())
	}
	if term := message.GetTerm(); term > max(g.replica.view.term, g.clock.mailTerm())+maxTermJump {
		return nil, refuse("term %d, here it is %d", term, g.replica.view.term)
	}
	if err := g.validate(from, message, m.GetHandover()); err != nil {
		return nil, err
	}
	return message, nil
}

// decodeMessage decodes a Raft message. It returns an ErrRefused if the message is too large or malformed.
func decodeMessage(raw []byte) (*pb.Message, error) {
	if len(raw) > wire.MaxFrame {
		return nil, refuse("message of %d bytes", len(raw))
	}
	message := &pb.Message{}
	if err := proto.Unmarshal(raw, message); err != nil {
		return nil, refuse("malformed message: %v", err)
	}
	return message, nil
}

// validate returns an ErrRefused if no correct voter could have sent message. It may shorten an append, or lower a
// commit index. signed is the leadership transfer attached to the message, or nil.
func (g *guard) validate(from demes.DeviceID, message *pb.Message, signed *wire.Handover) error {
	id := raftID(from)
	if id == g.self || g.peers.get(id).device != from {
		return refuse("%s is no other member", from.Short())
	}
	if message.GetFrom() != id || message.GetTo() != g.self {
		return refuse("message from %d to %d, sent by %d to %d", message.GetFrom(), message.GetTo(), id, g.self)
	}
	term := message.GetTerm()
	if term == 0 || term >= maxTerm {
		return refuse("term %d, here it is %d", term, g.replica.view.term)
	}
	indexTooLarge := max(message.GetIndex(), message.GetCommit(), message.GetRejectHint()) >= maxIndex
	logAheadOfTerm := message.GetLogTerm() > term
	if indexTooLarge || logAheadOfTerm {
		return refuse("index %d, commit %d, hint %d, log term %d", message.GetIndex(), message.GetCommit(), message.GetRejectHint(), message.GetLogTerm())
	}
	if len(message.GetResponses()) > 0 || message.Vote != nil {
		return refuse("message with local parts")
	}
	return g.admitKind(message, signed)
}

// admitsNonVoter reports whether to accept the Raft message m although its sender is not a known voter. Some such
// messages are needed, because this device's list of voters may be out of date.
func (g *guard) admitsNonVoter(m *pb.Message) bool {
	switch m.GetType() {
	case pb.MsgVote, pb.MsgPreVote:
		// Granting such a vote is safe, because the candidate counts only the votes of its own voters.
		return !g.election.knowsCouncil()
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		return m.GetFrom() == g.election.lastLead && m.GetTerm() == g.election.lastTerm
	}
	return false
}

// admitKind runs the validation that is specific to the type of the Raft message m. It refuses types that are
// local to the library or unused. signed is the leadership transfer attached to m, or nil.
func (g *guard) admitKind(m *pb.Message, signed *wire.Handover) error {
	kind := m.GetType()
	if kind != pb.MsgApp && len(m.GetEntries()) > 0 {
		return refuse("%v with entries", kind)
	}
	if kind != pb.MsgSnap && m.Snapshot != nil {
		return refuse("%v with a snapshot", kind)
	}
	transfer := kind == pb.MsgVote && bytes.Equal(m.GetContext(), campaignTransfer)
	if len(m.GetContext()) > 0 && !transfer {
		return refuse("%v with a context", kind)
	}
	switch kind {
	case pb.MsgApp:
		return g.admitAppend(m, signed)
	case pb.MsgHeartbeat:
		// The library panics on a commit index beyond its log. Clamp it to what this device certainly has; the next
		// heartbeat delivers the rest.
		m.Commit = new(min(m.GetCommit(), g.safeLast))
		return g.admitLeader(m, signed)
	case pb.MsgSnap:
		return g.admitSnapshot(m, signed)
	case pb.MsgVote, pb.MsgPreVote:
		if transfer {
			if err := g.verifyHandover(signed, m.GetTerm()-1, m.GetFrom()); err != nil {
				return err
			}
		}
		return g.admitCandidate(m)
	case pb.MsgTimeoutNow:
		if m.GetTerm() != g.replica.view.term || m.GetFrom() != g.leader {
			return refuse("asked to campaign by %d, who does not lead term %d", m.GetFrom(), m.GetTerm())
		}
		if !g.replica.mayLead() {
			return refuse("asked to campaign, but this device may not lead")
		}
		return g.verifyHandover(signed, m.GetTerm(), g.self)
	case pb.MsgAppResp:
		if !m.GetReject() && m.GetIndex() > g.replica.log.last() && m.GetTerm() == g.replica.view.term {
			return refuse("acknowledged index %d, the log ends at %d", m.GetIndex(), g.replica.log.last())
		}
		if m.GetRejectHint() > m.GetIndex() {
			return refuse("hint %d for index %d", m.GetRejectHint(), m.GetIndex())
		}
		return nil
	case pb.MsgHeartbeatResp, pb.MsgVoteResp, pb.MsgPreVoteResp:
		return nil
	}
	return refuse("%v is never sent", kind)
}

// admitCandidate validates the Raft vote request m. It returns an error if the request is impossible, or if this
// device must not vote for the candidate.
func (g *guard) admitCandidate(m *pb.Message) error {
	index, term := m.GetIndex(), m.GetLogTerm()
	if index == 0 || term == 0 || term >= m.GetTerm() {
		return refuse("vote for a log that ends at %d in term %d", index, term)
	}
	// Refuse a candidate that was recently deposed as leader.
	if g.election.banned(m.GetFrom()) {
		return refuse("vote for %d, who left things out as host", m.GetFrom())
	}
	// Refuse a candidate whose log ends before Config.From. That protects entries that this device may have
	// acknowledged before it lost its Raft state.
	if term < g.cfg.FromTerm || term == g.cfg.FromTerm && index < g.cfg.From {
		return refuse("vote for a log that ends at %d in term %d, before this device was named", index, term)
	}
	return nil
}

// admitLeader checks that the sender of m may act as Raft leader, and records it as the only leader of m's term.
// Any voter could falsely claim to be elected. So while the current leader is alive, a new leader must present a
// handover: a leadership transfer signed by the current leader.
func (g *guard) admitLeader(m *pb.Message, signed *wire.Handover) error {
	from, term := m.GetFrom(), m.GetTerm()
	switch {
	case g.election.banned(from):
		return refuse("%d left things out as host", from)
	case term < g.replica.view.term:
		return nil // the library responds with the newer term
	case g.hasOtherLeader(term, from):
		return refuse("%d claims to lead term %d, which %d leads", from, term, g.leader)
	case term == g.replica.view.term && g.replica.view.lead == g.self:
		return refuse("%d claims to lead this host's term %d", from, term)
	case g.hasLiveHost(from) && g.verifyHandover(signed, g.replica.view.term, from) != nil:
		g.disputed() // if there is a later term, a majority responds with it
		return refuse("%d claims to lead term %d, while the host of term %d lives", from, term, g.replica.view.term)
	}
	g.recordLeader(term, from)
	return nil
}

// hasLiveHost reports whether the group has a working host (Raft leader) other than the device with Raft id from.
func (g *guard) hasLiveHost(from uint64) bool {
	if g.replica.isHost() {
		return true
	}
	lead := g.replica.view.lead
	followsAnother := lead != 0 && lead != from
	// A remote leader counts only if it is responsive and this device has not asked to replace it.
	return followsAnother && g.election.hostHealthy() && !g.election.complaining()
}

// admitAppend validates the entries and the sender of a Raft append. Each new entry must be approved by the
// callback Config.AcceptsEntry or Config.AcceptsChange; the append is truncated before the first rejected entry.
func (g *guard) admitAppend(m *pb.Message, signed *wire.Handover) error {
	if m.GetIndex() == 0 || m.GetLogTerm() == 0 || len(m.GetEntries()) > maxEntries {
		return refuse("append of %d entries behind index %d of term %d", len(m.GetEntries()), m.GetIndex(), m.GetLogTerm())
	}
	index, term := m.GetIndex(), m.GetLogTerm()
	for i, e := range m.GetEntries() {
		index++
		if e.GetIndex() != index || e.GetTerm() < term || e.GetTerm() > m.GetTerm() {
			return refuse("entry %d of term %d where %d was due", e.GetIndex(), e.GetTerm(), index)
		}
		term = e.GetTerm()
		if len(e.GetData()) > MaxEntry {
			return refuse("entry %d of %d bytes", index, len(e.GetData()))
		}
		switch e.GetType() {
		case pb.EntryNormal:
			if g.cfg.AcceptsEntry != nil && !g.replica.hasEntry(e) && !g.cfg.AcceptsEntry(index, e.GetData()) {
				return g.truncateAppend(m, i, signed)
			}
		case pb.EntryConfChangeV2:
			voters, err := decodeChange(e.GetData())
			if err != nil {
				return err
			}
			if !g.replica.hasEntry(e) && !g.acceptsChange(index, voters) {
				return g.truncateAppend(m, i, signed)
			}
		default:
			return refuse("entry %d of type %v", index, e.GetType())
		}
	}
	return g.admitLeader(m, signed)
}

// acceptsChange reports whether the callback Config.AcceptsChange approves the configuration change at the given
// log index. ids are the Raft ids of the proposed voters.
func (g *guard) acceptsChange(index uint64, ids []uint64) bool {
	if g.cfg.AcceptsChange == nil || len(ids) == 0 {
		return true
	}
	var voters, added []demes.DeviceID
	for _, id := range ids {
		voters = append(voters, g.peers.device(id))
		if !g.replica.hasVote(id) {
			added = append(added, g.peers.device(id))
		}
	}
	return g.cfg.AcceptsChange(index, voters, added)
}

// truncateAppend cuts the Raft append message m down to its first n entries, and checks that its sender may act as
// leader. It returns an error if n is 0. The leader resends the dropped entries after its next heartbeat.
func (g *guard) truncateAppend(m *pb.Message, n int, signed *wire.Handover) error {
	if n == 0 {
		return refuse("an entry that is not accepted yet")
	}
	m.Entries = m.Entries[:n]
	return g.admitLeader(m, signed)
}

// admitSnapshot validates a snapshot message: its position, size and sender, and that its configuration includes
// this device.
func (g *guard) admitSnapshot(m *pb.Message, signed *wire.Handover) error {
	snap := m.GetSnapshot()
	meta := snap.GetMetadata()
	possibleIndex := meta.GetIndex() > 0 && meta.GetIndex() < maxIndex
	possibleTerm := meta.GetTerm() > 0 && meta.GetTerm() <= m.GetTerm()
	if !possibleIndex || !possibleTerm {
		return refuse("snapshot at index %d, term %d", meta.GetIndex(), meta.GetTerm())
	}
	if len(snap.GetData()) > MaxCheckpoint {
		return refuse("snapshot of %d bytes", len(snap.GetData()))
	}
	if conf := meta.GetConfState(); !validConf(conf) || !slices.Contains(slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing()), g.self) {
		return refuse("snapshot of an impossible council, or of others")
	}
	return g.admitLeader(m, signed)
}

// admitHandover validates a signed leadership transfer that arrives without a Raft message. A leader that is the only
// voter sends such a handover to the member that replaces it.
func (g *guard) admitHandover(from demes.DeviceID, signed *wire.Handover) error {
	fromHost := g.peers.member(from) != nil && raftID(from) == g.leader
	mayCampaign := g.replica.isFollower() && g.replica.mayLead()
	if !fromHost || !mayCampaign {
		return refuse("hand-over note from %s, who is not the host here", from.Short())
	}
	return g.verifyHandover(signed, g.replica.view.term, g.self)
}

// verifyHandover validates a signed leadership transfer. It must name the given candidate as the next
// leader, and be signed by the leader of the given term.
func (g *guard) verifyHandover(signed *wire.Handover, term, candidate uint64) error {
	if signed == nil || len(signed.GetBody()) > maxHandoverBytes {
		return refuse("no hand-over note for a vote that the host asked for")
	}
	body := &wire.HandoverBody{}
	if err := proto.Unmarshal(signed.GetBody(), body); err != nil {
		return refuse("malformed hand-over note: %v", err)
	}
	leader, to := g.peers.device(g.leader), g.peers.device(candidate)
	switch {
	case g.leaderTerm != term || body.GetTerm() != term || g.leader == 0:
		return refuse("hand-over note of term %d, leader known of term %d, wanted %d", body.GetTerm(), g.leaderTerm, term)
	case string(body.GetChat()) != string(g.cfg.Chat[:]) || body.GetLine() != g.cfg.Line:
		return refuse("hand-over note of another order")
	case string(signed.GetDevice()) != string(leader[:]) || string(body.GetTo()) != string(to[:]):
		return refuse("hand-over note of another host or for another device")
	case !g.cfg.Verify(leader, signed.GetBody(), signed.GetSignature()):
		return refuse("hand-over note with a bad signature")
	}
	return nil
}

// snapshotField is the protobuf field number of the snapshot in a Raft message.
const snapshotField = 9

// SnapshotData returns the application data of the Raft snapshot in m, which is a position in the chat's committed
// log. ok is false if m carries no snapshot. The caller must fetch and verify the log up to that position before
// passing m to Step.
func SnapshotData(m *wire.Raft) (data []byte, ok bool) {
	if !wire.HasField(m.GetMessage(), snapshotField) {
		return nil, false
	}
	message := &pb.Message{}
	if len(m.GetMessage()) > wire.MaxFrame || proto.Unmarshal(m.GetMessage(), message) != nil || message.GetType() != pb.MsgSnap {
		return nil, false
	}
	return message.GetSnapshot().GetData(), true
}
