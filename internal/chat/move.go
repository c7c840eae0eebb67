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

// mover switches this device to another line (log branch), or rolls back a log that has diverged.
type mover struct {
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

// continueMove performs the next steps of moving this device to another fork of the chat's log. It rolls back or
// catches up to the fork point, and then switches to the fork (spec/log.md#moving).
func (mv *mover) continueMove() {
	g := mv.recovery
	// Nested forks are joined one by one. Each step waits until all committed entries are stored.
	for mv.facts.Moving() && !mv.hosts.Raft().Ready() && mv.facts.IsDurable() {
		at := mv.facts.State().Head.Line
		if at == g.Goal() {
			mv.finishMove()
			return
		}
		next, ok := g.NextLine(at)
		if !ok {
			g.AbortMove()
			return
		}
		if next == nil {
			if !mv.snapshots.HasStart(mv.facts.Lines().Known[at]) {
				g.AbortMove()
				return
			}
			if !mv.mayRollBack(mv.facts.Lines().Known[at].Base.Index) {
				return
			}
			if err := mv.returnToParent(); err != nil {
				mv.status.Halt(err)
				return
			}
			continue
		}
		hash, here := mv.snapshots.HashAt(next.Base.Index)
		logMatches := here && hash == next.Base.Hash
		common, err := mv.gate.Limit(mv.snapshots.BeforeLie(), g.Permit())
		if err != nil {
			mv.status.Halt(err)
			return
		}
		if !logMatches && mv.facts.State().Head.Index > common {
			// The local log has diverged: roll back and adopt the order that the line continues. If it has diverged before
			// the limit, the move fails, and the user is asked about entering again.
			if err := mv.rollBack(common); err != nil {
				mv.status.Halt(err)
				return
			}
			continue
		}
		if mv.facts.State().Head.Index < next.Base.Index {
			if _, known := mv.hosts.CurrentHost(); known {
				g.CancelMove() // there is a host after all, so reconsider the move
				return
			}
			for _, d := range mv.peers.ConnectedPeers() {
				if mv.peers.All()[d].Line() == next.Line || mv.peers.All()[d].Head().Index >= next.Base.Index {
					mv.replication.Request(d)
				}
			}
			g.CheckStalledMove()
			return
		}
		begun := mv.facts.Lines().Known[at]
		predatesLine := begun != nil && next.Base.Index < begun.Base.Index
		if !logMatches || predatesLine {
			g.AbortMove()
			return
		}
		if mv.facts.State().Head.Index > next.Base.Index {
			if !mv.mayRollBack(next.Base.Index) {
				return
			}
			if err := mv.rollBack(next.Base.Index); err != nil {
				mv.status.Halt(err)
				return
			}
		}
		mv.enter(next)
	}
}

// mayRollBack reports whether the move may roll the log back to an index, and otherwise cancels it. A change may have
// settled since the move was decided.
func (mv *mover) mayRollBack(to uint64) bool {
	limit, err := mv.gate.Limit(to, mv.recovery.Permit())
	if err != nil {
		mv.status.Halt(err)
		return false
	}
	if limit != to {
		mv.recovery.CancelMove()
		return false
	}
	return true
}

// enter switches this device to the given fork of the chat's log, which has its own Raft group. The local log must
// end exactly where the fork begins.
func (mv *mover) enter(next *lines.Continuation) {
	from, mine := mv.facts.State().Head.Line, mv.recovery.Enter(next)
	mv.snapshots.ArchiveStart(from)
	mv.facts.State().EnterLine(next.Line, next.First)
	mv.beginLine(from, mine)
}

// returnToParent abandons the fork of the chat's log that this device follows. It rolls back to where the fork
// began and resumes the log from which it was forked.
func (mv *mover) returnToParent() error {
	from := mv.facts.State().Head.Line
	here := mv.facts.Lines().Known[from]
	if here == nil {
		return fmt.Errorf("line %d came from nowhere: %w", from, wire.ErrInvalid)
	}
	if err := mv.snapshots.RestoreStart(here.Parent); err != nil {
		return err
	}
	if err := mv.rollBack(here.Base.Index); err != nil {
		return err
	}
	mv.beginLine(from, false)
	return nil
}

// beginLine resets the replication and Raft state after this device has switched from the given line (fork of the
// chat's log) to another. Each line has its own Raft group; set first if this device is the new group's only
// voter.
func (mv *mover) beginLine(from uint64, first bool) {
	// The old line's Raft state is discarded, so record how far this device may have voted there (spec/log.md#votes).
	mv.voting.LeaveLine(from)
	mv.replication.EnterLine()
	mv.audit.Reset()
	mv.snapshots.SaveState(true)
	mv.hosting.EndTerm()
	mv.hosting.Marks().ForceReport()
	mv.voting.EnterLine(nil, first)
	mv.out.Notify(session.Notice{Kind: session.NoticeHost})
}

// finishMove completes this device's switch to another fork of the chat's log, and announces its new log position
// to all connected peers.
func (mv *mover) finishMove() {
	mv.audit.ClearLie()
	mv.gate.Close()
	mv.recovery.FinishMove()
	mv.contents.Fetcher().RetryDeferred()
	for _, d := range mv.peers.ConnectedPeers() {
		mv.peers.SendHaveNow(d)
	}
}

// leaveOtherOrder rolls the log back if another order in its line has won, or else asks the user. Events that only this
// device had settled become pending again.
func (mv *mover) leaveOtherOrder() {
	if mv.hosts.Raft().Ready() || !mv.facts.IsDurable() {
		return
	}
	var refused *rollback.Proposal
	if mv.audit.HasDiverged() {
		refused = mv.rollBackDivergence()
	} else if winner := mv.proofs.Winner(); winner != nil {
		refused = mv.leaveOutrankedOrder(winner)
	}
	mv.recovery.AskAboutOrder(refused)
}

// rollBackDivergence rolls back a log that differs from the host's, or returns the proposal that needs the user. Where
// the two part is unknown, so it first tries whether that is after the last change that the gate protects.
func (mv *mover) rollBackDivergence() (refused *rollback.Proposal) {
	back, end := mv.audit.PlanRollback(mv.snapshots.Before)
	undone, err := mv.gate.ChangesAfter(back)
	if err != nil {
		mv.status.Halt(err)
		return nil
	}
	if len(undone) > 0 && undone[len(undone)-1].Index < end {
		back, undone = undone[len(undone)-1].Index, nil
	}
	p := mv.gate.CarryOver(rollback.Proposal{Line: mv.facts.State().Head.Line, With: mv.hosts.Followers(), Undone: undone})
	mv.gate.RecordFollowers(p)
	_, isAllowed := mv.gate.Allows(p, 0)
	if isAllowed || mv.hosts.Raft().Group() != nil {
		mv.voting.LeaveLine(mv.facts.State().Head.Line) // it voted for the host's order, which its log does not match
		mv.voting.EnterLine(nil, false)
	}
	switch {
	case !isAllowed && len(p.With) == 0:
		return nil
	case !isAllowed:
		return &p
	case back >= mv.facts.State().Head.Index:
		mv.status.Halt(fmt.Errorf("its log is another one from the beginning: %w", wire.ErrInvalid))
	default:
		if err := mv.rollBack(back); err != nil {
			mv.status.Halt(err)
		}
	}
	mv.audit.RecordRollback(back)
	if len(undone) > 0 {
		mv.gate.Close()
	}
	return nil
}

// leaveOutrankedOrder rolls the log back to its fork with an order that a letter has proven to be higher, or returns the
// proposal that needs the user.
func (mv *mover) leaveOutrankedOrder(winner *proof.Winner) (refused *rollback.Proposal) {
	changes, err := mv.gate.ChangesAfter(winner.Fork)
	if err != nil {
		mv.status.Halt(err)
		return nil
	}
	undone := rollback.Missing(changes, winner.Changes)
	p := rollback.Proposal{Line: mv.facts.State().Head.Line, With: winner.With, Undone: undone}
	mv.gate.RecordFollowers(p)
	if _, isAllowed := mv.gate.Allows(p, 0); !isAllowed {
		return &p
	}
	mv.gate.Close()
	mv.proofs.Abandon()
	if err := mv.rollBack(winner.Fork); err != nil {
		mv.status.Halt(err)
		return nil
	}
	mv.audit.Reset()
	mv.hosting.EndTerm()
	mv.voting.RestartAtFork()
	mv.replication.TrustAgain()
	mv.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages have new places
	const line = "The members had this chat in two different orders. This device has taken the other one"
	mv.out.Notify(session.Notice{Kind: session.NoticeHost, Text: line, Words: line, Line: demes.LineReordered})
	return nil
}
