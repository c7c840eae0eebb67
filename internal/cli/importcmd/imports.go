package importcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

type importList struct {
	Imports []demes.ImportView `json:"imports"`
}

// Imports makes "demes chat imports".
func Imports(p *task.Program) *cobra.Command {
	var here bool
	command := &cobra.Command{
		Use:   "imports [show|share|delete [ID] | file ID NUMBER]",
		Short: "List, read, share or delete what was imported",
		Long: `List the imports of a chat. With a verb, read one, send it to the members, or delete
it. ID is the beginning of its id, and not needed if there is only one. "file"
writes the file of a message to standard output.

Nothing in an import is signed by the people whom it names: it is the word of
whoever imported it. A shared one is deleted for everybody, unless you add --here.`,
		Example: `  demes chat imports show | less
  demes chat imports file 4f2a 120 > photo.jpg`,
		ValidArgs: []string{"show", "share", "delete", "file"},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			verbAndID := len(args) <= 2 && slices.Contains(cmd.ValidArgs[:3], args[0])
			fileAndNumber := len(args) == 3 && args[0] == "file"
			if verbAndID || fileAndNumber {
				return nil
			}
			return console.Usagef("%q takes show, share or delete and an id, or file, an id and a number", cmd.CommandPath())
		},
	}
	command.Flags().BoolVar(&here, "here", false, "delete a shared import only from this device")
	p.AddYesFlag(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		all, err := client.Get[importList](ctx, t.Node, t.InChat("imports"))
		if err != nil {
			return err
		}
		if len(t.Args) == 0 {
			list(t, all)
			return nil
		}
		one, err := find(all.Imports, slices.Concat(t.Args, []string{""})[1])
		if err != nil {
			return err
		}
		switch t.Args[0] {
		case "show":
			return show(ctx, t, one)
		case "file":
			return writeFile(ctx, t, one, t.Args[2])
		case "share":
			if yes, err := t.ConfirmSize(ctx, "This import", one.Size); err != nil || !yes {
				return err
			}
			shared, err := client.Post[demes.ImportView](ctx, t.Node, t.InChat("imports", one.ID, "share"), nil)
			warnOfPlace(t, shared)
			return err
		}
		if yes, err := t.ConfirmUnlessScript(ctx, fmt.Sprintf("Delete all %d imported messages?", one.Messages)); err != nil || !yes {
			return err
		}
		return t.Node.Call(ctx, "DELETE", t.InChat("imports", one.ID)+"?here="+strconv.FormatBool(here), nil, nil)
	})
}

func list(t *task.Task, all importList) {
	rows := [][]string{{"ID", "IMPORTED BY", "WHO HAS IT", "MESSAGES"}}
	for _, v := range all.Imports {
		who, what := "this device", fmt.Sprintf("%d from %s, %s to %s", v.Messages, messenger(v), wording.Minute(v.First), wording.Minute(v.Last))
		if v.Message != "" {
			who = "the members"
		}
		if v.Problem != nil {
			what = v.Problem.Title
		}
		rows = append(rows, []string{wording.Short(v.ID), wording.NameOf(v.By), who, what})
	}
	if len(all.Imports) == 0 && !t.JSON {
		t.Warn("This chat has no imports", "To bring one in: demes chat import FILE")
		return
	}
	t.PrintResultTable(all, rows)
}

func find(all []demes.ImportView, id string) (demes.ImportView, error) {
	fit := slices.DeleteFunc(all, func(v demes.ImportView) bool { return !strings.HasPrefix(v.ID, strings.ToLower(id)) })
	switch len(fit) {
	case 0:
		return demes.ImportView{}, demes.Problem(demes.CodeUnknownImport, "This chat has no such import", "See them with: demes chat imports")
	case 1:
		return fit[0], nil
	}
	return demes.ImportView{}, demes.Problem(demes.CodeBadInput, "The chat has several imports", "Name one by its id: see demes chat imports.")
}

// show prints all messages; with --json, one on each line.
func show(ctx context.Context, t *task.Task, v demes.ImportView) error {
	if why := v.Problem; why != nil {
		return demes.Problem(why.Code, why.Title, why.Detail)
	}
	t.PrintResult(nil, "Imported from %s by %s. The people in it have not signed it.\n\n", messenger(v), console.Plain(wording.NameOf(v.By)))
	for after := 0; ; {
		page, err := client.Get[demes.ImportedPage](ctx, t.Node, t.InChat("imports", v.ID, "messages")+"?limit=1000&after="+strconv.Itoa(after))
		if err != nil {
			return err
		}
		for _, m := range page.Messages {
			text := m.Text
			if m.File != nil {
				text = "[" + m.File.Name + "] " + text
			} else if m.Missing {
				text = "[a file that the export lacks] " + text
			}
			var lines []string
			for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
				lines = append(lines, console.Plain(line))
			}
			t.PrintResult(m, "%6d  %s  %s: %s\n", m.Number, wording.Minute(m.SentAt), console.Plain(m.Name), strings.Join(lines, "\n        | "))
		}
		after = page.Next
		if after == 0 {
			return nil
		}
	}
}

func writeFile(ctx context.Context, t *task.Task, v demes.ImportView, number string) error {
	if n, err := strconv.Atoi(number); err != nil || n < 1 {
		return console.Usagef("%s is not the number of a message", console.InQuotes(number))
	}
	if console.IsTerminal(t.Stdout) {
		return console.Usagef("a file is not for the terminal: add > and a name")
	}
	content, err := t.Node.ReadImportedFile(ctx, t.Chat.ID, v.ID, number)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	_, err = io.Copy(t.Stdout, content)
	return err
}
