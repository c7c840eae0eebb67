package imports

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/storekey"
)

// listValue names the profile value that lists the local imports with their keys.
var listValue = storekey.NewProfile("imports", storekey.OfChat, storekey.KeptOnRestore)

// folder is the subfolder for imports in the profile's file store.
const folder = "imports"

// file describes an encrypted file in the imports folder.
type file struct {
	Chat demes.ChatID
	ID   demes.Hash
	Key  chunks.Key
	Size int64
	// Message is the id of the message that shared the import; empty: none is known. The local copy is deleted when
	// that message is deleted or expires.
	Message string `json:",omitempty"`
	// Refusals counts the messages that shared the import and failed. Each attempt needs its own idempotency key.
	Refusals int `json:",omitempty"`
}

// localStore holds the local imports: encrypted files, and a persisted list of them. A file that is not in the
// list is deleted by the call that added it, or at the next start.
type localStore struct {
	values Values
	blobs  *blob.Sub
	free   func() (int64, error) // bytes on its disk

	mu    sync.Mutex
	files []file
	err   error // why the list cannot be read
}

// openLocalStore opens the store of the chat histories imported on this device. It loads the persisted list of
// histories, and deletes files that are not in the list. An unreadable list does not make it fail; the store's
// methods return that error later.
func openLocalStore(values Values, files *blob.Store) (*localStore, error) {
	blobs, err := files.Sub(folder)
	if err != nil {
		return nil, err
	}
	s := &localStore{values: values, blobs: blobs, free: files.Free}
	raw, err := values.Value(listValue)
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &s.files)
	}
	if err != nil { // the chats work without it
		s.err = fmt.Errorf("read the list of imports: %w", err)
		return s, nil
	}
	for _, id := range blobs.All() {
		s.removeUnregistered(file{ID: id})
	}
	return s, nil
}

// add copies up to maxSize bytes into a new temporary file, encrypted with a fresh key. The caller must defer
// s.removeUnregistered(f), which deletes the file unless s.register has made it permanent.
func (s *localStore) add(from io.Reader, maxSize int64) (f file, err error) {
	_, _ = rand.Read(f.Key[:]) // never fails
	f.ID, f.Size, err = s.blobs.Add(from, f.Key, maxSize)
	return f, err
}

// hasRoomFor reports whether so many bytes fit on the disk. If that is unknown, a write will fail instead.
func (s *localStore) hasRoomFor(size int64) bool {
	free, err := s.free()
	return err != nil || size <= free
}

// spool returns a parse.Spool that writes encrypted temporary files.
func (s *localStore) spool(ctx context.Context) parse.Spool {
	return func(from io.Reader) (io.ReaderAt, func(), error) {
		f, err := s.add(from, parse.MaxSize)
		if err != nil {
			return nil, nil, err
		}
		content, err := s.open(ctx, f)
		if err != nil {
			s.removeUnregistered(f)
			return nil, nil, err
		}
		return content, func() {
			_ = content.Close() // it was only read
			s.removeUnregistered(f)
		}, nil
	}
}

// removeUnregistered deletes f from disk unless it is in the persisted list of imported chat histories.
func (s *localStore) removeUnregistered(f file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(s.files, func(kept file) bool { return kept.ID == f.ID }) {
		_ = s.blobs.Remove(f.ID) // its key is discarded anyway, and the next start retries
	}
}

// register adds f to the persisted list of the chat's imported histories, unless ctx is done.
func (s *localStore) register(ctx context.Context, chat demes.ChatID, f file) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	f.Chat = chat
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return s.save(append(slices.Clone(s.files), f))
}

// save replaces the persisted list of imported chat histories with the given list. s.mu must be held.
func (s *localStore) save(kept []file) error {
	raw, _ := json.Marshal(kept) // never fails
	if s.err != nil {
		return s.err
	} else if err := s.values.SetValue(listValue, raw); err != nil {
		return err
	}
	s.files = kept
	return nil
}

// setMessageID persists the id of the chat message that shared an imported history with the members. The argument
// id identifies the history's local file.
func (s *localStore) setMessageID(id demes.Hash, message string) error {
	return s.update(id, func(f *file) { f.Message = message })
}

// update applies change to the record of a file, if the list has it, and persists any difference.
func (s *localStore) update(id demes.Hash, change func(*file)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.files, func(f file) bool { return f.ID == id })
	if at < 0 {
		return nil
	}
	kept := slices.Clone(s.files)
	change(&kept[at])
	if kept[at] == s.files[at] {
		return nil
	}
	return s.save(kept)
}

// filesOf returns the files of the histories that were imported into a chat on this device.
func (s *localStore) filesOf(chat demes.ChatID) ([]file, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.files), func(f file) bool { return f.Chat != chat }), s.err
}

// remove deletes this device's imported histories that belong to the given chat and match the predicate.
func (s *localStore) remove(chat demes.ChatID, which func(file) bool) error {
	goes := func(f file) bool { return f.Chat == chat && which(f) }
	s.mu.Lock()
	before := s.files
	var err error
	if slices.ContainsFunc(before, goes) {
		gone := slices.DeleteFunc(slices.Clone(before), func(f file) bool { return !goes(f) })
		_ = s.addDropped(chat, idsOf(gone)) // a full disk must not prevent the deletion
		err = s.save(slices.DeleteFunc(slices.Clone(before), goes))
	}
	s.mu.Unlock()
	for _, f := range before {
		s.removeUnregistered(f)
	}
	return err
}

// open returns a decrypting reader for f. Reads fail once ctx is done.
func (s *localStore) open(ctx context.Context, f file) (content, error) {
	disk, err := s.blobs.Open(f.ID)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &demes.Error{Code: demes.CodeStorage, Title: "This import cannot be read", Detail: "The import is damaged. Delete it, and import the chat again.", Cause: err}
	}
	if err != nil {
		return nil, err
	}
	return &plain{Closer: disk, ctx: ctx, from: disk.Plain(f.Key)}, nil
}

// plain reads the decrypted content of a local import. It is safe for concurrent use.
type plain struct {
	io.Closer
	ctx  context.Context
	mu   sync.Mutex
	from io.ReaderAt
}

// ReadAt reads decrypted bytes at offset at, or fails if the context is done.
func (p *plain) ReadAt(into []byte, at int64) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	return p.from.ReadAt(into, at)
}
