//go:build windows

package datadir

import (
	"errors"

	"golang.org/x/sys/windows"
)

// syncFolder does nothing: NTFS journals its names, and a folder cannot be
// synced.
func syncFolder(string) error { return nil }

// IsFull reports whether the system refused for want of space.
func IsFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}
