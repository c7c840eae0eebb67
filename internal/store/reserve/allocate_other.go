//go:build !linux && !js

package reserve

import "os"

// allocate takes space in a file.
func allocate(file *os.File, at, size int64) error { return writeZeros(file, at, size) }
