package keys

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// see Keys.Reached
	reachedEpochs = storekey.NewChatPrefix("reached.", storekey.OfDevice, storekey.DeletedOnRejoin)
	// untilMs and endIndex of each past epoch
	pastDeadlines = storekey.NewChatPrefix("past.", storekey.OfDevice, storekey.KeptOnRejoin)
	// what decides when this device's leaf key is renewed
	valueLeafSum      = storekey.NewChat("leaf.sum", storekey.OfDevice, storekey.KeptOnRejoin)
	valueLeafSince    = storekey.NewChat("leaf.since", storekey.OfDevice, storekey.KeptOnRejoin)
	valueLeafLate     = storekey.NewChat("leaf.late", storekey.OfDevice, storekey.KeptOnRejoin)
	valueLeafPosition = storekey.NewChat("leaf.position", storekey.OfDevice, storekey.KeptOnRejoin)
)
