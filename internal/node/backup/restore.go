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
	"github.com/demes-chat/demes/internal/node/profile"
)

// valueRestoring lists the chats that a restore has begun to write. It is deleted in the step that puts the
// account into the profile. Until then, DropUnfinished takes them away again.
const valueRestoring = "restoring"

// Reader is a backup whose passphrase was right.
type Reader struct {
	plain   io.Reader
	archive *tar.Reader
	draft   profile.Draft
	account *profile.Exported
}

// Open reads the beginning of a backup.
func Open(file io.Reader, passphrase string) (*Reader, error) {
	plain, err := decrypt(file, passphrase)
	if errors.Is(err, errForeign) {
		return nil, demes.Problem(demes.CodeBadInput, "This file is not a backup of DeMes", "Choose another file.")
	} else if err != nil {
		return nil, damaged(err)
	}
	r := &Reader{plain: plain, archive: tar.NewReader(plain), draft: profile.Draft{valueRestoring: nil}}
	if err := r.readAccount(); err != nil {
		return nil, damaged(err)
	}
	return r, nil
}

func (r *Reader) readAccount() error {
	header, err := r.archive.Next()
	if err != nil {
		return err
	}
	var first account
	err = r.json(header, &first)
	if first.Version > version {
		return demes.Problem(demes.CodeBadInput, "The file was saved by a newer version of DeMes", "Update DeMes, then try again.")
	}
	if err != nil {
		return err
	}
	if r.account, err = profile.ReadExport(first.Account); err != nil {
		return err
	}
	for _, name := range settings {
		if chosen, has := first.Settings[name]; has {
			r.draft[name] = chosen
		}
	}
	return r.account.Import(r.draft)
}

// HasSettings reports whether the backup has all of the user's choices. Those of older releases lack the network's.
func (r *Reader) HasSettings() bool { return r.account.HasSettings() }

func (r *Reader) json(header *tar.Header, into any) error {
	if header.Size > maxJSON {
		return fmt.Errorf("an entry of %d bytes", header.Size)
	}
	raw, err := io.ReadAll(r.archive)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// Verify reads the rest of the backup, and returns an error unless it is as it was written.
func (r *Reader) Verify(ctx context.Context) error {
	for ctx.Err() == nil {
		if _, err := io.CopyN(io.Discard, r.plain, chunks.Size); err == io.EOF { // a wrapped one is an early end
			return nil
		} else if err != nil {
			return damaged(err)
		}
	}
	return ctx.Err()
}

// restoring is a backup on its way into a profile.
type restoring struct {
	*Reader
	store journal.Store
	files *blob.Store // nil: the node has none
	chats []demes.ChatID
	added []demes.Hash
}

// Restore puts the backup into a profile, from its next start on. The caller checks that the profile
// has no chats, and gets none meanwhile. After an error, the profile is as it was.
func (r *Reader) Restore(ctx context.Context, store journal.Store, files *blob.Store) error {
	if err := errors.Join(profile.BeginRestore(store), DropUnfinished(store)); err != nil {
		return err
	}
	to := &restoring{Reader: r, store: store, files: files}
	err := to.all(ctx)
	if err == nil {
		err = profile.Replace(store, r.draft)
	}
	if err != nil { // if this fails too, the next start does it
		_ = DropUnfinished(store)
		for _, id := range to.added {
			_ = files.Remove(id)
		}
		if ctx.Err() == nil { // else nobody may be there to read the error
			_ = profile.EndRestore(store)
		}
	}
	return err
}

// DropUnfinished deletes what a restore has written that did not come to its end.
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

func (r *restoring) all(ctx context.Context) error {
	for ctx.Err() == nil {
		header, err := r.archive.Next()
		switch {
		case err != nil:
			return damaged(err)
		case header.Name == endName:
			return r.Verify(ctx)
		case strings.HasPrefix(header.Name, chatPrefix):
			err = r.part(header)
		case strings.HasPrefix(header.Name, filePrefix) && r.files != nil:
			err = r.file(header)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// part stores a part of a chat.
func (r *restoring) part(header *tar.Header) error {
	name, _, _ := strings.Cut(strings.TrimPrefix(header.Name, chatPrefix), "/")
	id, err := demes.ParseChatID(name)
	var p part
	if err = errors.Join(err, r.json(header, &p)); err != nil {
		return damaged(err)
	}
	batch, err := p.batch(id)
	if err != nil {
		return damaged(err)
	}
	if err := r.begin(id); err != nil {
		return err
	}
	if err := r.store.Commit([]*journal.Batch{batch}); err != nil {
		return err
	}
	for name, data := range p.Profile {
		if err == nil && isAbout(name, id) {
			err = r.store.SetValue(name, data)
		}
	}
	return err
}

// begin notes a chat before anything of it is stored.
func (r *restoring) begin(id demes.ChatID) error {
	if slices.Contains(r.chats, id) {
		return nil
	}
	if len(r.chats) >= profile.MaxChats {
		return damaged(errors.New("too many chats"))
	}
	if saved, err := r.store.Load(id); err == nil && len(saved.Values) > 0 { // this device has deleted it, and must remember what it wrote
		return profile.InUse()
	}
	r.chats = append(r.chats, id)
	var ids bytes.Buffer
	for _, id := range r.chats {
		ids.Write(id[:])
	}
	return r.store.SetValue(valueRestoring, ids.Bytes())
}

// file stores a file.
func (r *restoring) file(header *tar.Header) error {
	id, size, list, err := r.fileList(header)
	if err != nil {
		return damaged(err)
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
			return damaged(err)
		}
		if err := f.Write(i, sealed); err != nil && !errors.Is(err, chunks.ErrAltered) { // it was damaged before the backup: members may have it
			return err
		}
	}
	return nil
}

// fileList reads which file an entry is, and checks its list of hashes.
func (r *restoring) fileList(header *tar.Header) (id demes.Hash, size int64, list chunks.List, err error) {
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
