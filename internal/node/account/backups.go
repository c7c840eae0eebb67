package account

import (
	"bufio"
	"context"
	"errors"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
)

// Backups returns the backup schedule and the outcome of the last backup.
func (rc *Recovery) Backups(context.Context) demes.BackupView { return rc.backups.View() }

// WriteBackup writes a passphrase-encrypted backup of the account and all chats, with their messages and files.
func (rc *Recovery) WriteBackup(ctx context.Context, to io.Writer, passphrase string) error {
	err := rc.WriteUnconfirmedBackup(ctx, to, passphrase)
	if err == nil {
		rc.ConfirmBackup(ctx)
	}
	return err
}

// ConfirmBackup records that the last unconfirmed backup is saved.
func (rc *Recovery) ConfirmBackup(context.Context) { rc.backups.ConfirmSaved() }

// WriteUnconfirmedBackup writes a backup for a receiver that may still fail to save it. It counts after ConfirmBackup.
func (rc *Recovery) WriteUnconfirmedBackup(ctx context.Context, to io.Writer, passphrase string) error {
	if err := rc.checkBackup(passphrase); err != nil {
		return err
	}
	return rc.backups.Make(ctx, to, passphrase)
}

// ScheduleBackups enables automatic backups on the given schedule, and starts the first one immediately.
func (rc *Recovery) ScheduleBackups(_ context.Context, schedule demes.BackupSchedule, passphrase string) error {
	if err := rc.checkBackup(passphrase); err != nil {
		return err
	}
	return rc.backups.SetSchedule(schedule, passphrase)
}

// RunBackupSchedule starts the next scheduled backup immediately.
func (rc *Recovery) RunBackupSchedule(context.Context) error { return rc.backups.RunSchedule() }

// EndBackupSchedule disables automatic backups.
func (rc *Recovery) EndBackupSchedule(context.Context) error { return rc.backups.EndSchedule() }

// checkBackup returns a user-facing error if this device cannot make a backup with the passphrase.
func (rc *Recovery) checkBackup(passphrase string) error {
	if rc.isServerBackup() {
		return identity.CheckPassphrase(passphrase)
	}
	if rc.cfg.IsKeeper {
		return demes.Problem(demes.CodeNotAllowed, "A server has no messages to back up", "Make the backup on a member's device.")
	}
	if !rc.cfg.Me.HasWords() {
		return demes.Problem(demes.CodeNoWords, "This device cannot make a backup", "Make the backup on the device that has your 24 words.")
	}
	return rc.cfg.Me.CheckExport(passphrase)
}

// isServerBackup reports whether a backup of this node is a copy of its data folder.
func (rc *Recovery) isServerBackup() bool { return rc.cfg.IsKeeper && rc.cfg.CopyFolder != nil }

// backupSource collects the inputs of a backup: the stores, the current list of chats and the exported account.
func (rc *Recovery) backupSource(ctx context.Context) (backup.Source, error) {
	if rc.isServerBackup() {
		server := &backup.Server{Dir: rc.cfg.DataDir, Chats: len(rc.cfg.Chats.All()), Copy: rc.cfg.CopyFolder}
		return backup.Source{Server: server, Files: rc.cfg.Blobs}, nil
	}
	source := backup.Source{Store: rc.cfg.Store, Files: rc.cfg.Blobs, Imports: rc.cfg.Imports, Begin: rc.cfg.Chats.BeginBackup}
	for _, r := range rc.cfg.Chats.All() {
		source.Chats = append(source.Chats, r.ID)
	}
	returns, err := rc.cfg.OwnChats.exportedRejoinInfo(ctx)
	if err == nil {
		source.Account, err = rc.cfg.Me.Exportable(returns)
	}
	return source, err
}

// RestoreFile restores an account into a new profile from a backup or an account export. The file is streamed, so
// a backup may have any size. The restore takes effect at the next start.
func (rc *Recovery) RestoreFile(ctx context.Context, file io.Reader, passphrase string) (demes.RestoreView, error) {
	buffered := bufio.NewReader(file)
	if beginning, _ := buffered.Peek(backup.SniffLen); !backup.IsBackup(beginning) { // a read error recurs below
		sealed, err := io.ReadAll(io.LimitReader(buffered, identity.MaxSealed+1)) // the extra byte makes package identity reject an oversized file
		if err != nil || len(sealed) == 0 {
			return demes.RestoreView{}, &demes.Error{Code: demes.CodeBadInput, Title: "The file is empty, or did not arrive completely", Detail: "Choose it again.", Cause: err}
		}
		return rc.Restore(ctx, demes.RestoreFrom{File: sealed, Passphrase: passphrase})
	}
	if err := rc.cfg.Chats.BeginRestore(); err != nil {
		return demes.RestoreView{}, err
	}
	err := rc.restoreBackup(ctx, buffered, passphrase)
	if err != nil {
		rc.cfg.Chats.AbortRestore()
	}
	return demes.RestoreView{Done: err == nil}, err
}

// restoreBackup decrypts a backup and writes it into the profile, which must have no chats.
func (rc *Recovery) restoreBackup(ctx context.Context, file io.Reader, passphrase string) error {
	if rc.hasChats(ctx) {
		return profile.InUseError()
	}
	opened, err := backup.Open(file, passphrase)
	if err != nil {
		return err
	}
	opened.Lock = rc.cfg.Lock
	err = RestoreBackup(ctx, opened, rc.cfg.Store, rc.cfg.Blobs)
	if known := (*demes.Error)(nil); err != nil && ctx.Err() == nil && !errors.As(err, &known) {
		return runner.StorageError(err)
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
func (rc *Recovery) hasChats(ctx context.Context) bool {
	return len(rc.cfg.Chats.AllWithDeleted()) > 0 || len(rc.cfg.Joins().Returns(ctx)) > 0
}
