package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/text/filename"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// sendFiles sends a message with files, and the arguments as their caption. about is what the flags say of them.
func (t *task) sendFiles(ctx context.Context, paths []string, about demes.NewFile) error {
	if len(paths) > demes.MaxFiles {
		return demes.Problem(demes.CodeBadInput, fmt.Sprintf("A message can have up to %d files", demes.MaxFiles), "Send the others in a further message.")
	}
	caption := ""
	if len(t.args) > 0 {
		var err error
		if caption, err = t.readMessage(t.args); err != nil {
			return err
		}
	}
	for _, path := range paths { // before the first one takes minutes
		if _, err := sizeToSend(path); err != nil {
			return err
		}
	}
	var ids []string
	for _, path := range paths {
		stored, err := t.upload(ctx, path, about)
		if err != nil {
			return err
		}
		if about.RemovePlace {
			t.warnOfPlace(path, stored.Place)
		}
		ids = append(ids, stored.ID)
	}
	return t.sendUploads(ctx, caption, ids...)
}

// warnOfPlace warns if a file may still tell where it was taken.
func (t *task) warnOfPlace(path string, place demes.Place) {
	switch place {
	case demes.PlaceUnsure:
		t.warn(path+" is sent as it is, and may tell where it was taken",
			"It is damaged, or DeMes does not know its format. To take it back, delete the message.")
	case "":
		t.warn(path+" is sent as it is: the running DeMes is too old to remove the place from photos and videos",
			"Restart DeMes to use this version.")
	}
}

// sendUploads sends a message with files that the node has.
func (t *task) sendUploads(ctx context.Context, caption string, ids ...string) error {
	sent, err := client.Post[demes.MessageView](ctx, t.node, t.inChat("messages"), map[string]any{"text": caption, "files": ids})
	if err != nil {
		return err
	}
	t.answerSent(sent)
	return nil
}

// upload hands a file to the node, with its name and type added to what is known about it.
func (t *task) upload(ctx context.Context, path string, about demes.NewFile) (demes.FileView, error) {
	size, err := sizeToSend(path)
	if err != nil {
		return demes.FileView{}, err
	}
	file, err := os.Open(path)
	if err != nil {
		return demes.FileView{}, unreadable(path, err, "Check its name.")
	}
	defer func() { _ = file.Close() }()
	about.Name, about.Type = filepath.Base(path), typeOf(path, about)
	return t.node.Upload(ctx, about, size, t.progress(file, 0, size))
}

// sizeToSend returns the size of a file that can be sent. It does not open it: a named pipe would wait.
func sizeToSend(path string) (int64, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return 0, unreadable(path, err, "Check its name.")
	case !info.Mode().IsRegular():
		return 0, demes.Problem(demes.CodeBadInput, path+" is not a file", "To send a folder, pack it first.")
	case info.Size() > chunks.MaxFile:
		return 0, demes.Problem(demes.CodeFileTooLarge, path+" is too large: it has "+humanparse.SizeText(info.Size()), "A file can have up to 2 GB. Send it in parts.")
	}
	return info.Size(), nil
}

func filesCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "files",
		Short: "List the files of a chat",
		Long:  "List the files of a chat, the newest first, with how many members' devices keep them.",
	}, func(ctx context.Context, t *task) error {
		list, err := t.files(ctx)
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "NAME", "SIZE", "KEPT BY", "FROM", "SENT"}}
		for _, f := range list.Files {
			rows = append(rows, []string{short(f.ID), f.Name, humanparse.SizeText(f.Size), keptBy(f, list.Members), f.Author.Name, f.SentAt.Local().Format(minuteFormat)})
		}
		t.answerTable(list, rows)
		return nil
	})
}

// keptBy says who has all of a file.
func keptBy(f demes.SentFile, members int) string {
	text := fmt.Sprintf("%d of %d", f.Copies, members)
	switch f.Keepers {
	case 0:
		return text
	case 1:
		return text + " + 1 keeper"
	}
	return text + fmt.Sprintf(" + %d keepers", f.Keepers)
}

// fileList is what the node answers about the files of a chat.
type fileList struct {
	Files   []demes.SentFile `json:"files"`
	Members int              `json:"members"`
}

func (t *task) files(ctx context.Context) (fileList, error) {
	return client.Get[fileList](ctx, t.node, t.inChat("files"))
}

func getCommand(p *program) *cobra.Command {
	var target string
	command := &cobra.Command{
		Use:   "get FILE",
		Short: "Save a file of a chat",
		Long: `Save a file of a chat in this folder, or where -o says. If it is interrupted,
the same command goes on where it stopped. With -o -, the file is printed.

FILE is a name, or the start of an id, from demes file list.`,
		Args: needs("a file"),
	}
	command.Flags().StringVarP(&target, "output", "o", "", "save it as `PATH`, or in that folder")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		list, err := t.files(ctx)
		if err != nil {
			return err
		}
		file, err := chooseFile(list.Files, t.args[0])
		if err != nil {
			return err
		}
		if target == "-" {
			return t.fetch(ctx, file, 0, t.stdout)
		}
		if info, other := os.Stat(target); target == "" || other == nil && info.IsDir() {
			target, err = t.saveIn(ctx, file, list.Files, target)
		} else {
			err = t.save(ctx, file, target)
		}
		if err != nil {
			return err
		}
		t.answer(file, "%s\n", plain(target))
		return nil
	})
}

// chooseFile finds the file that the user means: the newest one of that name.
func chooseFile(files []demes.SentFile, wanted string) (demes.SentFile, error) {
	if found := meant(files, wanted, func(f demes.SentFile) string { return f.ID }, func(f demes.SentFile) string { return f.Name }); len(found) > 0 {
		byID := slices.ContainsFunc(found, func(f demes.SentFile) bool { return beginsID(wanted, f.ID) })
		if byID && slices.ContainsFunc(found, func(f demes.SentFile) bool { return f.ID != found[0].ID }) {
			return demes.SentFile{}, demes.Problem(demes.CodeBadInput, inQuotes(wanted)+" can mean several files", "Use a whole id from demes file list --json.")
		}
		return found[0], nil
	}
	if at := slices.IndexFunc(files, func(f demes.SentFile) bool { return filename.Collide(unquoted(wanted), f.Name) }); at >= 0 {
		return files[at], nil
	}
	return demes.SentFile{}, demes.Problem(demes.CodeUnknownFile, fmt.Sprintf("There is no file %q in this chat", wanted), "See the files with demes file list.")
}

// saveIn saves a file in a folder, under a name near the one that its sender chose. All are the
// files of its chat.
func (t *task) saveIn(ctx context.Context, f demes.SentFile, all []demes.SentFile, folder string) (path string, err error) {
	hasTwin := slices.ContainsFunc(all, func(other demes.SentFile) bool { return other.Name != f.Name && filename.Collide(other.Name, f.Name) })
	for _, name := range []string{filename.For(runtime.GOOS, f.Name), filename.Portable(f.Name)} {
		if path = filepath.Join(folder, name); hasTwin && exists(path) {
			path = filepath.Join(folder, filename.Tagged(name, " ("+short(f.ID)+")"))
		}
		if err = t.save(ctx, f, path); !errors.Is(err, syscall.EINVAL) { // a USB stick has the rules of Windows
			break
		}
	}
	return path, err
}

// save writes a file. What has come is in a file that ends in ".part" until all is there.
func (t *task) save(ctx context.Context, f demes.SentFile, target string) error {
	if exists(target) {
		return demes.Problem(demes.CodeBadInput, target+" exists already", "Choose another name with -o.")
	}
	folder, name := filepath.Split(target)
	part := folder + filename.Suffixed(name, "."+short(f.ID)+".part")
	out, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return unwritable(target, err)
	}
	info, err := out.Stat()
	if err == nil {
		err = t.fetch(ctx, f, info.Size(), out)
	}
	if err = errors.Join(err, out.Close()); err != nil {
		return err
	}
	return os.Rename(part, target)
}

// fetch writes a file, except for what is there already.
func (t *task) fetch(ctx context.Context, f demes.SentFile, there int64, out io.Writer) error {
	if there == f.Size {
		return nil
	}
	content, err := t.node.ReadFile(ctx, t.chat.ID, f.ID, there)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	_, err = io.Copy(out, t.progress(content, there, f.Size))
	if err != nil {
		return &demes.Error{Code: demes.CodeUnreachable, Title: "The file did not arrive completely", Detail: "Run the same command again: it goes on from there.", Cause: err}
	}
	return nil
}

const (
	// progressAfter is how long a transfer takes before its progress is shown.
	progressAfter = time.Second
	progressEvery = 200 * time.Millisecond
)

// progress shows on the terminal how much of a file was read.
type progress struct {
	io.Reader
	console     *console
	done, total int64
	next        time.Time
	shown       bool
}

func (c *console) progress(from io.Reader, done, total int64) io.Reader {
	if !isTerminal(c.stderr) {
		return from
	}
	return &progress{Reader: from, console: c, done: done, total: total, next: time.Now().Add(progressAfter)}
}

func (p *progress) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	p.done += int64(n)
	if now := time.Now(); now.After(p.next) {
		p.next, p.shown = now.Add(progressEvery), true
		_, _ = fmt.Fprintf(p.console.stderr, "\r%s of %s ", humanparse.SizeText(p.done), humanparse.SizeText(p.total))
	}
	if (err != nil || p.done >= p.total) && p.shown {
		p.shown = false
		_, _ = fmt.Fprintln(p.console.stderr)
	}
	return n, err
}
