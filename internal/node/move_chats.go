package node

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// movingChats implements move.Chats.
type movingChats struct{ *Node }

// scanPage is how many entries are read at a time in search of deleted or disappearing messages.
const scanPage = 1024

var errNoDrive = errors.New("this node has no folder for files")

func (n movingChats) List(ctx context.Context) ([]move.Chat, error) {
	views, err := n.Chats(ctx)
	if err != nil {
		return nil, err
	}
	var files map[demes.ChatID][]demes.Hash
	if n.drive != nil {
		files = n.drive.HeldFiles()
	}
	names, err := n.store.ValueNames()
	if err != nil {
		return nil, err
	}
	imports := n.UnsharedImports()
	var all []move.Chat
	for _, v := range views {
		if v.Phase == demes.PhaseLobby {
			continue
		}
		id, _ := demes.ParseChatID(v.ID) // the chat wrote it
		one, err := readChat(ctx, n.chats, id, describeForMove)
		if err != nil {
			one = move.Chat{} // a chat that cannot be read waits
		}
		one.ChatView, one.Key, one.Files = v, id, files[id]
		one.Imports, one.DroppedImports = imports[id], n.DroppedImports(id)
		if one.Values, err = n.valueHashes(id, names); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// describeForMove returns the fields of a move.Chat that only the chat's goroutine can read.
func describeForMove(r *runner, c *chat.Chat) (move.Chat, error) {
	witnessed := c.Mailbox().Backlog().PostedIndex()
	for _, d := range c.Peers().ConnectedPeers() {
		if !c.Roster().IsMine(d) {
			witnessed = max(witnessed, c.Peers().SettledBy(d))
		}
	}
	prefs, _ := r.feed.PrefsVersion()
	expiring, _, err := r.store.Expiring(r.id, math.MaxInt64, scanPage)
	isMessage := func(id demes.EventID) bool { // the secret of a mailbox expires too
		_, err := r.feed.Messages().Get(c, id)
		return err == nil
	}
	return move.Chat{
		Preferences: prefs.Hash(), IsFetching: c.Contents().IsFetching(), Erasures: c.Contents().LocalErasures(),
		WitnessedIndex: witnessed, HasExpiring: slices.ContainsFunc(expiring, isMessage),
	}, err
}

func (n movingChats) IsDeleted(id demes.ChatID) bool { return n.isDeleted(id) }

func (n movingChats) HasOwnLinks(ctx context.Context, id demes.ChatID) bool {
	open, _ := n.Invites(ctx, id) // a chat that cannot be read waits
	isOwnLink := func(i demes.OpenInviteView) bool { return i.By.Device == n.me.Device.String() && !i.Keeper }
	return slices.ContainsFunc(open, isOwnLink)
}

func (n movingChats) Fetch(ctx context.Context, from demes.DeviceID, id demes.ChatID, fetch *wire.MoveFetch) (io.Reader, error) {
	if n.drive == nil {
		return nil, errNoDrive
	}
	return n.drive.FetchMoved(ctx, from, id, fetch)
}

func (n movingChats) Write(ctx context.Context, id demes.ChatID, fetch *wire.MoveFetch, to io.Writer) error {
	switch {
	case fetch.GetCopy():
		return backup.WriteChat(ctx, to, backup.Source{Store: n.store, Begin: n.beginBackup}, id)
	case len(fetch.GetImport()) > 0:
		return n.WriteImportCopy(ctx, id, wire.HashOf(fetch.GetImport()), to)
	case fetch.GetValue() != "":
		return n.writeValue(id, storekey.StoredProfile(fetch.GetValue()), to)
	}
	manifest, err := n.manifest(ctx, id)
	if err != nil {
		return err
	}
	_, err = to.Write(wire.Marshal(manifest))
	return err
}

// manifest lists what only this device knows of a chat.
func (n movingChats) manifest(ctx context.Context, id demes.ChatID) (*wire.MoveManifest, error) {
	manifest, err := readChat(ctx, n.chats, id, func(_ *runner, c *chat.Chat) (*wire.MoveManifest, error) {
		m := &wire.MoveManifest{ClearedIndex: c.Contents().ClearedIndex(), ClearedPosition: c.Contents().ClearedPosition()}
		m.Marks, m.Line = c.Receipts().Known(), c.Facts().State().Head.Line
		for _, e := range c.Facts().Pending().InOrder() {
			addIfDeleted(m, e)
		}
		return m, nil
	})
	if err != nil {
		return nil, err
	}
	if err := n.addSettledDeletions(ctx, id, manifest); err != nil {
		return nil, err
	}
	manifest.Holders = n.drive.Holders(id)
	for _, file := range n.drive.HeldFiles()[id] {
		manifest.Files = append(manifest.Files, file[:]...)
	}
	for _, file := range n.UnsharedImports()[id] {
		manifest.Imports = append(manifest.Imports, file[:])
	}
	for _, file := range n.DroppedImports(id) {
		manifest.DroppedImports = append(manifest.DroppedImports, file[:])
	}
	names, err := n.store.ValueNames()
	if err != nil {
		return nil, err
	}
	manifest.Values, err = n.valueHashes(id, names)
	return manifest, err
}

// addSettledDeletions adds the messages after the cleared part that the user has deleted on this device.
func (n movingChats) addSettledDeletions(ctx context.Context, id demes.ChatID, m *wire.MoveManifest) error {
	for next := m.GetClearedIndex() + 1; ctx.Err() == nil; {
		entries, err := n.store.From(id, next, scanPage)
		if err != nil || len(entries) == 0 {
			return err
		}
		for _, entry := range entries {
			addIfDeleted(m, entry.Event)
			next = entry.Index + 1
		}
	}
	return ctx.Err()
}

// addIfDeleted adds e to a manifest if the user has deleted it on this device. e may be nil.
func addIfDeleted(m *wire.MoveManifest, e *demes.Event) {
	if e != nil && e.Kind == demes.KindMessage && contents.IsDeletedHere(e.Plain) {
		m.Deleted = append(m.Deleted, wire.PutRef(e.ID))
	}
}

func (n movingChats) Erase(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error {
	var dropped []demes.Hash
	for _, file := range manifest.GetDroppedImports() {
		dropped = append(dropped, wire.HashOf(file))
	}
	if err := n.DropImports(id, dropped); err != nil {
		return err
	}
	if manifest.GetClearedIndex() == 0 && len(manifest.GetDeleted()) == 0 {
		return nil
	}
	return n.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Contents().ClearUpTo(manifest.GetClearedIndex(), manifest.GetClearedPosition())
		for _, ref := range manifest.GetDeleted() {
			err := c.Contents().DeleteHere(wire.GetRef(ref))
			if journal.IsStorageError(err) { // otherwise this device lacks the message
				return err
			}
		}
		return nil
	})
}

// AddCopy stores a closed chat, and opens it.
func (n movingChats) AddCopy(ctx context.Context, id demes.ChatID, from io.Reader) error {
	n.entering.Lock()
	defer n.entering.Unlock()
	if n.runner(id) != nil || n.restoring.Load() {
		return nil
	}
	if err := backup.DropUnfinished(n.store); err != nil { // a full disk may have left a part of an earlier attempt
		return err
	}
	if saved, err := n.store.Load(id); err != nil || len(saved.Values) == 0 { // otherwise only the opening has failed
		if err := backup.RestoreChat(ctx, from, n.store, id); err != nil {
			return err
		}
	}
	return n.openStored(id)
}

func (n movingChats) AddImport(ctx context.Context, id demes.ChatID, file demes.Hash, from io.Reader) error {
	if err := n.AddImportCopy(ctx, id, file, from); err != nil {
		return err
	}
	n.hub.Publish(demes.LiveEvent{Type: eventReset})
	return nil
}

func (n movingChats) InheritReceipts(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error {
	return n.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if c.Facts().State().Head.Line == manifest.GetLine() {
			c.At(now).Reads().Inherit(manifest.GetMarks())
		}
		return nil
	})
}

func (n movingChats) InheritHolders(id demes.ChatID, known *wire.FilesKnown) {
	n.drive.InheritHolders(id, known)
}

func (n movingChats) InheritFiles(from demes.DeviceID, id demes.ChatID, files []demes.Hash) (missing int, lacksSpace bool) {
	if n.planted.Has(planted.Forgetful) {
		return 0, false
	}
	return n.drive.Inherit(from, id, files) // without a drive, no manifest has come
}
