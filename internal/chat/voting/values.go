package voting

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// the last vote in each line in which this device no longer votes
	ValueRecords = storekey.NewChat("left", storekey.OfDevice, storekey.KeptOnRejoin)
	// the line of the Raft state below; the first release's chats lack it
	ValueLine = storekey.NewChat("raft.line", storekey.OfChat, storekey.KeptOnRejoin)
	// the Raft state
	valueHard      = storekey.NewChat("raft.hard", storekey.OfDevice, storekey.DeletedOnRejoin)
	valueConfig    = storekey.NewChat("raft.config", storekey.OfDevice, storekey.DeletedOnRejoin)
	valueMail      = storekey.NewChat("raft.mail", storekey.OfDevice, storekey.DeletedOnRejoin)
	valueCompacted = storekey.NewChat("raft.compacted", storekey.OfDevice, storekey.DeletedOnRejoin)
	valueApplied   = storekey.NewChat("raft.applied", storekey.OfDevice, storekey.DeletedOnRejoin)
	// the entry that gave this device its vote
	valueGranted = storekey.NewChat("raft.from", storekey.OfDevice, storekey.DeletedOnRejoin)
)
