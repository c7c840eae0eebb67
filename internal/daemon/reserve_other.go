//go:build !linux

package daemon

import "os"

// allocate takes space in a file.
func allocate(file *os.File, at, size int64) error { return writeZeros(file, at, size) }
