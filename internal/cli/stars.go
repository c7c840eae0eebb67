package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/api/client"
)

func starCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "star MESSAGE",
		Short: "Star a message, to find it again",
		Long:  "Star a message, or remove its star with --off. Only you see this, on all your\ndevices. demes message stars lists them." + aboutMessage,
		Args:  needs("a message"),
	}
	command.Flags().BoolVar(&off, "off", false, "remove the star")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		method := "PUT"
		if off {
			method = "DELETE"
		}
		return t.node.Call(ctx, method, message+"/star", nil, nil)
	})
}

func starsCommand(p *program) *cobra.Command {
	var wanted string
	command := &cobra.Command{
		Use:   "stars",
		Short: "List your starred messages",
		Long: `List the starred messages of all chats, newest first. Before each are its chat,
its number, its time and its author.`,
	}
	command.Flags().StringVarP(&wanted, "chat", "c", "", "only those of this `CHAT`: a part of its title, or the start of its id")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		path := "/stars"
		if wanted != "" {
			chat, err := t.findChat(ctx, list.Chats, wanted)
			if err != nil {
				return err
			}
			path += "?chat=" + chat.ID
		}
		found, err := client.Get[hitList](ctx, t.node, path)
		if err != nil {
			return err
		}
		t.answerTable(found, hitRows(found.Hits, list.Chats))
		if len(found.Hits) == 0 && !t.json {
			t.warn("No message is starred", "Star one with: demes message star MESSAGE")
		}
		return nil
	})
}
