package blob

import (
	"io"
	"path/filepath"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// Sub is a separate store in a subfolder of a Store. The subfolder is created for its first file.
type Sub struct {
	dir   string
	fault Fault
	mu    sync.Mutex
	store *Store // nil: there is no folder yet
}

// Sub opens the store in a folder inside this one.
func (s *Store) Sub(name string) (sub *Sub, err error) {
	sub = &Sub{dir: filepath.Join(s.dir, name), fault: s.root.fault}
	if _, missing := s.root.Stat(name); missing == nil {
		_, err = sub.made()
	}
	return sub, err
}

func (s *Sub) made() (_ *Store, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.store == nil {
		s.store, err = OpenWithFault(s.dir, s.fault)
	}
	return s.store, err
}

func (s *Sub) existing() *Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.store
}

// Add encrypts a file of at most limit bytes and stores it, creating the subfolder if needed.
func (s *Sub) Add(plain io.Reader, key chunks.Key, limit int64) (id demes.Hash, size int64, err error) {
	store, err := s.made()
	if err != nil {
		return id, 0, err
	}
	return store.Add(plain, key, limit)
}

// Resume is Store.Resume, and creates the subfolder if needed.
func (s *Sub) Resume(plain io.Reader, draft Draft, limit int64, checkpoint func(Draft) error) (id demes.Hash, size int64, err error) {
	store, err := s.made()
	if err != nil {
		return id, 0, err
	}
	return store.Resume(plain, draft, limit, checkpoint)
}

// RemoveDraft deletes the file of an interrupted Resume. It is no error if there is none.
func (s *Sub) RemoveDraft() error {
	if store := s.existing(); store != nil {
		return store.RemoveDraft()
	}
	return nil
}

// Open opens a file of the subfolder. The error is fs.ErrNotExist if it is not stored.
func (s *Sub) Open(id demes.Hash) (*File, error) {
	store, err := s.made()
	if err != nil {
		return nil, err
	}
	return store.Open(id)
}

// All returns the ids of all files in the subfolder.
func (s *Sub) All() []demes.Hash {
	if store := s.existing(); store != nil {
		return store.All()
	}
	return nil
}

// Remove deletes a file of the subfolder. It is no error if there is none.
func (s *Sub) Remove(id demes.Hash) error {
	if store := s.existing(); store != nil {
		return store.Remove(id)
	}
	return nil
}

// Close releases the subfolder, if it exists.
func (s *Sub) Close() error {
	if store := s.existing(); store != nil {
		return store.Close()
	}
	return nil
}
