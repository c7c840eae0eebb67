package reserve

import (
	"errors"
	"os"
	"syscall"
)

// allocate takes space in a file without writing, which also works where zeros would be compressed.
func allocate(file *os.File, at, size int64) error {
	err := syscall.Fallocate(int(file.Fd()), 0, at, size)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINTR) {
		return writeZeros(file, at, size)
	}
	return err
}
