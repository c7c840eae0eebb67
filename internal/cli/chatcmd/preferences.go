package chatcmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// changePreferences changes what only this user sees of a chat.
func changePreferences(ctx context.Context, t *task.Task, change demes.DeskChange) error {
	return t.Node.Call(ctx, "PATCH", t.InChat("desk"), change, nil)
}

// Pin makes "demes chat pin".
func Pin(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "pin",
		Short: "Pin a chat to the top of your list",
		Long:  "Pin a chat to the top of your list, or unpin it with --off. Only you see this.",
	}
	command.Flags().BoolVar(&off, "off", false, "unpin the chat")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		return changePreferences(ctx, t, demes.DeskChange{Pinned: new(!off)})
	})
}

// Archive makes "demes chat archive".
func Archive(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "archive",
		Short: "Move a chat to your archive",
		Long: `Move a chat to your archive, or back to your list with --off. You stay a member.

The next notification moves the chat back to your list. To keep it in the
archive, turn its notifications off: demes chat notify none.`,
	}
	command.Flags().BoolVar(&off, "off", false, "move the chat back to your list")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		return changePreferences(ctx, t, demes.DeskChange{Archived: new(!off)})
	})
}

// Unread makes "demes chat unread".
func Unread(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "unread",
		Short: "Mark a chat as unread",
		Long: `Mark a chat as unread, to come back to it. The mark ends with --off, or when you
open the chat or read on. Only you see this: read receipts are not taken back.`,
	}
	command.Flags().BoolVar(&off, "off", false, "remove the mark")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		return changePreferences(ctx, t, demes.DeskChange{MarkedUnread: new(!off)})
	})
}

// Notify makes "demes chat notify".
func Notify(p *task.Program) *cobra.Command {
	levels := []string{string(demes.NotifyAll), string(demes.NotifyMentions), string(demes.NotifyNone)}
	var mute humanparse.Span
	command := &cobra.Command{
		Use:   "notify [all|mentions|none]",
		Short: "Choose the notifications of a chat, or mute it",
		Long: `Choose the notifications of a chat: for all messages, only for messages that
mention you (@name) or reply to you, or none. With --mute, there are none for
some time.`,
		Args: func(cmd *cobra.Command, args []string) error {
			muted := cmd.Flags().Changed("mute")
			switch {
			case muted && mute.Length() == 0:
				return console.Usagef("--mute takes a time such as 8h; to unmute the chat: demes chat notify all")
			case len(args) == 0 && muted, len(args) == 1 && slices.Contains(levels, args[0]):
				return nil
			}
			return console.Usagef("%q needs all, mentions, none or --mute TIME; see: %s --help", cmd.CommandPath(), cmd.CommandPath())
		},
	}
	cmdline.SpanFlag(command, &mute, "mute", "no notifications for this `TIME`, such as 8h or 1w")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		var until time.Time // a time in the past: choosing a level ends --mute
		if mute.Length() > 0 {
			until = mute.After(time.Now()).UTC()
		}
		change := demes.DeskChange{MutedUntil: &until}
		if len(t.Args) > 0 {
			level := demes.NotifyLevel(t.Args[0])
			change.Notify = &level
		}
		return changePreferences(ctx, t, change)
	})
}
