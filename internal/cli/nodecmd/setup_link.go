package nodecmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

// SetupLink makes "demes node setup-link".
func SetupLink(p *task.Program) *cobra.Command {
	var qr bool
	command := &cobra.Command{
		Use:   "setup-link",
		Short: "On a server: make a link that gives it a chat",
		Long: `Make a setup link, on a computer that runs demes serve --web NAME.

With --site, whoever opens the link starts a chat on this server. An admin can
also use it for a chat that exists, or whose server was lost: in the chat's
details, or with demes chat server add LINK.

The link works once, for 24 hours. The members of that chat can then start
further chats on the server.`,
	}
	cmdline.AddQRFlag(command, &qr)
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error { return printSetupLink(ctx, t, qr) })
}

func printSetupLink(ctx context.Context, t *task.Task, qr bool) error {
	made, err := client.Post[struct {
		Link      string    `json:"link"`
		ExpiresAt time.Time `json:"expires_at"`
	}](ctx, t.Node, "/setup-link", nil)
	if err != nil {
		return err
	}
	t.PrintResult(made, "%s\n", console.Plain(made.Link))
	if !qr {
		return nil
	}
	return t.DrawQR(made.Link)
}

// OfferSetup prints a setup link with its QR code, if the server is in no chat and joins none.
func OfferSetup(ctx context.Context, t *task.Task, hasSite bool) error {
	list, err := t.Chats(ctx)
	if err != nil {
		return err
	}
	joins, err := client.Get[task.JoinList](ctx, t.Node, "/joins")
	isIn := func(v demes.ChatView) bool { return v.Phase != demes.PhaseRemoved && v.Phase != demes.PhaseLeft }
	if err != nil || len(joins.Joins) > 0 || slices.ContainsFunc(list.Chats, isIn) {
		return err
	}
	use := "An admin pastes this link in a chat's details, or runs: demes chat server add LINK."
	if hasSite {
		use = "To start one, open this link on your phone. For a chat that exists, an admin pastes it in the chat's details."
	}
	t.Warn("This server has no chat yet", use+" It works once, for 24 hours. For another: demes node setup-link")
	return printSetupLink(ctx, t, true)
}
