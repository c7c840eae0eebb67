package history

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// With the history off, only the founder's devices have the log's beginning. So every other device keeps the state
// after which its own log begins, and can serve a history from there (spec/members.md#history).

// maxOriginBytes lets an origin fit into a frame and into an enclosure, beside a batch of entries.
const maxOriginBytes = 1 << 20

// originOf returns a copy of a state: its wire form shares memory with it.
func originOf(state *ledger.State) *wire.Origin {
	return &wire.Origin{State: proto.CloneOf(state.Wire()), Tree: state.Group.Tree()}
}

// setOrigin persists the origin of this device's log, or of the history that it is fetching. origin may be nil.
func (h *History) setOrigin(origin *wire.Origin) {
	h.origin = origin
	if origin == nil {
		h.out.Put(valueOrigin, nil)
		return
	}
	h.out.Put(valueOrigin, wire.Marshal(origin))
}

// firstToAdopt returns the index at which this device's log will begin.
func (h *History) firstToAdopt() uint64 {
	return max(h.facts.State().MayReadFrom(h.facts.Self()), h.origin.GetState().GetIndex()+1)
}

// OriginFor returns the origin from which this device serves a member that asks for entries from an index on. It
// returns nil if this device has that entry, or if another person can give the member more.
func (h *History) OriginFor(to demes.DeviceID, asked uint64) *wire.Origin {
	state, first, index := h.facts.State(), h.facts.Log().First(), h.origin.GetState().GetIndex()
	if asked >= first || h.origin == nil || h.target != nil || !h.mayReadEarlier(to) {
		return nil
	}
	isUsable := first <= index+1 && index < state.Members[to].SinceIndex && proto.Size(h.origin) <= maxOriginBytes
	coversAll := index <= state.MayReadFrom(to)
	if !isUsable || !coversAll && h.hasEarlierHolder(state.AccountOf(to)) {
		return nil
	}
	return h.origin
}

// hasEarlierHolder reports whether a member reads from before this device. The asker's own devices do not count,
// because they may be lost.
func (h *History) hasEarlierHolder(asker demes.AccountID) bool {
	own := h.facts.State().MayReadFrom(h.facts.Self())
	for d, m := range h.facts.State().Members {
		if m.VisibleFrom < own && m.Account != asker && !h.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// startAt restarts the replay at an origin that a member has sent. Like the entries, it is proven only by the target.
func (h *History) startAt(origin *wire.Origin) error {
	state, err := ledger.DecodeWith(h.facts.Checker(), origin.GetState(), origin.GetTree(), false)
	if err != nil {
		return err
	}
	isAhead := h.next() <= state.Head.Index && state.Head.Index < h.target.GetHead().GetIndex()
	if state.Chat != h.facts.ChatID() || !isAhead {
		return fmt.Errorf("an origin at %d: %w", state.Head.Index, wire.ErrInvalid)
	}
	h.reset()
	h.replayed = state
	h.setOrigin(originOf(state))
	return h.followForks()
}

// recordJoinAtOrigin derives the user's arrival from the proven origin, if the history begins right after that entry.
func (h *History) recordJoinAtOrigin() {
	if h.origin.GetState().GetIndex() != h.facts.State().MayReadFrom(h.facts.Self()) {
		return
	}
	state, err := ledger.DecodeWith(h.facts.Checker(), h.origin.GetState(), h.origin.GetTree(), true)
	if err == nil { // startAt has decoded it before
		h.changes.RecordPersonsJoin(state)
	}
}
