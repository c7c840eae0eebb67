package modeltest

import (
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/ncruces/go-sqlite3/util/vfsutil"
	"github.com/ncruces/go-sqlite3/vfs"

	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/store/redo"
)

var errKilled = errors.New("the process was killed")

// An area is a part of a profile's folder.
type area string

const (
	anywhere   area = "profile"
	inDatabase area = "database"
	inFiles    area = "files"
)

// disk is a profile's folder, in which a kill or a lack of space can be planned before any file operation. From the kill
// on every change fails, so the folder stays as kill -9 would leave it. The page cache survives a kill, so the
// database's syncs are counted and skipped. Package store tests power cuts.
type disk struct {
	dir string

	mu        sync.Mutex
	area      area          // whose operations are counted
	left      int           // operations until the fault; 0: none is planned
	fillsFor  time.Duration // how long the fault leaves the disk full; 0: it is a kill
	fullUntil time.Time
	killed    bool
	onKill    func()
}

// disks finds the disk of a database by its folder, because SQLite's registry of VFS is global.
var disks sync.Map

const vfsName = "modeltest"

func init() { store.RegisterVFS(vfsName, killableVFS{vfs.Find("")}) }

func newDisk(dir string, onKill func()) *disk {
	d := &disk{dir: dir, onKill: onKill}
	disks.Store(dir, d)
	return d
}

// planKill lets the nth operation in an area, counted from now, be the first that fails. 0 cancels the plan.
func (d *disk) planKill(where area, n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.area, d.left, d.fillsFor = where, n, 0
}

// planFull lets every operation fail with ENOSPC for a while, beginning with the nth from now.
func (d *disk) planFull(n int, span time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.area, d.left, d.fillsFor = anywhere, n, span
}

// mend cancels the planned fault, and makes room.
func (d *disk) mend() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.left, d.fullUntil = 0, time.Time{}
}

func (d *disk) isFull() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Now().Before(d.fullUntil)
}

func (d *disk) kill() {
	d.planKill(anywhere, 1)
	_ = d.operate(anywhere)
}

func (d *disk) isKilled() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.killed
}

// revive lets the next process change the folder.
func (d *disk) revive() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.killed = false
}

// operate counts one file operation, and returns an error if the process is dead or the disk is full.
func (d *disk) operate(where area) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	counts := d.area == anywhere || d.area == where
	if !d.killed && d.left > 0 && counts {
		d.left--
		if d.left == 0 {
			d.beginFault()
		}
	}
	switch {
	case d.killed:
		return errKilled
	case time.Now().Before(d.fullUntil):
		return syscall.ENOSPC
	}
	return nil
}

// beginFault kills the process or fills the disk, as planned. d.mu must be held.
func (d *disk) beginFault() {
	if d.fillsFor > 0 {
		d.fullUntil = time.Now().Add(d.fillsFor)
		return
	}
	d.killed = true
	d.onKill()
}

func (d *disk) openStore(log *slog.Logger) (*store.Store, error) {
	return store.Open(d.dir, store.WithVFS(vfsName), store.WithLog(log), store.WithRedoLog(func(path string) (redo.File, error) {
		file, err := redo.OpenFile(path)
		return killableLog{file, d}, err
	}))
}

func (d *disk) openFiles() (*blob.Store, error) {
	return blob.OpenWithFault(filepath.Join(d.dir, blob.Folder), func() error { return d.operate(inFiles) })
}

type killableLog struct {
	redo.File
	disk *disk
}

func (l killableLog) Sync() error { return l.disk.operate(inDatabase) }

func (l killableLog) WriteAt(p []byte, offset int64) (int, error) {
	if err := l.disk.operate(inDatabase); err != nil {
		return 0, err
	}
	return l.File.WriteAt(p, offset)
}

type killableVFS struct{ vfs.VFS }

func diskOf(path string) (*disk, bool) {
	d, known := disks.Load(filepath.Dir(path))
	if !known {
		return nil, false
	}
	return d.(*disk), true
}

func (v killableVFS) Delete(path string, syncDir bool) error {
	if d, known := diskOf(path); known {
		if err := d.operate(inDatabase); err != nil {
			return err
		}
	}
	return v.VFS.Delete(path, syncDir)
}

func (v killableVFS) OpenFilename(name *vfs.Filename, flags vfs.OpenFlag) (vfs.File, vfs.OpenFlag, error) {
	file, flags, err := vfsutil.WrapOpenFilename(v.VFS, name, flags)
	if err != nil || name.String() == "" { // a temporary file has no name
		return file, flags, err
	}
	d, known := diskOf(name.String())
	if !known {
		return nil, flags, errors.Join(errors.New("no disk has "+name.String()), file.Close())
	}
	return killableFile{file, d}, flags, nil
}

type killableFile struct {
	vfs.File
	disk *disk
}

func (f killableFile) SharedMemory() vfs.SharedMemory { return vfsutil.WrapSharedMemory(f.File) }
func (f killableFile) Sync(vfs.SyncFlag) error        { return f.disk.operate(inDatabase) }

func (f killableFile) WriteAt(p []byte, offset int64) (int, error) {
	if err := f.disk.operate(inDatabase); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, offset)
}

func (f killableFile) Truncate(size int64) error {
	if err := f.disk.operate(inDatabase); err != nil {
		return err
	}
	return f.File.Truncate(size)
}
