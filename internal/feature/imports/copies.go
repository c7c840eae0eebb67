package imports

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// An import that is not shared is copied to the user's other devices (spec/members.md#unshared-imports). Under the same
// key its file has the same id everywhere, which verifies the copy. A device never fetches an id that it has deleted.

// droppedValue holds the ids of a chat's deleted local imports, one after the other.
var droppedValue = storekey.NewPerChat("dropped imports ", storekey.OfChat)

// maxDropped limits those ids. The oldest are evicted.
const maxDropped = 50 * MaxImports

// copyReserve is how many bytes a copy leaves free on the disk, so that the chats go on.
const copyReserve = 32 << 20

var errNoFolder = errors.New("this node has no folder for imports")

// copyHeader precedes the bundle of a copy.
type copyHeader struct {
	Key  chunks.Key
	Size int64
}

// UnsharedImports returns the ids of each chat's imports that no message carries.
func (im *Imports) UnsharedImports() map[demes.ChatID][]demes.Hash {
	all := map[demes.ChatID][]demes.Hash{}
	if im.local == nil {
		return all
	}
	im.local.mu.Lock()
	defer im.local.mu.Unlock()
	for _, f := range im.local.files {
		if f.Message == "" {
			all[f.Chat] = append(all[f.Chat], f.ID)
		}
	}
	return all
}

// DroppedImports returns the ids of a chat's local imports that were deleted on this device.
func (im *Imports) DroppedImports(chat demes.ChatID) []demes.Hash {
	if im.local == nil {
		return nil
	}
	ids, _ := im.local.dropped(chat) // LacksImport fetches nothing then
	return ids
}

// LacksImport reports whether this device has a chat, and has never had one of its imports.
func (im *Imports) LacksImport(ctx context.Context, chat demes.ChatID, id demes.Hash) (bool, error) {
	if im.local == nil {
		return false, errNoFolder
	}
	own, err := im.local.filesOf(chat)
	if err != nil || slices.Contains(idsOf(own), id) {
		return false, err
	}
	dropped, err := im.local.dropped(chat)
	if err != nil || slices.Contains(dropped, id) {
		return false, err
	}
	_, err = im.node.Chat(ctx, chat)
	if errors.Is(err, &demes.Error{Code: demes.CodeUnknownChat}) {
		return false, nil
	}
	return err == nil, err
}

// DropImports deletes local imports that another device has deleted, and keeps them from being fetched.
func (im *Imports) DropImports(chat demes.ChatID, ids []demes.Hash) error {
	if im.local == nil || len(ids) == 0 {
		return nil
	}
	im.local.mu.Lock()
	err := im.local.addDropped(chat, ids)
	im.local.mu.Unlock()
	return errors.Join(err, im.removeLocal(chat, ids))
}

// removeLocal deletes local imports with their search indexes.
func (im *Imports) removeLocal(chat demes.ChatID, ids []demes.Hash) error {
	if err := im.local.remove(chat, func(f file) bool { return slices.Contains(ids, f.ID) }); err != nil {
		return err
	}
	return im.deleteIndexes(chat, func(other string) bool {
		id, _ := demes.ParseHash(other) // the node formatted it
		return slices.Contains(ids, id)
	})
}

// WriteImportCopy writes a local import for AddImportCopy.
func (im *Imports) WriteImportCopy(ctx context.Context, chat demes.ChatID, id demes.Hash, to io.Writer) error {
	if im.local == nil {
		return errNoFolder
	}
	own, err := im.local.filesOf(chat)
	at := slices.Index(idsOf(own), id)
	if at < 0 {
		return errors.Join(err, errUnknown)
	}
	content, err := im.local.open(ctx, own[at])
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	if err := binary.Write(to, binary.BigEndian, copyHeader{own[at].Key, own[at].Size}); err != nil {
		return err
	}
	_, err = io.Copy(to, io.NewSectionReader(content, 0, own[at].Size))
	return err
}

// AddImportCopy stores what WriteImportCopy has written.
func (im *Imports) AddImportCopy(ctx context.Context, chat demes.ChatID, id demes.Hash, from io.Reader) (err error) {
	if im.local == nil {
		return errNoFolder
	}
	var header copyHeader
	if err := binary.Read(from, binary.BigEndian, &header); err != nil {
		return err
	}
	if !im.local.hasRoomFor(header.Size + copyReserve) {
		return errNoRoom
	}
	f := file{Key: header.Key}
	f.ID, f.Size, err = im.local.blobs.Add(from, f.Key, min(header.Size, parse.MaxSize))
	if err != nil {
		return err
	}
	defer im.local.removeUnregistered(f)
	if f.ID != id {
		return errors.New("the import has another id")
	}
	if isWanted, err := im.LacksImport(ctx, chat, id); !isWanted { // the chat may have been deleted meanwhile
		return err
	}
	if err := im.local.register(ctx, chat, f); err != nil {
		return err
	}
	_, _ = im.ListImports(ctx, chat) // starts the indexing
	return nil
}

func idsOf(files []file) (ids []demes.Hash) {
	for _, f := range files {
		ids = append(ids, f.ID)
	}
	return ids
}

func (s *localStore) dropped(chat demes.ChatID) (ids []demes.Hash, _ error) {
	raw, err := s.values.Value(droppedValue.Of(chat))
	for id := range slices.Chunk(raw, len(demes.Hash{})) {
		ids = append(ids, wire.HashOf(id))
	}
	return ids, err
}

// addDropped persists that imports were deleted. s.mu must be held.
func (s *localStore) addDropped(chat demes.ChatID, ids []demes.Hash) error {
	all, err := s.dropped(chat)
	added := slices.DeleteFunc(slices.Clone(ids), func(id demes.Hash) bool { return slices.Contains(all, id) })
	if err != nil || len(added) == 0 {
		return err
	}
	all = append(all, added...)
	var raw []byte
	for _, id := range all[max(0, len(all)-maxDropped):] {
		raw = append(raw, id[:]...)
	}
	return s.values.SetValue(droppedValue.Of(chat), raw)
}
