package chat

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/wire"
)

// lineSwitcher switches this device to another line (log branch), or rolls back a log that has diverged.
type lineSwitcher struct {
	facts       *session.Facts
	peers       *session.Peers
	hosts       *session.Hosts
	status      *session.Status
	out         *session.Turn
	contents    *contents.Contents
	hosting     *hosting.Hosting
	voting      *voting.Voting
	recovery    *recovery.Recovery
	gate        *rollback.Gate
	audit       *audit.Audit
	proofs      *proof.Proofs
	replication *replication.Replication
	snapshots   *snapshots.Snapshots
	rollBack    func(to uint64) error
}

// continueSwitch performs the next steps of switching this device to another fork of the chat's log. It rolls back or
// catches up to the fork point, and then switches to the fork (spec/log.md#switching-lines).
func (ls *lineSwitcher) continueSwitch() {
	g := ls.recovery
	// Nested forks are joined one by one. Each step waits until all committed entries are stored.
	for ls.facts.IsSwitchingLine() && !ls.hosts.Raft().Ready() && ls.facts.IsDurable() {
		at := ls.facts.State().Head.Line
		if at == g.Goal() {
			ls.finishSwitch()
			return
		}
		next, ok := g.NextLine(at)
		if !ok {
			g.AbortSwitch()
			return
		}
		if next == nil {
			if !ls.snapshots.HasStart(ls.facts.Lines().Known[at]) {
				g.AbortSwitch()
				return
			}
			if !ls.mayRollBack(ls.facts.Lines().Known[at].Base.Index) {
				return
			}
			if err := ls.returnToParent(); err != nil {
				ls.status.Halt(err)
				return
			}
			continue
		}
		hash, here := ls.snapshots.HashAt(next.Base.Index)
		logMatches := here && hash == next.Base.Hash
		common, err := ls.gate.Limit(ls.snapshots.BeforeLie(), g.Permit())
		if err != nil {
			ls.status.Halt(err)
			return
		}
		if !logMatches && ls.facts.State().Head.Index > common {
			// The local log has diverged: roll back and adopt the order that the line continues. If it has diverged before
			// the limit, the switch fails, and the user is asked about entering again.
			if err := ls.rollBack(common); err != nil {
				ls.status.Halt(err)
				return
			}
			continue
		}
		if ls.facts.State().Head.Index < next.Base.Index {
			if _, known := ls.hosts.CurrentHost(); known {
				g.CancelSwitch() // there is a host after all, so reconsider the switch
				return
			}
			for _, d := range ls.peers.ConnectedPeers() {
				if ls.peers.All()[d].Line() == next.Line || ls.peers.All()[d].Head().Index >= next.Base.Index {
					ls.replication.Request(d)
				}
			}
			g.CheckStalledSwitch()
			return
		}
		begun := ls.facts.Lines().Known[at]
		predatesLine := begun != nil && next.Base.Index < begun.Base.Index
		if !logMatches || predatesLine {
			g.AbortSwitch()
			return
		}
		if ls.facts.State().Head.Index > next.Base.Index {
			if !ls.mayRollBack(next.Base.Index) {
				return
			}
			if err := ls.rollBack(next.Base.Index); err != nil {
				ls.status.Halt(err)
				return
			}
		}
		ls.enter(next)
	}
}

// mayRollBack reports whether the switch may roll the log back to an index, and otherwise cancels it. A change may have
// settled since the switch was decided.
func (ls *lineSwitcher) mayRollBack(to uint64) bool {
	limit, err := ls.gate.Limit(to, ls.recovery.Permit())
	if err != nil {
		ls.status.Halt(err)
		return false
	}
	if limit != to {
		ls.recovery.CancelSwitch()
		return false
	}
	return true
}

// enter switches this device to the given fork of the chat's log, which has its own Raft group. The local log must
// end exactly where the fork begins.
func (ls *lineSwitcher) enter(next *lines.Continuation) {
	from, mine := ls.facts.State().Head.Line, ls.recovery.Enter(next)
	ls.snapshots.ArchiveStart(from)
	ls.facts.State().EnterLine(next.Line, next.First)
	ls.beginLine(from, mine)
}

// returnToParent abandons the fork of the chat's log that this device follows. It rolls back to where the fork
// began and resumes the log from which it was forked.
func (ls *lineSwitcher) returnToParent() error {
	from := ls.facts.State().Head.Line
	here := ls.facts.Lines().Known[from]
	if here == nil {
		return fmt.Errorf("line %d came from nowhere: %w", from, wire.ErrInvalid)
	}
	if err := ls.snapshots.RestoreStart(here.Parent); err != nil {
		return err
	}
	if err := ls.rollBack(here.Base.Index); err != nil {
		return err
	}
	ls.beginLine(from, false)
	return nil
}

// beginLine resets the replication and Raft state after this device has switched from the given line (fork of the
// chat's log) to another. Each line has its own Raft group; set first if this device is the new group's only
// voter.
func (ls *lineSwitcher) beginLine(from uint64, first bool) {
	// The old line's Raft state is discarded, so record how far this device may have voted there (spec/log.md#votes).
	ls.voting.LeaveLine(from)
	ls.replication.EnterLine()
	ls.audit.Reset()
	ls.snapshots.SaveState(true)
	ls.hosting.EndTerm()
	ls.hosting.Marks().ForceReport()
	ls.voting.EnterLine(nil, first)
	ls.out.Notify(session.Notice{Kind: session.NoticeHost})
}

// finishSwitch completes this device's switch to another fork of the chat's log, and announces its new log position
// to all connected peers.
func (ls *lineSwitcher) finishSwitch() {
	ls.audit.ClearLie()
	ls.gate.Close()
	ls.recovery.FinishSwitch()
	ls.contents.Fetcher().RetryDeferred()
	for _, d := range ls.peers.ConnectedPeers() {
		ls.peers.SendHaveNow(d)
	}
}

// leaveOtherOrder rolls the log back if another order in its line has won, or else asks the user. Events that only this
// device had settled become pending again.
func (ls *lineSwitcher) leaveOtherOrder() {
	if ls.hosts.Raft().Ready() || !ls.facts.IsDurable() {
		return
	}
	var refused *rollback.Proposal
	if ls.audit.HasDiverged() {
		refused = ls.rollBackDivergence()
	} else if winner := ls.proofs.Winner(); winner != nil {
		refused = ls.leaveOutrankedOrder(winner)
	}
	ls.recovery.AskAboutOrder(refused)
}

// rollBackDivergence rolls back a log that differs from the host's, or returns the proposal that needs the user. Where
// the two part is unknown, so it first tries whether that is after the last change that the gate protects.
func (ls *lineSwitcher) rollBackDivergence() (refused *rollback.Proposal) {
	back, end := ls.audit.PlanRollback(ls.snapshots.Before)
	undone, err := ls.gate.ChangesAfter(back)
	if err != nil {
		ls.status.Halt(err)
		return nil
	}
	if len(undone) > 0 && undone[len(undone)-1].Index < end {
		back, undone = undone[len(undone)-1].Index, nil
	}
	p := ls.gate.CarryOver(rollback.Proposal{Line: ls.facts.State().Head.Line, With: ls.hosts.Followers(), Undone: undone})
	ls.gate.RecordFollowers(p)
	_, isAllowed := ls.gate.Allows(p, 0)
	if isAllowed || ls.hosts.Raft().Group() != nil {
		ls.voting.LeaveLine(ls.facts.State().Head.Line) // it voted for the host's order, which its log does not match
		ls.voting.EnterLine(nil, false)
	}
	switch {
	case !isAllowed && len(p.With) == 0:
		return nil
	case !isAllowed:
		return &p
	case back >= ls.facts.State().Head.Index:
		ls.status.Halt(fmt.Errorf("its log is another one from the beginning: %w", wire.ErrInvalid))
	default:
		if err := ls.rollBack(back); err != nil {
			ls.status.Halt(err)
		}
	}
	ls.audit.RecordRollback(back)
	if len(undone) > 0 {
		ls.gate.Close()
	}
	return nil
}

// leaveOutrankedOrder rolls the log back to its fork with an order that a letter has proven to be higher, or returns the
// proposal that needs the user.
func (ls *lineSwitcher) leaveOutrankedOrder(winner *proof.Winner) (refused *rollback.Proposal) {
	changes, err := ls.gate.ChangesAfter(winner.Fork)
	if err != nil {
		ls.status.Halt(err)
		return nil
	}
	undone := rollback.Missing(changes, winner.Changes)
	p := rollback.Proposal{Line: ls.facts.State().Head.Line, With: winner.With, Undone: undone}
	ls.gate.RecordFollowers(p)
	if _, isAllowed := ls.gate.Allows(p, 0); !isAllowed {
		return &p
	}
	ls.gate.Close()
	ls.proofs.Abandon()
	if err := ls.rollBack(winner.Fork); err != nil {
		ls.status.Halt(err)
		return nil
	}
	ls.audit.Reset()
	ls.hosting.EndTerm()
	ls.voting.RestartAtFork()
	ls.replication.TrustAgain()
	ls.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages have new places
	const line = "The members had this chat in two different orders. This device has taken the other one"
	ls.out.Notify(session.Notice{Kind: session.NoticeHost, Text: line, Words: line, Line: demes.LineReordered})
	return nil
}
