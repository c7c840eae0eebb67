package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// reportedMarks is the progress that this device last reported to the host.
type reportedMarks struct {
	head   demes.Head
	read   uint64
	unseen uint64
	lacks  session.Lacks
	at     int64 // Mono ms; 0: report at once
}

// Marks reports to the host (Raft leader) how far this device has committed and read the log. On the host, it
// records the members' reports.
type Marks struct {
	facts   *session.Facts
	peers   *session.Peers
	hosts   *session.Hosts
	reads   *session.Reads
	out     *session.Turn
	outbox  *outbox.Outbox
	links   session.PerPeer[link]
	hosting *Hosting

	reported reportedMarks
}

// hasNewMarks reports whether this device's committed or read position has changed since its last report to the
// Raft leader.
func (mk *Marks) hasNewMarks() bool {
	return mk.reported != mk.current(mk.reported.at)
}

// current returns this device's progress, as if reported at the given time.
func (mk *Marks) current(at int64) reportedMarks {
	return reportedMarks{mk.facts.State().Head, mk.outbox.ReadMarks().Receipt(), mk.reads.UnseenOf(mk.facts.Self()), mk.reads.OwnLacks(), at}
}

// ForceReport makes the next ReportMarks call send this device's log progress to the Raft leader at once, even if
// it is unchanged.
func (mk *Marks) ForceReport() { mk.reported.at = 0 }

// MarksAt returns the time at which this device's next progress report to the Raft leader is due, in monotonic ms,
// or 0 if none is.
func (mk *Marks) MarksAt() int64 {
	host, known := mk.hosts.CurrentHost()
	if reports := known && host != mk.facts.Self() && !mk.facts.IsKeeper(); reports && mk.hasNewMarks() {
		return mk.reported.at + mk.facts.ScaledInterval(MarksInterval)
	}
	return 0
}

// ReportMarks sends the Raft leader this device's committed and read positions in the log, if a report is due. The
// leader includes them in its status broadcast.
func (mk *Marks) ReportMarks() {
	host, known := mk.hosts.CurrentHost()
	if !known || mk.facts.IsKeeper() {
		return
	}
	upToDate := !mk.hasNewMarks() && mk.reported.at != 0
	if upToDate {
		return
	}
	if host == mk.facts.Self() { // its own marks are part of the status
		mk.reported = mk.current(mk.facts.Now().Mono)
		mk.hosting.statusSent = false
		return
	}
	far := mk.facts.State().Head.Index >= mk.reported.head.Index+session.CheckpointInterval/2 // soon it would seem too far behind for a vote
	if !far && mk.reported.at != 0 && mk.facts.Now().Mono-mk.reported.at < mk.facts.ScaledInterval(MarksInterval) {
		return
	}
	mk.reported = mk.current(mk.facts.Now().Mono)
	marks := mk.OwnMarks()
	marks.LacksStatus = mk.hosting.IsLarge() && !mk.hosting.statusDecoder.Has(mk.facts.State().Head.Line, mk.hosts.CurrentTerm())
	mk.peers.Send(host, &wire.Frame{Kind: &wire.Frame_Marks{Marks: marks}})
}

// OwnMarks builds this device's progress report: its last committed log entry, its read position and its wall
// clock.
func (mk *Marks) OwnMarks() *wire.Marks {
	return &wire.Marks{
		Held: mk.facts.State().Position, Read: mk.outbox.ReadMarks().Receipt(), Head: wire.PutHead(mk.facts.State().Head), WallMs: mk.facts.Now().Wall,
		Seatless: mk.facts.IsNonVoting(), Unseen: mk.reads.UnseenOf(mk.facts.Self()), Lacks: mk.reads.OwnLacks().Wire(),
	}
}

// StepMarks stores a member's progress report: how far it has committed and read the log, and its wall clock.
func (mk *Marks) StepMarks(from demes.DeviceID, m *wire.Marks) {
	p, l := mk.peers.Peer(from), mk.links.Of(from)
	mk.reads.RecordMarks(from, m.GetHeld(), m.GetRead(), session.ReadLacks(m.GetLacks()))
	mk.reads.RecordOwnRead(from, m.GetOwnRead())
	mk.reads.RecordUnseen(from, m.GetUnseen())
	p.RecordHead(wire.GetHead(m.GetHead()))
	l.clock = mk.facts.Now().Wall - mk.facts.Now().Mono // a clock that is out of range is replaced by this device's own
	if ms := m.GetWallMs(); ms > 0 && ms <= MaxWallMs {
		l.clock = ms - mk.facts.Now().Mono
	}
	mk.hosting.statusSent = false
	if m.GetLacksStatus() {
		l.status.Restart()
	}
	p.RecordLine(p.Head().Line)
	p.RecordLostVote(m.GetSeatless())
	if p.LostVote() && mk.facts.State().Votes(from) || len(mk.facts.State().Council) < 3 {
		mk.hosts.ScheduleDuties(20)
	}
	mk.out.Notify(session.Notice{Kind: session.NoticeMembers})
}
