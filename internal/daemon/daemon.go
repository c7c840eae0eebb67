// Package daemon runs the node of one profile. It puts store, network and node together
// (node.go), serves the local API, locks and unlocks the profile (locker.go), and tunes Go's
// runtime for a program that runs all day.
//
// It reads no flags and prints nothing. On Linux, a program that imports it allows its timers
// to be a millisecond late (slack_linux.go).
package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/inspect/otlp"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/platform/datadir"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/store/reserve"
	"github.com/demes-chat/demes/web"
)

const (
	// leaveTimeout is how long a node may take to hand over its chats and say goodbye.
	leaveTimeout = 10 * time.Second
	// drainTimeout is how long API calls may take to finish when the node stops.
	drainTimeout = 2 * time.Second
	// StopTimeout is how long Run may take to return once it is asked to.
	StopTimeout = leaveTimeout + drainTimeout + otlp.FlushTimeout
)

// Config says which node to run, and how.
type Config struct {
	Dir        string        // the data folder
	InMemory   bool          // Dir is a folder in memory: its size is limited, and Run removes it
	Passphrase string        // empty: a profile that has one starts locked
	Keychain   keystore.Ring // nil: none

	Name      string // the user's; empty: it stays
	OpenLobby bool
	Keeper    bool
	IfNew     servers.Role // what a profile without an account becomes
	Join      Target       // zero: nothing to join
	Enrol     *Enrolment   // nil: a new profile gets an account of its own
	Version   string

	DeviceName string // of a new profile; empty: the computer's
	Phone      Phone  // nil: this is no phone

	Port      int    // of the page, or api.AnyPort
	UsualPort int    // with api.AnyPort: the one to try first; 0: none
	Origin    string // where a proxy shows the page; empty: nowhere
	CallPort  int    // at which pages on other machines take part in calls; 0: they cannot
	Push      push.Options

	P2PPort       int      // 0: a free one, the same at each start
	UsualP2PPort  int      // without P2PPort: the one to take if it is free
	Public        string   // HOST[:PORT] where anyone can reach the node; empty: unknown
	DHT           []string // nodes through which to enter the DHT; none: it is not used
	Loopback      bool     // keep to this machine
	NoPortMapping bool

	Server server.Options

	LocalMailboxes  bool     // also use relays without TLS and in private networks; with Loopback, those on this machine
	SuggestedRelays []string // in place of the built-in list

	Faults    bool          // tests may delay, drop and cut connections
	ClockSkew time.Duration // how wrong the node's clock is, for tests

	KeyLog *traffic.KeyLog // gets the keys of all connections; nil: nobody does
	tap    *traffic.Tap    // from the transport to the API

	Ready   func(Page)           // called once, when the page is served
	Notify  Notifier             // shows the notifications that no page shows; nil: none
	Unread  func(Unread)         // called one at a time when that may have changed; must return at once; nil: nothing is counted
	NewHost func(demes.ChatView) // called when a chat of several devices has a new host, or waits for one; nil: nobody is told
	Joining func(demes.JoinView) // called when Join makes progress; nil: that is logged
	Desktop api.Desktop          // nil: none
	Log     *slog.Logger

	reserve *reserve.Reserve // set by Run; nil: there is none
	export  runner.Exporter  // set by Run; nil: nothing is exported
}

// keyLog is KeyLog as the transport takes it.
func (cfg Config) keyLog() io.Writer {
	if cfg.KeyLog == nil {
		return nil
	}
	return cfg.KeyLog
}

// stayAwake is what the node calls while it holds a notification back.
func (cfg Config) stayAwake() {
	if cfg.Phone != nil {
		cfg.Phone.StayAwake()
	}
}

// Page is where a running node serves its page and its API.
type Page struct {
	Port      int
	Token     string
	NewSignIn func() signin.SignIn // makes a code that signs one browser in
}

// URL is the address of the page on this machine.
func (p Page) URL() string { return fmt.Sprintf("http://127.0.0.1:%d/", p.Port) }

// Run starts a node and serves its page until ctx ends or a call stops the node.
func Run(ctx context.Context, cfg Config) error {
	if os.Getenv("GOGC") == "" {
		tuneGC(ctx, 0)
	}
	return run(ctx, cfg, func(cfg Config, key keystore.KeySource) (*openedNode, error) { return openNode(ctx, cfg, key) })
}

func run(ctx context.Context, cfg Config, open opener) error {
	if cfg.InMemory {
		cfg.Keychain = nil // it would keep a trace
		defer func() { _ = os.RemoveAll(cfg.Dir) }()
	}
	if !cfg.InMemory && !cfg.Faults { // a lab has many nodes, and nothing to lose
		cfg.reserve = reserve.New(cfg.Dir)
	}
	cfg.tap = &traffic.Tap{}
	passphrase := cfg.Passphrase
	cfg.Passphrase = "" // the locker keeps the configuration
	listeners, port, err := listen(cfg)
	if err != nil {
		return err
	}
	flush := startExport(&cfg)
	s := service{cfg: cfg, port: port, listeners: listeners, token: signin.NewToken(), locker: newLocker(cfg, open)}
	if err := s.locker.begin(passphrase); err != nil {
		s.closeListeners()
		flush()
		return withoutNode(err)
	}
	var withdraw func()
	err = cfg.reserve.Spend(func() (err error) {
		withdraw, err = announce(cfg.Dir, s.token, port)
		return err
	})
	defer withdraw() // last: demes node stop waits for it
	defer flush()
	if err == nil {
		err = s.serve(ctx)
	} else {
		s.closeListeners()
	}
	return errors.Join(withoutNode(datadir.NameFull(err)), withoutNode(s.locker.end()))
}

// startExport starts the export to OpenTelemetry, if the environment asks for it. It lasts while the
// profile is locked and unlocked. flush ends it.
func startExport(cfg *Config) (flush func()) {
	settings, wanted := otlp.FromEnvironment(os.Getenv, cfg.Version, cfg.Log)
	if !wanted {
		return func() {}
	}
	exporter := otlp.Start(settings, cfg.Log)
	cfg.export = exporter
	return exporter.Close
}

func listen(cfg Config) (listeners []net.Listener, port int, err error) {
	if cfg.Port == api.AnyPort && cfg.UsualPort != 0 {
		if listeners, port, err = api.Listen(cfg.UsualPort); err == nil {
			return listeners, port, nil
		}
	}
	return api.Listen(cfg.Port)
}

// service is a node with its page.
type service struct {
	cfg       Config
	locker    *locker
	port      int
	listeners []net.Listener
	token     string
}

func (s service) closeListeners() {
	for _, listener := range s.listeners {
		_ = listener.Close()
	}
}

// serve answers the local API until ctx ends or a call stops the node.
func (s service) serve(ctx context.Context) error {
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	go returnMemory(ctx)
	log := s.cfg.Log
	screen := newScreen(s.cfg)
	server := api.New(api.Config{
		Lock: s.locker, UI: web.Dist(), Port: s.port, Token: s.token, Faults: s.cfg.Faults, Origin: s.cfg.Origin, Shutdown: leave, Log: log,
		Browsers: persistentFile{s.cfg.Dir, browsersFile, s.cfg.reserve}, WithReserve: s.cfg.reserve.Lend, IPv6: api.HasIPv6(s.listeners),
		Desktop: s.cfg.Desktop, SystemNotifies: s.cfg.Notify != nil, Push: s.cfg.Push, Tap: s.cfg.tap,
	})
	join := s.cfg.Join
	s.locker.onClose = func() {
		server.Shut()
		screen.lock()
	}
	s.locker.onOpen = func(running *openedNode) {
		server.Open(running.node)
		screen.open(ctx, running.node, server.NotifyBySystem)
		screen.attend(Attended{running.node, running.transport})
		if join != (Target{}) {
			go joinFromStart(ctx, running.node, join, log, s.cfg.Joining) // ends with the context
			join = Target{}                                               // not again after each unlocking
		}
	}
	if running := s.locker.current(); running != nil {
		s.locker.onOpen(running)
	} else {
		screen.lock()
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(ctx, s.listeners, drainTimeout) }()
	s.cfg.Ready(Page{Port: s.port, Token: s.token, NewSignIn: server.NewSignIn})
	return <-ended
}

// withoutNode rewrites the advice of a disk-full error, which assumes a running node: a node that has stopped does
// not continue by itself.
func withoutNode(err error) error {
	var coded *demes.Error
	if !errors.As(err, &coded) || coded.Code != demes.CodeStorageFull {
		return err
	}
	return &demes.Error{Code: coded.Code, Title: coded.Title, Cause: err,
		Detail: "Your saved messages are safe. Free some space, then start DeMes again."}
}
