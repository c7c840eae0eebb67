package imports

import (
	"context"
	"encoding/json"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/storekey"
)

// A backup has the imports that were not shared, as plain bundles. A shared one is the file of a message, and is
// backed up or left out with that.

// EachUnsharedImport calls write with the bundle of each import of a chat that only this device has. content is nil if
// the file cannot be opened.
func (im *Imports) EachUnsharedImport(ctx context.Context, chat demes.ChatID, write func(size int64, content io.Reader) error) error {
	if im.local == nil {
		return nil
	}
	own, err := im.local.filesOf(chat)
	if err != nil {
		return write(0, nil)
	}
	for _, f := range own {
		if f.Message != "" {
			continue
		}
		if err := im.local.export(ctx, f, write); err != nil {
			return err
		}
	}
	return nil
}

// export calls write with the decrypted content of f, or with nil if it cannot be opened.
func (s *localStore) export(ctx context.Context, f file, write func(size int64, content io.Reader) error) error {
	content, err := s.open(ctx, f)
	if err != nil {
		return write(0, nil)
	}
	defer func() { _ = content.Close() }()
	return write(f.Size, io.NewSectionReader(content, 0, f.Size))
}

// Restorer stores the imports of a backup. They take effect at the next start, if the caller has persisted the result
// of Value. Otherwise that start deletes their files.
type Restorer struct {
	local *localStore // nil: the node has no folder for files
	files []file
}

// NewRestorer returns a Restorer for a profile that has no imports. files may be nil.
func NewRestorer(files *blob.Store) (*Restorer, error) {
	if files == nil {
		return &Restorer{}, nil
	}
	blobs, err := files.Sub(folder)
	return &Restorer{local: &localStore{blobs: blobs}}, err
}

// Close closes the folder of the imports.
func (r *Restorer) Close() error {
	if r.local == nil {
		return nil
	}
	return r.local.blobs.Close()
}

// Add stores the bundle of an import.
func (r *Restorer) Add(chat demes.ChatID, bundle io.Reader) error {
	if r.local == nil {
		return nil
	}
	f, err := r.local.add(bundle, parse.MaxSize)
	if err != nil {
		return err
	}
	f.Chat = chat
	r.files = append(r.files, f)
	return nil
}

// Value returns the profile value that lists the restored imports.
func (r *Restorer) Value() (name storekey.Profile, data []byte) {
	if len(r.files) > 0 {
		data, _ = json.Marshal(r.files) // never fails
	}
	return listValue, data
}

// Discard deletes the files of a restore that has failed.
func (r *Restorer) Discard() {
	for _, f := range r.files {
		r.local.removeUnregistered(f)
	}
}
