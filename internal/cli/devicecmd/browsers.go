package devicecmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Browsers makes "demes device browsers".
func Browsers(p *task.Program) *cobra.Command {
	command := p.NodeCommand(&cobra.Command{
		Use:   "browsers",
		Short: "List the browsers that stay signed in",
		Args:  cmdline.NoCommand,
	}, func(ctx context.Context, t *task.Task) error {
		var answer struct {
			Browsers []signin.Browser `json:"browsers"`
		}
		if err := t.Node.Call(ctx, "GET", "/browsers", nil, &answer); err != nil {
			return err
		}
		rows := [][]string{{"ID", "BROWSER", "PAGE", "SINCE", "LAST USED"}}
		for _, b := range answer.Browsers {
			rows = append(rows, []string{b.ID, b.Name, cmp.Or(b.Origin, fmt.Sprintf("localhost:%d", b.Port)), b.MadeAt.Local().Format(time.DateOnly), wording.Minute(b.UsedAt)})
		}
		t.PrintResultTable(answer, rows)
		return nil
	})
	command.AddCommand(p.NodeCommand(&cobra.Command{
		Use:   "forget ID",
		Short: "Sign a browser out",
		Args:  cmdline.Needs("the id of a browser"),
	}, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, "DELETE", client.Path("browsers", t.Args[0]), nil, nil)
	}))
	return command
}

// Pair makes "demes device pair".
func Pair(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "pair",
		Short: "Open this node's page on a phone",
		Long: `Show a QR code that signs a phone in to the page of this node, and a short code
to type instead. They work once, for 10 minutes. The QR code is drawn for
terminals with a dark background.

The node needs an https address (demes run --ui-origin), and must not be a
server. This computer keeps the keys and the messages: the phone shows them only
while it can reach this computer, and can do all that you can do in the page.

demes device browsers lists the paired phones, and signs them out.`,
	}, func(ctx context.Context, t *task.Task) error {
		made, err := client.Post[signin.PairingCode](ctx, t.Node, "/pairing", nil)
		if err != nil {
			return err
		}
		t.PrintResult(made, "%s\n", console.Plain(made.URL))
		if err := t.DrawQR(made.URL); err != nil || t.JSON {
			return err
		}
		t.Printf("Scan this with the phone's camera, or open %s there and type %s.\n", console.Plain(made.Origin), console.Plain(made.Code))
		t.Printf("It works once, for 10 minutes. This computer keeps the keys and the messages.\n")
		return nil
	})
}

// Push makes "demes device push".
func Push(p *task.Program) *cobra.Command {
	command := p.NodeCommand(&cobra.Command{
		Use:   "push",
		Short: "List the browsers that get push notifications",
		Long: `List the browsers that get notifications while their page is closed. You turn
that on in the page of each browser. Its maker's push service then sees when
you get a notification, but not what it says.`,
		Args: cmdline.NoCommand,
	}, func(ctx context.Context, t *task.Task) error {
		view, err := client.Get[api.PushView](ctx, t.Node, "/push")
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "BROWSER", "SERVICE", "SINCE", "LAST PUSH"}}
		for _, s := range view.Subscriptions {
			rows = append(rows, []string{s.Browser, s.Name, console.Plain(s.Service), s.Since.Local().Format(time.DateOnly), lastPush(s)})
		}
		t.PrintResultTable(view, rows)
		return nil
	})
	command.AddCommand(p.NodeCommand(&cobra.Command{
		Use:   "off ID",
		Short: "Turn push notifications off for a browser",
		Args:  cmdline.Needs("the id of a browser"),
	}, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, "DELETE", client.Path("push", t.Args[0]), nil, nil)
	}))
	return command
}

func lastPush(s api.PushSubscription) string {
	switch {
	case s.Problem != "":
		return "failed: " + console.Plain(s.Problem)
	case s.PushedAt != nil:
		return wording.Minute(*s.PushedAt)
	}
	return "-"
}
