package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// readState changes whenever the user reads on.
type readState struct{ position, ahead uint64 }

// syncReads joins what the user has read here with what they have read on other devices. It tells
// those directly, because there may be no host (docs/protocol.md#read-marks).
func (c *Chat) syncReads() {
	c.ReviewMarks()
	c.SaveMarksAlong()
	if c.outbox.RaiseRead(c.OwnRead(), c.ReadBy(c.Self())) {
		c.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	now := readState{c.outbox.Read(), c.outbox.ReadAheadVersion()}
	if now == c.sharedRead {
		return
	}
	c.sharedRead = now
	marks := c.hosting.OwnMarks()
	if marks.ReadAhead = c.outbox.ReadAhead(); marks.GetRead() < now.position {
		marks.OwnRead = now.position
	}
	host, _ := c.CurrentHost() // it is told the rest anyway
	for _, d := range c.ConnectedMembers() {
		if c.IsMine(d) && c.SameLine(d) && (d != host || marks.GetOwnRead() != 0 || len(marks.GetReadAhead()) > 0) {
			c.Send(d, &wire.Frame{Kind: &wire.Frame_Marks{Marks: marks}})
		}
	}
}

// hearReadAhead takes what the user has read on another device before it settled.
func (c *Chat) hearReadAhead(from demes.DeviceID, m *wire.Marks) {
	if c.IsMine(from) && c.outbox.TakeReadAhead(m.GetReadAhead()) {
		c.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}
