package filecmd

import (
	"cmp"
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/files/picture"
)

const aboutPhoto = `

FILE is a JPEG, PNG, GIF, WebP or BMP of up to 32 MB. Its middle square is shrunk
to 256 pixels. The place, the date and all other metadata are left out. Choose a
HEIC or AVIF picture in the page, which converts it.`

// OwnPicture makes "demes account picture".
func OwnPicture(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "picture FILE",
		Short: "Set or remove your picture",
		Long:  "Set the picture that the members of all your chats see." + aboutPhoto,
	}
	addPhotoArgs(command)
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error { return putPicture(ctx, t, "/picture") })
}

// ChatPicture makes "demes chat picture".
func ChatPicture(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "picture FILE",
		Short: "Set or remove the picture of a chat",
		Long:  "Set the picture of a chat. Only the founder and admins can do that." + aboutPhoto,
	}
	addPhotoArgs(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error { return putPicture(ctx, t, t.InChat("picture")) })
}

// addPhotoArgs adds --remove to a command, and makes it require either that flag or one file.
func addPhotoArgs(command *cobra.Command) {
	remove := command.Flags().Bool("remove", false, "remove the picture")
	command.Args = func(cmd *cobra.Command, args []string) error {
		if !*remove {
			return cmdline.Needs("a file or --remove")(cmd, args)
		}
		if len(args) > 0 {
			return console.Usagef("--remove takes no file")
		}
		return nil
	}
}

// putPicture sends the file in the arguments to a path of the API. Without one, it removes the picture there.
func putPicture(ctx context.Context, t *task.Task, path string) error {
	if len(t.Args) == 0 {
		return t.Node.Call(ctx, "DELETE", path, nil, nil)
	}
	name := localfile.Path(t.Args[0])
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return localfile.Unreadable(name, err, "Check its name.")
	case !info.Mode().IsRegular():
		return demes.Problem(demes.CodeBadInput, name+" is not a file", "Check its name.")
	case info.Size() > demes.MaxPhoto:
		return picture.TooLarge()
	}
	photo, err := os.Open(name)
	if err != nil {
		return localfile.Unreadable(name, err, "Check its name.")
	}
	defer func() { _ = photo.Close() }()
	return t.Node.PutPicture(ctx, path, info.Size(), photo)
}

// SavePicture makes "demes chat save-picture".
func SavePicture(p *task.Program) *cobra.Command {
	var member string
	command := &cobra.Command{
		Use:     "save-picture FILE",
		Short:   "Save the picture of a chat or a member",
		Long:    "Save the picture of a chat to a new JPEG file, or with --of that of a member.",
		Example: "  demes chat save-picture bo.jpg --of Bo",
		Args:    cmdline.Needs("a file"),
	}
	command.Flags().StringVar(&member, "of", "", "the `MEMBER` whose picture to save")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		name := localfile.Path(t.Args[0])
		id, err := pictureOf(t, member)
		if err = cmp.Or(err, localfile.RequireFree(name)); err != nil {
			return err
		}
		jpeg, err := t.Node.Read(ctx, client.Path("pictures", id))
		if err != nil {
			return err
		}
		if err := os.WriteFile(name, jpeg, 0o600); err != nil {
			return localfile.Unwritable(name, err)
		}
		return nil
	})
}

// pictureOf returns the id of a member's picture, or for no member that of the chat's.
func pictureOf(t *task.Task, member string) (string, error) {
	id, whose := t.Chat.Picture, console.InQuotes(t.Chat.Title)
	if member != "" {
		chosen, err := choose.PersonAmong(choose.Only(t.Chat.Members, func(m demes.MemberView) bool { return !m.Keeper }), member, "member")
		if err != nil {
			return "", err
		}
		id, whose = chosen.Picture, console.Plain(chosen.Name)
	}
	if id == "" {
		return "", demes.Problem(demes.CodeUnknownFile, whose+" has no picture", "Nothing was saved.")
	}
	return id, nil
}
