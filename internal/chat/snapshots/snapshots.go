// Package snapshots persists the settled state of a chat, and rebuilds earlier states from the log.
//
// The newest snapshot shortens the replay after a restart. The snapshots at the start of each line (log branch),
// and the waypoints (periodic snapshots) in between, let a device roll its log back (spec/log.md#switching-lines).
package snapshots

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// SaveInterval is how many entries may be applied before the state is persisted again. A restart replays at most
// that many.
const SaveInterval = 256

// minReplayToSave is how many replayed entries make a start persist the state. It is far below SaveInterval, because
// a phone starts many times before that many entries have settled.
const minReplayToSave = 16

// Snapshots holds the saved states of one chat from which its log can be replayed.
type Snapshots struct {
	facts *session.Facts
	hosts *session.Hosts
	out   *session.Turn

	unsaved int       // entries applied since the state was persisted
	start   lineStart // where this line, or this device's part in it, began
	// earlier holds the start snapshots of the ancestors of the current line, by line. This device can roll back to
	// them.
	earlier map[uint64]lineStart
	tree    *mls.Observer // the group whose tree was written last

	waypoints map[int]waypoint // by the number of trailing zeros in their ordinal
}

// New returns an empty set of state snapshots for a chat.
func New(facts *session.Facts, hosts *session.Hosts, out *session.Turn) *Snapshots {
	return &Snapshots{facts: facts, hosts: hosts, out: out}
}

// Restore loads the chat's saved state snapshots after a restart.
func (n *Snapshots) Restore(values journal.Values) {
	n.readStarts(values)
	n.readWaypoints(values)
}

// SaveState persists a snapshot of the current state if force is set or SaveInterval entries were applied since
// the last one.
func (n *Snapshots) SaveState(force bool) {
	if !force && n.unsaved < SaveInterval {
		return
	}
	n.unsaved = 0
	encoded := n.facts.State().Encode()
	n.out.Put(ValueState, encoded)
	if n.tree != n.facts.State().Group {
		n.tree = n.facts.State().Group
		n.out.Put(ValueTree, n.facts.State().Group.Tree())
	}
	if n.start.state == nil {
		n.start = lineStart{encoded, n.facts.State().Group.Tree()}
		n.PutStart()
	}
	n.saveWaypointIfDue(encoded)
}

// Settled increments the count of log entries applied since the last snapshot.
func (n *Snapshots) Settled() { n.unsaved++ }

// SaveSoon makes the next SaveState call persist a snapshot.
func (n *Snapshots) SaveSoon() { n.unsaved = SaveInterval }

// MarkTreeSaved records that the current MLS ratchet tree is already on disk, so that the next snapshot does not
// write it again.
func (n *Snapshots) MarkTreeSaved() { n.tree = n.facts.State().Group }

// StartAt makes the given state the initial snapshot, from which the log is replayed. PutStart persists it.
func (n *Snapshots) StartAt(state *ledger.State) {
	n.start = lineStart{state.Encode(), state.Group.Tree()}
}

// Replay brings the chat's state up to date by applying the committed log entries that follow the loaded snapshot.
// They count as unsaved.
func (n *Snapshots) Replay() error {
	for {
		entries, err := n.facts.Store().Settled(n.facts.ChatID(), n.facts.State().Head.Index+1, wire.MaxBatch)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return nil
		}
		if err := session.ReplayInto(n.facts.State(), entries); err != nil {
			return err
		}
		n.unsaved += len(entries)
		if n.unsaved >= minReplayToSave {
			n.SaveSoon()
		}
	}
}

// StartState decodes and returns the initial snapshot, from which the log is replayed.
func (n *Snapshots) StartState() (*ledger.State, error) {
	state := &wire.State{}
	if err := wire.Unmarshal(n.start.state, state); err != nil {
		return nil, err
	}
	return ledger.DecodeWith(n.facts.Checker(), state, n.start.tree, true)
}

// StateAt rebuilds the chat's state at a log index by replaying the log. The index must not precede the initial
// snapshot.
func (n *Snapshots) StateAt(index uint64) (*ledger.State, error) { return n.stateFrom(n.start, index) }

// StateNear rebuilds the chat's state at a log index by replaying the log. If this device cannot go back that far,
// it returns the earliest state that it has.
func (n *Snapshots) StateNear(index uint64) (*ledger.State, error) {
	start := n.start
	// The index may predate the current fork of the log, so search the earlier forks' snapshots too.
	for at := n.facts.Lines().Known[n.facts.State().Head.Line]; index < start.index() && n.HasStart(at); at = n.facts.Lines().Known[at.Parent] {
		start = n.earlier[at.Parent]
	}
	return n.stateFrom(start, max(index, start.index()))
}

// stateFrom rebuilds the chat's state at a log index by replaying the log from the given snapshot. To save work,
// it starts from a later periodic snapshot if a suitable one exists.
func (n *Snapshots) stateFrom(start lineStart, index uint64) (*ledger.State, error) {
	start = n.nearest(start, index)
	state := &wire.State{}
	if err := wire.Unmarshal(start.state, state); err != nil {
		return nil, fmt.Errorf("fold again: %w", err)
	}
	f, err := ledger.DecodeWith(n.facts.Checker(), state, start.tree, true)
	if err != nil {
		return nil, fmt.Errorf("fold again: %w", err)
	}
	if f.Head.Index > index {
		return nil, fmt.Errorf("fold again: %d is before the start %d of this line here", index, f.Head.Index)
	}
	for f.Head.Index < index {
		entries, err := n.facts.Store().Settled(n.facts.ChatID(), f.Head.Index+1, wire.MaxBatch)
		if err != nil {
			return nil, fmt.Errorf("fold again: %w", err)
		}
		if len(entries) == 0 {
			return nil, fmt.Errorf("fold again: the log ends at %d, before %d", f.Head.Index, index)
		}
		entries = entries[:min(uint64(len(entries)), index-f.Head.Index)]
		if err := session.ReplayInto(f, entries); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// Earliest returns the chat's state at the oldest snapshot from which the stored log can be replayed. Without such
// a snapshot it returns the current state.
func (n *Snapshots) Earliest() (*ledger.State, error) {
	first := n.facts.State()
	starts := []lineStart{n.start}
	for _, line := range slices.Sorted(maps.Keys(n.earlier)) {
		starts = append(starts, n.earlier[line])
	}
	for _, start := range starts {
		state := &wire.State{}
		err := wire.Unmarshal(start.state, state)
		if err == nil && state.GetIndex()+1 >= max(n.facts.Log().First(), 2) && state.GetIndex() < first.Head.Index {
			first, err = ledger.DecodeWith(n.facts.Checker(), state, start.tree, true)
		}
		if err != nil {
			return nil, fmt.Errorf("read where a line began: %w", err)
		}
	}
	return first, nil
}

// Compact snapshots the chat's state at index upTo, so that the caller can delete the log entries up to that
// index. Afterwards this device cannot roll back to before upTo.
func (n *Snapshots) Compact(upTo uint64) error {
	if err := n.trimEarlier(upTo); err != nil {
		return err
	}
	start := &wire.State{}
	if err := wire.Unmarshal(n.start.state, start); err != nil || start.GetIndex() >= upTo {
		return err
	}
	state, err := n.StateAt(upTo)
	if err != nil {
		return err
	}
	n.StartAt(state)
	n.PutStart()
	n.SaveState(true)
	return nil
}

// trimEarlier prepares for deleting the log entries up to the given index. It advances or deletes the archived
// snapshots that would need those entries for replay.
func (n *Snapshots) trimEarlier(upTo uint64) error {
	// Each archived snapshot is the start of an earlier fork of the log. Delete it if the fork ended before upTo;
	// otherwise advance it to upTo.
	for _, line := range slices.Sorted(maps.Keys(n.earlier)) {
		switch end := n.facts.Lines().SharedUpTo(line, n.facts.State().Head.Line); {
		case end < upTo:
			n.setEarlier(line, lineStart{})
		case n.earlier[line].index() < upTo:
			state, err := n.stateFrom(n.earlier[line], upTo)
			if err != nil {
				return err
			}
			n.setEarlier(line, lineStart{state.Encode(), state.Group.Tree()})
		}
	}
	return nil
}

// HashAt returns the running hash of the log at an index, and whether that hash is known. It is known if the entry
// is stored, or if the initial snapshot was taken at that index.
func (n *Snapshots) HashAt(index uint64) (hash demes.Hash, known bool) {
	hash, known = n.facts.HashAt(index)
	if known {
		return hash, true
	}
	start := &wire.State{}
	if wire.Unmarshal(n.start.state, start) != nil || start.GetIndex() != index {
		return demes.Hash{}, false
	}
	return wire.HashOf(start.GetHash()), true
}

// lineStart is an encoded state from which a line (log branch) can be rebuilt, with its ratchet tree.
type lineStart struct{ state, tree []byte }

// MaxStarts is how many lines (log branches) a device can roll back through. Beyond that it has to be admitted
// again.
const MaxStarts = 8

// PutStart persists the initial snapshot, from which the log is replayed.
func (n *Snapshots) PutStart() {
	n.out.Put(ValueStart, n.start.state)
	n.out.Put(valueStartTree, n.start.tree)
}

// readStarts loads, from the chat's stored values, the initial snapshot of each fork of the log that this device
// has followed.
func (n *Snapshots) readStarts(values journal.Values) {
	n.start, n.earlier = lineStart{values[ValueStart], values[valueStartTree]}, map[uint64]lineStart{}
	for name, state := range values {
		if line, is := earlierStarts.Cut(name); is && len(state) > 0 {
			if at, err := strconv.ParseUint(line, 10, 64); err == nil {
				n.earlier[at] = lineStart{state, values[earlierTrees.With(line)]}
			}
		}
	}
}

// Starts returns the encoded initial snapshot of each fork of the log that this device has followed, with the
// current fork last.
func (n *Snapshots) Starts() (states [][]byte) {
	for _, line := range slices.Sorted(maps.Keys(n.earlier)) {
		states = append(states, n.earlier[line].state)
	}
	return append(states, n.start.state)
}

// CanRebuild reports whether the chat's state at a log index can be rebuilt by replay, that is, whether the index
// is at or after the initial snapshot.
func (n *Snapshots) CanRebuild(index uint64) bool {
	start := &wire.State{}
	return wire.Unmarshal(n.start.state, start) == nil && index >= start.GetIndex()
}

// ArchiveStart archives the snapshot from which the log is replayed, so that a later rollback can use it. Call it
// when this device leaves the given line (fork of the log) for a new one.
func (n *Snapshots) ArchiveStart(line uint64) {
	if n.earlier == nil {
		n.earlier = map[uint64]lineStart{}
	}
	// Delete the snapshots that are more than MaxStarts forks back.
	path, _ := n.facts.Lines().Path(line)
	for _, old := range path[:max(0, len(path)-MaxStarts)] {
		n.setEarlier(old.Parent, lineStart{})
	}
	n.setEarlier(line, n.start)
	n.start = lineStart{}
}

// HasStart reports whether this device has the snapshot that it needs to roll the log back to before the given
// fork. It returns false for a nil fork.
func (n *Snapshots) HasStart(from *lines.Continuation) bool {
	return from != nil && n.earlier[from.Parent].state != nil
}

// CanRollBackFor reports whether this device can roll its log back far enough to switch to another fork of the
// log. goal is the ID of that fork.
func (n *Snapshots) CanRollBackFor(goal uint64) bool {
	if _, known := n.facts.Lines().Path(goal); !known {
		return false
	}
	at, start := n.facts.State().Head.Line, n.start
	for !n.facts.Lines().Continues(goal, at) {
		if !n.HasStart(n.facts.Lines().Known[at]) {
			return false
		}
		at = n.facts.Lines().Known[at].Parent
		start = n.earlier[at]
	}
	return start.index() <= n.facts.Lines().SharedUpTo(goal, n.facts.State().Head.Line)
}

// index returns the log index at which the snapshot was taken, or 0 if the snapshot is malformed. The decoding
// error is reported when the snapshot is replayed.
func (s lineStart) index() uint64 {
	state := &wire.State{}
	_ = wire.Unmarshal(s.state, state)
	return state.GetIndex()
}

// RestoreStart prepares a rollback to an earlier fork of the log, by making that fork's archived snapshot the base
// for replay. line is the fork's ID. It returns an error if this device lacks the snapshot.
func (n *Snapshots) RestoreStart(line uint64) error {
	old, found := n.earlier[line]
	if !found {
		return fmt.Errorf("this device came in after the chat was continued: %w", wire.ErrInvalid)
	}
	n.start = old
	n.setEarlier(line, lineStart{})
	n.PutStart()
	return nil
}

// setEarlier persists the initial snapshot of an earlier fork of the log; line is the fork's ID. Passing a zero
// snapshot deletes the stored one.
func (n *Snapshots) setEarlier(line uint64, to lineStart) {
	name := strconv.FormatUint(line, 10)
	n.out.Put(earlierStarts.With(name), to.state)
	n.out.Put(earlierTrees.With(name), to.tree)
	delete(n.earlier, line)
	if to.state != nil {
		n.earlier[line] = to
	}
}

// BeforeLie returns the last log index that can be trusted. That is normally the end of the log. If a Raft leader
// was caught sending conflicting logs, it is the last index before that leader's term.
func (n *Snapshots) BeforeLie() uint64 {
	if !n.hosts.DistrustsHost() {
		return n.facts.State().Head.Index
	}
	// All members agree on the log up to that term.
	return n.Before(n.hosts.Lies()[n.facts.State().Head.Line].Term)
}

// Before returns the index of the last log entry before the given Raft term. It never returns less than the index
// of the initial snapshot, since this device may have no earlier state.
func (n *Snapshots) Before(term uint64) uint64 {
	start := &wire.State{}
	if wire.Unmarshal(n.start.state, start) != nil {
		return n.facts.State().Head.Index
	}
	first := start.GetIndex() + 1
	older := sort.Search(int(n.facts.Log().Durable()+1-first), func(i int) bool {
		entries, err := n.facts.Store().Settled(n.facts.ChatID(), first+uint64(i), 1)
		return err != nil || len(entries) == 0 || entries[0].Term >= term
	})
	return first + uint64(older) - 1
}
