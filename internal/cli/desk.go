package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// changeDesk changes what only this user sees of a chat.
func (t *task) changeDesk(ctx context.Context, change demes.DeskChange) error {
	return t.node.Call(ctx, "PATCH", t.inChat("desk"), change, nil)
}

func pinCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "pin",
		Short: "Pin a chat to the top of your list",
		Long:  "Pin a chat to the top of your list, or unpin it with --off. Only you see this.",
	}
	command.Flags().BoolVar(&off, "off", false, "unpin the chat")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		pinned := !off
		return t.changeDesk(ctx, demes.DeskChange{Pinned: &pinned})
	})
}

func archiveCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "archive",
		Short: "Move a chat to your archive",
		Long: `Move a chat to your archive, or back to your list with --off. You stay a member.

The next notification moves the chat back to your list. To keep it in the
archive, turn its notifications off: demes chat notify none.`,
	}
	command.Flags().BoolVar(&off, "off", false, "move the chat back to your list")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		archived := !off
		return t.changeDesk(ctx, demes.DeskChange{Archived: &archived})
	})
}

func unreadCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "unread",
		Short: "Mark a chat as unread",
		Long: `Mark a chat as unread, to come back to it. The mark ends with --off, or when you
open the chat or read on. Only you see this: read receipts are not taken back.`,
	}
	command.Flags().BoolVar(&off, "off", false, "remove the mark")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		return t.changeDesk(ctx, demes.DeskChange{MarkedUnread: new(!off)})
	})
}

func notifyCommand(p *program) *cobra.Command {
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
				return usageError{errors.New("--mute takes a time such as 8h; to unmute the chat: demes chat notify all")}
			case len(args) == 0 && muted, len(args) == 1 && slices.Contains(levels, args[0]):
				return nil
			}
			return usageError{fmt.Errorf("%q needs all, mentions, none or --mute TIME; see: %s --help", cmd.CommandPath(), cmd.CommandPath())}
		},
	}
	spanFlag(command, &mute, "mute", "no notifications for this `TIME`, such as 8h or 1w")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		var until time.Time // a time in the past: choosing a level ends --mute
		if mute.Length() > 0 {
			until = mute.After(time.Now()).UTC()
		}
		change := demes.DeskChange{MutedUntil: &until}
		if len(t.args) > 0 {
			level := demes.NotifyLevel(t.args[0])
			change.Notify = &level
		}
		return t.changeDesk(ctx, change)
	})
}

// deskState continues a chat's state with what only this user sees.
func deskState(desk demes.DeskView) (words string) {
	if desk.Pinned {
		words += ", pinned"
	}
	if desk.MarkedUnread {
		words += ", marked unread"
	}
	if desk.Archived {
		words += ", archived"
	}
	if desk.Notify == demes.NotifyNone || desk.MutedUntil != nil {
		words += ", muted"
	}
	return words
}
