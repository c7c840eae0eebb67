package backup

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueRestoring names the profile value that lists the chats a restore has started to write. It is deleted in the
// same step that installs the account. Until then, DropUnfinished rolls these chats back.
var valueRestoring = storekey.NewProfile("restoring", storekey.OfDevice, storekey.KeptOnRestore)

// Reader reads a backup that was opened with the correct passphrase.
type Reader struct {
	// Imports, if not nil, gets the imports during Restore.
	Imports ImportRestorer
	// Lock is that of the profile that Restore writes. nil: it cannot have a passphrase.
	Lock Lock

	passphrase string
	protection Protection
	plain      io.Reader
	archive    *tar.Reader
	draft      profile.Draft
	account    *profile.Exported // nil in a keeper's backup
	serverKey  []byte            // nil in a person's
}

// Open decrypts a backup with the passphrase and reads its first entry, the account.
func Open(file io.Reader, passphrase string) (*Reader, error) {
	plain, err := decrypt(file, passphrase)
	if errors.Is(err, errForeign) {
		return nil, demes.Problem(demes.CodeBadInput, "This file is not a backup of DeMes", "Choose another file.")
	} else if err != nil {
		return nil, wrapReadError(err)
	}
	r := &Reader{passphrase: passphrase, plain: plain, archive: tar.NewReader(plain), draft: profile.Draft{valueRestoring: nil}}
	if err := r.readAccount(); err != nil {
		return nil, wrapReadError(err)
	}
	return r, nil
}

// readAccount reads the account and its settings from the backup's first entry into r.draft. Nothing is persisted
// yet.
func (r *Reader) readAccount() error {
	header, err := r.archive.Next()
	if err != nil {
		return err
	}
	var first account
	err = r.readJSON(header, &first)
	if first.Version > serverVersion {
		return demes.Problem(demes.CodeBadInput, "The file was saved by a newer version of DeMes", "Update DeMes, then try again.")
	}
	if err != nil {
		return err
	}
	r.protection = first.Protection
	if first.Version == serverVersion && len(first.ServerKey) > 0 {
		r.serverKey = first.ServerKey
		return nil
	}
	if r.account, err = profile.ReadExport(first.Account); err != nil {
		return err
	}
	if schedule := first.Protection.Schedule; schedule != nil && checkSchedule(*schedule) != nil {
		return errors.New("a schedule that is not valid")
	}
	for name, chosen := range first.Settings {
		if owner := name.Owner(); owner == storekey.Setting || owner == storekey.OfAccount {
			r.draft[name] = chosen
		}
	}
	return r.account.Import(r.draft)
}

// HasSettings reports whether the backup contains all of the user's settings. Backups from older releases lack the
// network settings.
func (r *Reader) HasSettings() bool { return r.IsOfServer() || r.account.HasSettings() }

// readJSON decodes the current archive entry, which header describes. It rejects entries larger than maxJSON.
func (r *Reader) readJSON(header *tar.Header, into any) error {
	if header.Size > maxJSON {
		return fmt.Errorf("an entry of %d bytes", header.Size)
	}
	raw, err := io.ReadAll(r.archive)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// Verify reads the rest of the backup and returns an error if it is corrupt or truncated.
func (r *Reader) Verify(ctx context.Context) error {
	for ctx.Err() == nil {
		if _, err := io.CopyN(io.Discard, r.plain, chunks.Size); err == io.EOF { // a wrapped EOF means truncation
			return nil
		} else if err != nil {
			return wrapReadError(err)
		}
	}
	return ctx.Err()
}

// restorer holds the state of a restore in progress.
type restorer struct {
	*Reader
	store journal.Store
	files *blob.Store // nil if the node has no file store
	chats []demes.ChatID
	added []demes.Hash
}

// Restore writes the backup into a profile; the account takes effect at the next start. The caller must ensure
// that the profile has no chats and gains none meanwhile. On error, the changes are rolled back.
func (r *Reader) Restore(ctx context.Context, store journal.Store, files *blob.Store) error {
	if r.IsOfServer() {
		return errOfServer
	}
	if err := errors.Join(profile.BeginRestore(store), DropUnfinished(store)); err != nil {
		return err
	}
	to := &restorer{Reader: r, store: store, files: files}
	err := to.restoreAll(ctx)
	if r.Imports != nil {
		name, list := r.Imports.Value()
		r.draft[name] = list
	}
	if err == nil {
		err = r.restoreProtection() // first, so that no crash leaves the account without it
	}
	if err == nil {
		err = profile.Replace(store, r.draft)
	}
	if err != nil { // if the rollback fails too, the next start repeats it
		_ = DropUnfinished(store)
		for _, id := range to.added {
			_ = files.Remove(id)
		}
		if r.Imports != nil {
			r.Imports.Discard()
		}
		if ctx.Err() == nil { // after cancellation nobody may see the error, so leave the marker set
			_ = profile.EndRestore(store)
		}
	}
	return err
}

// DropUnfinished deletes the chats written by a restore that did not complete.
func DropUnfinished(store journal.Store) error {
	ids, err := store.Value(valueRestoring)
	if err != nil || len(ids) == 0 {
		return err
	}
	for id := range slices.Chunk(ids, len(demes.ChatID{})) {
		if err := store.Commit([]*journal.Batch{{Chat: demes.ChatID(id), DeleteAll: true}}); err != nil {
			return err
		}
	}
	return errors.Join(store.SetValue(valueRestoring, nil), store.Erase())
}

// restoreAll stores all chat data and attachments from the backup, then verifies that the backup is not truncated.
func (r *restorer) restoreAll(ctx context.Context) error {
	for ctx.Err() == nil {
		header, err := r.archive.Next()
		switch {
		case err != nil:
			return wrapReadError(err)
		case header.Name == endName:
			return r.Verify(ctx)
		case strings.HasPrefix(header.Name, chatPrefix):
			err = r.restorePart(header)
		case strings.HasPrefix(header.Name, filePrefix) && r.files != nil:
			err = r.restoreFile(header)
		case strings.HasPrefix(header.Name, importPrefix) && r.Imports != nil:
			err = r.restoreImport(header)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// restorePart decodes the current archive entry, a portion of one chat's data, and writes it to the store.
func (r *restorer) restorePart(header *tar.Header) error {
	name, _, _ := strings.Cut(strings.TrimPrefix(header.Name, chatPrefix), "/")
	id, err := demes.ParseChatID(name)
	var p part
	if err = errors.Join(err, r.readJSON(header, &p)); err != nil {
		return wrapReadError(err)
	}
	batch, err := p.toBatch(id)
	if err != nil {
		return wrapReadError(err)
	}
	if err := r.registerChat(id); err != nil {
		return err
	}
	if err := r.store.Commit([]*journal.Batch{batch}); err != nil {
		return err
	}
	for name, data := range p.Profile {
		if err == nil && name.IsInBackupOf(id) {
			err = r.store.SetValue(name, data)
		}
	}
	return err
}

// registerChat persists the chat's ID in the list of chats to delete if the restore fails. It must be called
// before any of the chat's data is stored.
func (r *restorer) registerChat(id demes.ChatID) error {
	if slices.Contains(r.chats, id) {
		return nil
	}
	if len(r.chats) >= profile.MaxChats {
		return wrapReadError(errors.New("too many chats"))
	}
	if saved, err := r.store.Load(id); err == nil && len(saved.Values) > 0 { // this device deleted the chat, and must retain the record of what it wrote
		return profile.InUseError()
	}
	r.chats = append(r.chats, id)
	var ids bytes.Buffer
	for _, id := range r.chats {
		ids.Write(id[:])
	}
	return r.store.SetValue(valueRestoring, ids.Bytes())
}

// restoreFile copies the attachment in the current archive entry into the file store.
func (r *restorer) restoreFile(header *tar.Header) error {
	id, size, list, err := r.readFileList(header)
	if err != nil {
		return wrapReadError(err)
	}
	if !r.files.HasPart(id) {
		r.added = append(r.added, id)
	}
	f, err := r.files.Begin(id, list, size)
	if err != nil {
		return err
	}
	defer f.Close()
	buffer := make([]byte, chunks.SealedLen(0, size))
	for i := range list.Len() {
		sealed := buffer[:chunks.SealedLen(i, size)]
		if _, err := io.ReadFull(r.archive, sealed); err != nil {
			return wrapReadError(err)
		}
		if err := f.Write(i, sealed); err != nil && !errors.Is(err, chunks.ErrAltered) { // an altered chunk was damaged before the backup; members may still have it
			return err
		}
	}
	return nil
}

// readFileList parses a file's ID and size from the archive entry's name, then reads and verifies its list of
// chunk hashes.
func (r *restorer) readFileList(header *tar.Header) (id demes.Hash, size int64, list chunks.List, err error) {
	name, digits, _ := strings.Cut(strings.TrimPrefix(header.Name, filePrefix), ".")
	if id, err = demes.ParseHash(name); err != nil {
		return id, 0, nil, err
	}
	if size, err = strconv.ParseInt(digits, 10, 64); err != nil || size < 0 || size > chunks.MaxFile {
		return id, 0, nil, fmt.Errorf("a file of %q bytes", digits)
	}
	list = make(chunks.List, chunks.Count(size)*len(id))
	if _, err := io.ReadFull(r.archive, list); err != nil {
		return id, 0, nil, err
	}
	return id, size, list, list.Check(id, size)
}
