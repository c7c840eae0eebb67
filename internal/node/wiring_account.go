package node

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/node/account"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/move"
	"github.com/demes-chat/demes/internal/view/live"
)

// openAccount constructs the types of package account, and the components that they serve.
func (n *Node) openAccount() {
	publishAccount := func() { n.hub.Publish(demes.LiveEvent{Type: live.EventAccount}) }
	n.Self = account.NewSelf(account.SelfConfig{
		Me: n.me, Portrait: n.portrait, Chats: n.chats, Hub: n.hub, Addresses: n.transport.advertised, Now: n.now, Log: n.log,
	})
	n.People = account.NewPeople(account.PeopleConfig{
		Me: n.me, Consent: n.consent, Verified: n.verified, Hiding: n.hiding, Chats: n.chats, Directory: n.directory, Waking: n.waking,
		ChatOps: n.ChatOps, Joins: n.startedJoins.Load, Now: n.now,
	})
	n.ownChats = account.NewOwnChats(account.OwnChatsConfig{
		Me: n.me, Returns: n.returns, Store: n.store, Chats: n.chats, Directory: n.directory, Network: n.transport, Links: n.links,
		Mail: n.mail, Offers: n.offers, Joins: n.startedJoins.Load, Addresses: n.transport.advertised, ExpectGuest: n.ExpectGuest, Now: n.now,
		Log: n.log,
	})
	n.vacancies = account.NewVacancies(account.VacanciesConfig{
		Me: n.me, Consent: n.consent, Revocations: n.revocations, Returns: n.returns, Chats: n.chats, Directory: n.directory,
		Network: n.transport, Joins: n.startedJoins.Load, Addresses: n.transport.advertised, Now: n.now, Log: n.log,
	})
	n.document = account.NewDocument(account.DocumentConfig{
		Me: n.me, Consent: n.consent, Verified: n.verified, Revocations: n.revocations, DeviceNames: n.deviceNames, Store: n.store,
		Chats: n.chats, Directory: n.directory, Hub: n.hub, Network: n.transport, Links: n.links, Waking: n.waking, OwnChats: n.ownChats,
		DeviceUpdates: n.deviceUpdates, Joins: n.startedJoins.Load, Now: n.now, Log: n.log,
	})
	file := account.NewServerFile(account.ServerFileConfig{
		Me: n.me, Consent: n.consent, Verified: n.verified, Revocations: n.revocations, Returns: n.returns, DeviceNames: n.deviceNames,
		Chats: n.chats, Network: n.transport, Links: n.links, OwnChats: n.ownChats, Document: n.document,
	})
	n.accountFile = accountfile.OpenUploader(accountfile.Config{Values: n.store, Me: n.me, Account: file, OnChanged: publishAccount, Now: n.now, Log: n.log})
	n.linker = devices.NewLinker(devices.LinkerConfig{
		Account: n.ownAccount(), Addresses: n.ownChats.LinkAddresses, Chats: n.ownChats.AllJoinInfo, Relays: n.ownChats.LinkRelays, Mail: n.mail, Values: n.store,
		IsBrowser: n.cfg.Browser, Publish: n.hub.Publish, Now: n.now, Log: n.log,
	})
	moving := account.NewMovingChats(account.MovingChatsConfig{
		Me: n.me, Revocations: n.revocations, Store: n.store, Chats: n.chats, Directory: n.directory, Hub: n.hub, Network: n.transport,
		Links: n.links, Drive: n.drive, Imports: n.Imports, ChatOps: n.ChatOps, Invites: n.Invites, Planted: n.cfg.Planted,
	})
	n.mover = move.Open(move.Config{
		Values: n.store, Me: n.me, Node: moving, Chats: moving, Imports: n.Imports, Handover: n.ChatOps.HandoverInMove,
		InheritScheduled: func(ctx context.Context, from demes.DeviceID) error { return n.InheritScheduled(ctx, from) },
		RevokeDevice:     func(ctx context.Context, device demes.DeviceID) error { return n.RevokeDevice(ctx, device) },
		OnChanged:        publishAccount, OnActive: n.chats.RefreshAll, Log: n.log,
	})
	n.DeviceList = account.NewDeviceList(account.DeviceListConfig{
		Me: n.me, IsKeeper: n.keeper, Revocations: n.revocations, Returns: n.returns, DeviceNames: n.deviceNames, Chats: n.chats,
		Rounds: n.rounds, Hub: n.hub, Network: n.transport, Mail: n.mail, ServerRequests: n.serverRequests, OwnChats: n.ownChats,
		DeviceUpdates: n.deviceUpdates, AccountSync: n.document.Syncer(), Linker: n.linker, Mover: n.mover, Joins: n.startedJoins.Load,
		WebApp: n.WebApp, Now: n.now,
		LastSeen: func(d demes.DeviceID) *time.Time { return n.feeds.LastSeen(d) },
	})
	n.Recovery = account.OpenRecovery(account.RecoveryConfig{
		Me: n.me, IsKeeper: n.keeper, IsPhone: n.cfg.Phone, DataDir: n.cfg.DataDir, Own: n.ownAccount(), Revocations: n.revocations,
		Store: n.store, Lock: n.cfg.Lock, Blobs: n.cfg.Files, Chats: n.chats, Rounds: n.rounds, Hub: n.hub, Network: n.transport, Mail: n.mail,
		MailClient: n.cfg.Mail.Client, Imports: n.Imports, OwnChats: n.ownChats, AccountFile: n.accountFile, Joins: n.startedJoins.Load,
		CopyFolder: n.cfg.CopyFolder, Now: n.now, Log: n.log,
	})
}

// ownAccount returns what is needed to manage the user's devices.
func (n *Node) ownAccount() devices.Account {
	return devices.Account{Me: n.me, Names: n.deviceNames, Revocations: n.revocations}
}

// handleRevocation reacts to the news that a device was removed from its account. It wakes every chat to apply the
// revocation, and immediately retries this device's pending attempts to rejoin chats.
func (n *Node) handleRevocation() {
	n.chats.WakeAll()
	if joins := n.startedJoins.Load(); joins != nil {
		joins.SendRevocations()
	}
}
