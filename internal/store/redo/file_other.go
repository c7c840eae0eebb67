//go:build !linux

package redo

import "os"

// newDiskFile returns the file as it is: os.File syncs through the disk's own cache everywhere.
func newDiskFile(file *os.File) File { return file }
