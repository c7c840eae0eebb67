package node

import (
	"bytes"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/profile"
)

// account returns the state that is needed to manage the user's devices: the profile, device names and revocations.
func (s *services) account() devices.Account {
	return devices.Account{Me: s.me, Names: s.deviceNames, Revocations: s.revocations}
}

// Account returns a view of this device's account, including its revocation and backup status.
func (n *Node) Account(context.Context) (demes.AccountView, error) {
	v, err := n.me.View()
	backups := n.backups.View()
	v.Revoked, v.HistorySaved, v.BackupFailed = n.isRevoked(), backups.Last != nil, backups.Failure != nil && backups.Schedule != nil
	v.ServerFile = n.accountFile.View()
	v.RestoreCutShort = v.RestoreCutShort && !n.restoring.Load() && len(n.allRunners()) == 0 // a user who has chats has moved on from the interrupted restore
	return v, err
}

// Words returns the account's 24 recovery words. The caller must authorize the access.
func (n *Node) Words(context.Context) ([]string, error) { return n.me.Words() }

// SetWordsSaved persists whether the user has written down the recovery words.
func (n *Node) SetWordsSaved(_ context.Context, saved bool) error { return n.me.SetWordsSaved(saved) }

// ExportAccount returns a passphrase-encrypted file that holds the account and the member list of each chat. A
// device that imports the file rejoins those chats.
func (n *Node) ExportAccount(ctx context.Context, passphrase string) ([]byte, error) {
	if err := n.me.CheckExport(passphrase); err != nil {
		return nil, err
	}
	chats, err := n.exportedRejoinInfo(ctx)
	if err != nil {
		return nil, err
	}
	return n.me.Export(passphrase, chats)
}

// exportedRejoinInfo returns the data needed to rejoin each of the user's chats, for an account export or backup.
// It includes the chats that this device is itself still rejoining.
func (n *Node) exportedRejoinInfo(ctx context.Context) ([]profile.Return, error) {
	chats, err := n.returns.All()
	if err != nil {
		return nil, err
	}
	own, err := n.rejoinInfo(ctx, "")
	if err != nil {
		return nil, err
	}
	chats = profile.AddReturns(chats, own)
	for i := range chats {
		chats[i].Replaces = "" // the replacement applies only to this device
	}
	return chats, nil
}

// Restore loads an existing account into a new profile, with effect from the next start. To restore by pairing
// with another device, call Restore repeatedly until the user has confirmed the pairing code on that device.
func (n *Node) Restore(ctx context.Context, from demes.RestoreFrom) (demes.RestoreView, error) {
	switch {
	case n.restoring.Load():
		return demes.RestoreView{}, errRestoring
	case n.hasChats(ctx):
		return demes.RestoreView{}, profile.InUseError()
	case backup.IsBackup(from.File):
		return n.RestoreFile(ctx, bytes.NewReader(from.File), from.Passphrase)
	}
	return devices.Restore(ctx, n.store, n.account(), n.transport, n.mail, nostr.ClientForTypedAddress(n.cfg.Mail.Client), from)
}
