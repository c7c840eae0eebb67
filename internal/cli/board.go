package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/files/picture"
)

func describeCommand(p *program) *cobra.Command {
	var remove bool
	command := &cobra.Command{
		Use:   "describe [TEXT...]",
		Short: "Show or change the description of a chat",
		Long: `Show the description of a chat. With a text, change it; "-" reads it from
standard input. Only the founder and admins can do that.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if remove && len(args) > 0 {
				return usageError{errors.New("--remove takes no text")}
			}
			return nil
		},
	}
	command.Flags().BoolVar(&remove, "remove", false, "remove the description")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		if len(t.args) == 0 && !remove {
			var lines strings.Builder
			for line := range strings.Lines(t.chat.Description) {
				lines.WriteString(plain(strings.TrimSuffix(line, "\n")) + "\n")
			}
			t.answer(map[string]string{"description": t.chat.Description}, "%s", &lines)
			return nil
		}
		text, err := t.readMessage(t.args)
		if err != nil {
			return err
		}
		return t.node.Call(ctx, "PATCH", t.inChat(), map[string]string{"description": text}, nil)
	})
}

const aboutPhoto = `

FILE is a JPEG, PNG, GIF, WebP or BMP of up to 32 MB. Its middle square is shrunk
to 256 pixels. The place, the date and all other metadata are left out. Choose a
HEIC or AVIF picture in the page, which converts it.`

func pictureCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "picture FILE",
		Short: "Set or remove your picture",
		Long:  "Set the picture that the members of all your chats see." + aboutPhoto,
	}
	takePhoto(command)
	return p.nodeCommand(command, func(ctx context.Context, t *task) error { return t.putPicture(ctx, "/picture") })
}

func chatPictureCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "chat-picture FILE",
		Short: "Set or remove the picture of a chat",
		Long:  "Set the picture of a chat. Only the founder and admins can do that." + aboutPhoto,
	}
	takePhoto(command)
	return p.chatCommand(command, func(ctx context.Context, t *task) error { return t.putPicture(ctx, t.inChat("picture")) })
}

// takePhoto lets a command take either a file or --remove.
func takePhoto(command *cobra.Command) {
	remove := command.Flags().Bool("remove", false, "remove the picture")
	command.Args = func(cmd *cobra.Command, args []string) error {
		if !*remove {
			return needs("a file or --remove")(cmd, args)
		}
		if len(args) > 0 {
			return usageError{errors.New("--remove takes no file")}
		}
		return nil
	}
}

// putPicture sends the file in the arguments to a path of the API. Without one, it removes the picture there.
func (t *task) putPicture(ctx context.Context, path string) error {
	if len(t.args) == 0 {
		return t.node.Call(ctx, "DELETE", path, nil, nil)
	}
	name := localPath(t.args[0])
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return unreadable(name, err, "Check its name.")
	case !info.Mode().IsRegular():
		return demes.Problem(demes.CodeBadInput, name+" is not a file", "Check its name.")
	case info.Size() > demes.MaxPhoto:
		return picture.TooLarge()
	}
	photo, err := os.Open(name)
	if err != nil {
		return unreadable(name, err, "Check its name.")
	}
	defer func() { _ = photo.Close() }()
	return t.node.PutPicture(ctx, path, info.Size(), photo)
}

func savePictureCommand(p *program) *cobra.Command {
	var member string
	command := &cobra.Command{
		Use:     "save-picture FILE",
		Short:   "Save the picture of a chat or a member",
		Long:    "Save the picture of a chat to a new JPEG file, or with --of that of a member.",
		Example: "  demes chat save-picture bo.jpg --of Bo",
		Args:    needs("a file"),
	}
	command.Flags().StringVar(&member, "of", "", "the `MEMBER` whose picture to save")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		name := localPath(t.args[0])
		id, err := t.pictureOf(member)
		if err = cmp.Or(err, requireFree(name)); err != nil {
			return err
		}
		jpeg, err := t.node.Read(ctx, client.Path("pictures", id))
		if err != nil {
			return err
		}
		if err := os.WriteFile(name, jpeg, 0o600); err != nil {
			return unwritable(name, err)
		}
		return nil
	})
}

// pictureOf returns the id of a member's picture, or for no member that of the chat's.
func (t *task) pictureOf(member string) (string, error) {
	id, whose := t.chat.Picture, inQuotes(t.chat.Title)
	if member != "" {
		chosen, err := personAmong(only(t.chat.Members, func(m demes.MemberView) bool { return !m.Keeper }), member, "member")
		if err != nil {
			return "", err
		}
		id, whose = chosen.Picture, plain(chosen.Name)
	}
	if id == "" {
		return "", demes.Problem(demes.CodeUnknownFile, whose+" has no picture", "Nothing was saved.")
	}
	return id, nil
}

func pinMessageCommand(p *program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "pin-message MESSAGE",
		Short: "Pin a message for everyone in a chat",
		Long: fmt.Sprintf(`Pin a message for everyone, or unpin it with --off. The founder and admins can do
that, and everyone in a chat that began without a title. A chat has up to %d
pinned messages: one more unpins the oldest.`, demes.MaxPins) + aboutMessage,
		Args: needs("a message"),
	}
	command.Flags().BoolVar(&off, "off", false, "unpin it")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		method := "PUT"
		if off {
			method = "DELETE"
		}
		return t.node.Call(ctx, method, message+"/pin", nil, nil)
	})
}

func pinsCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "pins",
		Short: "List the pinned messages of a chat",
		Long:  "List the pinned messages of a chat, the one that was pinned last first.",
	}, func(ctx context.Context, t *task) error {
		pins, err := client.Get[demes.PinsView](ctx, t.node, t.inChat("pins"))
		if err != nil {
			return err
		}
		rows := [][]string{{"MESSAGE", "TIME", "FROM", "TEXT"}}
		for _, m := range pins.Messages {
			rows = append(rows, []string{messageName(m.ID, m.Position), m.SentAt.Local().Format(minuteFormat), m.Author.Name, textOf(m)})
		}
		t.answerTable(pins, rows)
		return nil
	})
}
