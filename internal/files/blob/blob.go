// Package blob stores the files of chats on the disk: encrypted, as members send them to
// each other, and without the keys. The keys are in the messages, in the encrypted database.
// Deleting a message deletes its key, and with it the file.
//
// A file has its encrypted chunks in order, followed by the list of their hashes. Its name is its id. While chunks
// are missing, the name ends in ".part". Nothing else is stored about it: which chunks of a partial file are
// present is found by verifying them, so neither a crash nor a bad disk can lead to a wrong file.
package blob

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// Folder is what the folder of files is called in a data folder.
const Folder = "files"

// LowSpace is the free disk space below which the user has to act: a busy chat writes some megabytes a day.
const LowSpace = 200 << 20

const (
	partSuffix = ".part" // chunks are missing
	newSuffix  = ".new"  // a file that its sender adds just now
)

// Store is the folder of a profile's files. It is safe for concurrent use.
type Store struct {
	dir  string
	root folder

	mu   sync.Mutex
	all  map[demes.Hash]bool // the files on disk; true: complete
	open map[demes.Hash]*File
}

// Open opens the folder, and creates it if there is none.
func Open(dir string) (*Store, error) { return OpenWithFault(dir, func() error { return nil }) }

// OpenWithFault is like Open, but each change of the disk first calls fault.
func OpenWithFault(dir string, fault Fault) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, problem("create the folder of files", err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, problem("open the folder of files", err)
	}
	s := &Store{dir: dir, root: folder{root, fault}, all: map[demes.Hash]bool{}, open: map[demes.Hash]*File{}}
	if err := s.scan(); err != nil {
		return nil, errors.Join(problem("list files", err), root.Close())
	}
	for _, id := range s.All() {
		if !s.Has(id) {
			_ = s.recoverPart(id) // Begin tries again, and reports the error
		}
	}
	return s, nil
}

// recoverPart completes a part whose fetch was interrupted after its last chunk. It checks the
// chunks from the end and stops at the first missing one, so an unfinished part costs little.
func (s *Store) recoverPart(id demes.Hash) error {
	disk, err := s.root.OpenFile(nameOf(id, false), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = disk.Close() }()
	f := &File{ID: id, store: s, disk: disk}
	if err := f.readList(); err != nil {
		return err
	}
	buffer := make([]byte, chunks.SealedLen(0, f.Size))
	for i := f.List.Len() - 1; i >= 0; i-- {
		if _, err := f.read(i, buffer); err != nil {
			return err
		}
	}
	return f.complete()
}

// scan indexes the files in the folder, and deletes those whose creation was interrupted.
func (s *Store) scan() error {
	entries, err := os.ReadDir(s.dir)
	for _, entry := range entries {
		name, part := strings.CutSuffix(entry.Name(), partSuffix)
		if id, err := hex.DecodeString(name); err == nil && len(id) == len(demes.Hash{}) {
			s.all[demes.Hash(id)] = !part
		} else if strings.HasSuffix(name, newSuffix) {
			_ = s.root.Remove(name) // adding it was interrupted; nobody has its key
		}
	}
	return err
}

// Close releases the folder. Open files can still be used.
func (s *Store) Close() error { return s.root.Close() }

// nameOf returns the name of a file on disk.
func nameOf(id demes.Hash, complete bool) string {
	if complete {
		return id.String()
	}
	return id.String() + partSuffix
}

// Has reports whether a file is stored completely.
func (s *Store) Has(id demes.Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[id]
}

// HasPart reports whether a file is stored, partially or completely.
func (s *Store) HasPart(id demes.Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, here := s.all[id]
	return here
}

// All returns the ids of all files, complete or not.
func (s *Store) All() []demes.Hash {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]demes.Hash, 0, len(s.all))
	for id := range s.all {
		out = append(out, id)
	}
	return out
}

// Free returns how many bytes are free on the disk.
func (s *Store) Free() (int64, error) { return FreeSpace(s.dir) }

// Remove deletes a file. It is no error if there is none.
func (s *Store) Remove(id demes.Hash) error {
	s.mu.Lock()
	complete, here := s.all[id]
	delete(s.all, id)
	delete(s.open, id) // who still uses it has its own handle
	s.mu.Unlock()
	if !here {
		return nil
	}
	if err := s.root.Remove(nameOf(id, complete)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return problem("delete a file", err)
	}
	return nil
}

// Open opens a complete or partial file. The error is fs.ErrNotExist if it is not stored. The caller closes it.
// Verifying the chunks of a large partial file takes a second.
func (s *Store) Open(id demes.Hash) (*File, error) {
	s.mu.Lock()
	f, complete := s.open[id], s.all[id]
	if _, here := s.all[id]; !here {
		s.mu.Unlock()
		return nil, fmt.Errorf("file %s: %w", id, fs.ErrNotExist)
	}
	if f == nil {
		f = &File{ID: id, store: s}
		s.open[id] = f
	}
	f.users++
	s.mu.Unlock()
	f.once.Do(func() { f.err = f.load(complete) }) // the others wait for the first one
	if f.err != nil {
		return nil, errors.Join(f.err, f.Close())
	}
	return f, nil
}

// Begin opens a file for fetching, and creates it if it is not stored. The list must have been verified. If no
// chunk is missing, the file is complete when Begin returns.
func (s *Store) Begin(id demes.Hash, list chunks.List, size int64) (*File, error) {
	f, err := s.Open(id)
	if err == nil {
		if err := f.complete(); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return f, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := s.create(id, list, size); err != nil {
		return nil, problem("begin a file", err)
	}
	return s.Open(id)
}

// create writes a file without any chunks.
func (s *Store) create(id demes.Hash, list chunks.List, size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := nameOf(id, false)
	disk, err := s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = disk.WriteAt(list, sealedTotal(size))
	if err = errors.Join(err, disk.Close()); err != nil {
		return errors.Join(err, s.root.Remove(name))
	}
	s.all[id] = false
	if s.open[id] == nil {
		s.open[id] = &File{ID: id, store: s, fresh: true}
	}
	return nil
}

// setComplete marks a file as complete or partial, and renames it accordingly. s.mu must be held.
func (s *Store) setComplete(id demes.Hash, complete bool) error {
	was, here := s.all[id]
	if !here || was == complete {
		return nil // it was deleted, or somebody else was faster
	}
	if err := s.root.Rename(nameOf(id, was), nameOf(id, complete)); err != nil {
		return err
	}
	s.all[id] = complete
	return nil
}

// problem wraps a disk error with advice for the user.
func problem(doing string, err error) error {
	cause := fmt.Errorf("%s: %w", doing, err)
	if isFull(err) {
		return &demes.Error{Code: demes.CodeStorageFull, Title: "The disk is full", Detail: "Free some space and try again. Your messages are safe.", Cause: cause}
	}
	return &demes.Error{Code: demes.CodeStorage, Title: "A file cannot be read or written", Cause: cause,
		Detail: "Check that the data folder belongs to you and that the disk works."}
}
