package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits and timeouts of the exchange between two devices.
const (
	// MaxMarks limits the size of a version vector: one entry per member, and as many again for members that only one
	// of the two devices knows.
	MaxMarks = 2 * ledger.MaxMembers
	// RequestTimeout is how long a device waits for a response before it retries a request, in ms.
	RequestTimeout = 1_000
	// StallTimeout is how long a voter waits for its Raft group to deliver entries that others have already settled,
	// in ms.
	StallTimeout = 3_000
)

// Send queues frame f for a peer. Depending on its kind, the frame may be held back until the disk is synced.
func (ps *Peers) Send(to demes.DeviceID, f *wire.Frame) { ps.SendWhen(ByKind, to, f) }

// SendWhen queues frame f for a peer. The when parameter selects whether the frame must wait for a disk sync.
// Revoked peers are sent nothing, and incompatible peers only the frames that exchange versions.
func (ps *Peers) SendWhen(when When, to demes.DeviceID, f *wire.Frame) {
	// Have frames carry this device's version, so an incompatible peer still gets them.
	if ps.roster.IsRevoked(to) || f.GetHave() == nil && !ps.maySend(to) {
		return
	}
	f.Chat, f.Line = ps.facts.chatID[:], ps.facts.state.Head.Line
	ps.out.output.Frames = append(ps.out.output.Frames, Outgoing{To: to, Frame: f, When: when})
}

// SendHave sends a peer a Have frame, which holds this device's last log position and version vector. If answer is
// false, the frame also requests the peer's Have frame in return; such requests are rate-limited.
func (ps *Peers) SendHave(to demes.DeviceID, answer bool) {
	p := ps.Peer(to)
	if !answer && p.haveAt != 0 && ps.facts.now.Mono-p.haveAt < ps.facts.config.Timing.Resend {
		return
	}
	if !answer {
		p.haveAt = ps.facts.now.Mono
	}
	seq, hash := ps.facts.pending.End(ps.facts.state, to)
	ps.Send(to, &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{
		Head: wire.PutHead(ps.facts.state.Head), Marks: wire.PutMarks(ps.facts.pending.Marks()), Answer: answer, Remembered: seq,
		RememberedHash: hash[:], RememberedHead: wire.PutHead(ps.Peer(to).newest), Lines: ps.facts.lines.Digest(),
		Seatless: ps.facts.IsNonVoting(), Version: ps.facts.OwnVersion(), Removals: ps.roster.RemovalProofsFor(p), Power: ps.power.own, Unseen: ps.reads.UnseenOf(ps.facts.self),
	}}})
}

// SendHaveNow sends a peer this device's last log position and version vector, and requests the peer's in return.
// It bypasses the rate limit.
func (ps *Peers) SendHaveNow(to demes.DeviceID) {
	ps.Peer(to).haveAt = 0
	ps.SendHave(to, false)
}

// SettledBy returns the last log index that device d is known to have settled (committed). Entries on another fork
// of the log do not count.
func (ps *Peers) SettledBy(d demes.DeviceID) uint64 {
	head := ps.Peer(d).head
	return min(head.Index, ps.facts.lines.SharedUpTo(head.Line, ps.facts.state.Head.Line))
}

// ReportedBy is like SettledBy, but also counts the head in d's last heartbeat. An idle peer reports it in no other way.
func (ps *Peers) ReportedBy(d demes.DeviceID) uint64 {
	head := wire.GetHead(ps.Peer(d).Hosting().GetHead())
	if head.Line != ps.facts.state.Head.Line {
		return ps.SettledBy(d)
	}
	return max(ps.SettledBy(d), head.Index)
}

// SendEvents queues events for a peer, batched into frames of at most wire.MaxBatch bytes. A larger event gets its
// own frame.
func (ps *Peers) SendEvents(to demes.DeviceID, events []*demes.Event) {
	for len(events) > 0 {
		frame, size := &wire.Events{}, 0
		for len(events) > 0 && (size == 0 || size+events[0].Size() <= wire.MaxBatch) {
			size += events[0].Size()
			frame.Events = append(frame.Events, wire.PutEvent(events[0]))
			events = events[1:]
		}
		ps.Send(to, &wire.Frame{Kind: &wire.Frame_Events{Events: frame}})
	}
}

// Behind reports whether this device must catch up on the chat's log by fetching entries from peers.
func (ps *Peers) Behind() bool {
	// It is switching to another fork of the log, or fetching the entries that a Raft snapshot covers.
	if ps.facts.isSwitchingLine || ps.facts.raft.snapshot != nil {
		return true
	}
	// Otherwise it is behind if it lags a connected peer by too many entries.
	return ps.FurtherThan(ps.facts.state.Head.Index + ps.LagLimit(ps.facts.self))
}

// FurtherThan reports whether any connected peer is known to have committed log entries beyond index.
func (ps *Peers) FurtherThan(index uint64) bool {
	for d, p := range ps.all {
		if p.connected && p.head.Index > index && ps.SettledBy(d) > index {
			return true
		}
	}
	return false
}

// LagLimit returns how many log entries device d may fall behind before it must fetch them from a peer instead of
// waiting for Raft replication. For a non-voter the limit is 0.
func (ps *Peers) LagLimit(d demes.DeviceID) uint64 {
	if ps.facts.isSwitchingLine || !slices.Contains(ps.facts.state.Council, d) {
		return 0
	}
	// After StallTimeout without a commit, this device stops waiting: the leader may wrongly believe that it is up to
	// date (spec/log.md#old-copies).
	if d == ps.facts.self && ps.facts.now.Mono-ps.facts.log.movedAt >= StallTimeout {
		return 0
	}
	return 2 * CheckpointInterval
}
