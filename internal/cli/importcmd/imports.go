package importcmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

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
		Use:   "imports [show|share|delete [ID] | file ID NUMBER | me [NAME]]",
		Short: "List, read, share or delete what was imported",
		Long: `List the imports of a chat. With a verb, read one, send it to the members, or delete
it. ID is the beginning of its id, and not needed if there is only one. "file"
writes the file of a message to standard output. "show" without an ID reads all
imports as one list, and with one what that import has added.

"me" says which name in the imports is yours. Your devices then show its messages
as your own. Without a name, the importer's choice counts again.

Nothing in an import is signed by the people whom it names: it is the word of
whoever imported it. A shared one is deleted for everybody, unless you add --here.`,
		Example: `  demes chat imports show | less
  demes chat imports file 4f2a 120 > photo.jpg`,
		ValidArgs: []string{"show", "share", "delete", "me", "file"},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			verbAndID := len(args) <= 2 && slices.Contains(cmd.ValidArgs[:4], args[0])
			fileAndNumber := len(args) == 3 && args[0] == "file"
			if verbAndID || fileAndNumber {
				return nil
			}
			return console.Usagef("%q takes show, share or delete and an id, or file, an id and a number, or me and a name", cmd.CommandPath())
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
		return runVerb(ctx, t, all.Imports, here)
	})
}

func runVerb(ctx context.Context, t *task.Task, all []demes.ImportView, here bool) error {
	verb, argument := t.Args[0], slices.Concat(t.Args, []string{""})[1]
	isMerged := len(all) > 1 || len(all) == 1 && task.WholeOf(all[0]).Messages > all[0].Messages
	switch {
	case verb == "me":
		return claimName(ctx, t, all, argument)
	case verb == "show" && argument == "" && isMerged:
		return showPast(ctx, t, all)
	}
	one, err := find(all, argument)
	if err != nil {
		return err
	}
	switch verb {
	case "show":
		return show(ctx, t, one)
	case "file":
		return writeFile(ctx, t, one, t.Args[2])
	case "share":
		return share(ctx, t, one)
	}
	if yes, err := t.ConfirmImportDeletion(ctx, one, here); err != nil || !yes {
		return err
	}
	return t.Node.Call(ctx, "DELETE", t.InChat("imports", one.ID)+"?here="+strconv.FormatBool(here), nil, nil)
}

func share(ctx context.Context, t *task.Task, one demes.ImportView) error {
	if yes, err := t.ConfirmSize(ctx, "This import", one.Size); err != nil || !yes {
		return err
	}
	if one.Message == "" {
		warnOfTimer(t, one)
		if yes, err := t.ConfirmHandOver(ctx, fmt.Sprintf("This sends all %d imported messages to the members.", task.WholeOf(one).Messages)); err != nil || !yes {
			return err
		}
	}
	shared, err := client.Post[demes.ImportView](ctx, t.Node, t.InChat("imports", one.ID, "share"), nil)
	reportWithheld(t, shared)
	if err != nil {
		return err
	}
	return askAboutLaterGuests(ctx, t)
}

// claimName sets what the user is called in the imports. An empty name takes that back.
func claimName(ctx context.Context, t *task.Task, all []demes.ImportView, typed string) error {
	fold := func(name string) string {
		return strings.ToLower(norm.NFC.String(strings.Join(strings.Fields(strings.TrimPrefix(name, "~")), " ")))
	}
	var name string
	for _, one := range all {
		for _, author := range task.WholeOf(one).Authors {
			isAlike := typed != "" && fold(author.Name) == fold(typed)
			if author.Name == typed || isAlike && name == "" {
				name = author.Name
			}
		}
	}
	if name == "" && typed != "" {
		return demes.Problem(demes.CodeBadInput, "Nobody in the imports is called "+console.InQuotes(typed), "To see their names: demes chat imports show")
	}
	return t.Node.Call(ctx, "PATCH", t.InChat("desk"), demes.DeskChange{PastName: &name}, nil)
}

func list(t *task.Task, all importList) {
	rows := [][]string{{"ID", "IMPORTED BY", "WHO HAS IT", "MESSAGES"}}
	for _, v := range all.Imports {
		whole := task.WholeOf(v)
		who, what := "only you", fmt.Sprintf("%d from %s, %s to %s", whole.Messages, messenger(v), wording.Minute(whole.First), wording.Minute(whole.Last))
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
