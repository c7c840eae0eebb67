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
	g := c.Recovery
	for g.Moving && !c.Raft.Ready && c.Log.Durable == c.State.Head.Index {
		at := c.State.Head.Line
		if at == g.Goal {
			c.finishMove()
			return
		}
		next, ok := g.NextLine(at)
		if !ok {
			g.GiveUp()
			return
		}
		if next == nil {
			if !c.snapshots.hasStart(c.Lines.Known[at]) {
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
		if common := c.snapshots.beforeLie(); (!here || hash != next.Base.Hash) && c.State.Head.Index > common {
			// This device was told another order: it takes the one that goes on.
			if err := c.rollBack(common); err != nil {
				c.Halt(err)
				return
			}
			continue
		}
		if c.State.Head.Index < next.Base.Index {
			if _, known := c.CurrentHost(); known {
				g.Moving = false // there is a host after all: look again
				return
			}
			for _, d := range c.ConnectedPeers() {
				if c.Peers[d].Line == next.Line || c.Peers[d].Head.Index >= next.Base.Index {
					c.catchUp.request(d)
				}
			}
			g.Reconsider()
			return
		}
		begun := g.Lines.Known[at]
		if !here || hash != next.Base.Hash || begun != nil && next.Base.Index < begun.Base.Index {
			g.GiveUp()
			return
		}
		if c.State.Head.Index > next.Base.Index {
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
	g, from := c.Recovery, c.State.Head.Line
	mine := g.Begins == next
	if mine {
		g.Begins = nil
		g.Lines.Add(next)
	}
	c.snapshots.keepStart(from)
	c.State.Enter(next.Line, next.First)
	c.beginLine(from, mine)
}

// goBack returns to the line that the present one continued, where the two part.
func (c *Chat) goBack() error {
	from := c.State.Head.Line
	here := c.Lines.Known[from]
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
	c.catchUp.chain, c.catchUp.proven = nil, nil
	c.audit.Reset()
	c.snapshots.saveState(true)
	c.Hosting.Term, c.Hosting.Queue = 0, nil
	c.Outbox.MarksAt = 0
	for _, p := range c.Peers {
		p.Live = false
	}
	c.voting.EnterLine(nil, first)
	c.Notify(session.Notice{Kind: session.NoticeHost})
}

// finishMove ends a move, and tells everybody in which line this device is now.
func (c *Chat) finishMove() {
	c.audit.Forgive()
	c.Recovery.Arrive()
	c.Contents.AskAgain()
	for _, d := range c.ConnectedPeers() {
		c.Peers[d].HaveAt = 0
		c.SendHave(d, false)
	}
}

// refetchTerm takes the log back by one term when it differs from the host's, and by
// another one if that was not enough. What only this device had settled becomes pending
// again. If it took the end of the term on one person's word, it tries without that end first: at
// the beginning of the term, it may know nobody but the liar.
func (c *Chat) refetchTerm() {
	if !c.audit.Misinformed || c.Raft.Ready || c.Log.Durable != c.State.Head.Index {
		return
	}
	back := c.snapshots.before(c.State.Term)
	if entries, err := c.Config.Log.Settled(c.ChatID, c.audit.BackTo, 1); c.audit.BackTo != 0 && err == nil && len(entries) > 0 {
		back = c.snapshots.before(entries[0].Term)
	} else if from := c.audit.UnconfirmedFrom; from != 0 && from <= c.State.Head.Index {
		back = max(back, from-1)
	}
	c.audit.Misinformed, c.audit.UnconfirmedFrom, c.audit.BackTo = false, 0, back
	c.voting.LeaveLine(c.State.Head.Line) // its vote was for the host's order, its log is not
	c.voting.EnterLine(nil, false)
	if back >= c.State.Head.Index {
		c.Halt(fmt.Errorf("its log is another one from the beginning: %w", wire.ErrInvalid))
	} else if err := c.rollBack(back); err != nil {
		c.Halt(err)
	}
}
