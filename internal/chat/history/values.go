package history

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// where the history ends, while it is being fetched
	ValueTarget = storekey.NewChat("history", storekey.OfChat, storekey.KeptOnRejoin)
	// the state after which the log begins, if that is not at its first entry
	valueOrigin = storekey.NewChat("history.origin", storekey.OfDevice, storekey.KeptOnRejoin)
	// the progress, which refers to entries that a backup lacks
	ValueProven = storekey.NewChat("history.proven", storekey.OfDevice, storekey.KeptOnRejoin)
	ValueState  = storekey.NewChat("history.fold", storekey.OfDevice, storekey.KeptOnRejoin)
	ValueTree   = storekey.NewChat("history.tree", storekey.OfDevice, storekey.KeptOnRejoin)
)
