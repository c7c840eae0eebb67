package snapshots

import (
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Keys of the stored values.
var (
	// the latest saved state, and its MLS tree
	ValueState = storekey.NewChat("fold", storekey.OfChat, storekey.KeptOnRejoin)
	ValueTree  = storekey.NewChat("tree", storekey.OfChat, storekey.KeptOnRejoin)
	// the state from which the log is replayed
	ValueStart     = storekey.NewChat("start", storekey.OfChat, storekey.KeptOnRejoin)
	valueStartTree = storekey.NewChat("start.tree", storekey.OfChat, storekey.KeptOnRejoin)
	// the same for each earlier line; after a rejoin, the log has a gap behind it
	earlierStarts = storekey.NewChatPrefix("start/", storekey.OfChat, storekey.DeletedOnRejoin)
	earlierTrees  = storekey.NewChatPrefix("start.tree/", storekey.OfChat, storekey.DeletedOnRejoin)
	// the waypoints, by their place
	waypointStates = storekey.NewChatPrefix("waypoint/", storekey.OfChat, storekey.KeptOnRejoin)
	waypointTrees  = storekey.NewChatPrefix("waypoint.tree/", storekey.OfChat, storekey.KeptOnRejoin)
)

// StoredState decodes the latest state that a chat has saved. Its log may go further.
func StoredState(saved *journal.Saved) (*wire.State, error) {
	state := &wire.State{}
	err := wire.Unmarshal(saved.Values[ValueState], state)
	return state, err
}
