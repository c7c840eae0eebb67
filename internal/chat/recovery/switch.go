package recovery

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// StartSwitch records that this device is switching to another fork of the chat's log, the one with the given ID.
// The caller performs the switch, and takes back no change that permit does not name (spec/log.md#switching-lines).
func (r *Recovery) StartSwitch(line uint64, permit rollback.Permit) {
	r.goal, r.permit, r.switchStartedAt = line, permit, r.facts.Now().Mono
	r.status.SetSwitchingLine(true)
	r.out.Notify(session.Notice{Kind: session.NoticeMode})
}

// CheckStalledSwitch abandons this device's switch to another fork of the chat's log if the switch has stalled: no
// device supplies the entries, or the fork has lost its Raft leader.
func (r *Recovery) CheckStalledSwitch() {
	if idle := r.facts.Now().Mono - max(r.switchStartedAt, r.facts.Log().LastCommitAt()); idle >= AttemptTimeout {
		r.AbortSwitch()
	} else if idle >= SwitchDelay && !slices.ContainsFunc(r.hostClaims(), func(w hostClaim) bool { return w.line == r.goal }) {
		r.endSwitch()
	}
}

// AbortSwitch ends this device's failed attempt to switch to another fork of the chat's log.
func (r *Recovery) AbortSwitch() {
	// Remember the peers involved. Next time, this device asks them for readmission instead of fetching their log.
	r.noLog = slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(r.noLog, r.route.contacts)), demes.DeviceID.Compare))
	r.starting = nil
	r.endSwitch()
}

// endSwitch records that this device is no longer switching to another fork of the chat's log, and schedules an
// immediate Review call.
func (r *Recovery) endSwitch() {
	r.status.SetSwitchingLine(false)
	r.reviewAt = r.facts.Now().Mono + 1
}

// CancelSwitch abandons this device's switch to another fork of the chat's log, because the reason for it has changed.
func (r *Recovery) CancelSwitch() { r.endSwitch() }

// Enter is called when this device switches to the given fork of the chat's log. If this device created the fork,
// Enter adds it to the known forks and returns true.
func (r *Recovery) Enter(next *lines.Continuation) (created bool) {
	created = r.starting == next
	if created {
		r.starting = nil
		r.facts.Lines().Add(next)
	}
	return created
}

// FinishSwitch completes this device's switch to another fork of the chat's log, and announces the switch to all
// connected peers.
func (r *Recovery) FinishSwitch() {
	// The switch may have rolled back the addition of its contacts. They cannot supply the log then, nor after another switch.
	strangers := slices.DeleteFunc(slices.Clone(r.route.contacts), r.facts.State().IsMember)
	r.starting, r.route, r.intent, r.hostWatch = nil, route{}, continueIntent{}, hostWatch{}
	r.endSwitch()
	if r.facts.Lines().Known[r.goal] == nil || r.facts.Lines().Known[r.goal].First != r.facts.Self() {
		r.noLog = strangers
	}
	r.updateView(nil, nil)
	r.SignStand()
	r.PublishLines()
}

// Inherit carries this device's list of log forks over into a chat that it has just rejoined. It then tells its
// peers which fork it now uses.
func (r *Recovery) Inherit(known *wire.Lines) {
	_, _ = r.facts.Lines().Merge(r.facts.ChatID(), known, lines.Anyone)
	if len(r.facts.Lines().Known) > 0 { // they were verified on arrival
		r.SignStand()
		r.PublishLines()
	}
}

// NextLine returns the next step through the tree of lines (forks of the chat's log), from the current line to the
// one that this device is switching to. The step is a child of the current line; nil means to go back to its
// parent. ok is false if no path is known.
func (r *Recovery) NextLine(current uint64) (next *lines.Continuation, ok bool) {
	if r.starting != nil && r.starting.Line == r.goal && r.starting.Parent == current {
		return r.starting, true
	}
	path, known := r.facts.Lines().Path(r.goal)
	if !known {
		return nil, false
	}
	for _, one := range path {
		if one.Parent == current {
			return one, true
		}
	}
	return nil, true
}

// Limit returns the highest log index that this device may commit. While the device is switching to a fork of its
// log, that is the index at which the fork begins. Otherwise there is no limit, and Limit returns the maximum
// uint64.
func (r *Recovery) Limit() uint64 {
	if r.facts.IsSwitchingLine() {
		if next, ok := r.NextLine(r.facts.State().Head.Line); ok && next != nil {
			return next.Base.Index
		}
	}
	return ^uint64(0)
}

// SignStand signs and records a stand: a statement that the user is on this device's current fork of the chat's
// log. It supersedes the user's earlier stands.
func (r *Recovery) SignStand() {
	if r.facts.IsKeeper() {
		return // a keeper follows the members, and belongs to no person
	}
	account := r.facts.State().AccountOf(r.facts.Self())
	n := uint64(0)
	for d, s := range r.facts.Lines().Stands {
		if r.facts.State().AccountOf(d) == account {
			n = max(n, s.N)
		}
	}
	said := wire.SealStand(r.facts.Config().Key, r.facts.ChatID(), r.facts.State().Head.Line, n+1)
	r.facts.Lines().SetStand(r.facts.Self(), lines.Stand{Line: r.facts.State().Head.Line, N: n + 1, Raw: said})
}

// PublishLines persists the known forks of the chat's log and the members' signed statements of which fork they
// use. It also broadcasts both to the connected peers.
func (r *Recovery) PublishLines() {
	known := r.facts.Lines().Wire()
	r.out.Put(session.ValueLines, wire.Marshal(known))
	for _, d := range r.peers.ConnectedPeers() {
		r.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Lines{Lines: known}})
	}
	r.out.Notify(session.Notice{Kind: session.NoticeMode})
}

// StepLines merges what a peer knows about the forks of the chat's log, and about which member uses which fork,
// into the local state. It broadcasts the result if anything was new.
func (r *Recovery) StepLines(from demes.DeviceID, m *wire.Lines) error {
	var vouched []uint64
	// A keeper signs no stand. It may be the only one known here who is in a line that a later member has begun.
	if r.facts.State().Keepers[from] != nil {
		vouched = append(vouched, r.peers.Peer(from).Line())
	}
	news, err := r.facts.Lines().Merge(r.facts.ChatID(), m, r.facts.State().IsMember, vouched...)
	if news {
		r.PublishLines()
	}
	if err != nil {
		return fmt.Errorf("from %s: %w", from.Short(), err)
	}
	return nil
}
