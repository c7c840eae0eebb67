package snapshots

import (
	"math/bits"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// WaypointInterval is how many entries lie between the newest waypoints. Replaying them takes some
// milliseconds.
const WaypointInterval = 4 * SaveInterval

// waypoint is a periodic snapshot of an earlier state. With waypoints, the cost of a rollback is proportional to
// its distance, whatever the length of the chat.
//
// The nth waypoint replaces the last one with as many trailing zeros in its number. So their gaps double with
// their age, and a million entries have ten. A waypoint is not deleted when the log is rolled back or compacted:
// it is used only if the log has its entry.
type waypoint struct {
	lineStart
	head demes.Head
	slot uint64
}

// waypointNames returns the storage keys of a periodic snapshot's state and ratchet tree.
func waypointNames(level int) (state, tree storekey.Chat) {
	return waypointStates.With(strconv.Itoa(level)), waypointTrees.With(strconv.Itoa(level))
}

// saveWaypointIfDue persists the current state as a waypoint (periodic snapshot), once per WaypointInterval
// entries. encoded is the encoding of that state.
func (n *Snapshots) saveWaypointIfDue(encoded []byte) {
	state := n.facts.State()
	number := state.Head.Index / WaypointInterval
	if number == 0 || state.FirstRelease() {
		return
	}
	level := bits.TrailingZeros64(number)
	if old := n.waypoints[level].head; old.Index/WaypointInterval == number && old.Index <= state.Head.Index && old.Line == state.Head.Line {
		return
	}
	if n.waypoints == nil {
		n.waypoints = map[int]waypoint{}
	}
	n.waypoints[level] = waypoint{lineStart{encoded, state.Group.Tree()}, state.Head, state.Slot}
	stateName, treeName := waypointNames(level)
	n.out.Put(stateName, encoded)
	n.out.Put(treeName, n.waypoints[level].tree)
}

// readWaypoints loads the waypoints (periodic snapshots), and skips malformed ones.
func (n *Snapshots) readWaypoints(values journal.Values) {
	n.waypoints = map[int]waypoint{}
	for level := range bits.Len64(n.facts.State().Head.Index / WaypointInterval) {
		stateName, treeName := waypointNames(level)
		if state := (&wire.State{}); len(values[stateName]) > 0 && wire.Unmarshal(values[stateName], state) == nil {
			head := demes.Head{Line: state.GetLine(), Index: state.GetIndex(), Hash: wire.HashOf(state.GetHash())}
			n.waypoints[level] = waypoint{lineStart{values[stateName], values[treeName]}, head, state.GetSlot()}
		}
	}
}

// nearest returns the best snapshot from which to replay the log up to an index. That is the latest usable
// periodic snapshot between the given snapshot and the index, or else the given snapshot itself.
func (n *Snapshots) nearest(start lineStart, index uint64) lineStart {
	first := &wire.State{}
	if wire.Unmarshal(start.state, first) != nil {
		return start
	}
	at := first.GetIndex()
	for level := range 64 { // in a fixed order, so that a seed gives the same reads
		w := n.waypoints[level]
		isCloser := w.head.Line == first.GetLine() && at < w.head.Index && w.head.Index <= index
		if isCloser && n.isInLog(w) {
			start, at = w.lineStart, w.head.Index
		}
	}
	return start
}

// isInLog reports whether the stored log still contains the entry at which the periodic snapshot w was taken.
func (n *Snapshots) isInLog(w waypoint) bool {
	entries, _ := n.facts.Store().Settled(n.facts.ChatID(), w.head.Index, 1)
	if len(entries) == 0 {
		return false
	}
	e := entries[0]
	// The log hash does not cover the entry's Raft index (slot), so compare that too.
	return demes.Head{Line: e.Line, Index: e.Index, Hash: e.Hash} == w.head && e.Slot == w.slot
}
