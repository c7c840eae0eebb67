// Package importcmd has the commands that bring a chat from another messenger.
package importcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// These are how many names a summary lists.
const maxShownPeople, maxShownFiles = 30, 10

var orders = map[demes.DateOrder]string{demes.DayFirst: "day, month, year", demes.MonthFirst: "month, day, year", demes.YearFirst: "year, month, day"}

type flags struct {
	dates, from   string
	leftOut       bool
	as            []string
	share, dryRun bool
}

// Import makes "demes chat import".
func Import(p *task.Program) *cobra.Command {
	var f flags
	command := &cobra.Command{
		Use:   "import FILE",
		Short: "Bring in the past of a WhatsApp, Telegram or saved chat",
		Long: `Show the messages of another messenger above the beginning of a chat, marked as
imported by you. FILE is WhatsApp's export, the result.json of Telegram Desktop,
or what demes chat export has saved.
With media, name the ZIP or the folder. An import holds 2 GB: of a larger export,
DeMes takes all texts and the smallest files, and names the others.

A terminal first shows what was found, and asks. Only your devices have the import,
unless you share it. A later export of the same chat adds what is new, and fills in
missing files. Times without a zone are taken to be in that of the node, or of an
earlier export. To read or delete an import: demes chat imports.`,
		Example: `  demes chat import "WhatsApp Chat with Family.zip" --share
  demes chat import chat.txt --dates dmy --as "Mum=Ann"
  demes chat import result.json --from Family --dry-run --left-out`,
		Args: cmdline.Needs("the file of an export"),
	}
	command.Flags().StringVar(&f.dates, "dates", "", "read dates in this `ORDER`, if the file leaves that open: dmy, mdy or ymd")
	command.Flags().StringVar(&f.from, "from", "", "take the chat with this `TITLE`, if the file has several")
	command.Flags().BoolVar(&f.leftOut, "left-out", false, "list the lines and files that are not imported")
	command.Flags().StringArrayVar(&f.as, "as", nil, "take a name in the file for a member, as `NAME=MEMBER`; can be repeated")
	command.Flags().BoolVar(&f.share, "share", false, "send it to the members too")
	command.Flags().BoolVar(&f.dryRun, "dry-run", false, "only show what the file has")
	return p.ChatCommand(command, f.run)
}

func (f *flags) run(ctx context.Context, t *task.Task) error {
	query, err := f.query(t)
	if err != nil {
		return err
	}
	export, err := findSource(t.Args[0])
	if err != nil {
		return err
	}
	send := func(dryRun bool) (demes.ImportView, error) {
		query.Set("dry_run", fmt.Sprint(dryRun))
		return upload(ctx, t, export, query)
	}
	asks := t.IsInteractive() && !t.JSON && !f.dryRun
	found, err := send(f.dryRun || asks)
	asks = asks && len(found.Chats) == 0
	if err == nil && f.share {
		warnOfSize(t, found)
		warnOfTimer(t, found)
	}
	hasEffect := !found.Existing || f.share
	if err == nil && asks && hasEffect {
		t.Printf("%s", summary(found, f.leftOut))
		if yes, err := confirm(ctx, t, found, query); err != nil || !yes {
			return err
		}
	}
	if err == nil && asks {
		found, err = send(false)
	}
	switch {
	case isAmbiguous(err):
		return task.WithAdvice(err, "Add --dates and one of these.")
	case errors.Is(err, &demes.Error{Code: demes.CodeChatAmbiguous}):
		return task.WithAdvice(err, "Add --from and a title. With --dry-run alone, you see all.")
	case err != nil:
		return err
	case len(found.Chats) > 0:
		t.PrintResult(found, "%s", listOfChats(found.Chats))
		if !f.dryRun {
			return console.Usagef("the file has several chats: add --from and a title")
		}
	case f.dryRun:
		t.PrintResult(found, "%s", summary(found, f.leftOut))
	case found.Existing:
		t.PrintResult(found, "The chat has this import already, as %s. Nothing was added, and to match other names, delete it first. %s.\n", wording.Short(found.ID), whoHas(t.Chat, found))
	case asks:
		t.PrintResult(found, "Imported as %s. %s.\n", wording.Short(found.ID), whoHas(t.Chat, found))
	default:
		t.PrintResult(found, "%sImported as %s. %s.\n", summary(found, f.leftOut), wording.Short(found.ID), whoHas(t.Chat, found))
	}
	reportWithheld(t, found)
	warnOfFilesBeside(t, export, found)
	if f.share && !f.dryRun {
		return askAboutLaterGuests(ctx, t)
	}
	return nil
}

// upload sends an export to the node, and shows the progress on a terminal.
func upload(ctx context.Context, t *task.Task, export *source, query url.Values) (demes.ImportView, error) {
	content, err := export.open()
	if err != nil {
		return demes.ImportView{}, err
	}
	defer func() { _ = content.Close() }()
	body, done := t.ProgressThenWait(io.LimitReader(content, export.size), export.size, "The node reads it")
	defer done()
	if export.oversized > 0 {
		query.Set("oversized", fmt.Sprint(export.oversized))
	}
	return t.Node.Import(ctx, t.Chat.ID, query, export.size, body)
}

// warnOfFilesBeside advises to name the folder, if a chat's text was imported without the files that may lie beside it.
func warnOfFilesBeside(t *task.Task, export *source, found demes.ImportView) {
	isText := slices.Contains([]string{"_chat.txt", "result.json"}, filepath.Base(export.path))
	lacksAllFiles := found.Missing > 0 && found.Files == 0
	if isText && lacksAllFiles && !t.JSON {
		t.Warn("Only the chat's text was read", "If its photos and other files lie beside it, import the folder.")
	}
}

// warnOfSize says who does not get a shared import by mail.
func warnOfSize(t *task.Task, found demes.ImportView) {
	if who, _ := wording.LeftOut(t.Chat, found.Size); who != "" && !t.JSON {
		t.Warn("This import is too large for the mailbox", console.Plain(who)+" An export without media is smaller.")
	}
}

// warnOfTimer says when an import that is shared now disappears.
func warnOfTimer(t *task.Task, v demes.ImportView) {
	if seconds := t.Chat.Settings.DisappearAfterS; seconds > 0 {
		t.Warn(fmt.Sprintf("Shared now, all %d imported messages disappear for each of the others, %s after they arrive", task.WholeOf(v).Messages, cmdline.SpanText(time.Duration(seconds)*time.Second)),
			"You keep yours. For a past that stays for all, turn off the timer before you share: demes chat settings --disappear off")
	}
}

// reportWithheld says if an import was shared without some of its files.
func reportWithheld(t *task.Task, shared demes.ImportView) {
	if shared.Place == demes.PlaceUnsure {
		t.Warn("Some files were not shared, because they may tell where they were taken", "To send one as it is: demes send --original --file FILE")
	}
}

func isAmbiguous(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeDatesAmbiguous}) }

func (f *flags) query(t *task.Task) (url.Values, error) {
	query := url.Values{"name": {filepath.Base(t.Args[0])}, "share": {fmt.Sprint(f.share)}}
	if f.from != "" {
		query.Set("from", f.from)
	}
	if dates := strings.ToLower(f.dates); orders[demes.DateOrder(dates)] != "" {
		query.Set("dates", dates)
	} else if dates != "" {
		return nil, console.Usagef("--dates takes dmy, mdy or ymd")
	}
	for _, pair := range f.as {
		at := strings.LastIndex(pair, "=")
		if at < 1 {
			return nil, console.Usagef("--as takes a name in the file, = and a member, as in Mum=Ann")
		}
		member, err := choose.PersonAmong(choose.Only(t.Chat.Members, func(m demes.MemberView) bool { return !m.Keeper }), strings.TrimSpace(pair[at+1:]), "member")
		if err != nil {
			return nil, err
		}
		query.Add("member", member.Account+"="+pair[:at])
	}
	return query, nil
}

// confirm asks whether to import what was found, and how to read its dates if that is open.
func confirm(ctx context.Context, t *task.Task, found demes.ImportView, query url.Values) (bool, error) {
	if len(found.Dates) == 0 {
		yes, _, err := t.Offer(ctx, "Import it?")
		return yes, err
	}
	for _, one := range found.Dates {
		if yes, err := t.Confirm(ctx, fmt.Sprintf("Import it as %s, from %s to %s?", orders[one.Order], wording.Minute(one.First), wording.Minute(one.Last))); yes || err != nil {
			query.Set("dates", string(one.Order))
			return yes, err
		}
	}
	return false, nil
}

// listOfChats lists the chats of a file that has several.
func listOfChats(chats []demes.ExportedChat) string {
	var out strings.Builder
	for _, c := range chats {
		fmt.Fprintf(&out, "%-10s%s (%d)\n", "Chat", console.Plain(c.Title), c.Messages)
	}
	return out.String()
}

var reasons = map[demes.LeftOutReason]string{
	demes.LeftOutNotice: "lines of the messenger itself", demes.LeftOutDeleted: "deleted messages",
	demes.LeftOutEmpty: "messages without content", demes.LeftOutHeading: "lines before the first message",
	demes.LeftOutPresent: "messages that this chat already has",
}

// summary says what an export has. If withLines is true, it lists the lines that are left out.
func summary(v demes.ImportView, withLines bool) string {
	var out strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&out, "%-10s"+format+"\n", slices.Concat([]any{name}, args)...)
	}
	line("Messages", "%d from %s, %d with a file", v.Messages, messenger(v), v.Files)
	if len(v.Dates) == 0 {
		line("Dates", "%s to %s", wording.Minute(v.First), wording.Minute(v.Last))
	}
	for _, one := range v.Dates {
		line("Dates?", "%s to %s, with --dates %s", wording.Minute(one.First), wording.Minute(one.Last), one.Order)
	}
	for _, a := range v.Authors[:min(len(v.Authors), maxShownPeople)] {
		line("Person", "%s (%d)", console.Plain(a.Name), a.Messages)
	}
	if more := len(v.Authors) - maxShownPeople; more > 0 {
		line("", "and %d more", more)
	}
	if v.Existing {
		line("Known", "all of them are imported already")
	} else if v.Known > 0 {
		line("Known", "%d more are in an earlier import", v.Known)
	}
	over := *cmp.Or(v.OverLimit, &demes.OverLimit{})
	if v.Missing > over.Count {
		line("Missing", "files that the export lacks: %d", v.Missing-over.Count)
	}
	if over.Count > 0 {
		line("Too big", "files that stay out, because an import holds 2 GB: %d (%s)", over.Count, humanparse.SizeText(over.Size))
		for _, f := range namedFiles(over, withLines) {
			line("", "%s (%s)", console.Plain(f.Name), humanparse.SizeText(f.Size))
		}
		oversized := countOversized(over.Files)
		if oversized > 0 {
			line("", "a single file of 2 GB or more cannot be imported")
		}
		if oversized < over.Count {
			line("", "to add smaller ones later, import a folder with the chat's text and up to 2 GB of them")
		}
	}
	unused := *cmp.Or(v.Unused, &demes.UnusedFiles{})
	if unused.Count > 0 {
		line("Unused", "files that belong to no message: %d (%s)", unused.Count, humanparse.SizeText(unused.Size))
		for _, f := range namedFiles(demes.OverLimit(unused), withLines) {
			line("", "%s (%s)", console.Plain(f.Name), humanparse.SizeText(f.Size))
		}
	}
	for _, l := range v.LeftOut {
		line("Left out", "%s: %d", cmp.Or(reasons[l.Reason], string(l.Reason)), l.Count)
		for _, one := range l.Lines {
			if withLines {
				line("", "%d  %s", one.Number, console.Plain(strings.ReplaceAll(one.Text, "\n", " ")))
			}
		}
	}
	isAbridged := len(v.LeftOut) > 0 || max(over.Count, unused.Count) > maxShownFiles
	if isAbridged && !withLines {
		line("", "to see them, add --dry-run --left-out")
	}
	if v.Overlaps {
		line("Twice?", "another import has these people and days, with other texts or dates. Messages that differ are both shown")
	}
	return out.String()
}

// countOversized returns how many files do not fit into any import.
func countOversized(files []demes.ImportedFile) (count int) {
	for _, f := range files {
		if f.Size >= parse.MaxSize {
			count++
		}
	}
	return count
}

// namedFiles returns the largest files of a list, or all that the node has named.
func namedFiles(over demes.OverLimit, all bool) []demes.ImportedFile {
	if all {
		return over.Files
	}
	return over.Files[:min(len(over.Files), maxShownFiles)]
}

func messenger(v demes.ImportView) string {
	return map[string]string{"whatsapp": "WhatsApp", "telegram": "Telegram", "demes": "DeMes"}[v.Source]
}

func whoHas(chat demes.ChatView, v demes.ImportView) string {
	if who, _ := wording.LeftOut(chat, v.Size); v.Message != "" && who != "" {
		return "The members who can connect get it"
	}
	if v.Message != "" {
		return "The members get it"
	}
	return "Only you have it. To change that: demes chat imports share " + wording.Short(v.ID)
}
