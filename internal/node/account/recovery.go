package account

import (
	"bytes"
	"context"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/view/live"
)

// RecoveryConfig holds the dependencies of a Recovery.
type RecoveryConfig struct {
	Me          *profile.Profile
	IsKeeper    bool
	IsPhone     bool
	DataDir     string
	CopyFolder  func(dir string) (key []byte, err error) // see backup.Server; may be nil
	Own         devices.Account
	Revocations *profile.Revocations
	Store       journal.Store
	Lock        backup.Lock // nil: the profile cannot have a passphrase
	Blobs       *blob.Store // nil: the node has no file store
	Chats       *runner.Set
	Rounds      *rounds.Rounds
	Hub         *live.Hub
	Network     Network
	Mail        *courier.Mailboxes
	MailClient  nostr.Config
	Imports     *imports.Imports
	OwnChats    *OwnChats
	AccountFile *accountfile.Uploader
	Joins       func() *join.Joins // returns nil while the node is opening
	Now         func() demes.Now
	Log         *slog.Logger
}

// Recovery has the ways back into an account: the words, exports, backups and the file at a server.
type Recovery struct {
	cfg     RecoveryConfig
	backups *backup.Backups
}

// OpenRecovery loads the schedule of backups, which has not started.
func OpenRecovery(cfg RecoveryConfig) *Recovery {
	rc := &Recovery{cfg: cfg}
	rc.backups = backup.New(backup.Config{
		Values: rc.cfg.Store, Device: rc.cfg.Me.Device, Phone: rc.cfg.IsPhone, Dir: rc.cfg.DataDir, Lock: rc.cfg.Lock, Source: rc.backupSource, Now: rc.cfg.Now, Log: rc.cfg.Log,
		Changed: func() { rc.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventAccount}) },
	})
	return rc
}

// BackupRunner returns what makes the scheduled backups.
func (rc *Recovery) BackupRunner() *backup.Backups { return rc.backups }

// Account returns a view of this device's account, including its revocation and backup status.
func (rc *Recovery) Account(context.Context) (demes.AccountView, error) {
	v, err := rc.cfg.Me.View()
	backups := rc.backups.View()
	v.Revoked, v.HistorySaved, v.BackupFailed = rc.cfg.Revocations.Revokes(rc.cfg.Me), backups.Last != nil, backups.Failure != nil && backups.Schedule != nil
	v.ServerFile = rc.cfg.AccountFile.View()
	v.RestoreCutShort = v.RestoreCutShort && !rc.cfg.Chats.IsRestoring() && len(rc.cfg.Chats.AllWithDeleted()) == 0 // a user who has chats has moved on from the interrupted restore
	return v, err
}

// Words returns the account's 24 recovery words. The caller must authorize the access.
func (rc *Recovery) Words(context.Context) ([]string, error) { return rc.cfg.Me.Words() }

// SetWordsSaved persists whether the user has written down the recovery words.
func (rc *Recovery) SetWordsSaved(_ context.Context, saved bool) error {
	return rc.cfg.Me.SetWordsSaved(saved)
}

// ExportAccount returns a passphrase-encrypted file that holds the account and the member list of each chat. A
// device that imports the file rejoins those chats.
func (rc *Recovery) ExportAccount(ctx context.Context, passphrase string) ([]byte, error) {
	if err := rc.cfg.Me.CheckExport(passphrase); err != nil {
		return nil, err
	}
	chats, err := rc.cfg.OwnChats.exportedRejoinInfo(ctx)
	if err != nil {
		return nil, err
	}
	return rc.cfg.Me.Export(passphrase, chats)
}

// Restore loads an existing account into a new profile, with effect from the next start. To restore by pairing
// with another device, call Restore repeatedly until the user has confirmed the pairing code on that device.
func (rc *Recovery) Restore(ctx context.Context, from demes.RestoreFrom) (demes.RestoreView, error) {
	switch {
	case rc.cfg.Chats.IsRestoring():
		return demes.RestoreView{}, runner.ErrRestoring
	case rc.hasChats(ctx):
		return demes.RestoreView{}, profile.InUseError()
	case backup.IsBackup(from.File):
		return rc.RestoreFile(ctx, bytes.NewReader(from.File), from.Passphrase)
	}
	return devices.Restore(ctx, rc.cfg.Store, rc.cfg.Own, rc.cfg.Network, rc.cfg.Mail, nostr.ClientForTypedAddress(rc.cfg.MailClient), from)
}

// SetServerFile persists whether the servers of the user's chats store the account file. They are told in the
// background.
func (rc *Recovery) SetServerFile(use bool) error {
	if rc.cfg.Revocations.Revokes(rc.cfg.Me) {
		return session.RevokedProblem()
	}
	if err := rc.cfg.AccountFile.Choose(use); err != nil {
		return err
	}
	rc.cfg.Rounds.Request()
	return nil
}
