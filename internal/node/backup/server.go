package backup

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/platform/datadir"
)

// A keeper has no keys of its chats, and its members know it by its device key. So its backup is a copy of its data folder,
// and restores the same device (spec/formats.md#backups).

const (
	folderPrefix = "folder/" // a path in the data folder
	// serverVersion is the archive format version of a keeper's backup, which earlier releases must refuse.
	serverVersion = 3
	// stagingFolder is the part of a data folder in which a keeper's backup or restore is assembled.
	stagingFolder = "backup.tmp"
)

// Server is the source of a keeper's backup.
type Server struct {
	Dir   string // its data folder
	Chats int
	// Copy writes a consistent copy of the data folder into an empty one, without the chats' files and the key of the
	// database. It returns that key.
	Copy func(dir string) (key []byte, err error)
}

// writeServer writes a keeper's data folder, its files and the end marker. The databases are copied first, so that a
// slow receiver does not hold up the server.
func (w *writer) writeServer(ctx context.Context) error {
	staging := filepath.Join(w.Server.Dir, stagingFolder)
	defer func() { _ = os.RemoveAll(staging) }()
	if err := errors.Join(os.RemoveAll(staging), os.Mkdir(staging, 0o700)); err != nil { // a crash may have left one
		return datadir.Problem("prepare a backup", err)
	}
	key, err := w.Server.Copy(staging)
	if err != nil {
		return datadir.Problem("copy the server's databases", err)
	}
	ids := w.completeFiles()
	if err := w.writeJSON(accountName, account{Version: serverVersion, ServerKey: key, Protection: w.Protection}); err != nil {
		return err
	}
	err = fs.WalkDir(os.DirFS(staging), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return errors.Join(w.writeFolderEntry(staging, name), ctx.Err())
	})
	if err = errors.Join(err, os.RemoveAll(staging)); err != nil {
		return err
	}
	for _, id := range ids {
		if err := w.writeFile(ctx, id); err != nil {
			return err
		}
	}
	w.result.Chats, w.result.OfServer = w.Server.Chats, true
	return w.writeJSON(endName, struct{}{})
}

// completeFiles returns the files that the keeper holds, and adds their sizes to the total of the progress.
func (w *writer) completeFiles() (ids []demes.Hash) {
	if w.Files == nil {
		return nil
	}
	for _, id := range w.Files.All() {
		if f, err := w.openFile(id); err == nil {
			ids = append(ids, id)
			w.progress.Total += uint64(f.Size)
			f.Close()
		}
	}
	return ids
}

func (w *writer) writeFolderEntry(dir, name string) error {
	file, err := os.Open(filepath.Join(dir, filepath.FromSlash(name)))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err == nil {
		err = w.archive.WriteHeader(&tar.Header{Name: folderPrefix + name, Size: info.Size(), Mode: 0o600})
	}
	if err == nil {
		_, err = io.Copy(w.archive, file)
	}
	return err
}

var errOfServer = demes.Problem(demes.CodeBadInput, "This is the backup of a server", "Restore it on the server with: demes account import FILE")

// IsOfServer reports whether the backup is a keeper's, which only RestoreServer restores.
func (r *Reader) IsOfServer() bool { return r.serverKey != nil }

// RestoreServer makes an empty or missing folder the data folder of the keeper. storeKey stores the key of its database
// in a folder. After an error the folder is empty.
func (r *Reader) RestoreServer(ctx context.Context, dir string, storeKey func(dir string, key []byte) error) error {
	if err := datadir.Make(dir); err != nil {
		return datadir.Unusable(dir, err)
	}
	present, err := os.ReadDir(dir)
	if err != nil {
		return datadir.Unusable(dir, err)
	}
	isInUse := func(e fs.DirEntry) bool { return e.Name() != stagingFolder && e.Name() != "lost+found" }
	if slices.ContainsFunc(present, isInUse) {
		return demes.Problem(demes.CodeProfileExists, "A server's backup needs an empty data folder", "Move the old folder away, or choose another with --data FOLDER.")
	}
	staging := filepath.Join(dir, stagingFolder)
	defer func() { _ = os.RemoveAll(staging) }()
	if err := errors.Join(os.RemoveAll(staging), os.Mkdir(staging, 0o700)); err != nil {
		return datadir.Unusable(dir, err)
	}
	if err := r.unpackServer(ctx, staging); err != nil {
		return err
	}
	if err := storeKey(staging, r.serverKey); err != nil {
		return err
	}
	return moveEntries(staging, dir)
}

// unpackServer writes the rest of a keeper's backup into a folder, and verifies that it is not truncated.
func (r *Reader) unpackServer(ctx context.Context, dir string) error {
	files, err := blob.Open(filepath.Join(dir, blob.Folder))
	if err != nil {
		return err
	}
	defer func() { _ = files.Close() }() // each file is synced when it is complete
	to := &restorer{Reader: r, files: files}
	for ctx.Err() == nil {
		header, err := r.archive.Next()
		switch {
		case err != nil:
			return wrapReadError(err)
		case header.Name == endName:
			return r.Verify(ctx)
		case strings.HasPrefix(header.Name, folderPrefix):
			err = r.restoreFolderEntry(dir, strings.TrimPrefix(header.Name, folderPrefix))
		case strings.HasPrefix(header.Name, filePrefix):
			err = to.restoreFile(header)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (r *Reader) restoreFolderEntry(dir, name string) error {
	local, err := filepath.Localize(name)
	if err != nil {
		return wrapReadError(fmt.Errorf("an entry outside the folder: %w", err))
	}
	path := filepath.Join(dir, local)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return datadir.Problem("restore a server", err)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return datadir.Problem("restore a server", err)
	}
	_, err = io.Copy(file, r.archive)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return datadir.Problem("restore a server", err)
	}
	return nil
}

// moveEntries moves all that a folder has into another, or nothing.
func moveEntries(from, to string) error {
	entries, err := os.ReadDir(from)
	for i := 0; err == nil && i < len(entries); i++ {
		err = os.Rename(filepath.Join(from, entries[i].Name()), filepath.Join(to, entries[i].Name()))
	}
	if err == nil {
		return nil
	}
	for _, entry := range entries {
		_ = os.RemoveAll(filepath.Join(to, entry.Name()))
	}
	return datadir.Problem("restore a server", err)
}
