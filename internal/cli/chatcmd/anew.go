package chatcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Anew makes "demes chat anew".
func Anew(p *task.Program) *cobra.Command {
	var names []string
	command := &cobra.Command{
		Use:   "anew",
		Short: "Start a group anew, without some people",
		Long: `Start a group anew, and print the id of the new chat. Do that to go on without
somebody whom nobody can remove, such as a founder whose phone is lost. Any member
can. You become the founder.

The new chat gets the title, picture, description, settings and server. All other
people are invited, and each can decline. Your first message there says who is
left out. The old chat stays readable: stay in it until everybody has joined.

If two people have one name, give the id of a device from demes member list.`,
	}
	command.Flags().StringArrayVar(&names, "without", nil, "leave out the person with this `NAME`; can be repeated")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		without := []string{}
		for _, name := range names {
			person, err := choose.Person(t.Chat, name)
			if err != nil {
				return err
			}
			without = append(without, person.Account)
		}
		chat, err := client.Post[demes.ChatView](ctx, t.Node, t.InChat("anew"), map[string]any{"without": without})
		if err != nil {
			return err
		}
		t.PrintResult(chat, "%s\n", chat.ID)
		if !t.JSON {
			t.Say("Both chats have the same title now. Choose one by its id, from demes chats.")
		}
		if earlier := t.Chat.Successor; earlier != "" {
			t.Warn("This group had already started anew, as "+wording.Short(earlier), "That chat stays too. Delete the one that you do not need.")
		}
		return nil
	})
}
