// Package exportcmd has the commands that export a chat or an account, and that verify an export.
package exportcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

// part says what demes chat export puts into a file.
type part struct {
	chat     string
	from, to uint64
	hide     []uint
	signed   bool
	files    bool

	format, zone, language, clock string
}

// Export makes "demes chat export".
func Export(p *task.Program) *cobra.Command {
	var part part
	command := &cobra.Command{
		Use:   "export FILE",
		Short: "Save a chat to a file that proves itself",
		Long: `Save a chat, or a part of it, to a file. FILE.html is a page that everybody can
read, FILE.jsonl is for programs. Anybody can check with demes chat verify that
no message in it was changed or left out, and needs no account for that. With
--signed, the devices of all members who are online sign that, too. The texts of
disappearing messages are left out.

FILE.zip has the chat's photos and other files too. With --format pages it reads
like the chat: by month, with formatting, local times, and in your language.
Imported messages, also those that you have not shared, and others that cannot
be proven are marked. --from 1 leaves out the imported ones.`,
		Example: `  demes chat export family.zip --format pages --language de
  demes chat export minutes.html --from 41 --to 57 --hide 44,45 --signed
  demes chat verify minutes.html`,
		Args: cmdline.Needs("a file"),
	}
	flags := command.Flags()
	flags.StringVarP(&part.chat, "chat", "c", "", "the `CHAT`: a part of its title, or the start of its id; not needed if you have only one")
	flags.Uint64Var(&part.from, "from", 0, "begin with the message that has this `NUMBER`")
	flags.Uint64Var(&part.to, "to", 0, "end with the message that has this `NUMBER`")
	flags.UintSliceVar(&part.hide, "hide", nil, "black out the messages with these `NUMBERS`")
	flags.BoolVar(&part.signed, "signed", false, "have it signed by the members who are online")
	flags.BoolVar(&part.files, "files", false, "save photos and other files too; FILE.zip implies it")
	flags.StringVar(&part.format, "format", "", "the `FORMAT` pages makes a ZIP to read and keep; without it, the name of the file decides")
	flags.StringVar(&part.zone, "zone", "", "the time `ZONE` of the pages, such as Europe/Berlin; without it, that of the node")
	flags.StringVar(&part.language, "language", "", "the `LANGUAGE` of the pages, such as de or zh-Hans; without it, that of your shell, or English")
	flags.StringVar(&part.clock, "clock", "", "the `HOURS` of the pages' clock, 12 or 24; without it, 24")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		return exportChat(ctx, t, localfile.Path(t.Args[0]), part)
	})
}

// ExportAccount makes "demes account export".
func ExportAccount(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "export FILE [-]",
		Short: "Save your account to an encrypted file",
		Long: `Save your account to an encrypted file, which demes account import restores on
another device. It contains who you are, whom you verified and the list of your
chats, but no messages: for those, use demes account backup save.

You choose a passphrase for the file. If your profile has a passphrase, you are
asked for that one first. "-" reads both from standard input, one line each.`,
		Args: cmdline.WordsAndDash("a file"),
	}
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		return exportAccount(ctx, t, localfile.Path(t.Args[0]))
	})
}

// exportChat saves a part of a chat.
func exportChat(ctx context.Context, t *task.Task, file string, part part) error {
	kind := kindOf(file)
	if part.files && kind != "zip" {
		return console.Usagef("--files needs a name that ends with .zip")
	}
	if err := part.checkFormat(kind); err != nil {
		return err
	}
	if kind == "" {
		return demes.Problem(demes.CodeBadInput, "What kind of file do you want?", "Choose a name that ends with .zip, .html or .jsonl.")
	}
	if err := localfile.RequireFree(file); err != nil {
		return err
	}
	list, err := t.Chats(ctx)
	if err != nil {
		return err
	}
	if accepted := choose.Only(list.Chats, task.IsAccepted); part.chat == "" && len(accepted) == 1 { // also one that the user has left
		part.chat = accepted[0].ID
	}
	if t.Chat, err = t.FindChat(ctx, list.Chats, part.chat); err != nil {
		return err
	}
	query := url.Values{"format": {kind}, "from": {fmt.Sprint(part.from)}, "to": {fmt.Sprint(part.to)}}
	if len(part.hide) > 0 {
		query.Set("hide", strings.ReplaceAll(strings.Trim(fmt.Sprint(part.hide), "[]"), " ", ","))
	}
	if part.format == pagesFormat {
		part.askForPages(query)
	}
	if part.signed {
		query.Set("signed", "true")
	}
	var report []byte
	var refused error
	err = atomicfile.Stream(file, func(to io.Writer) error {
		progress := t.CountWritten()
		defer progress.End()
		report, refused = t.Node.Export(ctx, t.Chat.ID, query, io.MultiWriter(to, progress))
		return refused
	})
	if refused != nil && !errors.As(refused, new(*fs.PathError)) {
		return refused
	} else if err != nil {
		return localfile.Unwritable(file, err)
	}
	t.PrintResult(struct{}{}, "%s\n", console.Plain(file))
	var lacks transcript.Lacks
	_ = json.Unmarshal(report, &lacks) // the file is saved in any case
	for _, gap := range lacks.Gaps {
		_, _ = fmt.Fprintln(t.Stderr, console.Plain(gap))
	}
	if lacks.HasUnsettled && t.Chat.WaitingText != "" {
		_, _ = fmt.Fprintf(t.Stderr, "Export again when that has settled. The chat waits for %s.\n", console.Plain(t.Chat.WaitingText))
	}
	return nil
}

// kindOf returns the format of an export that has this name, or nothing.
func kindOf(file string) string {
	return map[string]string{".zip": "zip", ".html": "html", ".htm": "html", ".jsonl": "jsonl", ".ndjson": "jsonl"}[strings.ToLower(filepath.Ext(file))]
}

// exportAccount saves the account to an encrypted file.
func exportAccount(ctx context.Context, t *task.Task, file string) error {
	if file == console.FromInput {
		return console.Usagef("name the file to create first; see: demes account export --help")
	}
	if err := localfile.RequireFree(file); err != nil {
		return err
	}
	body, err := t.ExportPassphrases(ctx, "passphrase for the file")
	if err != nil {
		return err
	}
	var made struct{ File []byte }
	if err := t.Node.Call(ctx, "POST", "/account/export", body, &made); err != nil {
		return err
	}
	if err := atomicfile.Write(file, made.File); err != nil {
		return localfile.Unwritable(file, err)
	}
	t.PrintResult(struct{}{}, "%s\n", console.Plain(file))
	return nil
}
