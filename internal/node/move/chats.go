package move

import (
	"context"
	"encoding/binary"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Chat is a snapshot of one chat on this device.
type Chat struct {
	demes.ChatView // for its title and progress
	Summary        *summary.Chat
	Key            demes.ChatID

	Preferences demes.Hash // of the drafts, stars, scheduled texts and notification settings
	HasExpiring bool       // it has disappearing messages, which a copy omits
	IsFetching  bool       // contents are on their way from connected members
	// WitnessedIndex is up to which index a connected device of another person, a server or the mailbox has the log.
	WitnessedIndex uint64

	Files, Imports []demes.Hash // that this device holds; only the unshared imports
	DroppedImports []demes.Hash // that it has had, and deleted
	Erasures       uint64       // changes whenever the user deletes or clears on this device only

	Values []*wire.MoveManifest_Value // the profile's values that move with the chat, sorted by name
}

// isClosed reports whether no device can enter the chat, so that it moves as a copy.
func (c Chat) isClosed() bool { return c.Phase != demes.PhaseLive }

// manifestVersion changes whenever the chat's wire.MoveManifest does.
func (c Chat) manifestVersion() demes.Hash {
	all := binary.BigEndian.AppendUint64(nil, c.Erasures)
	for _, ids := range [][]demes.Hash{c.Files, c.Imports, c.DroppedImports} {
		for _, id := range ids {
			all = append(all, id[:]...)
		}
	}
	for _, value := range c.Values {
		all = append(append(all, value.GetName()...), value.GetHash()...)
	}
	return demes.Sum(all)
}

// Imports tells which imports this device has.
type Imports interface {
	// UnsharedImports returns the ids of the imports that no message carries.
	UnsharedImports() map[demes.ChatID][]demes.Hash
	// LacksImport reports whether this device has a chat, and has never had one of its imports.
	LacksImport(ctx context.Context, id demes.ChatID, file demes.Hash) (bool, error)
}

// Chats gives both sides of a move access to the chats.
type Chats interface {
	// List returns the chats that the user sees, except lobbies.
	List(ctx context.Context) ([]Chat, error)
	// IsDeleted reports whether the user has deleted a chat on this device.
	IsDeleted(demes.ChatID) bool
	// HasOwnLinks reports whether this device has made invite links for a chat that can still be used.
	HasOwnLinks(ctx context.Context, id demes.ChatID) bool

	// Write responds to a request of the new device, and Fetch sends one.
	Write(ctx context.Context, id demes.ChatID, fetch *wire.MoveFetch, to io.Writer) error
	Fetch(ctx context.Context, from demes.DeviceID, id demes.ChatID, fetch *wire.MoveFetch) (io.Reader, error)

	// AddCopy, AddImport and SetValue store what Fetch has returned.
	AddCopy(ctx context.Context, id demes.ChatID, from io.Reader) error
	AddImport(ctx context.Context, id demes.ChatID, file demes.Hash, from io.Reader) error
	SetValue(ctx context.Context, id demes.ChatID, name storekey.Profile, data []byte) error
	// Erase repeats what the user has cleared and deleted on the old device.
	Erase(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error
	// InheritReceipts records who has got and read the messages.
	InheritReceipts(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error
	// InheritHolders records which members have the chat's files.
	InheritHolders(id demes.ChatID, known *wire.FilesKnown)
	// InheritFiles has the files fetched in the background, and returns how many are missing.
	InheritFiles(from demes.DeviceID, id demes.ChatID, files []demes.Hash) (missing int, lacksSpace bool)
}
