package replicate

import "github.com/demes-chat/demes/internal/storekey"

// StateValue holds which devices have which of a chat's files. Without it, a restored device would show its sent files
// as undelivered.
var StateValue = storekey.NewPerChat("files of others:", storekey.OfChat)
