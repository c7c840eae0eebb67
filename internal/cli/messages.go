package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func sendCommand(p *program) *cobra.Command {
	var files []string
	var original bool
	var sound soundFlags
	command := &cobra.Command{
		Use:   "send TEXT...",
		Short: "Send a message or files",
		Long: `Send a message. If nobody is online, it is sent as soon as a member is. "-"
reads the message from standard input.

With --file it sends a file of up to 2 GB, and the text is its caption. Repeat
--file to send up to 10 files in one message.

Photos and videos lose the place where they were taken, with their other
metadata. One that is damaged or of an unknown format is sent as it is, with a
warning.

With --voice, a sound file is a voice message. DeMes does not decode it: give
--duration and --waveform to have them shown before it is played.`,
		Example: `  demes send we meet at eight
  demes send --file lake.jpg --file duck.jpg our trip
  demes send --file hello.ogg --voice --duration 12s`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && len(files) == 0 && cmd.Flags().Changed("chat") { // -cheers is the chat "heers"
				return usageError{fmt.Errorf("%q needs a message; %s", cmd.CommandPath(), dashHint(cmd))}
			} else if len(args) == 0 && len(files) == 0 {
				return needs("a message")(cmd, args)
			}
			return nil
		},
	}
	command.Flags().StringArrayVar(&files, "file", nil, "send the file at `PATH`")
	command.Flags().BoolVar(&original, "original", false, "send photos and videos as they are, with the place where they were taken")
	sound.addTo(command)
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		about, err := sound.describe(len(files))
		if err != nil {
			return err
		}
		if about.RemovePlace = !original; len(files) > 0 {
			return t.sendFiles(ctx, files, about)
		}
		text, err := t.readMessage(t.args)
		if err != nil {
			return err
		}
		sent, err := t.node.Send(ctx, t.chat.ID, text, rand.Text())
		if err != nil {
			return err
		}
		t.answerSent(sent)
		return nil
	})
}

// answerSent answers with a new message, and warns if it has to wait because no other device is online.
func (t *task) answerSent(sent demes.MessageView) {
	t.answer(sent, "")
	others := slices.DeleteFunc(slices.Clone(t.chat.Members), func(m demes.MemberView) bool { return m.Device == t.chat.Me })
	if !t.json && len(others)+len(t.chat.Invited) > 0 && !slices.ContainsFunc(others, func(m demes.MemberView) bool { return m.Online }) {
		t.warn("Not sent yet: nobody else is online", "The message is saved. It goes out when another member is online while DeMes runs here.")
	}
}

const aboutMessage = `

MESSAGE is the number or name that demes tail shows before the message, or its id
from demes tail --json.`

func editCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "edit MESSAGE TEXT...",
		Short: "Edit a message you sent",
		Long: `Edit a message you sent. "-" reads the new text from standard input.
"" removes the caption of files.` + aboutMessage,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return needs("a message", "its new text")(cmd, nil)
			}
			return nil
		},
	}, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		text, err := t.readMessage(t.args[1:])
		if err != nil {
			return err
		}
		return t.node.Call(ctx, "PATCH", message, map[string]string{"text": text}, nil)
	})
}

func deleteCommand(p *program) *cobra.Command {
	var here bool
	command := &cobra.Command{
		Use:   "delete MESSAGE",
		Short: "Delete a message for everyone, or for you",
		Long: `Delete a message you sent from the devices of all members. The founder and
admins can delete any message. People who have read it may have copied it.

With --for-me, delete any message from this device, with its files. The other
members and your other devices keep it. This cannot be undone.` + aboutMessage,
		Args: needs("a message"),
	}
	command.Flags().BoolVar(&here, "for-me", false, "delete it only from this device")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		if here {
			message += client.Path("here")
		}
		return t.node.Call(ctx, "DELETE", message, nil, nil)
	})
}

func clearCommand(p *program) *cobra.Command {
	var yes bool
	command := &cobra.Command{
		Use:   "clear",
		Short: "Delete a chat's history from this device",
		Long: `Delete all messages of a chat so far from this device, with their files. You
stay in the chat. The other members and your other devices keep them, and
messages of yours that are not sent yet are still sent. This cannot be undone.`,
	}
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		if !yes {
			sure, err := t.confirm(ctx, fmt.Sprintf("Delete the history of %s from this device? This cannot be undone.", inQuotes(t.chat.Title)))
			if err != nil || !sure {
				return err
			}
		}
		return t.node.Call(ctx, "DELETE", t.inChat("history"), nil, nil)
	})
}

func reactCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "react MESSAGE EMOJI",
		Short: "React to a message with an emoji",
		Long:  "React to a message with an emoji, or take your reaction back with --off." + aboutMessage,
		Args:  needs("a message", "an emoji"),
	}
	command.Flags().BoolVar(&off, "off", false, "take your reaction back")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		method := "PUT"
		if off {
			method = "DELETE"
		}
		return t.node.Call(ctx, method, message+client.Path("reactions", t.args[1]), nil, nil)
	})
}
