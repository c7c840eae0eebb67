package cli

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

func pairCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "pair",
		Short: "Open this node's page on a phone",
		Long: `Show a QR code that signs a phone in to the page of this node, and a short code
to type instead. They work once, for 10 minutes. The QR code is drawn for
terminals with a dark background.

The node needs an https address (demes run --ui-origin), and must not be a
keeper. This computer keeps the keys and the messages: the phone shows them only
while it can reach this computer, and can do all that you can do in the page.

demes device browsers lists the paired phones, and signs them out.`,
	}, func(ctx context.Context, t *task) error {
		made, err := client.Post[api.PairingCode](ctx, t.node, "/pairing", nil)
		if err != nil {
			return err
		}
		t.answer(made, "%s\n", plain(made.URL))
		if err := t.drawQR(made.URL); err != nil || t.json {
			return err
		}
		t.printf("Scan this with the phone's camera, or open %s there and type %s.\n", plain(made.Origin), plain(made.Code))
		t.printf("It works once, for 10 minutes. This computer keeps the keys and the messages.\n")
		return nil
	})
}

func pushCommand(p *program) *cobra.Command {
	command := p.nodeCommand(&cobra.Command{
		Use:   "push",
		Short: "List the browsers that get push notifications",
		Long: `List the browsers that get notifications while their page is closed. You turn
that on in the page of each browser. Its maker's push service then sees when
you get a notification, but not what it says.`,
		Args: noCommand,
	}, func(ctx context.Context, t *task) error {
		view, err := client.Get[api.PushView](ctx, t.node, "/push")
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "BROWSER", "SERVICE", "SINCE", "LAST PUSH"}}
		for _, s := range view.Subscriptions {
			rows = append(rows, []string{s.Browser, s.Name, plain(s.Service), s.Since.Local().Format(time.DateOnly), lastPush(s)})
		}
		t.answerTable(view, rows)
		return nil
	})
	command.AddCommand(p.nodeCommand(&cobra.Command{
		Use:   "off ID",
		Short: "Turn push notifications off for a browser",
		Args:  needs("the id of a browser"),
	}, func(ctx context.Context, t *task) error {
		return t.node.Call(ctx, "DELETE", client.Path("push", t.args[0]), nil, nil)
	}))
	return command
}

func lastPush(s api.PushSubscription) string {
	switch {
	case s.Problem != "":
		return "failed: " + plain(s.Problem)
	case s.PushedAt != nil:
		return s.PushedAt.Local().Format(minuteFormat)
	}
	return "-"
}

// pushWords puts a notification into the language of the browser that gets it.
func pushWords(note demes.NotifyView, language string) (title, text string) {
	return notification(note, desktop.Language(cmp.Or(language, "en")))
}
