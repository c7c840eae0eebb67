// Package messagecmd has the commands that write and read messages, polls and mini apps.
package messagecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

// Send makes "demes send".
func Send(p *task.Program) *cobra.Command {
	var files []string
	var original bool
	var sound soundFlags
	var more extras
	command := &cobra.Command{
		Use:   "send TEXT...",
		Short: "Send a message or files",
		Long: `Send a message. If nobody is online, it goes to the chat's mailbox, or else is
sent as soon as a member is. "-" reads the message from standard input.

With --file it sends a file of up to 2 GB, and the text is its caption. Repeat
--file to send up to 10 files in one message.

Photos and videos lose the place where they were taken, with their other
metadata. One that is damaged or of an unknown format is sent as it is, with a
warning.

With --voice, a sound file is a voice message. DeMes does not decode it: give
--duration and --waveform to have them shown before it is played.`,
		Example: `  demes send we meet at eight
  demes send --at "tomorrow 8:00" happy birthday
  demes send --place "52.52, 13.40" the car is here
  demes send --file lake.jpg --file duck.jpg our trip
  demes send --file hello.ogg --voice --duration 12s`,
		Args: func(cmd *cobra.Command, args []string) error {
			if more.place != "" { // the text is its label
				return nil
			} else if len(args) == 0 && len(files) == 0 && cmd.Flags().Changed("chat") { // -cheers is the chat "heers"
				return console.Usagef("%q needs a message; %s", cmd.CommandPath(), cmdline.DashHint(cmd))
			} else if len(args) == 0 && len(files) == 0 {
				return cmdline.Needs("a message")(cmd, args)
			}
			return nil
		},
	}
	command.Flags().StringArrayVar(&files, "file", nil, "send the file at `PATH`")
	command.Flags().BoolVar(&original, "original", false, "send photos and videos as they are, with the place where they were taken")
	sound.addTo(command)
	more.addTo(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		about, err := sound.describe(len(files))
		if err != nil {
			return err
		}
		about.Original = original
		if len(files) > 0 {
			return sendFiles(ctx, t, files, about)
		}
		text, err := t.ReadMessage(t.Args)
		if err != nil {
			return err
		}
		sent, err := more.send(ctx, t, text)
		if err != nil {
			return err
		} else if sent.SendAt != nil {
			printScheduled(t, sent)
			return nil
		}
		printSent(ctx, t, sent)
		return nil
	})
}

const aboutMessage = `

MESSAGE is the number or name that demes tail shows before the message, or its id
from demes tail --json.`

// Edit makes "demes message edit".
func Edit(p *task.Program) *cobra.Command {
	return messageCommand(p, &cobra.Command{
		Use:   "edit MESSAGE TEXT...",
		Short: "Edit a message you sent",
		Long: `Edit a message you sent. "-" reads the new text from standard input.
"" removes the caption of files.` + aboutMessage,
		Args: cmdline.NeedsAtLeast("a message", "its new text"),
	}, func(ctx context.Context, t *task.Task, message string) error {
		text, err := t.ReadMessage(t.Args[1:])
		if err != nil {
			return err
		}
		if err := t.Node.Call(ctx, "PATCH", message, map[string]string{"text": text}, nil); err != nil {
			return err
		}
		return t.AwaitPosted(ctx)
	})
}

// Delete makes "demes message delete".
func Delete(p *task.Program) *cobra.Command {
	var here bool
	command := &cobra.Command{
		Use:   "delete MESSAGE",
		Short: "Delete a message for everyone, or for you",
		Long: `Delete a message you sent from the devices of all members. The founder and
admins can delete any message. People who have read it may have copied it.

With --for-me, delete any message from this device, with its files. The other
members and your other devices keep it. This cannot be undone.` + aboutMessage,
		Args: cmdline.Needs("a message"),
	}
	command.Flags().BoolVar(&here, "for-me", false, "delete it only from this device")
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		if yes, err := confirmIfImport(ctx, t, message, here); err != nil || !yes {
			return err
		}
		if here {
			message += client.Path("here")
		}
		if err := t.Node.Call(ctx, "DELETE", message, nil, nil); err != nil || here {
			return err
		}
		return t.AwaitPosted(ctx)
	})
}

// confirmIfImport asks before the message that has shared an import is deleted, because the import goes with it.
func confirmIfImport(ctx context.Context, t *task.Task, path string, here bool) (bool, error) {
	m, _ := client.Get[demes.MessageView](ctx, t.Node, path) // the deletion reports any error
	if len(m.Files) != 1 || m.Files[0].Type != demes.ImportType {
		return true, nil
	}
	all, err := t.Imports(ctx)
	for _, one := range all {
		if one.Message == m.ID {
			return t.ConfirmImportDeletion(ctx, one, here)
		}
	}
	return true, err
}

// React makes "demes message react".
func React(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "react MESSAGE EMOJI",
		Short: "React to a message with an emoji",
		Long:  "React to a message with an emoji, or take your reaction back with --off." + aboutMessage,
		Args:  cmdline.Needs("a message", "an emoji"),
	}
	command.Flags().BoolVar(&off, "off", false, "take your reaction back")
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		return t.Node.Call(ctx, putOrDelete(off), message+client.Path("reactions", t.Args[1]), nil, nil)
	})
}

// putOrDelete is the method that sets something, or with --off takes it back.
func putOrDelete(off bool) string {
	if off {
		return "DELETE"
	}
	return "PUT"
}
