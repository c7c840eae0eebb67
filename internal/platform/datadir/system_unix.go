//go:build unix

package datadir

import (
	"errors"
	"os"
	"syscall"
)

// restrict does nothing: each file has a mode of its own.
func restrict(string) error { return nil }

// syncFolder makes the names in a folder durable.
func syncFolder(dir string) error {
	folder, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}

// IsFull reports whether the system refused for want of space: a full disk,
// a quota or a limit on the size of files.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG)
}
