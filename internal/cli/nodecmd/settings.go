package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// Network makes "demes node network".
func Network(p *task.Program) *cobra.Command {
	var change demes.NetworkChange
	command := &cobra.Command{
		Use:   "network",
		Short: "Choose whether DeMes uses mailboxes, BitTorrent and your router",
		Long: `Show whether DeMes may ask the BitTorrent network (its DHT) and your router. With
a flag, turn one on or off: at once, and for later starts.

DeMes asks them only when you invite somebody, join a chat, or have members in
other networks. The router opens a port for them. If that does not help, devices
find each other through strangers' computers in the BitTorrent network. These see
your IP address, but no messages, and no files are shared.

With both off, people elsewhere connect only through a member that anyone can
reach, such as a server.

With --mailboxes on, this device leaves and fetches encrypted messages on the
public servers that its chats name, so nobody has to be online at the same time.
These see your IP address, and when and how much is sent. They cannot read
messages or names. Off holds for this device, whatever its chats say. A chat's
own server is not public, and stays in use: see demes chat server.

With --web-app, invite links begin with this address, where a guest can join in a
browser without installing DeMes. Whoever controls the address can take the keys
of those guests.

A chat's own address comes first: see demes chat settings. A chat gets this one
when you create it, or invite to it as an admin before anybody has chosen one.`,
		Example: "  demes node network --dht off --port-mapping off",
		Args:    cmdline.Needs(),
	}
	command.Flags().Var(cmdline.OnOff(&change.DHT), "dht", "look for members in the BitTorrent network: `on|off`")
	command.Flags().Var(cmdline.OnOff(&change.PortMapping), "port-mapping", "ask the router to open a port: `on|off`")
	command.Flags().Var(cmdline.OnOff(&change.Mailboxes), "mailboxes", "use the mailboxes of chats: `on|off`")
	webApp := command.Flags().String("web-app", "", "name the browser app at this `ADDRESS` in invite links; off: none")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		if command.Flags().Changed("web-app") {
			change.WebApp = webApp
		}
		if *webApp == "off" {
			*webApp = ""
		}
		if change != (demes.NetworkChange{}) {
			if err := t.Node.Call(ctx, "PATCH", "/network/settings", change, nil); err != nil {
				return err
			}
		}
		now, err := client.Get[demes.NetworkSettings](ctx, t.Node, "/network/settings")
		if err != nil {
			return err
		}
		t.PrintResultTable(now, [][]string{
			{"dht", switchText(now.DHT, now.DHTFixed)}, {"port mapping", switchText(now.PortMapping, now.PortMappingFixed)},
			{"mailboxes", switchText(now.Mailboxes, now.MailboxesFixed)}, {"web app", cmp.Or(now.WebApp, "off")},
		})
		return nil
	})
}

func switchText(on, fixed bool) string {
	switch {
	case on:
		return "on"
	case fixed:
		return "off, by a flag of demes run"
	}
	return "off"
}

// Storage makes "demes node storage".
func Storage(p *task.Program) *cobra.Command {
	var limit string
	command := &cobra.Command{
		Use:   "storage",
		Short: "Show or limit the space that files take here",
		Long: `Show how much space files, imports and the database take on this device. With
--limit, change how much files may take. When it is reached, this device fetches
only files that you open. Files that are here stay. A server instead drops the
oldest files that everybody has.`,
		Example: "  demes node storage --limit 50GB",
		Args: func(cmd *cobra.Command, args []string) error {
			if _, err := humanparse.Size(limit); limit != "" && err != nil {
				return cmdline.FlagError(cmd, fmt.Errorf(`invalid argument %q for "--limit" flag: %w`, limit, err))
			}
			return cmdline.Needs()(cmd, args)
		},
	}
	command.Flags().StringVar(&limit, "limit", "", "let files take up to this `SIZE`, such as 500MB or 50GB")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		if limit != "" {
			bytes, _ := humanparse.Size(limit)
			if err := t.Node.Call(ctx, "PATCH", "/storage", map[string]int64{"limit": bytes}, nil); err != nil {
				return err
			}
			cmdline.WarnAmbiguous(command, humanparse.SizeHint(limit))
		}
		view, err := client.Get[demes.StorageView](ctx, t.Node, "/storage")
		if err != nil {
			return err
		}
		t.PrintResultTable(view, [][]string{
			{"files", humanparse.SizeText(view.Used)}, {"limit", humanparse.SizeText(view.Limit)},
			{"imports", humanparse.SizeText(view.Imports)}, {"database, with its reserve", humanparse.SizeText(view.Database)},
			{"total", humanparse.SizeText(view.Total)},
			{"free on the disk", humanparse.SizeText(view.Free)},
		})
		showChatStorage(ctx, t, view)
		return nil
	})
}

// Power makes "demes node power".
func Power(p *task.Program) *cobra.Command {
	var change demes.PowerChange
	command := &cobra.Command{
		Use:   "power [awake|asleep]",
		Short: "Put this node to sleep, or wake it",
		Long: `Show whether this node sleeps and what it runs on, or put it to sleep, or wake
it. Asleep, it still gets and sends messages, with very little traffic. It hosts
and votes only while no other device can, and fetches large files only when you
open them. A node always starts awake.`,
		Example:   "  demes node power asleep",
		ValidArgs: []string{string(demes.PowerAwake), string(demes.PowerAsleep)},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			} else if len(args) > 1 {
				return cmdline.FlagError(cmd, errors.New("a node is either awake or asleep"))
			}
			change.Mode = demes.PowerMode(args[0])
			if change.Mode != demes.PowerAwake && change.Mode != demes.PowerAsleep {
				return cmdline.FlagError(cmd, fmt.Errorf("a node is awake or asleep, not %q", args[0]))
			}
			return nil
		},
	}
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) (err error) {
		var now demes.Power
		if change.Mode == "" {
			err = t.Node.Call(ctx, "GET", "/power", nil, &now)
		} else {
			err = t.Node.Call(ctx, "PUT", "/power", change, &now)
		}
		if err != nil {
			return err
		}
		source := "mains power"
		if now.Battery {
			source = "battery"
		}
		t.PrintResultTable(now, [][]string{{"mode", string(now.Mode)}, {"runs on", source}})
		return nil
	})
}

// Notifications makes "demes node notifications".
func Notifications(p *task.Program) *cobra.Command {
	var sound bool
	var show string
	command := &cobra.Command{
		Use:   "notifications",
		Short: "Show or change the sound of notifications, and how much they show",
		Long: `Show the settings of this device's notifications. With a flag, change one. They
hold for all chats, and for the page, the system and push alike.

To choose which messages of a chat notify you, use demes chat notify.`,
		Example: "  demes node notifications --show name --sound=false",
		Args: func(cmd *cobra.Command, args []string) error {
			known := []demes.NotifyShow{demes.ShowText, demes.ShowName, demes.ShowNothing}
			if cmd.Flags().Changed("show") && !slices.Contains(known, demes.NotifyShow(show)) {
				return console.Usagef("--show takes text, name or nothing")
			}
			return cmdline.Needs()(cmd, args)
		},
	}
	command.Flags().BoolVar(&sound, "sound", false, "play a sound; --sound=false plays none")
	command.Flags().StringVar(&show, "show", "", "`WHAT` they show: text (name and message), name or nothing")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) (err error) {
		var change demes.NotifyChange
		if command.Flags().Changed("sound") {
			change.Sound = &sound
		}
		if command.Flags().Changed("show") {
			change.Show = new(demes.NotifyShow(show))
		}
		var now demes.NotifySettings
		if change == (demes.NotifyChange{}) {
			err = t.Node.Call(ctx, "GET", "/notifications", nil, &now)
		} else {
			err = t.Node.Call(ctx, "PATCH", "/notifications", change, &now)
		}
		if err != nil {
			return err
		}
		t.PrintResultTable(now, [][]string{{"sound", map[bool]string{true: "on", false: "off"}[now.Sound]}, {"show", string(now.Show)}})
		return nil
	})
}
