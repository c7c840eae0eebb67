package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/nodecmd"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/node/servers"
)

const (
	// servePort and serveP2PPort are the ports that docs/server.md names.
	servePort     = 3100
	serveP2PPort  = 4001
	keeperProfile = "keeper"
)

func serveCommand(p *program) *cobra.Command {
	var flags runFlags
	var web webFlags
	var member bool
	command := &cobra.Command{
		Use:   "serve [LINK]",
		Short: "Run a server, on a computer that is always on",
		Long: `Run a node on a computer that is always on. The systemd service and the
container image run this command.

A new profile becomes a server: it stores and relays the messages of its chats,
so that they reach people who are never online at the same time, and it has no
key for them. With --member it becomes an ordinary member, which can read and
host. A profile that exists stays what it is.

With --web NAME, the server is also its chats' mailbox, and connects members who
use a browser. NAME must lead to this computer, with TCP port 443 open. DeMes
gets the certificate from Let's Encrypt, whose terms you accept with that. With
--site it also serves the browser app. Whoever controls it could then take the
keys of those who use that, and read their chats. While it has no chat and no
LINK, it prints a setup link, with which a phone or an admin gives it one.

LINK is from demes invite --keeper. The node tries it until a member is online,
and goes on running if it does not work. It does no harm at the next start. For
more chats, use demes join.

Without --profile or --data, a server uses the profile "keeper", so that it stays
apart from your own chats.`,
		Args: cmdline.OrPasted(cmdline.AtMostOne("link")),
		RunE: func(cmd *cobra.Command, args []string) error {
			keeper := flags.keeper || !member && !flags.openLobby // a keeper has no lobby
			if keeper && p.Data == "" && !task.NamesNode(cmd) {
				if err := p.placeKeeper(); err != nil {
					return err
				}
			}
			return p.serve(cmd.Context(), flags, web, keeper, strings.Join(args, " "))
		},
	}
	web.add(command.Flags())
	command.Flags().BoolVar(&member, "member", false, "make a new profile a member, which can read and host, and not a server")
	addRunFlags(command, &flags)
	f := command.Flags()
	f.Lookup("name").Usage = "its `NAME`, as members see it (default: that of its profile, or server)"
	f.Lookup("port").Usage = fmt.Sprintf("the `PORT` of the page, on this machine only (default: %d, or a free one)", servePort)
	f.Lookup("p2p-port").Usage = fmt.Sprintf("the `PORT` that members connect to (default: %d, or a free one)", serveP2PPort)
	f.Lookup("keeper").Usage = "make a server in spite of --member, also of a profile that exists and has no chats"
	f.Lookup("no-browser").Hidden = true // it opens none
	return command
}

// placeKeeper chooses a profile for a keeper that was started without --profile or --data.
func (p *program) placeKeeper() error {
	if _, err := os.Lstat(p.Service); err == nil { // a second keeper would use up the link
		return demes.Problem(demes.CodeProfileInUse, "This computer has DeMes as a service",
			"Give it the link: sudo demes join LINK. For a second server, add --profile NAME.")
	}
	p.Name = keeperProfile
	p.Warn("This server has a profile of its own", "To talk to it, add --profile "+keeperProfile+" to a command.")
	return nil
}

// serve runs a node that nobody watches.
func (p *program) serve(ctx context.Context, flags runFlags, web webFlags, keeper bool, target string) error {
	if err := flags.check(); err != nil {
		return err
	}
	cfg, err := p.configure(ctx, flags)
	if err != nil {
		return err
	}
	if target, err = p.ReadLink(ctx, target); err != nil {
		return err
	}
	cfg.IfNew = servers.Role{Name: "server", Keeper: keeper}
	if err := web.apply(&cfg); err != nil {
		return err
	}
	cfg.Notify, cfg.UsualP2PPort = nil, serveP2PPort
	if cfg.Port == api.AnyPort {
		cfg.Port = freeOrAny(servePort)
	}

	var joining sync.WaitGroup
	defer joining.Wait()
	joinCtx, stop := context.WithCancel(ctx)
	defer stop()
	cfg.Ready = func(page daemon.Page) {
		p.printPage(page)
		if cfg.Server.Origin != "" {
			p.printOrigin(cfg.Server.Origin, target != "")
		}
		if err := notifySystemd(&p.Program.Profile); err != nil {
			cfg.Log.Warn("systemd was not told that the node is ready", "error", err)
		}
		t := &task.Task{Console: &console.Console{Stdout: p.Stderr, Stderr: p.Stderr}, Node: &client.Client{Port: page.Port, Token: page.Token}}
		joining.Go(func() {
			invitecmd.WarnOfRole(joinCtx, t, cfg.IfNew.Keeper)
			if target != "" {
				invitecmd.JoinWithRetry(joinCtx, t, target)
			} else if cfg.Server.Origin != "" {
				p.offerSetup(joinCtx, t.Node, cfg.Server.SiteDir != "")
			}
		})
	}
	ifRunning := "To change its options, stop it first. To add a chat: demes join " + p.Place().Flag() + " LINK"
	return p.explainInUse(ctx, p.runDaemon(ctx, cfg), ifRunning)
}

func (p *program) printOrigin(origin string, hasLink bool) {
	var next string
	if hasLink {
		next = "A chat uses it once an admin has agreed, in the page or with: demes chat server on"
	}
	p.Warn("This server's address is "+origin, next)
}

// offerSetup prints a setup link if the server has no chat.
func (p *program) offerSetup(ctx context.Context, node *client.Client, hasSite bool) {
	t := &task.Task{Console: &console.Console{Stdout: p.Stdout, Stderr: p.Stderr}, Node: node}
	err := nodecmd.OfferSetup(ctx, t, hasSite)
	if err != nil && ctx.Err() == nil {
		p.Warn("No setup link was made: "+err.Error(), "To try again: demes node setup-link")
	}
}

// freeOrAny returns a port for the page if it is free, and otherwise 0, for which the system chooses.
func freeOrAny(port int) int {
	listeners, _, err := api.Listen(port)
	if err != nil {
		return 0
	}
	for _, listener := range listeners {
		_ = listener.Close()
	}
	return port
}

// notifySystemd signals that the node is ready, as sd_notify(3) describes. "systemctl start" waits for the signal,
// so the next command finds the node.
func notifySystemd(p *task.Profile) error {
	socket := p.Env("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte("READY=1"))
	return errors.Join(err, conn.Close())
}
