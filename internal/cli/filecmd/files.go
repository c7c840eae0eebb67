// Package filecmd has the commands that list and save the files of a chat, and that set pictures.
package filecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/filename"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// List makes "demes file list".
func List(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "list",
		Short: "List the files of a chat",
		Long:  "List the files of a chat, the newest first, with how many members' devices keep them.",
	}, func(ctx context.Context, t *task.Task) error {
		list, err := listFiles(ctx, t)
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "NAME", "SIZE", "KEPT BY", "FROM", "SENT"}}
		var files []demes.FileView
		for _, f := range list.Files {
			files = append(files, f.FileView)
			rows = append(rows, []string{wording.Short(f.ID), f.Name, humanparse.SizeText(f.Size), holdersText(f, list.Members), f.Author.Name, wording.Minute(f.SentAt)})
		}
		t.PrintResultTable(list, rows)
		t.WarnOfWaits(files...)
		return nil
	})
}

// holdersText describes who stores a complete copy of a file.
func holdersText(f demes.SentFile, members int) string {
	text := fmt.Sprintf("%d of %d", f.Copies, members)
	switch f.Keepers {
	case 0:
		return text
	case 1:
		return text + " + 1 server"
	}
	return text + fmt.Sprintf(" + %d servers", f.Keepers)
}

// fileList is what the node answers about the files of a chat.
type fileList struct {
	Files   []demes.SentFile `json:"files"`
	Members int              `json:"members"`
}

func listFiles(ctx context.Context, t *task.Task) (fileList, error) {
	return client.Get[fileList](ctx, t.Node, t.InChat("files"))
}

// Save makes "demes file save".
func Save(p *task.Program) *cobra.Command {
	var target string
	var preview bool
	command := &cobra.Command{
		Use:   "save FILE",
		Short: "Save a file of a chat",
		Long: `Save a file of a chat in this folder, or where -o says. If it is interrupted,
the same command goes on where it stopped. With -o -, the file is printed.

FILE is a name, or the start of an id, from demes file list.

A picture's preview comes with its message. --preview saves that, or the
sharper copy that came by mailbox, also while the original cannot be had.`,
		Args: cmdline.Needs("a file"),
	}
	command.Flags().StringVarP(&target, "output", "o", "", "save it as `PATH`, or in that folder")
	command.Flags().BoolVar(&preview, "preview", false, "save the picture's preview instead")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		list, err := listFiles(ctx, t)
		if err != nil {
			return err
		}
		file, err := chooseFile(list.Files, t.Args[0])
		if err != nil {
			return err
		}
		switch {
		case preview && file.Reduced != nil && file.Reduced.Here:
			file = reducedCopy(file)
		case preview:
			return savePreview(t, file, target)
		case !file.Here:
			warnOfDownload(t, file.FileView)
		}
		if target == "-" {
			return fetch(ctx, t, file, 0, t.Stdout)
		}
		if info, other := os.Stat(target); target == "" || other == nil && info.IsDir() {
			target, err = saveIn(ctx, t, file, list.Files, target)
		} else {
			err = save(ctx, t, file, target)
		}
		if err != nil {
			return err
		}
		t.PrintResult(file, "%s\n", console.Plain(target))
		return nil
	})
}

// warnOfDownload says what a file that is not here waits for, and what the user can do meanwhile.
func warnOfDownload(t *task.Task, f demes.FileView) {
	t.WarnOfWaits(f)
	if f.Waits != "" && !t.JSON {
		t.Warn("Waiting for it", "It is safe to stop with Ctrl-C: the same command goes on from there.")
	}
}

// chooseFile finds the file that the user means: the newest one of that name.
func chooseFile(files []demes.SentFile, wanted string) (demes.SentFile, error) {
	if found := choose.Meant(files, wanted, func(f demes.SentFile) string { return f.ID }, func(f demes.SentFile) string { return f.Name }); len(found) > 0 {
		byID := slices.ContainsFunc(found, func(f demes.SentFile) bool { return choose.BeginsID(wanted, f.ID) })
		if byID && slices.ContainsFunc(found, func(f demes.SentFile) bool { return f.ID != found[0].ID }) {
			return demes.SentFile{}, demes.Problem(demes.CodeBadInput, console.InQuotes(wanted)+" can mean several files", "Use a whole id from demes file list --json.")
		}
		return found[0], nil
	}
	if at := slices.IndexFunc(files, func(f demes.SentFile) bool { return filename.Collide(localfile.Unquoted(wanted), f.Name) }); at >= 0 {
		return files[at], nil
	}
	return demes.SentFile{}, demes.Problem(demes.CodeUnknownFile, fmt.Sprintf("There is no file %q in this chat", wanted), "See the files with demes file list.")
}

// saveIn saves a file in a folder, under a name near the one that its sender chose. All are the
// files of its chat.
func saveIn(ctx context.Context, t *task.Task, f demes.SentFile, all []demes.SentFile, folder string) (path string, err error) {
	hasTwin := slices.ContainsFunc(all, func(other demes.SentFile) bool { return other.Name != f.Name && filename.Collide(other.Name, f.Name) })
	for _, name := range []string{filename.For(runtime.GOOS, f.Name), filename.Portable(f.Name)} {
		path = filepath.Join(folder, name)
		if hasTwin && localfile.Exists(path) {
			path = filepath.Join(folder, filename.Tagged(name, " ("+wording.Short(f.ID)+")"))
		}
		if err = save(ctx, t, f, path); !errors.Is(err, syscall.EINVAL) { // a USB stick has the rules of Windows
			break
		}
	}
	return path, err
}

// save writes a file. What has come is in a file that ends in ".part" until all is there.
func save(ctx context.Context, t *task.Task, f demes.SentFile, target string) error {
	if localfile.Exists(target) {
		return demes.Problem(demes.CodeBadInput, target+" exists already", "Choose another name with -o.")
	}
	folder, name := filepath.Split(target)
	part := folder + filename.Suffixed(name, "."+wording.Short(f.ID)+".part")
	out, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return localfile.Unwritable(target, err)
	}
	info, err := out.Stat()
	if err == nil {
		err = fetch(ctx, t, f, info.Size(), out)
	}
	if err == nil {
		err = out.Sync()
	}
	err = cmp.Or(err, out.Close())
	if err == nil {
		err = os.Rename(part, target)
	}
	isLocal := errors.As(err, new(*fs.PathError)) || errors.As(err, new(*os.LinkError))
	if info, statErr := os.Stat(part); statErr == nil && (isLocal || info.Size() == 0) {
		_ = os.Remove(part) // it may fill the disk, and the node has its bytes
	}
	if isLocal {
		return localfile.Unwritable(target, err)
	}
	return err
}

// fetch writes a file, except for what is there already.
func fetch(ctx context.Context, t *task.Task, f demes.SentFile, there int64, out io.Writer) error {
	if there == f.Size {
		return nil
	}
	content, err := t.Node.ReadFile(ctx, t.Chat.ID, f.ID, there)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	_, err = io.Copy(out, t.Progress(content, there, f.Size))
	if errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
		return task.WithAdvice(err, "Run the same command again later: it goes on from there.")
	}
	return err
}

// Gallery makes "demes file gallery".
func Gallery(p *task.Program) *cobra.Command {
	var before uint64
	var most int
	command := &cobra.Command{
		Use:   "gallery [media|voice|files|links]",
		Short: "List the media, voice messages, files or links of a chat",
		Long: `List the pictures and videos of a chat, the newest first; or its voice messages,
its other files, or its links. demes file save saves a file by its id.`,
		Example: `  demes file gallery links
  demes file gallery media --before 120`,
		ValidArgs: []string{string(demes.GalleryMedia), string(demes.GalleryVoice), string(demes.GalleryFiles), string(demes.GalleryLinks)},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || cobra.OnlyValidArgs(cmd, args) != nil {
				return console.Usagef("%q takes one of media, voice, files and links", cmd.CommandPath())
			}
			return nil
		},
	}
	command.Flags().Uint64Var(&before, "before", 0, "only messages before the one with this `NUMBER`")
	command.Flags().IntVarP(&most, "lines", "n", 50, "list at most this `NUMBER` of messages, up to 200")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		kind := append(t.Args, string(demes.GalleryMedia))[0]
		page := demes.GalleryPage{Next: before}
		for more := true; more; more = len(page.Items) == 0 && page.Next != 0 {
			query := url.Values{"kind": {kind}, "before": {fmt.Sprint(page.Next)}, "limit": {fmt.Sprint(most)}}
			var err error
			if page, err = client.Get[demes.GalleryPage](ctx, t.Node, t.InChat("gallery")+"?"+query.Encode()); err != nil {
				return err
			}
		}
		t.PrintResultTable(page, galleryRows(demes.GalleryKind(kind), page.Items))
		if page.Next != 0 && !t.JSON {
			t.Warn("There may be older ones", fmt.Sprintf("Add --before %d to see them.", page.Next))
		}
		return nil
	})
}

// galleryRows are the rows of the table that shows a page of a gallery.
func galleryRows(kind demes.GalleryKind, items []demes.GalleryItem) [][]string {
	rows := [][]string{{"MESSAGE", "SENT", "FROM", "ID", "SIZE", "WHAT"}}
	if kind == demes.GalleryLinks {
		rows[0] = append(rows[0][:3], "LINK")
	}
	for _, item := range items {
		row := []string{wording.MessageName(item.Message, item.Position), wording.Minute(item.SentAt), item.Author.Name}
		if f := item.File; f != nil {
			rows = append(rows, append(row, wording.Short(f.ID), humanparse.SizeText(f.Size), f.Label()))
		} else {
			rows = append(rows, append(row, item.Link))
		}
	}
	return rows
}
