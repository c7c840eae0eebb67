package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// task is a command that talks to the running node.
type task struct {
	*console
	node *client.Client
	chat demes.ChatView // the one that --chat names; only of chat commands
	args []string

	requests string // the command's rule for them, if it has its own

	version string // of this program; the node may have another
	folder  func() (string, error)
}

// nodeCommand completes a command that talks to the running node. It takes no arguments
// unless command.Args says otherwise.
func (p *program) nodeCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	p.addJSONFlag(command)
	if command.Args == nil {
		command.Args = needs()
	}
	command.RunE = func(cmd *cobra.Command, args []string) error {
		node, err := p.nodeOrService(cmd)
		if err != nil {
			return err
		}
		t := &task{console: &p.console, node: node, args: args, requests: cmd.Annotations[requestRule], version: p.version, folder: p.folder}
		return t.explainVersion(cmd.Context(), run(cmd.Context(), t))
	}
	return command
}

// chatCommand completes a command about one chat that this device is in, or has left.
func (p *program) chatCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	return p.listedChatCommand(command, func(ctx context.Context, t *task) error {
		if t.chat.Phase == rejoining {
			return demes.Problem(demes.CodeUnknownChat, fmt.Sprintf("You are not back in %s yet", inQuotes(t.chat.Title)), "See what it is waiting for with demes chats.")
		}
		return run(ctx, t)
	})
}

// rejoining is the phase of a chat of which only the id and the title are known, because
// this device is still rejoining it.
const rejoining demes.Phase = ""

// listedChatCommand completes a command about any chat that demes chats lists.
func (p *program) listedChatCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	return p.guessingChatCommand(command, nil, run)
}

// guessingChatCommand is listedChatCommand for one that may know which of several chats is meant. guess returns
// its id, or nothing.
func (p *program) guessingChatCommand(command *cobra.Command, guess func(context.Context, *task) string, run func(context.Context, *task) error) *cobra.Command {
	var wanted string
	command.Flags().StringVarP(&wanted, "chat", "c", "", "the `CHAT`: a part of its title, or the start of its id; not needed if you have only one")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		chats := list.Chats
		for _, join := range list.Returning {
			chats = append(chats, demes.ChatView{ID: join.Chat, Title: join.Title, Phase: rejoining})
		}
		named := wanted
		if named == "" && guess != nil && len(chats) > 1 {
			named = guess(ctx, t)
		}
		if t.chat, err = t.findChat(ctx, chats, named); err != nil {
			return err
		}
		return run(ctx, t)
	})
}

// inChat is a path below the task's chat.
func (t *task) inChat(parts ...string) string {
	return client.Path(append([]string{"chats", t.chat.ID}, parts...)...)
}

// lookEvery is how often the progress of something is checked.
const lookEvery = 50 * time.Millisecond
