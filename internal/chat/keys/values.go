package keys

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// see Keys.Reached
	reachedEpochs = storekey.NewChatPrefix("reached.", storekey.NotInBackup, storekey.DeletedOnRejoin)
	// untilMs and endIndex of each past epoch
	pastDeadlines = storekey.NewChatPrefix("past.", storekey.NotInBackup, storekey.KeptOnRejoin)
	// what decides when this device's leaf key is renewed
	valueLeafSum      = storekey.NewChat("leaf.sum", storekey.NotInBackup, storekey.KeptOnRejoin)
	valueLeafSince    = storekey.NewChat("leaf.since", storekey.NotInBackup, storekey.KeptOnRejoin)
	valueLeafLate     = storekey.NewChat("leaf.late", storekey.NotInBackup, storekey.KeptOnRejoin)
	valueLeafPosition = storekey.NewChat("leaf.position", storekey.NotInBackup, storekey.KeptOnRejoin)
)
