package voting

import "github.com/demes-chat/demes/internal/storekey"

// Keys of the stored values.
var (
	// the last vote in each line in which this device no longer votes
	ValueRecords = storekey.NewChat("left", storekey.NotInBackup, storekey.KeptOnRejoin)
	// the line of the Raft state below; the first release's chats lack it
	ValueLine = storekey.NewChat("raft.line", storekey.InBackup, storekey.KeptOnRejoin)
	// the Raft state
	valueHard      = storekey.NewChat("raft.hard", storekey.NotInBackup, storekey.DeletedOnRejoin)
	valueConfig    = storekey.NewChat("raft.config", storekey.NotInBackup, storekey.DeletedOnRejoin)
	valueMail      = storekey.NewChat("raft.mail", storekey.NotInBackup, storekey.DeletedOnRejoin)
	valueCompacted = storekey.NewChat("raft.compacted", storekey.NotInBackup, storekey.DeletedOnRejoin)
	valueApplied   = storekey.NewChat("raft.applied", storekey.NotInBackup, storekey.DeletedOnRejoin)
	// the entry that gave this device its vote
	valueGranted = storekey.NewChat("raft.from", storekey.NotInBackup, storekey.DeletedOnRejoin)
)
