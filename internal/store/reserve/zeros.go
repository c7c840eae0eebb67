//go:build !js

package reserve

import "os"

// writeZeros takes space in a file by writing to it.
func writeZeros(file *os.File, at, size int64) error {
	_, err := file.WriteAt(make([]byte, size), at)
	return err
}
