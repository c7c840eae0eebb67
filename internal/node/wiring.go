package node

import (
	crand "crypto/rand"
	"fmt"
	"math/rand/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/calls"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/prekey"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/push/wake"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Each component gets what its Config lists. A function literal stands for one that is constructed later.

// openComponents constructs the node's components, the lowest first. It does not start them.
func (n *Node) openComponents() error {
	n.openServices()
	if err := n.openOps(); err != nil {
		return err
	}
	if err := n.openAdmission(); err != nil {
		return err
	}
	n.openAccount()
	n.openFeatures()
	n.completeDrive()
	return n.openFeeds()
}

// openServices constructs what carries the chats' frames, letters, pushes, calls and files.
func (n *Node) openServices() {
	n.links = links.NewTable(n.me.Device, n.now)
	n.directory = directory.New(directory.Config{
		Me: n.me, Consent: n.consent, Chats: n.chats, Links: n.links, Power: n.Power, Log: n.log,
		RelaysOf: func(id demes.ChatID) []string { return n.mail.Relays(id) },
	})
	n.deviceUpdates = devices.NewSyncer(devices.SyncerConfig{
		Account: n.ownAccount(), Chats: n.directory.MemberLists, Revoked: n.handleRevocation, IsUp: n.links.IsUp, Send: n.transport.Send, Publish: n.hub.Publish, Log: n.log,
	})
	n.waking = wake.Open(wake.Config{
		Store: n.store, Key: n.me.Key, Browser: n.cfg.Browser, Pusher: n.cfg.Pusher, OnChanged: n.chats.WakeAll, IsFromStranger: n.directory.IsFromStranger, Now: n.now, Log: n.log,
	})
	n.mail = courier.Open(courier.Config{
		Options: n.cfg.Mail, Store: n.store, Key: n.me.Key, Wake: n.chats.WakeAll, Log: n.log, Submit: ops.Access{Chats: n.chats}.Submit,
		OnRevocations: n.deviceUpdates.HandleJoinRevocations, Resubscribed: n.waking.Changed,
	})
	n.calls = calls.New(calls.Config{
		Self: n.me.Device, Network: func() calls.Network { return n.transport }, Browser: browser.Config{Port: n.cfg.CallPort, Hosts: n.cfg.CallHosts},
		IsBrowser: n.cfg.Browser, OnBrowserLeft: n.cfg.OnCallLeft, Want: n.links.Want, Publish: n.hub.Publish, Now: n.now, Log: n.log,
		RecordStep: func(id demes.ChatID, message demes.EventID, step *wire.CallStep) {
			ops.RecordCallStep(n.chats, n.log, id, message, step)
		},
	})
	n.openDrive()
}

func (n *Node) openOps() (err error) {
	if n.Imports, err = imports.Open(n, n.store, n.cfg.Files, n.now); err != nil {
		return err
	}
	n.ChatOps = ops.NewChatOps(ops.ChatOpsConfig{
		Me: n.me, IsKeeper: n.keeper, Consent: n.consent, Chats: n.chats, Mail: n.mail, Imports: n.Imports, ChatConfig: n.chatConfig,
		Addresses: n.transport.advertised, WebApp: n.WebApp, Returning: n.Returns, Now: n.now, Log: n.log,
	})
	n.MessageOps = ops.NewMessageOps(ops.MessageOpsConfig{Chats: n.chats, Network: n.transport, Now: n.now})
	n.SearchOps = ops.NewSearchOps(ops.SearchOpsConfig{Store: n.store, Chats: n.chats, Imports: n.Imports, MessageOps: n.MessageOps})
	n.FileOps = ops.NewFileOps(ops.FileOpsConfig{Chats: n.chats, Mail: n.mail, Drive: n.drive})
	n.CallOps = ops.NewCallOps(ops.CallOpsConfig{Chats: n.chats, Network: n.transport, Calls: n.calls, Power: n.Power})
	n.PictureOps = ops.NewPictureOps(ops.PictureOpsConfig{Portrait: n.portrait, Chats: n.chats, Now: n.now})
	n.TraceOps = ops.NewTraceOps(ops.TraceOpsConfig{
		Me: n.me, Consent: n.consent, Hiding: n.hiding, Store: n.store, Chats: n.chats, Links: n.links, Drive: n.drive, Clock: n.clock,
		Now: n.now,
	})
	return nil
}

// openAdmission constructs what lets people and servers into chats.
func (n *Node) openAdmission() (err error) {
	n.Service, err = servers.OpenService(servers.ServiceConfig{
		Me: n.me, Store: n.store, Chats: n.chats, Network: n.transport, Web: n.cfg.Server, Joins: n.startedJoins.Load,
		DeleteChat: n.DeleteChat, Send: n.transport.Send, Now: n.now, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("open the server's admissions: %w", err)
	}
	n.Inviter = admission.NewInviter(admission.InviterConfig{
		Me: n.me, Chats: n.chats, Network: n.transport, Links: n.links, Mail: n.mail, ChatOps: n.ChatOps, Addresses: n.transport.advertised,
		Log:          n.log,
		InviteeNames: func() map[[32]byte]string { return n.offers.Names() },
	})
	memberChats := servers.NewMemberChats(servers.MemberChatsConfig{
		Chats: n.chats, Network: n.transport, Mail: n.mail, ChatOps: n.ChatOps, Inviter: n.Inviter,
	})
	n.serverRequests = servers.OpenRequests(servers.Config{Values: n.store, Chats: memberChats, Now: n.now, Log: n.log})
	n.serverChecker = servers.OpenChecker(servers.CheckerConfig{
		Account: n.me.Account, Values: n.store, Chats: memberChats, Links: n.links, Now: n.now, Log: n.log,
		OnShelf: func(keeper demes.DeviceID, stamps *wire.ShelfStamps) { n.accountFile.Compare(keeper, stamps) },
	})
	relays := admission.NewRelayChooser(admission.RelayChooserConfig{
		Chats: n.chats, Directory: n.directory, Links: n.links, Mail: n.mail, Addresses: n.transport.advertised,
	})
	n.prekeyRing, err = prekey.Open(prekey.Config{
		Store: n.store, Self: n.me.Device, IsCopy: n.cfg.Restored, IsBrowser: n.cfg.Browser, Chat: n.chatConfig, Name: n.me.Name, Now: n.now,
	})
	if err != nil {
		return fmt.Errorf("open the prekeys: %w", err)
	}
	n.prekeys = admission.NewPrekeys(admission.PrekeysConfig{
		IsKeeper: n.keeper, Ring: n.prekeyRing, Chats: n.chats, Directory: n.directory, Rounds: n.rounds, Log: n.log,
	})
	offerer := admission.NewOfferer(admission.OffererConfig{
		Chats: n.chats, Directory: n.directory, Network: n.transport, Links: n.links, Mail: n.mail, Inviter: n.Inviter, Relays: relays,
		Prekeys: n.prekeys, ServerRequests: n.serverRequests,
	})
	n.offers, err = invites.OpenOffers(invites.Config{
		Values: n.store, Chats: offerer, IsBlocked: n.consent.IsBlocked, Sleeps: n.directory.SleepCheck,
		Hurry: func() { n.rounds.Request() }, Now: n.now, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("open offers: %w", err)
	}
	n.invitee = admission.NewInvitee(admission.InviteeConfig{
		Me: n.me, IsKeeper: n.keeper, Consent: n.consent, Chats: n.chats, Directory: n.directory, Joins: n.startedJoins.Load, Now: n.now,
		Log: n.log,
	})
	n.door = admission.NewDoor(admission.DoorConfig{
		Me: n.me, Store: n.store, Chats: n.chats, ChatOps: n.ChatOps, Inviter: n.Inviter, DeviceUpdates: n.deviceUpdates,
	})
	n.Founder, err = admission.OpenFounder(admission.FounderConfig{
		Me: n.me, Consent: n.consent, Store: n.store, Chats: n.chats, Directory: n.directory, Rounds: n.rounds, ChatOps: n.ChatOps,
		MessageOps: n.MessageOps, Inviter: n.Inviter, Offerer: offerer, Relays: relays, Invitee: n.invitee, Prekeys: n.prekeys,
		Offers: n.offers, ServerRequests: n.serverRequests, Joins: n.startedJoins.Load, ChatConfig: n.chatConfig, Now: n.now, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("open unfinished foundings: %w", err)
	}
	return nil
}

func (n *Node) openFeeds() (err error) {
	n.feeds, err = view.Open(view.Config{
		Store: n.store, Me: n.me, Verified: n.verified, Consent: n.consent, Drive: n.drive, Hub: n.hub,
		Invited: n.offers.Of, ServerRequest: n.serverRequests.View, IsKnown: n.directory.SharesAcceptedChat, IsMoving: n.mover.IsActive,
		HasDropped: n.serverChecker.HasDropped, IsUp: n.links.IsUp, Path: n.transport.Path, IsUnreachable: n.transport.IsUnreachable,
		Offers:         func(id demes.ChatID) view.Offers { return view.Offers(n.offers.ProgressOf(id)) },
		IsBeingFounded: n.Founder.IsBeingFounded,
		MailSettings:   func() demes.NetworkSettings { return n.mail.FillSettings(demes.NetworkSettings{}) },
		StayAwake:      n.cfg.StayAwake, WakeChats: n.chats.WakeAll, PersistsCodes: n.cfg.Gradual != nil, Now: n.now, Log: n.log,
	})
	return err
}

func (n *Node) openChats() error {
	return n.chats.Open(runner.Config{
		Me: n.me, Consent: n.consent, Revocations: n.revocations, Returns: n.returns, IsKeeper: n.keeper, IsServer: n.cfg.Server != nil,
		Store: n.store, Network: n.transport, Links: n.links, Drive: n.drive, Imports: n.Imports, Feeds: n.feeds, Hub: n.hub,
		ChatConfig: n.chatConfig, Parts: n.partsOf, Power: n.Power, OnMembersChanged: n.deviceUpdates.Wake, OnDeleted: n.deleteProfileData,
		Export: n.cfg.Export, Hiding: n.hiding, Clock: n.clock, Now: n.now, Log: n.log,
	}, n.cfg.Gradual != nil)
}

// chatConfig returns the configuration with which every chat on this device is opened.
func (n *Node) chatConfig() session.Config {
	return session.Config{
		Key: n.me.Key, Cert: n.me.Cert, Log: n.store, Rand: rand.Uint64, Timing: n.cfg.Timing, Parallel: onAllCores, Consent: n.consent, Planted: n.cfg.Planted,
		MailPartBytes: n.cfg.MailPartBytes, Server: n.ServerOffer(), Successor: n.feeds.Successor,
		Salt: func() (salt [16]byte) {
			_, _ = crand.Read(salt[:]) // never fails
			return salt
		},
	}
}
