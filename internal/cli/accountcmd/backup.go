package accountcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// Backup makes "demes account backup".
func Backup(p *task.Program) *cobra.Command {
	command := p.NodeCommand(&cobra.Command{
		Use:   "backup",
		Short: "Back up your account, messages and files",
		Long: `Show when the last backup was made, and when the next one is due.

A backup is one encrypted file with your account and all your chats, with their
messages and the files that are on this device. Disappearing messages are left
out. demes account import restores it, also if no other member is left.

On a server, a backup has its key, chats, files, mail and certificate.`,
	}, func(ctx context.Context, t *task.Task) error {
		state, err := client.Get[demes.BackupView](ctx, t.Node, "/backup")
		if err == nil {
			t.PrintResultTable(state, backupRows(state))
		}
		return err
	})
	command.AddCommand(saveBackupCommand(p), scheduleBackupsCommand(p),
		p.NodeCommand(&cobra.Command{Use: "now", Short: "Make the schedule's next backup now"}, func(ctx context.Context, t *task.Task) error {
			return followBackup(ctx, t, "POST", "/backup/schedule/run", nil)
		}),
		p.NodeCommand(&cobra.Command{Use: "off", Short: "Turn the schedule off; its backups stay"}, func(ctx context.Context, t *task.Task) error {
			var state demes.BackupView
			err := t.Node.Call(ctx, "DELETE", "/backup/schedule", nil, &state)
			if err == nil {
				t.PrintResult(state, "")
			}
			return err
		}))
	return command
}

// backupRows says how backups stand.
func backupRows(state demes.BackupView) (rows [][]string) {
	if state.Running != nil {
		rows = append(rows, []string{"running", percent(*state.Running)})
	}
	if failure := state.Failure; failure != nil {
		rows = append(rows, []string{"failed", wording.Minute(failure.At) + ": " + failure.Problem.Title + ". " + failure.Problem.Detail})
	}
	if last := state.Last; last == nil {
		rows = append(rows, []string{"last backup", "none yet: demes account backup save FILE"})
	} else {
		rows = append(rows, []string{"last backup", wording.Minute(last.At) + ": " + backupContents(*last)})
		if last.File != "" {
			rows = append(rows, []string{"file", last.File})
		}
	}
	s := state.Schedule
	if s == nil {
		return append(rows, []string{"schedule", "off: demes account backup schedule daily FOLDER"})
	}
	return append(rows, []string{"schedule", fmt.Sprintf("%s into %s, keeping %d", s.Every, s.Folder, s.Keep)}, []string{"next", wording.Minute(*state.NextAt)})
}

func percent(p demes.Progress) string { return fmt.Sprintf("%d %%", 100*p.Done/max(p.Total, 1)) }

// backupContents says what a backup has.
func backupContents(b demes.BackupResult) string {
	some := func(n int, thing string) string {
		if n != 1 {
			thing += "s"
		}
		return strconv.Itoa(n) + " " + thing
	}
	messages := some(b.Messages, "message")
	if b.OfServer {
		messages = "the server's key and mail"
	}
	text := fmt.Sprintf("%s, %s, %s (%s)", some(b.Chats, "chat"), messages, some(b.Files, "file"), humanparse.SizeText(b.Size))
	if b.MissingFiles > 0 {
		text += "; without " + some(b.MissingFiles, "file") + " that this device does not have"
	}
	return text
}

func saveBackupCommand(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:     "save FILE [-]",
		Short:   "Save a backup to a file",
		Long:    "Save a backup to a new file, encrypted with a passphrase that you choose.\nDisappearing messages are left out." + task.AboutExportPassphrases,
		Example: "  demes account backup save chats" + backup.Extension,
		Args:    cmdline.WordsAndDash("a file"),
	}, func(ctx context.Context, t *task.Task) error {
		name := localfile.Path(t.Args[0])
		if err := localfile.RequireFree(name); err != nil {
			return err
		}
		if err := requireOutsideProfile(t, name); err != nil {
			return err
		}
		t.Args = t.Args[1:]
		passphrases, err := t.ExportPassphrases(ctx, "passphrase for the backup")
		if err != nil {
			return err
		}
		if err := backup.WriteFile(name, func(file io.Writer) error { return copyBackup(ctx, t, file, passphrases) }); err != nil {
			return err
		}
		if err := t.Node.Call(ctx, "POST", "/backup/saved", nil, nil); err != nil {
			return err
		}
		return backupMade(ctx, t, name)
	})
}

// requireOutsideProfile refuses a file that would be lost with the profile.
func requireOutsideProfile(t *task.Task, name string) error {
	dir, err := t.Folder()
	if err != nil {
		return err
	}
	file, err := filepath.Abs(name)
	if err != nil {
		return err
	}
	return backup.CheckFolder(filepath.Dir(file), dir)
}

// copyBackup writes a backup while the node makes it.
func copyBackup(ctx context.Context, t *task.Task, file io.Writer, passphrases map[string]string) error {
	content, err := t.Node.Backup(ctx, passphrases)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	watching, stop := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() { defer close(watched); _ = awaitBackup(watching, t) }()
	_, err = io.Copy(file, content)
	stop()
	<-watched
	if errors.Is(err, io.ErrUnexpectedEOF) {
		if state, _ := client.Get[demes.BackupView](ctx, t.Node, "/backup"); state.Failure != nil {
			return problemOfBackup(state.Failure)
		}
		return demes.Problem(demes.CodeUnreachable, "DeMes stopped before the backup was complete", "Start it, and try again.")
	}
	return err
}

func problemOfBackup(f *demes.BackupFailure) error {
	return demes.Problem(f.Problem.Code, f.Problem.Title, f.Problem.Detail)
}

// awaitBackup waits until no backup is being made, and shows on a terminal how far it is.
func awaitBackup(ctx context.Context, t *task.Task) error {
	shown := false
	defer func() {
		if shown {
			_, _ = fmt.Fprintln(t.Stderr)
		}
	}()
	for began := time.Now(); ; {
		state, err := client.Get[demes.BackupView](ctx, t.Node, "/backup")
		if err != nil || state.Running == nil {
			return err
		}
		if console.IsTerminal(t.Stderr) && time.Since(began) > console.ProgressDelay {
			shown = true
			_, _ = fmt.Fprintf(t.Stderr, "\r%s ", percent(*state.Running))
		}
		if !timing.Sleep(ctx, console.ProgressInterval) {
			return ctx.Err()
		}
	}
}

// backupMade says what the last backup has, or why it failed. file is where this command has put it.
func backupMade(ctx context.Context, t *task.Task, file string) error {
	state, err := client.Get[demes.BackupView](ctx, t.Node, "/backup")
	switch {
	case err != nil:
		return err
	case state.Failure != nil && file == "":
		return problemOfBackup(state.Failure)
	case state.Last == nil:
		return demes.Problem(demes.CodeWrongPhase, "The backup was called off", "See the schedule with demes account backup.")
	case file != "":
		state.Last.File = file
	}
	t.PrintResult(state, "%s: %s\n", console.Plain(state.Last.File), backupContents(*state.Last))
	return nil
}

// followBackup makes a call that begins a backup of the schedule, and waits for its end.
func followBackup(ctx context.Context, t *task.Task, method, path string, body any) error {
	if err := t.Node.Call(ctx, method, path, body, nil); err != nil {
		return err
	}
	if err := awaitBackup(ctx, t); err != nil {
		return err
	}
	return backupMade(ctx, t, "")
}

func scheduleBackupsCommand(p *task.Program) *cobra.Command {
	var keep int
	command := p.NodeCommand(&cobra.Command{
		Use:   "schedule daily|weekly FOLDER [-]",
		Short: "Make backups automatically",
		Long: `Make a backup now, and then every day or week while DeMes runs and is unlocked.
One that was missed is made at the next start. Choose a folder on another disk,
or one that is copied elsewhere. The passphrase is not stored. Disappearing
messages are left out.` + task.AboutExportPassphrases,
		Args: cmdline.WordsAndDash("daily or weekly", "a folder"),
	}, func(ctx context.Context, t *task.Task) error {
		every := t.Args[0]
		if every != demes.BackupDaily && every != demes.BackupWeekly {
			return console.Usagef("%q is neither daily nor weekly", every)
		}
		if keep < 1 || keep > demes.MaxBackupsKept {
			return console.Usagef("--keep takes a number from 1 to %d", demes.MaxBackupsKept)
		}
		folder, err := filepath.Abs(localfile.Path(t.Args[1]))
		if err != nil {
			return err
		}
		t.Args = t.Args[2:]
		passphrases, err := t.ExportPassphrases(ctx, "passphrase for the backups")
		if err != nil {
			return err
		}
		return followBackup(ctx, t, "PUT", "/backup/schedule", map[string]any{
			"every": every, "folder": folder, "keep": keep, "passphrase": passphrases["passphrase"], "current": passphrases["current"],
		})
	})
	command.Flags().IntVar(&keep, "keep", demes.BackupsKept, "keep the newest `N` backups, and delete older ones")
	return command
}
