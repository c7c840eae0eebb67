package sqlite3

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"sync"
	"unsafe"
)

// The browser opens and deletes files asynchronously, and the VFS must not block. So a database's files are open for as
// long as it has a connection. To SQLite, an empty one does not exist.

// File is a layer of the VFS.
type File interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
	Sync(SyncFlag) error
	Size() (int64, error)
}

// Role is the suffix that SQLite gives the path of one of a database's files.
type Role string

// The roles of a file.
const (
	Main    Role = ""
	WAL     Role = "-wal"
	Journal Role = "-journal" // only written while an empty database changes to WAL mode
)

// crashMark is a folder that exists while the write-ahead log does, like SQLite's usual index of that.
const crashMark = "-shm"

// Wrapper stacks layers on a file.
type Wrapper func(base File, role Role) File

// database is what the connections to one path share.
type database struct {
	path        string
	wrap        Wrapper
	connections int
	files       map[Role]*os.File
	deleted     map[Role]bool // by SQLite, and not opened again
	walIndex    []pointer     // its regions
}

var (
	// databasesMu guards changes of databases. The VFS reads it without, since nothing else runs meanwhile.
	databasesMu sync.Mutex
	databases   = map[string]*database{}
)

// acquire opens the files of a database for one more connection.
func acquire(path string) (*database, error) {
	databasesMu.Lock()
	defer databasesMu.Unlock()
	db := databases[path]
	if db == nil {
		db = &database{path: path, files: map[Role]*os.File{}, deleted: map[Role]bool{}}
		if err := db.openFiles(); err != nil {
			return nil, errors.Join(err, db.closeFiles())
		}
		databases[path] = db
	}
	db.connections++
	return db, nil
}

func (db *database) openFiles() error {
	if err := db.openFile(Main, 0); err != nil {
		return err
	}
	if err := db.openFile(WAL, os.O_CREATE); err != nil {
		return err
	}
	journalFlag := 0
	if !db.exists(Main) {
		journalFlag = os.O_CREATE
	}
	if err := db.openFile(Journal, journalFlag); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.MkdirAll(db.path+crashMark, 0o700)
}

func (db *database) openFile(role Role, flag int) error {
	file, err := os.OpenFile(db.path+string(role), os.O_RDWR|flag, 0o600)
	if err == nil {
		db.files[role] = file
	}
	return err
}

func (db *database) closeFiles() (err error) {
	for _, file := range db.files {
		err = errors.Join(err, file.Close())
	}
	return err
}

// release closes the files after the last connection, and removes those that SQLite has deleted.
func (db *database) release() error {
	databasesMu.Lock()
	defer databasesMu.Unlock()
	db.connections--
	if db.connections > 0 {
		return nil
	}
	delete(databases, db.path)
	for _, region := range db.walIndex {
		cFree(region)
	}
	err := db.closeFiles()
	if db.deleted[WAL] {
		err = errors.Join(err, os.RemoveAll(db.path+crashMark))
	}
	for role := range db.deleted {
		err = errors.Join(err, os.Remove(db.path+string(role)))
	}
	return err
}

// descriptor returns the file with a role, if it is open.
func (db *database) descriptor(role Role) (_ descriptor, isOpen bool) {
	file := db.files[role]
	if file == nil {
		return 0, false
	}
	return descriptor(file.Fd()), true
}

// exists reports whether a file has content. One that cannot be examined counts, so that reading it fails.
func (db *database) exists(role Role) bool {
	file, isOpen := db.descriptor(role)
	if !isOpen {
		return false
	}
	size, err := file.Size()
	return size > 0 || err != nil
}

// walFrames returns the number of frames in the write-ahead log: mxFrame in the header of its index
// (https://sqlite.org/walformat.html).
func (db *database) walFrames() int {
	const mxFrame = 16
	if len(db.walIndex) == 0 {
		return 0
	}
	return int(readInt32(db.walIndex[0] + mxFrame))
}

// descriptor is an open file of the worker's file system. Unlike those of package os, its methods never block.
type descriptor int32

// errorIn returns the error in a result of the host, which is a negated Code.
func errorIn(result int32) error {
	if result < 0 {
		return Code(-result)
	}
	return nil
}

func (d descriptor) ReadAt(p []byte, offset int64) (int, error) {
	n := pread(int32(d), unsafe.Pointer(unsafe.SliceData(p)), int32(len(p)), float64(offset))
	if n >= 0 && int(n) < len(p) {
		return int(n), io.EOF
	}
	return int(max(n, 0)), errorIn(n)
}

func (d descriptor) WriteAt(p []byte, offset int64) (int, error) {
	n := pwrite(int32(d), unsafe.Pointer(unsafe.SliceData(p)), int32(len(p)), float64(offset))
	return int(max(n, 0)), errorIn(n)
}

func (d descriptor) Truncate(size int64) error { return errorIn(ftruncate(int32(d), float64(size))) }
func (d descriptor) Sync(SyncFlag) error       { return errorIn(fsync(int32(d))) }

func (d descriptor) Size() (int64, error) {
	size := fsize(int32(d))
	return int64(max(size, 0)), errorIn(int32(min(size, 0)))
}
