package session

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// the founding event
	ValueFound = storekey.NewChat("found", storekey.OfChat, storekey.KeptOnRejoin)
	// the known lines, as wire.Lines
	ValueLines = storekey.NewChat("lines", storekey.OfChat, storekey.KeptOnRejoin)
	// the head after which this device's log begins
	ValueFirst = storekey.NewChat("first", storekey.OfChat, storekey.KeptOnRejoin)
	// the hosts that were caught lying
	valueLies = storekey.NewChat("lies", storekey.OfChat, storekey.DeletedOnRejoin)
	// the members' releases
	valueVersions = storekey.NewChat("versions", storekey.OfChat, storekey.DeletedOnRejoin)
)
