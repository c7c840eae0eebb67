package recovery

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// GoTo begins to move this device to another line. The caller does the moving
// (docs/protocol.md#moving).
func (r *Recovery) GoTo(line uint64) {
	r.Goal, r.Moving, r.goingAt = line, true, r.Now.Mono
	r.Notify(session.Notice{Kind: session.NoticeMode})
}

// Reconsider ends a move for which nobody supplies the log, or whose goal has no host any more.
func (r *Recovery) Reconsider() {
	if idle := r.Now.Mono - max(r.goingAt, r.Log.MovedAt); idle >= Patience {
		r.GiveUp()
	} else if idle >= GoAfter && !slices.ContainsFunc(r.words(), func(w word) bool { return w.line == r.Goal }) {
		r.Moving, r.LookAt = false, r.Now.Mono+1
	}
}

// GiveUp ends a move that the log here does not allow. This device can still enter that side again.
func (r *Recovery) GiveUp() {
	r.noLog = slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(r.noLog, r.way.doors)), demes.DeviceID.Compare))
	r.Moving, r.Begins, r.LookAt = false, nil, r.Now.Mono+1
}

// Arrive ends a move, and tells everybody in which line this device is now.
func (r *Recovery) Arrive() {
	r.Moving, r.Begins, r.way, r.wish, r.service, r.LookAt = false, nil, way{}, wish{}, service{}, r.Now.Mono+1
	if r.Lines.Known[r.Goal] == nil || r.Lines.Known[r.Goal].First != r.Self {
		r.noLog = nil
	}
	r.show(nil, nil)
	r.TakeStand()
	r.TellLines()
}

// Inherit adds the lines that this device knew before it entered again. Its new stand has to outdo its
// earlier ones.
func (r *Recovery) Inherit(known *wire.Lines) {
	if _, _ = r.Lines.Merge(r.ChatID, known, lines.Anyone); len(r.Lines.Known) > 0 { // they were checked when they came
		r.TakeStand()
		r.TellLines()
	}
}

// NextLine returns the continuation to enter next on the way from a line to Goal, or
// nil to go back to the line that this one continues. ok is false if the way is not
// known.
func (r *Recovery) NextLine(at uint64) (next *lines.Continuation, ok bool) {
	if r.Begins != nil && r.Begins.Line == r.Goal && r.Begins.Parent == at {
		return r.Begins, true
	}
	path, known := r.Lines.Path(r.Goal)
	if !known {
		return nil, false
	}
	for _, one := range path {
		if one.Parent == at {
			return one, true
		}
	}
	return nil, true
}

// Limit returns the index up to which this device may settle the log of its line. While
// it is about to enter a continuation, that is where the continuation begins.
func (r *Recovery) Limit() uint64 {
	if r.Moving {
		if next, ok := r.NextLine(r.State.Head.Line); ok && next != nil {
			return next.Base.Index
		}
	}
	return ^uint64(0)
}

// TakeStand signs that this device's person is in its present line.
func (r *Recovery) TakeStand() {
	if r.IsKeeper() {
		return // it follows the members, and is nobody's device
	}
	account := r.State.AccountOf(r.Self)
	n := uint64(0)
	for d, s := range r.Lines.Stands {
		if r.State.AccountOf(d) == account {
			n = max(n, s.N)
		}
	}
	said := wire.SealStand(r.Config.Key, r.ChatID, r.State.Head.Line, n+1)
	r.Lines.Stand(r.Self, lines.Stand{Line: r.State.Head.Line, N: n + 1, Raw: said})
}

// TellLines saves all known lines and stands, and sends them to everybody.
func (r *Recovery) TellLines() {
	known := r.Lines.Wire()
	r.Put("lines", wire.Marshal(known))
	for _, d := range r.ConnectedPeers() {
		r.Send(d, &wire.Frame{Kind: &wire.Frame_Lines{Lines: known}})
	}
	r.Notify(session.Notice{Kind: session.NoticeMode})
}

// StepLines takes the lines and stands that another member knows.
func (r *Recovery) StepLines(from demes.DeviceID, m *wire.Lines) error {
	news, err := r.Lines.Merge(r.ChatID, m, r.State.IsMember)
	if news {
		r.TellLines()
	}
	if err != nil {
		return fmt.Errorf("from %s: %w", from.Short(), err)
	}
	return nil
}
