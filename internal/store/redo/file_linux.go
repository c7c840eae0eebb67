package redo

import (
	"os"

	"golang.org/x/sys/unix"
)

// diskFile is a file whose size never changes: its data is all that has to be synced.
type diskFile struct{ *os.File }

// newDiskFile has Linux cache the file in single pages. What was written or read ahead in one piece
// stays one piece in the cache, and then each record costs as much as all of it. If the advice is not
// taken, the log is only slower.
func newDiskFile(file *os.File) File {
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_RANDOM)
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	return diskFile{file}
}

// Sync implements File.
func (f diskFile) Sync() error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return err
		}
	}
}
