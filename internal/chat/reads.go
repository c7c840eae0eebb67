package chat

import (
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// syncReads joins what the user has read here with what they have read on other devices. It tells
// those directly, because there may be no host (docs/protocol.md#read-marks).
func (c *Chat) syncReads() {
	c.ReviewMarks()
	c.SaveMarksAlong()
	if read := c.ReadBy(c.Self()); read > c.outbox.Read() {
		c.outbox.MarkRead(read)
		c.Notify(session.Notice{Kind: session.NoticeMembers})
	}
	if c.outbox.Read() == c.sharedRead {
		return
	}
	c.sharedRead = c.outbox.Read()
	host, _ := c.CurrentHost() // it is told anyway
	for _, d := range c.ConnectedMembers() {
		if c.IsMine(d) && c.SameLine(d) && d != host {
			c.Send(d, &wire.Frame{Kind: &wire.Frame_Marks{Marks: c.hosting.OwnMarks()}})
		}
	}
}
