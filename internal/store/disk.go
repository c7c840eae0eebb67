package store

import (
	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/util/vfsutil"
	"github.com/ncruces/go-sqlite3/vfs"
	"github.com/ncruces/go-sqlite3/vfs/adiantum"

	"github.com/demes-chat/demes/internal/platform/datadir"
)

// encryptedVFS names the default VFS stack. From the bottom up: SQLite's operating system layer, disk, the
// encryption, gather and scrub.
const encryptedVFS = "demes"

func init() { RegisterVFS(encryptedVFS, vfs.Find("")) }

// RegisterVFS registers the store's encrypting SQLite VFS under name, layered on top of base. Crash tests select
// it through WithVFS.
func RegisterVFS(name string, base vfs.VFS) { vfs.Register(name, encrypted(base)) }

// encrypted stacks the store's VFS layers, including the encryption, on top of base.
func encrypted(base vfs.VFS) vfs.VFS { return scrub{gather{adiantum.Wrap(disk{base}, nil)}} }

// disk is the VFS layer below the encryption. It distinguishes a full disk from a broken one: the base layer
// reports both as I/O errors, and the system error is lost once SQLite has rolled back. It also hides a partially
// written last block.
type disk struct{ vfs.VFS }

// OpenFilename opens a file that reports a full disk as sqlite3.FULL. It implements vfs.VFSFilename.
func (d disk) OpenFilename(name *vfs.Filename, flags vfs.OpenFlag) (vfs.File, vfs.OpenFlag, error) {
	file, flags, err := vfsutil.WrapOpenFilename(d.VFS, name, flags)
	if err != nil {
		return nil, flags, mapDiskFull(err)
	}
	return diskFile{file}, flags, nil
}

// diskFile is a file of the disk layer. It forwards the optional VFS interfaces that SQLite uses in this package.
type diskFile struct{ vfs.File }

var (
	_ vfs.FileSharedMemory = diskFile{}
	_ vfs.FileSizeHint     = diskFile{}
	_ vfs.FileHasMoved     = diskFile{}
	_ vfs.FileLockState    = diskFile{}
	_ vfs.FileUnwrap       = diskFile{}
)

func (f diskFile) WriteAt(p []byte, offset int64) (int, error) {
	n, err := f.File.WriteAt(p, offset)
	return n, mapDiskFull(err)
}

func (f diskFile) Sync(flags vfs.SyncFlag) error { return mapDiskFull(f.File.Sync(flags)) }
func (f diskFile) Truncate(size int64) error     { return mapDiskFull(f.File.Truncate(size)) }
func (f diskFile) SizeHint(size int64) error     { return mapDiskFull(vfsutil.WrapSizeHint(f.File, size)) }
func (f diskFile) HasMoved() (bool, error)       { return vfsutil.WrapHasMoved(f.File) }
func (f diskFile) LockState() vfs.LockLevel      { return vfsutil.WrapLockState(f.File) }
func (f diskFile) Unwrap() vfs.File              { return f.File }

// blockSize is the encryption's unit: SQLite's page.
const blockSize = 4096

// Size returns the file size rounded down to whole blocks. A partial last block, left by a full disk or a power
// failure, cannot be decrypted and holds no synced data, and SQLite would mistake the failing read for a broken
// disk.
func (f diskFile) Size() (int64, error) {
	size, err := f.File.Size()
	return size &^ (blockSize - 1), err
}

// mapDiskFull converts an out-of-space error to sqlite3.FULL, and returns other errors unchanged.
func mapDiskFull(err error) error {
	if err != nil && datadir.IsFull(err) {
		return sqlite3.FULL
	}
	return err
}
