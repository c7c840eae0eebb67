package node

import (
	"github.com/demes-chat/demes/internal/journal"
)

// Store persists a node's profile and chats.
type Store = journal.Store
