package messagecmd

import (
	"context"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
)

// Star makes "demes message star".
func Star(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "star MESSAGE",
		Short: "Star a message, to find it again",
		Long:  "Star a message, or remove its star with --off. Only you see this, on all your\ndevices. demes message stars lists them." + aboutMessage,
		Args:  cmdline.Needs("a message"),
	}
	command.Flags().BoolVar(&off, "off", false, "remove the star")
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		return t.Node.Call(ctx, putOrDelete(off), message+"/star", nil, nil)
	})
}

// Stars makes "demes message stars".
func Stars(p *task.Program) *cobra.Command {
	var wanted string
	command := &cobra.Command{
		Use:   "stars",
		Short: "List your starred messages",
		Long: `List the starred messages of all chats, newest first. Before each are its chat,
its number, its time and its author.`,
	}
	command.Flags().StringVarP(&wanted, "chat", "c", "", "only those of this `CHAT`: a part of its title, or the start of its id")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		return listHits(ctx, t, "/stars", url.Values{}, wanted, "No message is starred", "Star one with: demes message star MESSAGE")
	})
}
