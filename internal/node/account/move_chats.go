package account

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// MovingChatsConfig holds the dependencies of a MovingChats.
type MovingChatsConfig struct {
	Me          *profile.Profile
	Revocations *profile.Revocations
	Store       journal.Store
	Chats       *runner.Set
	Directory   *directory.Directory
	Hub         *live.Hub
	Network     Network
	Links       *links.Table
	Drive       *replicate.Drive // nil: the node has no file store
	Imports     *imports.Imports
	ChatOps     *ops.ChatOps
	Invites     func(context.Context, demes.ChatID) ([]demes.OpenInviteView, error)
	Planted     planted.Bugs
}

// MovingChats gives both sides of a move access to the chats and the account. It implements move.Chats and move.Node.
type MovingChats struct {
	cfg MovingChatsConfig
}

// NewMovingChats returns a MovingChats with the given dependencies.
func NewMovingChats(cfg MovingChatsConfig) *MovingChats { return &MovingChats{cfg: cfg} }

// scanPage is how many entries are read at a time in search of deleted or disappearing messages.
const scanPage = 1024

var errNoDrive = errors.New("this node has no folder for files")

func (mc *MovingChats) List(ctx context.Context) ([]move.Chat, error) {
	var files map[demes.ChatID][]demes.Hash
	if mc.cfg.Drive != nil {
		files = mc.cfg.Drive.HeldFiles()
	}
	names, err := mc.cfg.Store.ValueNames()
	if err != nil {
		return nil, err
	}
	imports := mc.cfg.Imports.UnsharedImports()
	var all []move.Chat
	for _, r := range mc.cfg.Chats.All() {
		id := r.ID
		v, err := mc.cfg.ChatOps.Chat(ctx, id)
		if runner.IsUnknownChat(err) || v.Phase == demes.PhaseLobby {
			continue
		}
		if err != nil {
			return nil, err
		}
		one, err := mc.cfg.Chats.Read(ctx, id, mc.describe)
		if err != nil {
			one = move.Chat{} // a chat that cannot be read waits
		}
		one.ChatView, one.Summary, one.Key, one.Files = v, r.Summary(), id, files[id]
		one.Imports, one.DroppedImports = imports[id], mc.cfg.Imports.DroppedImports(id)
		if one.Values, err = mc.valueHashes(id, names); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// describe returns the fields of a move.Chat that only the chat's goroutine can read.
func (mc *MovingChats) describe(r *runner.Runner, c *chat.Chat) (move.Chat, error) {
	witnessed := c.Mailbox().Backlog().PostedIndex()
	for _, d := range c.Peers().ConnectedPeers() {
		if !c.Roster().IsMine(d) {
			witnessed = max(witnessed, c.Peers().ReportedBy(d))
		}
	}
	prefs, _ := r.Feed.PrefsVersion()
	expiring, _, err := mc.cfg.Store.Expiring(r.ID, math.MaxInt64, scanPage)
	isMessage := func(id demes.EventID) bool { // the secret of a mailbox expires too
		_, err := r.Feed.Messages().Get(c, id)
		return err == nil
	}
	return move.Chat{
		Preferences: prefs.Hash(), IsFetching: c.Contents().IsFetching(), Erasures: c.Contents().LocalErasures(),
		WitnessedIndex: witnessed, HasExpiring: slices.ContainsFunc(expiring, isMessage),
	}, err
}

func (mc *MovingChats) IsDeleted(id demes.ChatID) bool { return mc.cfg.Chats.IsDeleted(id) }

func (mc *MovingChats) HasOwnLinks(ctx context.Context, id demes.ChatID) bool {
	open, _ := mc.cfg.Invites(ctx, id) // a chat that cannot be read waits
	isOwnLink := func(i demes.OpenInviteView) bool {
		return i.By.Device == mc.cfg.Me.Device.String() && !i.Keeper && !i.Lasting
	}
	return slices.ContainsFunc(open, isOwnLink)
}

func (mc *MovingChats) Fetch(ctx context.Context, from demes.DeviceID, id demes.ChatID, fetch *wire.MoveFetch) (io.Reader, error) {
	if mc.cfg.Drive == nil {
		return nil, errNoDrive
	}
	return mc.cfg.Drive.FetchMoved(ctx, from, id, fetch)
}

func (mc *MovingChats) Write(ctx context.Context, id demes.ChatID, fetch *wire.MoveFetch, to io.Writer) error {
	switch {
	case fetch.GetCopy():
		return backup.WriteChat(ctx, to, backup.Source{Store: mc.cfg.Store, Begin: mc.cfg.Chats.BeginBackup}, id)
	case len(fetch.GetImport()) > 0:
		return mc.cfg.Imports.WriteImportCopy(ctx, id, wire.HashOf(fetch.GetImport()), to)
	case fetch.GetValue() != "":
		return mc.writeValue(id, storekey.StoredProfile(fetch.GetValue()), to)
	}
	manifest, err := mc.manifest(ctx, id)
	if err != nil {
		return err
	}
	_, err = to.Write(wire.Marshal(manifest))
	return err
}

// manifest lists what only this device knows of a chat.
func (mc *MovingChats) manifest(ctx context.Context, id demes.ChatID) (*wire.MoveManifest, error) {
	manifest, err := mc.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (*wire.MoveManifest, error) {
		m := &wire.MoveManifest{ClearedIndex: c.Contents().ClearedIndex(), ClearedPosition: c.Contents().ClearedPosition()}
		m.Marks, m.Line = c.Reads().Known(), c.Facts().State().Head.Line
		m.Early = c.Receipts().Collector().Known()
		for _, e := range c.Facts().Pending().InOrder() {
			addIfDeleted(m, e)
		}
		return m, nil
	})
	if err != nil {
		return nil, err
	}
	if err := mc.addSettledDeletions(ctx, id, manifest); err != nil {
		return nil, err
	}
	manifest.Holders = mc.cfg.Drive.Holders(id)
	for _, file := range mc.cfg.Drive.HeldFiles()[id] {
		manifest.Files = append(manifest.Files, file[:]...)
	}
	for _, file := range mc.cfg.Imports.UnsharedImports()[id] {
		manifest.Imports = append(manifest.Imports, file[:])
	}
	for _, file := range mc.cfg.Imports.DroppedImports(id) {
		manifest.DroppedImports = append(manifest.DroppedImports, file[:])
	}
	names, err := mc.cfg.Store.ValueNames()
	if err != nil {
		return nil, err
	}
	manifest.Values, err = mc.valueHashes(id, names)
	return manifest, err
}

// addSettledDeletions adds the messages after the cleared part that the user has deleted on this device.
func (mc *MovingChats) addSettledDeletions(ctx context.Context, id demes.ChatID, m *wire.MoveManifest) error {
	for next := m.GetClearedIndex() + 1; ctx.Err() == nil; {
		entries, err := mc.cfg.Store.From(id, next, scanPage)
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

func (mc *MovingChats) Erase(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error {
	var dropped []demes.Hash
	for _, file := range manifest.GetDroppedImports() {
		dropped = append(dropped, wire.HashOf(file))
	}
	if err := mc.cfg.Imports.DropImports(id, dropped); err != nil {
		return err
	}
	if manifest.GetClearedIndex() == 0 && len(manifest.GetDeleted()) == 0 {
		return nil
	}
	return mc.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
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

func (mc *MovingChats) AddImport(ctx context.Context, id demes.ChatID, file demes.Hash, from io.Reader) error {
	if err := mc.cfg.Imports.AddImportCopy(ctx, id, file, from); err != nil {
		return err
	}
	mc.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventReset})
	return nil
}

func (mc *MovingChats) InheritReceipts(ctx context.Context, id demes.ChatID, manifest *wire.MoveManifest) error {
	return mc.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Receipts().Collector().Inherit(manifest.GetEarly())
		if c.Facts().State().Head.Line == manifest.GetLine() {
			c.Reads().Inherit(manifest.GetMarks())
		}
		return nil
	})
}

func (mc *MovingChats) InheritHolders(id demes.ChatID, known *wire.FilesKnown) {
	mc.cfg.Drive.InheritHolders(id, known)
}

func (mc *MovingChats) InheritFiles(from demes.DeviceID, id demes.ChatID, files []demes.Hash) (missing int, lacksSpace bool) {
	if mc.cfg.Planted.Has(planted.Forgetful) {
		return 0, false
	}
	return mc.cfg.Drive.Inherit(from, id, files) // without a drive, no manifest has come
}

func (mc *MovingChats) IsRevoked(d demes.DeviceID) bool {
	return mc.cfg.Revocations.Has(mc.cfg.Me.Account, d)
}

func (mc *MovingChats) IsUp(d demes.DeviceID) bool { return mc.cfg.Links.IsUp(d) }

func (mc *MovingChats) LinkedOwnDevices() []demes.DeviceID {
	return slices.DeleteFunc(mc.cfg.Directory.OnlineDevicesOf(mc.cfg.Me.Account), mc.IsRevoked)
}

func (mc *MovingChats) Send(to demes.DeviceID, news *wire.AccountNews) {
	mc.cfg.Network.Send(to, wire.Marshal(&wire.Frame{News: news}))
}

// AddCopy stores a closed chat, and opens it.
func (mc *MovingChats) AddCopy(ctx context.Context, id demes.ChatID, from io.Reader) error {
	return mc.cfg.Chats.AddStored(id, func() error {
		if err := backup.DropUnfinished(mc.cfg.Store); err != nil { // a full disk may have left a part of an earlier attempt
			return err
		}
		if saved, err := mc.cfg.Store.Load(id); err == nil && len(saved.Values) > 0 { // only the opening has failed
			return nil
		}
		return backup.RestoreChat(ctx, from, mc.cfg.Store, id)
	})
}
