package daemon

import (
	"errors"
	"io/fs"
	"os"

	"github.com/demes-chat/demes/internal/store"
)

// What the chats of a node with --in-memory may take, in bytes. Then it refuses what is new, as
// with a full disk.
const (
	memoryForMessages = 512 << 20 // some 200,000
	memoryForFiles    = 512 << 20
)

// ClearMemoryFolder removes what a node that was killed has left in its folder in memory. It fails
// when a node is running there.
func ClearMemoryFolder(dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	hold, err := store.HoldProfile(dir)
	if err != nil {
		return err
	}
	return errors.Join(hold.Release(), os.RemoveAll(dir))
}
