package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

func storageCommand(p *program) *cobra.Command {
	var limit string
	command := &cobra.Command{
		Use:   "storage",
		Short: "Show or limit the space that files take here",
		Long: `Show how much space the files of all your chats take on this device. With
--limit, change how much they may take. When it is reached, this device fetches
only files that you open. Files that are here stay.`,
		Example: "  demes node storage --limit 50GB",
		Args: func(cmd *cobra.Command, args []string) error {
			if _, err := humanparse.Size(limit); limit != "" && err != nil {
				return flagError(cmd, fmt.Errorf(`invalid argument %q for "--limit" flag: %w`, limit, err))
			}
			return needs()(cmd, args)
		},
	}
	command.Flags().StringVar(&limit, "limit", "", "let files take up to this `SIZE`, such as 500MB or 50GB")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		if limit != "" {
			bytes, _ := humanparse.Size(limit)
			if err := t.node.Call(ctx, "PATCH", "/storage", map[string]int64{"limit": bytes}, nil); err != nil {
				return err
			}
			sayDoubt(command, humanparse.SizeDoubt(limit))
		}
		view, err := client.Get[demes.StorageView](ctx, t.node, "/storage")
		if err != nil {
			return err
		}
		t.answerTable(view, [][]string{{"files", humanparse.SizeText(view.Used)}, {"limit", humanparse.SizeText(view.Limit)}, {"free on the disk", humanparse.SizeText(view.Free)}})
		return nil
	})
}
