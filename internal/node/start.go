package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/accountsync"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/view/live"
)

// New starts a node: it opens the profile in cfg.Store, loads the profile's chats, and connects to the network.
// Errors are user-facing. On success the node owns the store; on failure the caller must close it.
func New(cfg Config) (*Node, error) {
	n := newNode(cfg)
	stored, err := n.load()
	if err != nil {
		return nil, err
	}
	if err := n.openTransport(); err != nil {
		return nil, fmt.Errorf("open transport: %w", err)
	}
	n.start(stored)
	if cfg.Gradual == nil {
		n.awaitFirstTurns()
	}
	if cfg.OpenLobby {
		if err := n.openLobby(); err != nil {
			return nil, errors.Join(err, n.Close(context.Background()))
		}
	}
	return n, nil
}

// newNode applies the defaults of cfg, and returns a node that has read nothing yet.
func newNode(cfg Config) *Node {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = Clock(0)
	}
	cfg.Phone = cfg.Phone || cfg.Browser
	s := &services{log: cfg.Log, now: cfg.Now, export: cfg.Export, timing: cfg.Timing, planted: cfg.Planted, mailPartBytes: cfg.MailPartBytes, store: cfg.Store, hub: live.NewHub(), uploads: &uploads{}}
	s.clock, s.rounds.wake = journey.NewClock(), make(chan struct{}, 1)
	s.builtInWebApp, s.server = cfg.WebApp, cfg.Server
	s.traceLimiter = journey.NewLimiter(s.clock)
	s.power.state = demes.Power{Mode: demes.PowerAwake, Phone: cfg.Phone, Battery: cfg.OnBattery != nil && cfg.OnBattery()}
	all := &chats{services: s, all: map[demes.ChatID]*runner{}, held: map[demes.ChatID]chan struct{}{}, remnants: map[demes.ChatID]bool{}}
	all.entering = make(slowLock, 1)
	return &Node{cfg: cfg, services: s, chats: all, announcer: newAnnouncer(all)}
}

// resumeState is what load reads for the components that start creates.
type resumeState struct {
	reached   *links.Addresses
	returning []profile.Return
}

// load reads the profile and its chats. It uses no network, and no chat runs yet.
func (n *Node) load() (*resumeState, error) {
	if err := n.openProfile(); err != nil {
		return nil, err
	}
	if n.export != nil && n.hiding.IsOn() {
		n.log.Warn("nothing is exported to OpenTelemetry while this device keeps its times to itself; see demes account privacy")
	}
	n.links = links.NewTable(n.me.Device, n.now)
	n.openCalling()
	if err := n.openComponents(); err != nil {
		return nil, err
	}
	reached, err := links.ReadAddresses(n.store, n.log)
	if err != nil {
		return nil, fmt.Errorf("read the addresses of devices: %w", err)
	}
	returning, err := n.returns.All()
	if isCorruption(err) {
		n.log.Error("the chats to return to cannot be read", "err", err)
	} else if err != nil {
		return nil, fmt.Errorf("read the chats to return to: %w", err)
	}
	if err := n.openBackups(n.cfg.Phone); err != nil {
		return nil, fmt.Errorf("delete an unfinished restore: %w", err)
	}
	if err := n.openChats(n.cfg.Gradual != nil); err != nil {
		return nil, fmt.Errorf("open chats: %w", err)
	}
	if n.keeper, err = n.openKeeper(n.cfg.Keeper); err != nil {
		return nil, err
	}
	if n.keeper {
		n.mail.Disable()
	}
	if err := n.openFileLimit(); err != nil {
		return nil, fmt.Errorf("read how much space files may take: %w", err)
	}
	return &resumeState{reached, returning}, nil
}

// openTransport opens the network. No peer is connected before start.
func (n *Node) openTransport() (err error) {
	n.transport, err = n.cfg.OpenTransport(n.me.Key, newHandler(n.chats, n.announcer, n.linker))
	if err != nil {
		return err
	}
	if n.cfg.Browser {
		n.transport = browserTransport{n.transport}
	}
	n.transport.SetPower(n.Power())
	return nil
}

// start runs the chats and the background work. From then on, only Close ends the node.
func (n *Node) start(stored *resumeState) {
	n.writer = newWriter(n.cfg.Store)
	n.dialer = links.NewDialer(n.links, n.transport, stored.reached)
	n.publisher = newPublisher(n.chats)
	n.visits.open(n.chats)
	n.reopener.open(n.chats)
	n.startChats(n.cfg.Gradual)
	if n.drive != nil {
		n.drive.Keeper, n.drive.IsShortLived = n.keeper, n.cfg.Gradual != nil
		n.drive.Start(!n.loadFailed)
	}
	n.joins = join.New(join.Config{
		Profile: n.me, Returns: n.returns, Revoked: n.revocations, Consent: n.consent, Store: n.store, Restored: n.cfg.Restored,
		Chats: &joinChats{chats: n.chats}, ChatConfig: n.chatConfig(), Network: n.transport, Mail: n.mail, GuestNote: n.waking.GuestNote, PreparedKeys: n.preparedJoins.KeysFor,
		Publish: n.hub.Publish, Now: n.now, Log: n.log, Keeper: n.keeper, Browser: n.cfg.Browser, Server: n.cfg.Server,
	}, stored.returning)
	n.announcer.start(n.joins)
	n.deviceUpdates.Start()
	n.accountSync.Start()
	n.linker.Start(n.cfg.Restored)
	n.backups.Start()
	n.StartSchedule()
	n.watchBattery()
}

// openProfile loads the user's identity and account-wide state from the store: keys, name, picture, verified and
// blocked accounts, and revocations.
func (n *Node) openProfile() (err error) {
	firstName, err := n.initRole(n.cfg.IfNew)
	if err != nil {
		return fmt.Errorf("open profile: %w", err)
	}
	if n.me, err = profile.Open(n.store, cmp.Or(n.cfg.Name, firstName), n.now()); err != nil {
		return fmt.Errorf("open profile: %w", err)
	}
	if n.verified, err = profile.OpenVerified(n.store); err != nil {
		return fmt.Errorf("open verified accounts: %w", err)
	}
	if n.revocations, err = profile.OpenRevocations(n.store); err != nil {
		return fmt.Errorf("open revoked devices: %w", err)
	}
	if n.deviceNames, err = profile.OpenDeviceNames(n.me, n.cfg.DeviceName); err != nil {
		return fmt.Errorf("open names of devices: %w", err)
	}
	if n.consent, err = profile.OpenConsent(n.store, n.me.Account, chatLookup{n.chats}); err != nil {
		return fmt.Errorf("open blocked accounts: %w", err)
	}
	if n.hiding, err = journey.OpenHiding(n.store, n.clock); err != nil {
		n.log.Warn("whether times are hidden cannot be read, so they are", "err", err)
	}
	if n.portraits.Portrait, err = profile.OpenPortrait(n.store); err != nil {
		return fmt.Errorf("open the user's picture: %w", err)
	}
	n.profileChanged = n.wakeAll
	n.returns = profile.OpenReturns(n.store)
	return nil
}

// openComponents constructs the node's shared components, such as device linking, file replication and UI updates.
// It does not start them.
func (n *Node) openComponents() (err error) {
	n.deviceUpdates = devices.NewSyncer(devices.SyncerConfig{
		Account: n.account(), Chats: n.memberLists, Revoked: n.announcer.handleRevocation, IsUp: n.links.IsUp, Send: n.sendFrame, Publish: n.hub.Publish, Log: n.log,
	})
	n.accountSync = accountsync.New(accountsync.Config{Node: syncedAccount{n.announcer}, Now: n.now, Log: n.log})
	n.offers, err = invites.OpenOffers(invites.Config{Values: n.store, Chats: offerer{n.chats}, IsBlocked: n.consent.IsBlocked, Sleeps: n.sleepCheck, Now: n.now, Log: n.log})
	if err != nil {
		return fmt.Errorf("open offers: %w", err)
	}
	if err := errors.Join(n.openPrepared(), n.foundings.load(n.store)); err != nil {
		return fmt.Errorf("open prepared chats: %w", err)
	}
	n.serverRequests = servers.OpenRequests(servers.Config{Values: n.store, Chats: serverChooser{offerer{n.chats}}, Now: n.now, Log: n.log})
	n.admissions, err = servers.OpenAdmissions(n.store, keptChats{n}, n.now)
	if err != nil && n.server != nil {
		return fmt.Errorf("open the server's admissions: %w", err)
	}
	n.openAccountFiles()
	n.openMover()
	if err := n.openFeatures(); err != nil {
		return err
	}
	n.linker = devices.NewLinker(devices.LinkerConfig{
		Account: n.account(), Addresses: n.linkAddresses, Chats: n.allJoinInfo, Relays: n.linkRelays, Mail: n.mail, Values: n.store,
		Publish: n.hub.Publish, Now: n.now, Log: n.log,
	})
	n.drive = openDrive(n.chats, n.Exports, n.cfg.Files, n.cfg.MaxFiles, n.cfg.Browser)
	n.feeds, err = view.Open(view.Config{
		Store: n.store, Me: n.me, Verified: n.verified, Consent: n.consent, Drive: n.drive, Hub: n.hub,
		Invited: n.offers.Of, Offers: n.offerProgress, ServerRequest: n.serverRequests.View,
		IsKnown: n.sharesAcceptedChat, IsUp: n.links.IsUp, Path: n.relayOf, IsUnreachable: n.isUnreachable, IsMoving: n.mover.IsActive,
		MailSettings: func() demes.NetworkSettings { return n.mail.FillSettings(demes.NetworkSettings{}) },
		StayAwake:    n.cfg.StayAwake, WakeChats: n.wakeAll, PersistsCodes: n.cfg.Gradual != nil, Now: n.now, Log: n.log,
	})
	return err
}
