package backup

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// ImportSource provides the imports that only this device has.
type ImportSource interface {
	// EachUnsharedImport calls write for each one of a chat. content is nil if it cannot be opened.
	EachUnsharedImport(ctx context.Context, chat demes.ChatID, write func(size int64, content io.Reader) error) error
}

// ImportRestorer stores the imports of a backup.
type ImportRestorer interface {
	Add(chat demes.ChatID, bundle io.Reader) error
	// Value returns the profile value that makes the stored imports take effect.
	Value() (name storekey.Profile, data []byte)
	// Discard deletes the stored imports.
	Discard()
}

// writeImports writes the unshared imports of a chat to the archive. One that cannot be read is counted as a missing
// file.
func (w *writer) writeImports(ctx context.Context, id demes.ChatID) error {
	if w.Imports == nil {
		return nil
	}
	return w.Imports.EachUnsharedImport(ctx, id, func(size int64, content io.Reader) error {
		if content == nil {
			w.result.MissingFiles++
			return nil
		}
		w.parts++
		if err := w.archive.WriteHeader(&tar.Header{Name: fmt.Sprintf("%s%s/%d.zip", importPrefix, id, w.parts), Size: size, Mode: 0o600}); err != nil {
			return err
		}
		from := &zeroPadded{from: content}
		_, err := io.CopyN(w.archive, from, size)
		if from.err != nil {
			w.result.MissingFiles++
		} else {
			w.result.Files++
		}
		return errors.Join(err, ctx.Err())
	})
}

// zeroPadded reads zeros after its source has failed, because an archive entry must have the size in its header.
type zeroPadded struct {
	from io.Reader
	err  error
}

func (z *zeroPadded) Read(p []byte) (n int, _ error) {
	if z.err != nil {
		clear(p)
		return len(p), nil
	}
	n, err := z.from.Read(p)
	if n == 0 {
		z.err = err
	}
	return n, nil
}

// restoreImport stores the import in the current archive entry.
func (r *restorer) restoreImport(header *tar.Header) error {
	name, _, _ := strings.Cut(strings.TrimPrefix(header.Name, importPrefix), "/")
	id, err := demes.ParseChatID(name)
	if err != nil {
		return wrapReadError(err)
	}
	return r.Imports.Add(id, explainedReader{r.archive})
}

// explainedReader words the errors of reading a backup for the user, which tells them from errors of the profile's
// disk.
type explainedReader struct{ io.Reader }

func (e explainedReader) Read(p []byte) (int, error) {
	n, err := e.Reader.Read(p)
	if err != nil && err != io.EOF {
		return n, wrapReadError(fmt.Errorf("read an import: %v", err)) // not wrapped, or a truncation would pass for the end
	}
	return n, err
}
