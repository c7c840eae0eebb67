// Package reserve sets disk space aside, so that a node can start and delete on a full disk.
package reserve

import (
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

const (
	reserveFile = "reserve"
	// reserveSize holds the database's write-ahead log at its usual length, the changes that wait in the redo
	// log, and those of a deletion.
	reserveSize = 16 << 20
	// reserveStep is how much of it is taken at a time.
	reserveStep = 64 << 10
)

// Reserve is space that is set aside in a file, because deleting has to write before it frees anything. It is
// given up only while it is lent, so that new messages do not use it up. A nil Reserve has nothing to give.
type Reserve struct {
	path string

	mu    sync.Mutex
	lent  int          // to so many changes
	given int64        // bytes that were given up, and are to be taken back
	store *store.Store // nil: none is open
}

// New returns the reserve of a profile folder.
func New(dir string) *Reserve { return &Reserve{path: filepath.Join(dir, reserveFile)} }

// SetStore sets the open store. Its write-ahead log occupies the released space after a change, so fill
// checkpoints it.
func (r *Reserve) SetStore(s *store.Store) {
	if r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.store = s
	}
}

// Lend runs change, during which try may release the reserved space, and refills the reserve afterwards.
func (r *Reserve) Lend(change func() error) (err error) {
	if r == nil {
		return change()
	}
	r.mu.Lock()
	r.lent++
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.lent--
		if r.lent == 0 && (err == nil || r.given > 0) { // a start that is refused leaves the folder alone
			r.fill()
		}
	}()
	return change()
}

// try runs a repeatable write. If the disk is full and the reserve can be released, it retries the write once.
func (r *Reserve) try(write func() error) error {
	err := write()
	diskFull := r != nil && err != nil && datadir.MetFull(err)
	if diskFull && r.release() {
		return write()
	}
	return err
}

// Spend lends the reserve to one write.
func (r *Reserve) Spend(write func() error) error {
	return r.Lend(func() error { return r.try(write) })
}

// release frees the reserved space if it is lent, and reports whether it is free.
func (r *Reserve) release() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if info, err := os.Stat(r.path); r.lent > 0 && err == nil && os.Truncate(r.path, 0) == nil {
		r.given += info.Size()
	}
	return r.given > 0
}

// fill reallocates the space that was released, and grows the reserve to its full size if as much stays free. If
// the disk has too little room, the reserve stays smaller until the next call. r.mu must be held.
func (r *Reserve) fill() {
	wanted := r.given
	r.given = 0
	if wanted > 0 && r.store != nil {
		_ = r.store.Checkpoint()
	}
	if free, err := blob.FreeSpace(filepath.Dir(r.path)); err == nil && free >= 2*reserveSize {
		wanted = reserveSize
	}
	file, err := os.OpenFile(r.path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	at, err := file.Seek(0, io.SeekEnd)
	for ; err == nil && at < wanted; at += reserveStep {
		err = allocate(file, at, reserveStep)
	}
}

// Store is a store whose writes can use the reserve.
type Store struct {
	*store.Store
	reserve *Reserve
}

// Back returns a store whose writes can use the reserve.
func (r *Reserve) Back(s *store.Store) Store { return Store{s, r} }

// ReservedBytes returns how much space is set aside now.
func (s Store) ReservedBytes() int64 {
	if s.reserve == nil {
		return 0
	}
	file, err := os.Stat(s.reserve.path)
	if err != nil {
		return 0
	}
	return file.Size()
}

// Commit retries on a full disk.
func (s Store) Commit(batches []*journal.Batch) error {
	return s.reserve.try(func() error { return s.Store.Commit(batches) })
}

// SetValue retries on a full disk.
func (s Store) SetValue(name storekey.Profile, data []byte) error {
	return s.reserve.try(func() error { return s.Store.SetValue(name, data) })
}

// Erase retries on a full disk.
func (s Store) Erase() error { return s.reserve.try(s.Store.Erase) }
