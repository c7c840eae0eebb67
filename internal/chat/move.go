package chat

import (
	"fmt"

	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// continueMove moves towards the line that was chosen, once everything settled here is
// durable. It takes the log back to where the two lines part, or fetches it up to there,
// and then enters the line (docs/protocol.md#moving).
func (c *Chat) continueMove() {
	g := c.recovery
	for c.Moving() && !c.Raft().Ready() && c.IsDurable() {
		at := c.State().Head.Line
		if at == g.Goal() {
			c.finishMove()
			return
		}
		next, ok := g.NextLine(at)
		if !ok {
			g.GiveUp()
			return
		}
		if next == nil {
			if !c.snapshots.hasStart(c.Lines().Known[at]) {
				g.GiveUp()
				return
			}
			if err := c.goBack(); err != nil {
				c.Halt(err)
				return
			}
			continue
		}
		hash, here := c.HashAt(next.Base.Index)
		if common := c.snapshots.beforeLie(); (!here || hash != next.Base.Hash) && c.State().Head.Index > common {
			// This device was told another order: it takes the one that goes on.
			if err := c.rollBack(common); err != nil {
				c.Halt(err)
				return
			}
			continue
		}
		if c.State().Head.Index < next.Base.Index {
			if _, known := c.CurrentHost(); known {
				g.Interrupt() // there is a host after all: look again
				return
			}
			for _, d := range c.ConnectedPeers() {
				if c.Peers()[d].Line() == next.Line || c.Peers()[d].Head().Index >= next.Base.Index {
					c.replication.Request(d)
				}
			}
			g.Reconsider()
			return
		}
		begun := c.Lines().Known[at]
		if !here || hash != next.Base.Hash || begun != nil && next.Base.Index < begun.Base.Index {
			g.GiveUp()
			return
		}
		if c.State().Head.Index > next.Base.Index {
			if err := c.rollBack(next.Base.Index); err != nil {
				c.Halt(err)
				return
			}
		}
		c.enter(next)
	}
}

// enter starts a line at its base.
func (c *Chat) enter(next *lines.Continuation) {
	from, mine := c.State().Head.Line, c.recovery.Enter(next)
	c.snapshots.keepStart(from)
	c.State().Enter(next.Line, next.First)
	c.beginLine(from, mine)
}

// goBack returns to the line that the present one continued, where the two part.
func (c *Chat) goBack() error {
	from := c.State().Head.Line
	here := c.Lines().Known[from]
	if here == nil {
		return fmt.Errorf("line %d came from nowhere: %w", from, wire.ErrInvalid)
	}
	if err := c.snapshots.takeStart(here.Parent); err != nil {
		return err
	}
	if err := c.rollBack(here.Base.Index); err != nil {
		return err
	}
	c.beginLine(from, false)
	return nil
}

// beginLine starts this device's part in a new line. It votes no more in the one that it
// left, as it forgets how it voted there (docs/protocol.md#votes).
func (c *Chat) beginLine(from uint64, first bool) {
	c.voting.LeaveLine(from)
	c.replication.EnterLine()
	c.audit.Reset()
	c.snapshots.saveState(true)
	c.hosting.EndTerm()
	c.hosting.TellMarksAgain()
	c.voting.EnterLine(nil, first)
	c.Notify(session.Notice{Kind: session.NoticeHost})
}

// finishMove ends a move, and tells everybody in which line this device is now.
func (c *Chat) finishMove() {
	c.audit.Forgive()
	c.recovery.Arrive()
	c.contents.AskAgain()
	for _, d := range c.ConnectedPeers() {
		c.SendHaveNow(d)
	}
}

// refetchTerm takes the log back when it differs from the host's. What only this device had settled
// becomes pending again.
func (c *Chat) refetchTerm() {
	if !c.audit.Misinformed() || c.Raft().Ready() || !c.IsDurable() {
		return
	}
	back := c.audit.TakeBack(c.snapshots.before)
	c.voting.LeaveLine(c.State().Head.Line) // its vote was for the host's order, its log is not
	c.voting.EnterLine(nil, false)
	if back >= c.State().Head.Index {
		c.Halt(fmt.Errorf("its log is another one from the beginning: %w", wire.ErrInvalid))
	} else if err := c.rollBack(back); err != nil {
		c.Halt(err)
	}
}
