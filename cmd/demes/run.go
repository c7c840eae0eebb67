package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/web"
)

const (
	// leaveWithin is how long a node may take to hand over its chats and say goodbye.
	leaveWithin = 10 * time.Second
	// callsWithin is how long calls to the API may take to finish when the node stops.
	callsWithin = 2 * time.Second
)

// runFlags are the flags of demes run.
type runFlags struct {
	port      int
	p2pPort   int
	name      string
	join      string
	link      string
	openLobby bool
	keeper    bool
	origin    string // where a proxy shows the page
	noBrowser bool
	faults    bool
	net       netFlags

	inMemory   bool
	passphrase string
	invite     string // an invite link that the page asks about; set by demes open
}

func runCommand(p *program) *cobra.Command {
	var flags runFlags
	command := &cobra.Command{
		Use:   "run",
		Short: "Start your node and open it in the browser",
		Long: `Start your node and open it in the browser. If it is already running, only the
browser opens. Press Ctrl-C to stop the node: it hands over the chats that it
hosts and leaves. A second Ctrl-C ends it at once.

When the node is ready, the first line on standard output is the address of the
page. Logs go to standard error.

--join accepts:

  an invite link        to join from anywhere
  localhost:3000        to ask a node on this machine, by the port of its page
  192.168.1.20:4001     to ask a node in your local network, by its p2p port
  -                     to read one of these from standard input, which keeps it
                        out of the list of processes

With --keeper, this node stores and relays the messages of its chats, so that
they reach people who are never online at the same time. It has no keys and
cannot read them. Use a profile of its own: it stays a keeper.

If you have set a passphrase (demes passphrase set), the node starts locked.
Unlock it in the page or with demes unlock. "--passphrase -" reads the
passphrase from the first line of standard input instead. A new profile gets
this passphrase.

Without a passphrase, the key of your chats is in the system's keychain. If
there is no keychain, or with DEMES_KEYCHAIN=off, it is in a file that only you
can read. Anyone who copies the whole data folder can then read your chats.`,
		Args: needs(),
		RunE: func(cmd *cobra.Command, _ []string) error { return p.run(cmd.Context(), flags) },
	}
	addRunFlags(command, &flags)
	return command
}

func addRunFlags(command *cobra.Command, flags *runFlags) {
	f := command.Flags()
	f.SortFlags = false
	f.StringVar(&flags.name, "name", "", "your `NAME`, as others see it (default: your name on this system)")
	f.StringVar(&flags.join, "join", "", "join a chat: an invite `LINK`, HOST:PORT, or - to read it from standard input")
	f.StringVar(&flags.link, "link", "", "become another device of your account, with the `LINK` of demes device add")
	f.BoolVar(&flags.openLobby, "open-lobby", false, "create a lobby if there is none, and let in everyone in your local network")
	f.BoolVar(&flags.keeper, "keeper", false, "store and relay the messages of your chats without being able to read them")
	f.BoolVar(&flags.noBrowser, "no-browser", false, "do not open the browser")
	f.IntVar(&flags.port, "port", api.AnyPort, "the `PORT` of the page, on this machine only (default: 3000, or the next free one)")
	f.StringVar(&flags.origin, "ui-origin", "", "also show the page at this `URL`, behind a proxy with TLS or an SSH tunnel")
	f.IntVar(&flags.p2pPort, "p2p-port", 0, "the `PORT` that other members connect to (default: a free one, the same at each start)")
	flags.net.add(f)
	f.StringVar(&flags.passphrase, "passphrase", "", "`-` reads the passphrase from the first line of standard input")
	f.BoolVar(&flags.inMemory, "in-memory", false, "save nothing on the disk: your chats are gone from here when the node stops")
	f.BoolVar(&flags.faults, "faults", false, "let tests delay, drop and cut connections")
	f.Lookup("port").DefValue = "0" // the help says it in words
}

// check finds mistakes before anything is opened.
func (f *runFlags) check() error {
	switch {
	case f.keeper && f.openLobby:
		return usageError{errors.New("a keeper has no lobby: use either --keeper or --open-lobby")}
	case f.port != api.AnyPort && (f.port < 0 || f.port > 65535):
		return usageError{fmt.Errorf("--port takes a number from 1 to 65535, not %d", f.port)}
	case f.p2pPort < 0 || f.p2pPort > 65535:
		return usageError{fmt.Errorf("--p2p-port takes a number from 1 to 65535, not %d", f.p2pPort)}
	case f.passphrase != "" && f.passphrase != fromInput:
		return usageError{errors.New("--passphrase takes only -, because other users of this machine can see command lines")}
	case f.name != "" && (strings.TrimSpace(f.name) == "" || plain(f.name) != f.name || utf8.RuneCountInString(f.name) > demes.MaxName):
		return usageError{fmt.Errorf("--name takes up to %d characters on one line", demes.MaxName)}
	}
	if f.origin != "" && !isPageOrigin(f.origin) {
		return usageError{fmt.Errorf("--ui-origin takes an address such as https://chat.example.org or http://localhost:8080, not %q", plain(f.origin))}
	}
	return f.net.check()
}

// isPageOrigin reports whether the page may be shown at an address: with TLS, or on the
// user's own machine. It has no path.
func isPageOrigin(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && text == u.Scheme+"://"+u.Host && u.Host == strings.ToLower(u.Host) &&
		(u.Scheme == "https" || u.Scheme == "http" && u.Hostname() == "localhost")
}

// run starts a node and serves its page until the node is asked to leave.
func (p *program) run(ctx context.Context, flags runFlags) error {
	if p.env("GOGC") == "" {
		debug.SetGCPercent(garbage)
	}
	if err := flags.check(); err != nil {
		return err
	}
	if flags.isPlain() {
		if node := p.runningNode(ctx); node != nil {
			return p.openPage(ctx, node, "", false)
		}
	}
	passphrase, err := p.startPassphrase(flags.passphrase)
	if err != nil {
		return err
	}
	cfg, err := p.configure(ctx, flags)
	if err != nil {
		return err
	}
	keychain := p.keychain()
	if flags.inMemory {
		keychain = nil // it would keep a trace
		defer func() { _ = os.RemoveAll(cfg.dir) }()
	}
	listeners, port, err := api.Listen(flags.port)
	if err != nil {
		return p.explainInUse(ctx, err)
	}
	s := service{cfg: cfg, port: port, listeners: listeners, token: api.NewToken(), locker: newLocker(cfg, p.open, keychain)}
	if err := s.locker.begin(passphrase); err != nil {
		s.closeListeners()
		return p.explainInUse(ctx, withoutNode(err))
	}
	withdraw, err := announce(cfg.dir, s.token, port)
	defer withdraw() // last: demes stop waits for it
	if err == nil {
		err = p.serve(ctx, s)
	} else {
		s.closeListeners()
	}
	return errors.Join(err, withoutNode(s.locker.end()))
}

// configure completes what the flags say about a node.
func (p *program) configure(ctx context.Context, flags runFlags) (cfg nodeConfig, err error) {
	cfg = nodeConfig{runFlags: flags, log: p.logger()}
	folder := p.folder
	if flags.inMemory {
		folder = p.newMemoryFolder
	}
	if cfg.dir, err = folder(); err != nil {
		return cfg, err
	}
	if cfg.name == "" && p.data == "" && p.profile.name != defaultProfile && isNew(cfg.dir) {
		cfg.name = p.profile.name
	}
	cfg.net.loopback = flags.net.loopback || p.env("DEMES_LOOPBACK") == "1"
	if cfg.skew, err = p.clockSkew(flags.faults); err != nil {
		return cfg, err
	}
	if cfg.join, err = p.readLink(flags.join); err != nil {
		return cfg, err
	}
	cfg.enroll, err = p.enroll(ctx, flags.link)
	return cfg, err
}

// keychain is the system's keychain, unless the user has turned it off.
func (p *program) keychain() store.Ring {
	if p.env("DEMES_KEYCHAIN") == "off" {
		return nil
	}
	return p.keyring
}

// clockSkew is how wrong the node's clock is to be. Tests set DEMES_CLOCK_SKEW, such as
// -9h; it has no effect without --faults.
func (p *program) clockSkew(faults bool) (time.Duration, error) {
	text := p.env("DEMES_CLOCK_SKEW")
	if !faults || text == "" {
		return 0, nil
	}
	skew, err := time.ParseDuration(text)
	if err != nil {
		return 0, usageError{fmt.Errorf("DEMES_CLOCK_SKEW is a time such as -9h, not %q", text)}
	}
	return skew, nil
}

// startPassphrase reads the passphrase of --passphrase.
func (p *program) startPassphrase(flag string) (string, error) {
	if flag == "" {
		return "", nil
	}
	passphrase, err := p.readLine("passphrase")
	if err == nil && passphrase == "" {
		err = usageError{errors.New("the passphrase on standard input is empty")}
	}
	return passphrase, err
}

// service is a node with its page.
type service struct {
	cfg       nodeConfig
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
func (p *program) serve(ctx context.Context, s service) error {
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	go returnMemory(ctx)
	log := s.cfg.log
	server := api.New(api.Config{
		Lock: s.locker, UI: web.Dist(), Port: s.port, Token: s.token, Faults: s.cfg.faults, Origin: s.cfg.origin, Shutdown: leave, Log: log,
		Browsers: keptFile(filepath.Join(s.cfg.dir, browsersFile)),
	})
	join := s.cfg.join
	s.locker.onClose = server.Shut
	s.locker.onOpen = func(running *openedNode) {
		server.Open(running.node, running.stats)
		if p.notify != nil {
			go notifyFrom(ctx, running.node, server.Pages, p.notify, log) // ends with the node
		}
		if join != "" {
			go joinFromStart(ctx, running.node, join, log) // ends with the context
			join = ""                                      // not again after each unlocking
		}
	}
	if running := s.locker.current(); running != nil {
		s.locker.onOpen(running)
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(ctx, s.listeners, callsWithin) }()
	page := fmt.Sprintf("http://127.0.0.1:%d/", s.port)
	if isTerminal(p.stdout) || p.env("DEMES_PRINT_TOKEN") == "1" { // docs/compatibility.md
		p.printf("demes: %s#token=%s\n", page, s.token)
	} else { // others may read it in a log
		p.printf("demes: %s\n", page)
	}
	p.openFirst(s, page, server)
	return <-ended
}

// openFirst opens the page of a node that has just started, or logs why it cannot.
func (p *program) openFirst(s service, page string, server *api.Server) {
	if s.cfg.noBrowser {
		return
	}
	if ok, why := canBrowse(p.env); !ok {
		s.cfg.log.Info("the browser was not opened: "+why, "page", page, "from your own computer", fmt.Sprintf("ssh -L %d:127.0.0.1:%d THIS-MACHINE", s.port, s.port))
		return
	}
	if err := p.browseTo(s.cfg.dir, pageAddress(localPage(s.port), server.NewCode(), s.cfg.invite)); err != nil {
		s.cfg.log.Info("the browser could not be opened; get an address for it with: demes open --print", "error", err)
		return
	}
	p.openLinksHere(s)
}

// withoutNode corrects what a full disk promises while a node is running: one that has
// stopped does not continue by itself.
func withoutNode(err error) error {
	var coded *demes.Error
	if !errors.As(err, &coded) || coded.Code != demes.CodeStorageFull {
		return err
	}
	return &demes.Error{Code: coded.Code, Title: coded.Title, Cause: err,
		Detail: "Your saved messages are safe. Free some space, then start DeMes again."}
}

// explainInUse improves the error when a port or a profile is taken because a node of this
// profile is already running.
func (p *program) explainInUse(ctx context.Context, err error) error {
	var coded *demes.Error
	if !errors.As(err, &coded) || coded.Code != demes.CodePortTaken && coded.Code != demes.CodeProfileInUse {
		return err
	}
	where := ""
	if node := p.runningNode(ctx); node != nil {
		where = fmt.Sprintf(" at http://localhost:%d", node.Port)
	} else if coded.Code == demes.CodePortTaken {
		return coded
	}
	title := "A node of the profile " + p.profile.name + " is already running" + where
	if p.data != "" {
		title = "A node is already running in this data folder" + where
	}
	return &demes.Error{Code: demes.CodeProfileInUse, Title: title, Cause: err,
		Detail: "Use it, or start a second node with another profile: demes run --profile NAME"}
}
