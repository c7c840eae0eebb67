package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// readState summarizes the user's read progress. It changes whenever the user reads further.
type readState struct{ position, ahead uint64 }

// readSync shares how far the user has read with their other devices.
type readSync struct {
	facts   *session.Facts
	roster  *session.Roster
	peers   *session.Peers
	hosts   *session.Hosts
	reads   *session.Reads
	out     *session.Turn
	outbox  *outbox.Outbox
	hosting *hosting.Hosting

	sharedRead readState // the state last sent to the user's other devices
}

// syncReads synchronizes the user's read position with their other devices. It sends changes to them directly,
// because there may be no Raft leader (spec/contents.md#read-marks). It reports whether there was a change.
func (rs *readSync) syncReads() (hasChanged bool) {
	rs.reads.ReviewMarks()
	rs.reads.SaveMarksAlong()
	if rs.outbox.ReadMarks().RaiseRead(rs.reads.OwnRead(), rs.reads.ReadBy(rs.facts.Self())) {
		rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	now := readState{rs.outbox.ReadMarks().Read(), rs.outbox.ReadMarks().ReadAheadVersion()}
	if now == rs.sharedRead {
		return false
	}
	rs.sharedRead = now
	marks := rs.hosting.Marks().OwnMarks()
	marks.ReadAhead = rs.outbox.ReadMarks().ReadAhead()
	if marks.GetRead() < now.position {
		marks.OwnRead = now.position
	}
	host, _ := rs.hosts.CurrentHost() // the host receives the public marks anyway
	hasPrivateMarks := marks.GetOwnRead() != 0 || len(marks.GetReadAhead()) > 0
	for _, d := range rs.peers.ConnectedMembers() {
		needsMarks := d != host || hasPrivateMarks
		if rs.roster.IsMine(d) && rs.peers.SameLine(d) && needsMarks {
			rs.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Marks{Marks: marks}})
		}
	}
	return true
}

// handleReadAhead records which uncommitted messages the user has read on another of their devices.
func (rs *readSync) handleReadAhead(from demes.DeviceID, m *wire.Marks) {
	if rs.roster.IsMine(from) && rs.outbox.ReadMarks().MergeReadAhead(m.GetReadAhead()) {
		rs.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// reviewReceipts prunes the early receipts of others, and sends this device's. They wait for a queued acknowledgement,
// so that both need one disk sync.
func reviewReceipts(c *Chat) {
	c.receipts.Collector().Prune()
	if c.replication.ReceiptsAt() == 0 {
		c.receipts.Reporter().Send()
	}
}
