package filecmd

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

const dropRules = `The messages stay, and demes file save fetches a file again from a server or a
member that still has it. A file that a reader waits for stays, until another
member has it. Before it drops what may be the last copy, this command asks.`

// bareM matches an age whose unit could be minutes or months.
var bareM = regexp.MustCompile(`(?i)\d\s*m\b`)

// Drop makes "demes file drop".
func Drop(p *task.Program) *cobra.Command {
	var choice demes.DropFiles
	command := &cobra.Command{
		Use:   "drop FILE...",
		Short: "Drop files from this device, to make room",
		Long:  "Drop files of a chat from this device. FILE is a name, or the start of an id,\nfrom demes file list.\n\n" + dropRules,
		Args: func(cmd *cobra.Command, args []string) error {
			return cmdline.Needs("a file")(cmd, args[:min(len(args), 1)])
		},
	}
	addDropFlags(command, &choice)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		list, err := listFiles(ctx, t)
		if err != nil {
			return err
		}
		for _, name := range t.Args {
			file, err := chooseFile(list.Files, name)
			if err != nil {
				return err
			}
			choice.Files = append(choice.Files, file.ID)
		}
		choice.Chat = t.Chat.ID
		return drop(ctx, t, choice)
	})
}

// MakeRoom makes "demes node make-room".
func MakeRoom(p *task.Program) *cobra.Command {
	var choice demes.DropFiles
	var age string
	command := &cobra.Command{
		Use:     "make-room --older-than AGE",
		Short:   "Drop the old files of all chats from this device",
		Long:    "Drop the old files of all chats from this device.\n\n" + dropRules,
		Example: "  demes node make-room --older-than 90d --dry-run",
		Args: func(cmd *cobra.Command, args []string) error {
			if age == "" {
				return cmdline.FlagError(cmd, errors.New("say which files with --older-than, such as 90d"))
			}
			if bareM.MatchString(age) {
				return cmdline.FlagError(cmd, fmt.Errorf("%q can mean minutes or months; write the unit out, or use days, such as 90d", age))
			}
			span, err := humanparse.Duration(age)
			if err != nil {
				return cmdline.FlagError(cmd, fmt.Errorf(`invalid argument %q for "--older-than" flag: %w`, age, err))
			}
			choice.Before = time.Now().Add(-span.Length())
			return cmdline.Needs()(cmd, args)
		},
	}
	command.Flags().StringVar(&age, "older-than", "", "drop the files of messages that are older than `AGE`, such as 90d")
	addDropFlags(command, &choice)
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		if task.IsKeeper(ctx, t.Node) {
			return demes.Problem(demes.CodeNotAllowed, "A server makes room by itself", "To give it less space, run: demes node storage --limit SIZE")
		}
		cmdline.WarnAmbiguous(command, humanparse.AmbiguityHint(age))
		return drop(ctx, t, choice)
	})
}

func addDropFlags(command *cobra.Command, choice *demes.DropFiles) {
	command.Flags().BoolVar(&choice.DryRun, "dry-run", false, "only list what would be dropped")
	command.Flags().BoolVar(&choice.LastCopies, "last-copies", false, "also drop what may be the last copy, without asking")
}

// drop drops the chosen files, and asks a person about those that may be the last copies.
func drop(ctx context.Context, t *task.Task, choice demes.DropFiles) error {
	var result demes.DroppedFiles
	if err := t.Node.Call(ctx, "POST", "/storage/drop", choice, &result); err != nil {
		return err
	}
	rows := [][]string{{"ID", "NAME", "SIZE", "RESULT"}}
	var last []string
	for _, f := range result.Files {
		rows = append(rows, []string{wording.Short(f.ID), f.Name, humanparse.SizeText(f.Size), fateText(f)})
		if f.Fate == demes.FateLastCopy && !f.Dropped && !choice.DryRun {
			last = append(last, f.ID)
		}
	}
	if len(result.Files) == 0 {
		t.PrintResult(result, "This device has no file of that name or age to drop.\n")
		return nil
	}
	t.PrintResultTable(result, rows)
	if !t.JSON && !choice.DryRun {
		t.Printf("Freed %s.\n", humanparse.SizeText(result.Freed))
	}
	if len(last) == 0 || choice.LastCopies {
		return nil
	}
	if !t.IsInteractive() {
		t.Warn("What may be the last copy stays", "To drop that too, add --last-copies.")
		return nil
	}
	yes, err := t.Confirm(ctx, "Drop what may be the last copy too? It may be lost for good.")
	if !yes {
		return err
	}
	return drop(ctx, t, demes.DropFiles{Chat: choice.Chat, Files: last, LastCopies: true})
}

func fateText(f demes.DroppedFile) string {
	switch {
	case f.Fate == demes.FateOwed:
		return "stays: a reader waits for it"
	case f.Fate == demes.FateLastCopy && f.Dropped:
		return "dropped; it may have been the last copy"
	case f.Fate == demes.FateLastCopy:
		return "stays: it may be the last copy"
	case f.Dropped:
		return "dropped; it can be fetched again"
	}
	return "can be dropped, and fetched again"
}
