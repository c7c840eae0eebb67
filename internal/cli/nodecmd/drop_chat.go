package nodecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// DropChat makes "demes node drop-chat".
func DropChat(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "drop-chat ID",
		Short: "On a server: delete a chat, and refuse it from now on",
		Long: `Delete all that this server has of a chat: its log, files, mail and
subscriptions. Its members are told, and keep their messages. What they have
not received yet no longer arrives through this server.

demes node home-chat lists the chats. To take one again, give one of its admins
a link from demes node setup-link.`,
		Args: cmdline.Needs("a chat"),
	}
	p.AddYesFlag(command)
	return p.NodeCommand(command, dropChat)
}

func dropChat(ctx context.Context, t *task.Task) error {
	if t.Args[0] == "" { // that would fit the only chat
		return console.Usagef("name one chat; demes node home-chat lists them")
	}
	homes, err := client.Get[homeChats](ctx, t.Node, homeChatsPath)
	if err != nil {
		return err
	}
	list, err := t.Chats(ctx)
	if err != nil {
		return err
	}
	chat, err := t.FindChat(ctx, list.Chats, t.Args[0])
	if err != nil {
		return errNoSingleChat(t.Args[0])
	}
	t.Announce("This deletes the chat of " + console.Plain(strings.Join(peopleOf(chat), ", ")) + " from this server, with the messages and files that have not arrived yet.")
	if homes.has(chat) {
		t.Announce("It is a home chat. Its members can then start new chats here only if they are in another one.")
	}
	isConfirmed, err := t.Confirm(ctx, "Drop "+wording.Short(chat.ID)+"?")
	if err != nil || !isConfirmed {
		return err
	}
	if err := t.Node.Call(ctx, "DELETE", "/network/server/chats/"+chat.ID, nil, nil); err != nil {
		return err
	}
	t.PrintResult(map[string]string{"chat": chat.ID}, "The chat is dropped. Its members are told when they open DeMes.\n")
	return nil
}

func errNoSingleChat(name string) error {
	return demes.Problem(demes.CodeUnknownChat, "No single chat of this server fits "+console.InQuotes(name), "Give an id from: demes node home-chat")
}
