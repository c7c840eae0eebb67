// Package chatcmd has the commands that create, list, change and leave chats.
package chatcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// New makes "demes new".
func New(p *task.Program) *cobra.Command {
	var lobby, notes, history, noServer bool
	var with []string
	command := &cobra.Command{
		Use:   "new [TITLE]",
		Short: "Create a chat",
		Long: `Create a chat, and print its id. You can write at once. People who join by a link
see those messages only with --history.

People whom you share a chat with need no invite link: demes new --with Ben opens
your chat with Ben. He joins by himself when he is online, or through the mailbox
of a chat that you share.

With --notes, the command opens your notes to self: one chat that only your own
devices are in. Write there with demes send --chat "Note to self".

With --lobby, people gather first, and the chat begins when you start it.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(with) > 0 || notes {
				return cmdline.AtMostOne("title")(cmd, args)
			}
			return cmdline.Needs("a title")(cmd, args)
		},
	}
	command.Flags().BoolVar(&lobby, "lobby", false, "wait in a lobby until you start the chat with demes chat start")
	command.Flags().BoolVar(&history, "history", false, "let new members see earlier messages")
	command.Flags().BoolVar(&notes, "notes", false, "open your notes to self, and create them if there are none")
	command.Flags().BoolVar(&noServer, "no-server", false, "do not add the server that your new chats get")
	command.Flags().StringSliceVar(&with, "with", nil, "add the person with this `NAME`, whom you know from another chat; can be repeated")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		people, err := t.FindPeople(ctx, with)
		if err != nil {
			return err
		}
		body := map[string]any{"title": strings.Join(t.Args, " "), "lobby": lobby, "with": people, "notes": notes, "no_server": noServer}
		if command.Flags().Changed("history") {
			body["history"] = history
		}
		chat, err := client.Post[demes.ChatView](ctx, t.Node, "/chats", body)
		if err != nil {
			return err
		}
		t.PrintResult(chat, "%s\n", chat.ID)
		if !notes && !noServer && !t.JSON {
			warnOfServer(ctx, t, chat)
		}
		return nil
	})
}

// List makes "demes chats".
func List(p *task.Program) *cobra.Command {
	var folder string
	command := &cobra.Command{Use: "chats", Short: "List your chats"}
	command.Flags().StringVar(&folder, "folder", "", "only those in the folder with this `NAME`")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		list, err := t.Chats(ctx)
		if err != nil {
			return err
		}
		if folder != "" {
			list.Chats = slices.DeleteFunc(list.Chats, func(chat demes.ChatView) bool { return tokenize.Key(chat.Desk.Folder) != tokenize.Key(folder) })
			list.Returning, list.Offered = list.Returning[:0], nil
		}
		rows := [][]string{{"ID", "TITLE", "UNREAD", "MEMBERS", "STATE"}}
		for _, chat := range list.Chats {
			rows = append(rows, []string{wording.Short(chat.ID), chat.Title, fmt.Sprint(chat.Desk.Unread), fmt.Sprint(len(choose.OtherPeople(chat)) + 1), wording.Summary(chat)})
		}
		for _, join := range list.Returning {
			rows = append(rows, []string{wording.Short(join.Chat), join.Title, "-", "-", wording.RejoinState(join)})
		}
		for _, join := range list.Offered {
			rows = append(rows, []string{wording.Short(join.Chat), join.PrivateWith.Name, "-", "2", wording.JoinSummary(join)})
		}
		if slices.ContainsFunc(list.Chats, func(chat demes.ChatView) bool { return chat.Desk.Folder != "" }) {
			rows[0] = append(rows[0], "FOLDER")
			for i, chat := range list.Chats {
				rows[i+1] = append(rows[i+1], chat.Desk.Folder)
			}
		}
		t.PrintResultTable(list, rows)
		return nil
	})
}

// startTimeout is how long measuring the members and the first election may take.
const startTimeout = 30 * time.Second

// Start makes "demes chat start".
func Start(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "start",
		Short: "Start a chat that is still in its lobby",
		Long: `Start a chat that is still in its lobby. Only its founder can do that. DeMes
measures the connections between all members, and the best connected one becomes
the host.

The command ends when the chat has started, and says who hosts and why. From
then on people need an invite to join.`,
	}, func(ctx context.Context, t *task.Task) error {
		if err := t.Node.Call(ctx, "POST", t.InChat("start"), nil, nil); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, startTimeout)
		defer cancel()
		for {
			chat, err := client.Get[demes.ChatView](ctx, t.Node, t.InChat())
			if err != nil {
				return err
			}
			if chat.Phase != demes.PhaseLobby {
				t.PrintResult(chat, "")
				printWinner(ctx, t, chat)
				return nil
			}
			if !timing.Sleep(ctx, task.PollInterval) {
				return demes.Problem(demes.CodeUnreachable, "The chat is still starting", "Check its progress with demes status.")
			}
		}
	})
}

// interimTimeout is how long demes chat start waits for a better connected member to take over from the founder.
const interimTimeout = 5 * time.Second

// printWinner says who hosts a chat that has just started, and why.
func printWinner(ctx context.Context, t *task.Task, chat demes.ChatView) {
	if t.JSON {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, interimTimeout)
	defer cancel()
	changes := chat.HostChanges
	for len(changes) == 1 && changes[0].Merit == demes.MeritInterim && timing.Sleep(ctx, task.PollInterval) {
		if later, err := client.Get[demes.ChatView](ctx, t.Node, t.InChat()); err == nil {
			changes = later.HostChanges
		}
	}
	for _, change := range changes {
		t.Printf("%s\n", wording.Election(change))
	}
}

// Leave makes "demes chat leave".
func Leave(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:         "leave",
		Annotations: map[string]string{task.RequestRule: task.RequestsEqual},
		Short:       "Leave a chat",
		Long: `Leave a chat, on all your devices. On a terminal you are asked first.

A script needs no answer: it leaves unless its standard input holds a line other
than y or yes. With --yes, the command does not read its input.`,
	}
	p.AddYesFlag(command)
	return p.ListedChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if sure, err := t.ConfirmUnlessScript(ctx, fmt.Sprintf("Leave %s on all your devices? You will need a new invite to come back.", console.InQuotes(t.Chat.Title))); err != nil || !sure {
			return err
		}
		if err := t.Node.Call(ctx, "POST", t.InChat("leave"), nil, nil); err != nil {
			return err
		}
		return t.AwaitPosted(ctx)
	})
}

// Accept makes "demes chat accept".
func Accept(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:         "accept",
		Annotations: map[string]string{task.RequestRule: task.RequestsFirst},
		Short:       "Accept a chat that somebody has added you to",
		Long: `A chat that somebody has added you to is a request: it notifies you once at most,
and the others do not see whether you read or type. Accept it to end that. Writing
in it does the same.

If you do not want it, use demes chat delete, and perhaps demes member block.`,
	}, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, "POST", t.InChat("accept"), nil, nil)
	})
}

// Clear makes "demes chat clear".
func Clear(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "clear",
		Short: "Delete a chat's history from this device",
		Long: `Delete all messages of a chat so far from this device, with their files. You
stay in the chat. The other members and your other devices keep them, and
messages of yours that are not sent yet are still sent. This cannot be undone.`,
	}
	p.AddYesFlag(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		imported, _ := t.CountImported(ctx)
		if sure, err := t.Confirm(ctx, fmt.Sprintf("Delete the history of %s from this device?%s This cannot be undone.", console.InQuotes(t.Chat.Title), t.Extent(imported))); err != nil || !sure {
			return err
		}
		return t.Node.Call(ctx, "DELETE", t.InChat("history"), nil, nil)
	})
}

// Delete makes "demes chat delete".
func Delete(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:         "delete",
		Annotations: map[string]string{task.RequestRule: task.RequestsEqual},
		Short:       "Delete a chat from this device",
		Long: `Delete a chat from this device, with all its messages and files. If you are still
a member, you leave it on all your devices. These and the other members keep
their messages.

This cannot be undone. To keep a copy, run demes chat export first.`,
	}
	p.AddYesFlag(command)
	return p.ListedChatCommand(command, func(ctx context.Context, t *task.Task) error {
		question := "Delete %q from this device, with all its messages and files?"
		if t.Chat.Phase == demes.PhaseLive || t.Chat.Phase == demes.PhaseLobby {
			question = "Leave %q on all your devices, and delete all its messages and files from this one?"
		}
		imported, _ := t.CountImported(ctx)
		if sure, err := t.Confirm(ctx, fmt.Sprintf(question, console.Plain(t.Chat.Title))+t.Extent(imported)); err != nil || !sure {
			return err
		}
		err := t.Node.Call(ctx, "DELETE", t.InChat(), nil, nil)
		if !errors.Is(err, &demes.Error{Code: demes.CodeUndelivered}) {
			return err
		}
		if sure, err := t.Confirm(ctx, "The others do not have everything that you have sent here, and would never get it. Delete it anyway?"); err != nil || !sure {
			return err
		}
		return t.Node.Call(ctx, "DELETE", t.InChat()+"?discard=true", nil, nil)
	})
}

// Changes makes "demes chat changes".
func Changes(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "changes",
		Short: "List who joined, left or was removed, and what else was changed",
		Long: `List who joined, left or was removed, and who got a new device, role or name,
with the changes of the title and of disappearing messages. demes tail shows the
same between the messages.`,
	}, func(ctx context.Context, t *task.Task) error {
		all, err := client.Get[demes.ChangesView](ctx, t.Node, t.InChat("changes"))
		if err != nil {
			return err
		}
		rows := [][]string{{"TIME", "AFTER MESSAGE", "CHANGE"}}
		for _, c := range all.Changes {
			rows = append(rows, []string{wording.Minute(c.At), fmt.Sprint(c.AfterPosition), wording.Change(c)})
		}
		for _, c := range t.Chat.PendingChanges {
			rows = append(rows, []string{"-", "-", wording.Change(c) + " (" + wording.Waiting(t.Chat) + ")"})
		}
		t.PrintResultTable(all, rows)
		return nil
	})
}
