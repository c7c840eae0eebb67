package node

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/profile"
)

// eventAccount is the live event that makes the UI reload the account.
const eventAccount = "account"

// openBackups loads the backup schedule, and deletes the leftovers of an interrupted restore.
func (n *Node) openBackups(phone bool) error {
	n.backups = backup.New(backup.Config{
		Values: n.store, Device: n.me.Device, Phone: phone, Dir: n.cfg.DataDir, Lock: n.cfg.Lock, Source: n.backupSource, Now: n.now, Log: n.log,
		Changed: func() { n.hub.Publish(demes.LiveEvent{Type: eventAccount}) },
	})
	return backup.DropUnfinished(n.store)
}

// Backups returns the backup schedule and the outcome of the last backup.
func (n *Node) Backups(context.Context) demes.BackupView { return n.backups.View() }

// WriteBackup writes a passphrase-encrypted backup of the account and all chats, with their messages and files.
func (n *Node) WriteBackup(ctx context.Context, to io.Writer, passphrase string) error {
	err := n.WriteUnconfirmedBackup(ctx, to, passphrase)
	if err == nil {
		n.ConfirmBackup(ctx)
	}
	return err
}

// ConfirmBackup records that the last unconfirmed backup is saved.
func (n *Node) ConfirmBackup(context.Context) { n.backups.ConfirmSaved() }

// WriteUnconfirmedBackup writes a backup for a receiver that may still fail to save it. It counts after ConfirmBackup.
func (n *Node) WriteUnconfirmedBackup(ctx context.Context, to io.Writer, passphrase string) error {
	if err := n.checkBackup(passphrase); err != nil {
		return err
	}
	return n.backups.Make(ctx, to, passphrase)
}

// ScheduleBackups enables automatic backups on the given schedule, and starts the first one immediately.
func (n *Node) ScheduleBackups(_ context.Context, schedule demes.BackupSchedule, passphrase string) error {
	if err := n.checkBackup(passphrase); err != nil {
		return err
	}
	return n.backups.SetSchedule(schedule, passphrase)
}

// RunBackupSchedule starts the next scheduled backup immediately.
func (n *Node) RunBackupSchedule(context.Context) error { return n.backups.RunSchedule() }

// EndBackupSchedule disables automatic backups.
func (n *Node) EndBackupSchedule(context.Context) error { return n.backups.EndSchedule() }

// checkBackup returns a user-facing error if this device cannot make a backup with the passphrase.
func (n *Node) checkBackup(passphrase string) error {
	if n.keeper {
		return demes.Problem(demes.CodeNotAllowed, "A server has no messages to back up", "Make the backup on a member's device.")
	}
	if !n.me.HasWords() {
		return demes.Problem(demes.CodeNoWords, "This device cannot make a backup", "Make the backup on the device that has your 24 words.")
	}
	return n.me.CheckExport(passphrase)
}

// backupSource collects the inputs of a backup: the stores, the current list of chats and the exported account.
func (n *Node) backupSource(ctx context.Context) (backup.Source, error) {
	source := backup.Source{Store: n.store, Files: n.blobs(), Imports: n.imports, Begin: n.beginBackup}
	for _, r := range n.runners() {
		source.Chats = append(source.Chats, r.id)
	}
	returns, err := n.exportedRejoinInfo(ctx)
	if err == nil {
		source.Account, err = n.me.Exportable(returns)
	}
	return source, err
}

// blobs returns the file store, or nil if the node has none.
func (s *services) blobs() *blob.Store {
	if s.drive == nil {
		return nil
	}
	return s.drive.Blobs
}

// beginBackup takes a consistent snapshot of a chat for a backup. It returns nil if the chat was deleted.
func (cs *chats) beginBackup(ctx context.Context, id demes.ChatID) (*backup.Chat, error) {
	if cs.drive != nil {
		cs.drive.SaveState() // the backup reads it from the store
	}
	cs.entering.Lock()
	defer cs.entering.Unlock()
	r := cs.runner(id)
	if r == nil || r.feed.Hidden() {
		return nil, nil
	}
	begun, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (*backup.Chat, error) {
		return r.beginBackup(r.feed.Build(c).Phase, c.Outbox().Delivery())
	})
	if err != nil && r.stopped.Load() { // a stopped chat persists nothing more, so it is safe to read from here
		begun, err = r.beginBackup(r.feed.Last().Phase, outbox.Delivery{Device: cs.me.Device})
	}
	if err != nil && r.stopped.Load() {
		return nil, &demes.Error{Code: demes.CodeStorage, Title: "A chat cannot be read, so the backup would be incomplete",
			Detail: "Look for the chat that shows a problem. Repair or delete it, then try again.", Cause: err}
	}
	return begun, err
}

// beginBackup returns a snapshot of the chat's persisted state and file list, to be written to a backup.
func (r *runner) beginBackup(phase demes.Phase, delivery outbox.Delivery) (*backup.Chat, error) {
	saved, err := r.store.Load(r.id)
	if err != nil {
		return nil, err
	}
	begun := &backup.Chat{Files: map[demes.EventID]backup.Message{}}
	for event, files := range filesOf(saved) {
		m := backup.Message{Value: filePrefix.With(event.String()), Files: map[demes.Hash]int64{}}
		for _, f := range files {
			m.Files[f.id] = f.size
		}
		begun.Files[event] = m
	}
	begun.Backup, err = chat.BeginBackup(r.chatConfig(), r.now(), saved, phase)
	if err != nil {
		return nil, err
	}
	delivery.AddTo(begun.Values())
	return begun, nil
}

// RestoreFile restores an account into a new profile from a backup or an account export. The file is streamed, so
// a backup may have any size. The restore takes effect at the next start.
func (n *Node) RestoreFile(ctx context.Context, file io.Reader, passphrase string) (demes.RestoreView, error) {
	buffered := bufio.NewReader(file)
	if beginning, _ := buffered.Peek(backup.SniffLen); !backup.IsBackup(beginning) { // a read error recurs below
		sealed, err := io.ReadAll(io.LimitReader(buffered, identity.MaxSealed+1)) // the extra byte makes package identity reject an oversized file
		if err != nil || len(sealed) == 0 {
			return demes.RestoreView{}, &demes.Error{Code: demes.CodeBadInput, Title: "The file is empty, or did not arrive completely", Detail: "Choose it again.", Cause: err}
		}
		return n.Restore(ctx, demes.RestoreFrom{File: sealed, Passphrase: passphrase})
	}
	if !n.restoring.CompareAndSwap(false, true) {
		return demes.RestoreView{}, errRestoring
	}
	err := n.restoreBackup(ctx, buffered, passphrase)
	n.restoring.Store(err == nil) // no chat may begin before the next start
	return demes.RestoreView{Done: err == nil}, err
}

var errRestoring = demes.Problem(demes.CodeWrongPhase, "A backup is being restored", "Wait until it is complete.")

// restoreBackup decrypts a backup and writes it into the profile, which must have no chats.
func (n *Node) restoreBackup(ctx context.Context, file io.Reader, passphrase string) error {
	n.entering.Lock() // a chat may be being added right now
	inUse := n.hasChats(ctx)
	n.entering.Unlock()
	if inUse {
		return profile.InUseError()
	}
	opened, err := backup.Open(file, passphrase)
	if err != nil {
		return err
	}
	opened.Lock = n.cfg.Lock
	err = RestoreBackup(ctx, opened, n.store, n.blobs())
	if known := (*demes.Error)(nil); err != nil && ctx.Err() == nil && !errors.As(err, &known) {
		return storageError(err)
	}
	return err
}

// RestoreBackup writes all of a backup into a profile without chats, whether or not its node is running. files may be
// nil.
func RestoreBackup(ctx context.Context, from *backup.Reader, store journal.Store, files *blob.Store) error {
	restorer, err := imports.NewRestorer(files)
	if err != nil {
		return err
	}
	defer func() { _ = restorer.Close() }() // each file was synced when it was added
	from.Imports = restorer
	return from.Restore(ctx, store, files)
}

// hasChats reports whether the profile has a chat or is rejoining one.
func (n *Node) hasChats(ctx context.Context) bool {
	return len(n.allRunners()) > 0 || len(n.joins.Returns(ctx)) > 0
}

// Returns lists the chats that this device is waiting to rejoin, for example after an account import. It omits
// chats restored from a backup, since they already appear in the chat list.
func (n *Node) Returns(ctx context.Context) []demes.JoinView {
	return slices.DeleteFunc(n.joins.Returns(ctx), func(join demes.JoinView) bool {
		id, _ := demes.ParseChatID(join.Chat) // this node wrote it
		v, _ := n.Chat(ctx, id)               // an unknown chat has a nil Problem
		return v.Problem != nil && v.Problem.Code == demes.CodeRestored
	})
}
