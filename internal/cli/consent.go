package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func networkCommand(p *program) *cobra.Command {
	var change demes.NetworkChange
	command := &cobra.Command{
		Use:   "network",
		Short: "Choose whether DeMes asks the BitTorrent network and your router",
		Long: `Show whether DeMes may ask the BitTorrent network (its DHT) and your router. With
a flag, turn one on or off: at once, and for later starts.

DeMes asks them only when you invite somebody, join a chat, or have members in
other networks. The router opens a port for them. If that does not help, devices
find each other through strangers' computers in the BitTorrent network. These see
your IP address, but no messages, and no files are shared.

With both off, people elsewhere connect only through a member that anyone can
reach, such as a server.`,
		Example: "  demes node network --dht off --port-mapping off",
		Args:    needs(),
	}
	command.Flags().Var(onOff{&change.DHT}, "dht", "look for members in the BitTorrent network: `on|off`")
	command.Flags().Var(onOff{&change.PortMapping}, "port-mapping", "ask the router to open a port: `on|off`")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		if change != (demes.NetworkChange{}) {
			if err := t.node.Call(ctx, "PATCH", "/network/settings", change, nil); err != nil {
				return err
			}
		}
		now, err := client.Get[demes.NetworkSettings](ctx, t.node, "/network/settings")
		if err != nil {
			return err
		}
		t.answerTable(now, [][]string{{"dht", switchText(now.DHT, now.DHTFixed)}, {"port mapping", switchText(now.PortMapping, now.PortMappingFixed)}})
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

// onOff is a flag that leaves its value nil unless it is given.
type onOff struct{ value **bool }

func (onOff) String() string { return "" }
func (onOff) Type() string   { return "on|off" }

func (f onOff) Set(text string) error {
	on, known := map[string]bool{"on": true, "true": true, "off": false, "false": false}[text]
	if !known {
		return errors.New("use on or off")
	}
	*f.value = &on
	return nil
}

// tellWhoIsAsked says on standard error whom the node asks because of an invite.
func (t *task) tellWhoIsAsked(ctx context.Context) {
	settings, err := client.Get[demes.NetworkSettings](ctx, t.node, "/network/settings")
	if err != nil {
		return // the link is good all the same
	}
	if settings.PortMapping {
		t.warn("For this invite, DeMes asks your router to open a port", "To turn that off: demes node network --port-mapping off")
	}
	if settings.DHT {
		t.warn("Without an open port, it looks for your guests in the BitTorrent network, where strangers see your IP address but no messages",
			"To turn that off: demes node network --dht off")
	}
}
