package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/profile"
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
		n.chats.AwaitFirstTurns()
	}
	if cfg.OpenLobby {
		if err := n.door.OpenLobby(); err != nil {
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
	n := &Node{
		cfg: cfg, log: cfg.Log, now: cfg.Now, clock: journey.NewClock(), store: cfg.Store, hub: live.NewHub(),
		chats: runner.NewSet(), rounds: rounds.New(), transport: &network{},
	}
	n.power.state = demes.Power{Mode: demes.PowerAwake, Phone: cfg.Phone, Battery: cfg.OnBattery != nil && cfg.OnBattery()}
	return n
}

// resumeState is what load reads for the components that start creates.
type resumeState struct {
	reached   *links.Addresses
	returning []profile.Return
}

// load reads the profile and its chats. It uses no network, and no chat runs yet.
func (n *Node) load() (_ *resumeState, err error) {
	if err := n.openProfile(); err != nil {
		return nil, err
	}
	if n.cfg.Export != nil && n.hiding.IsOn() {
		n.log.Warn("nothing is exported to OpenTelemetry while this device keeps its times to itself; see demes account privacy")
	}
	if err := backup.DropUnfinished(n.store); err != nil {
		return nil, fmt.Errorf("delete an unfinished restore: %w", err)
	}
	if n.keeper, err = servers.OpenKeeper(n.store, n.cfg.Keeper, n.cfg.Server != nil); err != nil {
		return nil, err
	}
	if err := n.openComponents(); err != nil {
		return nil, err
	}
	reached, err := links.ReadAddresses(n.store, n.log)
	if err != nil {
		return nil, fmt.Errorf("read the addresses of devices: %w", err)
	}
	returning, err := n.returns.All()
	if runner.IsCorruption(err) {
		n.log.Error("the chats to return to cannot be read", "err", err)
	} else if err != nil {
		return nil, fmt.Errorf("read the chats to return to: %w", err)
	}
	if err := n.openChats(); err != nil {
		return nil, fmt.Errorf("open chats: %w", err)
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
func (n *Node) openTransport() error {
	opened, err := n.cfg.OpenTransport(n.me.Key, n.newHandler())
	if err != nil {
		return err
	}
	if n.cfg.Browser {
		opened = browserTransport{opened}
	}
	n.transport.Transport = opened
	n.transport.SetPower(n.Power())
	return nil
}

// start runs the chats and the background work. From then on, only Close ends the node.
func (n *Node) start(stored *resumeState) {
	n.dialer = links.NewDialer(n.links, n.transport, stored.reached)
	n.publisher = n.startPublisher()
	n.chats.Start(n.cfg.Gradual)
	if n.drive != nil {
		n.drive.Keeper, n.drive.IsShortLived = n.keeper, n.cfg.Gradual != nil
		n.drive.Start(n.chats.IsComplete())
	}
	chats := admission.NewJoinChats(admission.JoinChatsConfig{
		Chats: n.chats, Directory: n.directory, Links: n.links, Offers: n.offers, Addresses: n.transport.advertised,
	})
	n.joins = join.New(join.Config{
		Profile: n.me, Returns: n.returns, Revoked: n.revocations, Consent: n.consent, Store: n.store, Restored: n.cfg.Restored,
		Chats: chats, ChatConfig: n.chatConfig(), Network: n.transport, Mail: n.mail, GuestMemo: n.waking.GuestMemo, PrekeyFor: n.prekeyRing.KeysFor,
		Publish: n.hub.Publish, Now: n.now, Log: n.log, Keeper: n.keeper, Browser: n.cfg.Browser, Server: n.cfg.Server,
	}, stored.returning)
	n.startedJoins.Store(n.joins)
	n.startRounds()
	n.deviceUpdates.Start()
	n.document.Syncer().Start()
	n.linker.Start(n.cfg.Restored)
	n.BackupRunner().Start()
	n.StartSchedule()
	n.watchBattery()
}

// openProfile loads the user's identity and account-wide state from the store: keys, name, picture, verified and
// blocked accounts, and revocations.
func (n *Node) openProfile() (err error) {
	firstName, err := servers.InitRole(n.store, n.cfg.IfNew)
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
	if n.consent, err = profile.OpenConsent(n.store, n.me.Account, n.chats); err != nil {
		return fmt.Errorf("open blocked accounts: %w", err)
	}
	if n.hiding, err = journey.OpenHiding(n.store, n.clock); err != nil {
		n.log.Warn("whether times are hidden cannot be read, so they are", "err", err)
	}
	if n.portrait, err = profile.OpenPortrait(n.store); err != nil {
		return fmt.Errorf("open the user's picture: %w", err)
	}
	n.returns = profile.OpenReturns(n.store)
	return nil
}
