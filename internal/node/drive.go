package node

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// browserMinFree is what files leave of a browser's quota. All of that may be less than what they leave of a disk.
const browserMinFree = 32 << 20

// openDrive constructs the file replicator, unless the node has no file store.
func (n *Node) openDrive() {
	if n.cfg.Files == nil {
		return
	}
	limits := replicate.DefaultLimits
	if n.cfg.Browser {
		limits.MinFree = browserMinFree
	}
	if n.cfg.MaxFiles > 0 {
		limits.Total, limits.Strict, limits.MinFree = n.cfg.MaxFiles, true, n.cfg.MaxFiles/8
	}
	network := driveNetwork{chats: n.chats, links: n.links, transport: n.transport}
	n.drive = replicate.New(replicate.Config{
		Blobs: n.cfg.Files, Network: network, Store: driveStore{n.store}, Self: n.me.Device, Log: n.log, Limits: limits,
		Indirect: n.directory.IndirectMembers, Changed: network.fileChanged,
	})
}

// completeDrive gives the drive the components that it serves, which need the drive themselves.
func (n *Node) completeDrive() {
	if n.drive == nil {
		return
	}
	n.drive.HomeChats, n.drive.Mover = n.OperatorsChats, n.mover
	n.drive.Confirm, n.drive.ServeTrace = n.Exports.Confirm, n.ServeTrace
}

// driveNetwork exposes the chats and their connections to the drive. It implements replicate.Network.
type driveNetwork struct {
	chats     *runner.Set
	links     *links.Table
	transport *network
}

// Chats returns the ids of the user's chats.
func (n driveNetwork) Chats() []demes.ChatID { return runner.IDsOf(n.chats.Shown()) }

// Chat returns a chat's peers and file replication settings, or the zero value if the chat is not loaded.
func (n driveNetwork) Chat(id demes.ChatID) replicate.Chat {
	if r := n.chats.Lookup(id); r != nil && r.Replication() != nil {
		return *r.Replication()
	}
	return replicate.Chat{}
}

// IsUp reports whether a device is connected.
func (n driveNetwork) IsUp(device demes.DeviceID) bool { return n.links.IsUp(device) }

// Sleepers returns the set of a chat's devices that are in low-power sleep.
func (n driveNetwork) Sleepers(id demes.ChatID) map[demes.DeviceID]bool {
	asleep := map[demes.DeviceID]bool{}
	if r := n.chats.Lookup(id); r != nil {
		for _, m := range r.Summary().Members {
			if m.SavesPower {
				asleep[m.Device] = true
			}
		}
	}
	return asleep
}

// Want asks the connection manager to connect to a device soon.
func (n driveNetwork) Want(device demes.DeviceID) { n.links.Want(device) }

// OpenFiles opens a file transfer stream to a connected device.
func (n driveNetwork) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	return n.transport.OpenFiles(ctx, to)
}

func (n driveNetwork) fileChanged(id demes.ChatID, message demes.EventID) {
	if r := n.chats.Lookup(id); r != nil {
		r.ShowFiles(message)
	}
}

// driveStore persists the drive's knowledge of which files other devices hold. It implements replicate.Store.
type driveStore struct{ Store }

// LoadFileState loads the encoded record of which devices hold which of a chat's files.
func (m driveStore) LoadFileState(chat demes.ChatID) ([]byte, error) {
	return m.Value(replicate.StateValue.Of(chat))
}

// SaveFileState persists the encoded record of which devices hold which of a chat's files.
func (m driveStore) SaveFileState(chat demes.ChatID, known []byte) error {
	return m.SetValue(replicate.StateValue.Of(chat), known)
}

// SentAt returns the later of a message's own time and its log time, or the zero time if it is not stored.
func (m driveStore) SentAt(message replicate.Message) time.Time {
	entry, isStored, _ := m.Event(message.Chat, message.Event)
	if !isStored {
		return time.Time{}
	}
	return time.UnixMilli(max(entry.Event.SentAt, entry.LogMs))
}
