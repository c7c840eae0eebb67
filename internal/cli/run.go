package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/wire"
)

// runFlags are the flags of demes run.
type runFlags struct {
	port      int
	p2pPort   int
	callPort  int
	name      string
	join      string
	link      string
	byMail    bool
	openLobby bool
	keeper    bool
	origin    string // where a proxy shows the page
	ownPush   string // a push service that may be in a private network
	noBrowser bool
	faults    bool
	keyLog    *string // nil: none
	net       netFlags

	inMemory   bool
	passphrase string
	invite     string // an invite link that the page asks about; set by demes open
	sentences  bool   // a person reads standard error, and has not asked for logs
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
page. On a terminal, sentences follow that say what happens, such as who hosts a
chat and why. In a pipe or with --verbose, standard error has logs.

--join accepts:

  an invite link        to join from anywhere
  localhost:3000        to ask a node on this machine, by the port of its page
  192.168.1.20:4001     to ask a node in your local network, by its p2p port
  -                     to read one of these from standard input, which keeps it
                        out of the list of processes

With --keeper, this node stores and relays the messages of its chats, so that
they reach people who are never online at the same time. It is given no key
to them. Use a profile of its own: it stays a server.

If you have set a passphrase (demes node passphrase set), the node starts locked.
Unlock it in the page or with demes node unlock. "--passphrase -" reads the
passphrase from the first line of standard input instead. A new profile gets
this passphrase.

Without a passphrase, the key of your chats is in the system's keychain. If
there is no keychain, or with DEMES_KEYCHAIN=off, it is in a file that only you
can read. Anyone who copies the whole data folder can then read your chats.`,
		Args: cmdline.Needs(),
		RunE: func(cmd *cobra.Command, _ []string) error { return p.run(cmd.Context(), flags) },
	}
	addRunFlags(command, &flags)
	return command
}

func addRunFlags(command *cobra.Command, flags *runFlags) {
	f := command.Flags()
	f.SortFlags = false
	f.StringVar(&flags.name, "name", "", "your `NAME`, as others see it (default: that of --profile, or your name on this system)")
	f.StringVar(&flags.join, "join", "", "join a chat: an invite `LINK`, HOST:PORT, or - to read it from standard input")
	f.StringVar(&flags.link, "link", "", "become another device of your account, with the `LINK` of demes device add")
	f.BoolVar(&flags.byMail, "by-mail", false, "with --link: agree to mailboxes, and ask through them too")
	f.BoolVar(&flags.openLobby, "open-lobby", false, "create a lobby if there is none, and let in everyone in your local network")
	f.BoolVar(&flags.keeper, "keeper", false, "store and relay the encrypted messages of your chats, without their keys")
	f.BoolVar(&flags.noBrowser, "no-browser", false, "do not open the browser")
	f.IntVar(&flags.port, "port", api.AnyPort, "the `PORT` of the page, on this machine only (default: 3000, or the next free one)")
	f.StringVar(&flags.origin, "ui-origin", "", "also show the page at this `URL`, behind a proxy with TLS or an SSH tunnel")
	f.IntVar(&flags.callPort, "call-port", 0, "the UDP `PORT` at which a page on another machine takes part in calls (default: only this machine can)")
	f.StringVar(&flags.ownPush, "push-service", "", "allow your own push service at this https `URL`, also in a private network")
	f.IntVar(&flags.p2pPort, "p2p-port", 0, "the `PORT` that other members connect to (default: a free one, the same at each start)")
	flags.net.add(f)
	f.StringVar(&flags.passphrase, "passphrase", "", "`-` reads the passphrase from the first line of standard input")
	f.BoolVar(&flags.inMemory, "in-memory", false, "save nothing on the disk: your chats are gone from here when the node stops")
	f.BoolVar(&flags.faults, "faults", false, "let tests delay, drop and cut connections")
	cmdline.AddKeyLogFlag(f, &flags.keyLog)
	f.Lookup("port").DefValue = "0" // the help says it in words
}

// check finds mistakes before anything is opened.
func (f *runFlags) check() error {
	switch {
	case f.keeper && f.openLobby:
		return console.Usagef("a server has no lobby: use either --keeper or --open-lobby")
	case f.port != api.AnyPort && (f.port < 0 || f.port > 65535):
		return console.Usagef("--port takes a number from 1 to 65535, not %d", f.port)
	case f.p2pPort < 0 || f.p2pPort > 65535:
		return console.Usagef("--p2p-port takes a number from 1 to 65535, not %d", f.p2pPort)
	case f.callPort < 0 || f.callPort > 65535:
		return console.Usagef("--call-port takes a number from 1 to 65535, not %d", f.callPort)
	case f.callPort != 0 && f.callPort == f.p2pPort:
		return console.Usagef("--call-port and --p2p-port need different ports")
	case f.passphrase != "" && f.passphrase != console.FromInput:
		return console.Usagef("--passphrase takes only -, because other users of this machine can see command lines")
	}
	if _, wrong := wire.CleanLine("name", f.name, demes.MaxName); f.name != "" && wrong != nil {
		return console.Usagef("--name takes up to %d characters on one line", demes.MaxName)
	}
	if f.origin != "" && !isPageOrigin(f.origin) {
		return console.Usagef("--ui-origin takes an address such as https://chat.example.org or http://localhost:8080, not %q", console.Plain(f.origin))
	}
	if f.ownPush != "" && push.Origin(f.ownPush) == "" {
		return console.Usagef("--push-service takes an address such as https://push.example.org, not %q", console.Plain(f.ownPush))
	}
	return f.net.check()
}

// isPageOrigin reports whether the page may be shown at an address: with TLS, or on the
// user's own machine. It has no path.
func isPageOrigin(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return false
	}
	canonical := text == u.Scheme+"://"+u.Host && u.Host == strings.ToLower(u.Host)
	secure := u.Scheme == "https" || u.Scheme == "http" && u.Hostname() == "localhost"
	return canonical && secure
}

// run starts a node and serves its page until the node is asked to leave.
func (p *program) run(ctx context.Context, flags runFlags) error {
	if err := flags.check(); err != nil {
		return err
	}
	if flags.isPlain() {
		if node := p.RunningNode(ctx); node != nil {
			return p.openPage(ctx, node, "", false)
		}
	}
	flags.sentences = console.IsTerminal(p.Stderr) && !p.Verbose
	cfg, err := p.configure(ctx, flags)
	if err != nil {
		return err
	}
	hasScreen, _ := desktop.CanBrowse(p.Env)
	defer p.addDesktop(ctx, &cfg, hasScreen && flags.isLikeDesktop(), false)()
	narrate := &narrator{console: &p.Console}
	if console.IsTerminal(p.Stderr) { // a log must not have names or titles
		cfg.NewHost = narrate.reportHost
	}
	if flags.sentences {
		cfg.Joining = narrate.reportJoin
	}
	cfg.Ready = func(page daemon.Page) {
		if cfg.KeyLog != nil { // before the address, which tells scripts that the start is over
			cfg.Log.Warn("the key log is on: whoever has this file can decrypt a capture of this node's connections", "file", cfg.KeyLog.Path())
		}
		p.printPage(page)
		if flags.sentences {
			p.Say("DeMes is running. Press Ctrl-C to stop it.")
		}
		if !flags.noBrowser {
			p.openFirst(cfg, page, flags.invite)
		}
	}
	return p.explainInUse(ctx, p.runDaemon(ctx, cfg), "Use it, or start a second node with another profile: demes run --profile NAME")
}

// configure completes what the flags say about a node. It reads standard input in this order:
// the passphrase, the link to join, the link of the device.
func (p *program) configure(ctx context.Context, flags runFlags) (cfg daemon.Config, err error) {
	flags.net.loopback = flags.net.loopback || p.Env("DEMES_LOOPBACK") == "1"
	cfg = daemon.Config{
		InMemory: flags.inMemory, Keychain: p.Keychain(),
		Name: flags.name, OpenLobby: flags.openLobby, Keeper: flags.keeper, Version: p.Version,
		Port: flags.port, Origin: flags.origin, CallPort: flags.callPort,
		Push:    push.Options{OwnService: flags.ownPush, OnlyOwn: flags.net.loopback, Words: pushWords},
		P2PPort: flags.p2pPort, Public: flags.net.public, DHT: flags.net.dht(), Loopback: flags.net.loopback, NoPortMapping: flags.net.noMapping,
		LocalMailboxes: flags.net.localMailboxes, SuggestedRelays: flags.net.relays,
		Faults: flags.faults, Log: p.Logger(),
	}
	if flags.sentences {
		cfg.Log = p.SentenceLogger()
	}
	if flags.keyLog != nil {
		if cfg.KeyLog, err = cmdline.OpenKeyLog(*flags.keyLog, cfg.Log); err != nil {
			return cfg, err
		}
	}
	if cfg.Passphrase, err = p.startPassphrase(ctx, flags.passphrase); err != nil {
		return cfg, err
	}
	folder := p.Folder
	if flags.inMemory {
		folder = p.newMemoryFolder
	}
	if cfg.Dir, err = folder(); err != nil {
		return cfg, err
	}
	namedProfile := p.Name != task.DefaultProfile && wire.ValidName(p.Name)
	needsName := cfg.Name == "" && flags.link == "" // a linked device has its account's name
	if needsName && namedProfile && task.IsNew(cfg.Dir) {
		cfg.Name = p.Name
	}
	if cfg.ClockSkew, err = p.clockSkew(flags.faults); err != nil {
		return cfg, err
	}
	pause := console.PastePause
	if flags.link == console.FromInput {
		pause = 0
	}
	target, err := p.ReadLinkAnd(ctx, flags.join, pause)
	if err != nil {
		return cfg, err
	}
	cfg.Join.Link, cfg.Join.Address = invitecmd.SplitTarget(target)
	cfg.Enrol, err = p.enrolment(ctx, flags.link, flags.byMail)
	return cfg, err
}

// clockSkew is how wrong the node's clock is to be. Tests set DEMES_CLOCK_SKEW, such as
// -9h; it has no effect without --faults.
func (p *program) clockSkew(faults bool) (time.Duration, error) {
	text := p.Env("DEMES_CLOCK_SKEW")
	if !faults || text == "" {
		return 0, nil
	}
	skew, err := time.ParseDuration(text)
	if err != nil {
		return 0, console.Usagef("DEMES_CLOCK_SKEW is a time such as -9h, not %q", text)
	}
	return skew, nil
}

// startPassphrase reads the passphrase of --passphrase.
func (p *program) startPassphrase(ctx context.Context, flag string) (string, error) {
	if flag == "" {
		return "", nil
	}
	passphrase, err := p.PassphraseFor(ctx, p.Folder, true)
	if err == nil && passphrase == "" {
		err = console.Usagef("the passphrase on standard input is empty")
	}
	return passphrase, err
}

// printPage prints the first line of a node that is ready.
func (p *program) printPage(page daemon.Page) {
	if console.IsTerminal(p.Stdout) || p.Env("DEMES_PRINT_TOKEN") == "1" { // docs/compatibility.md
		p.Printf("demes: %s#token=%s\n", page.URL(), page.Token)
	} else { // others may read it in a log
		p.Printf("demes: %s\n", page.URL())
	}
}

// newMemoryFolder returns the folder of a node that leaves no trace on the disk. It removes what a node that was killed
// has left there.
func (p *program) newMemoryFolder() (string, error) {
	dir, err := p.MemoryFolder()
	if err != nil {
		return "", err
	}
	return dir, daemon.ClearMemoryFolder(dir)
}

// openFirst opens the page of a node that has just started, or logs why it cannot.
func (p *program) openFirst(cfg daemon.Config, page daemon.Page, invite string) {
	if ok, why := desktop.CanBrowse(p.Env); !ok {
		cfg.Log.Info("the browser was not opened: "+why, "page", page.URL(), "from your own computer", fmt.Sprintf("ssh -L %d:127.0.0.1:%d THIS-MACHINE", page.Port, page.Port))
		return
	}
	if err := p.browseTo(cfg.Dir, page.NewSignIn(), invite); err != nil {
		cfg.Log.Info("the browser could not be opened; get an address for it with: demes open --print", "error", err)
		return
	}
	if mainProfile := p.Data == "" && p.Name == task.DefaultProfile; mainProfile && !cfg.InMemory {
		p.claimLinks(cfg.Log)
	}
}

// claimLinks has the system open invite links with this program.
func (p *program) claimLinks(log *slog.Logger) {
	switch where, err := desktop.ClaimLinks(p.Env); {
	case err != nil:
		log.Debug("invite links do not open DeMes when they are clicked", "error", err)
	case where != "":
		log.Info("invite links now open DeMes", "registered in", where)
	}
}

// explainInUse improves the error when a port or a profile is taken because a node of this
// profile is already running.
func (p *program) explainInUse(ctx context.Context, err error, advice string) error {
	var coded *demes.Error
	if !errors.As(err, &coded) || coded.Code != demes.CodePortTaken && coded.Code != demes.CodeProfileInUse {
		return err
	}
	where := ""
	if node := p.RunningNode(ctx); node != nil {
		where = fmt.Sprintf(" at http://localhost:%d", node.Port)
	} else if coded.Code == demes.CodePortTaken {
		return coded
	}
	title := "A node of the profile " + p.Profile.Name + " is already running" + where
	if p.Data != "" {
		title = "A node is already running in this data folder" + where
	}
	return &demes.Error{Code: demes.CodeProfileInUse, Title: title, Cause: err, Detail: advice}
}

// enrolment is what --link asks for; nil without a link.
func (p *program) enrolment(ctx context.Context, link string, byMail bool) (*daemon.Enrolment, error) {
	if link == "" && byMail {
		return nil, console.Usagef("--by-mail needs --link")
	}
	if link == "" {
		return nil, nil
	}
	link, err := p.ReadLink(ctx, link)
	if err != nil {
		return nil, err
	}
	return &daemon.Enrolment{Link: link, ByMail: byMail, Show: func(code string) {
		_, _ = fmt.Fprintf(p.Stderr, "demes: the code is %s. Confirm it on your other device: in the page, or with demes device confirm --code %s\n", code, code)
		if byMail {
			_, _ = fmt.Fprintln(p.Stderr, "demes: you can stop this command, and repeat it once you have confirmed")
		}
	}}, nil
}
