package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/node/backup"
	nodeprofile "github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/platform/pace"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

func backupCommand(p *program) *cobra.Command {
	command := p.nodeCommand(&cobra.Command{
		Use:   "backup",
		Short: "Back up your account, messages and files",
		Long: `Show when the last backup was made, and when the next one is due.

A backup is one encrypted file with your account and all your chats, with their
messages and the files that are on this device. Disappearing messages are left
out. demes account import restores it, also if no other member is left.`,
	}, func(ctx context.Context, t *task) error {
		state, err := client.Get[demes.BackupView](ctx, t.node, "/backup")
		if err == nil {
			t.answerTable(state, backupRows(state))
		}
		return err
	})
	command.AddCommand(saveBackupCommand(p), scheduleBackupsCommand(p),
		p.nodeCommand(&cobra.Command{Use: "now", Short: "Make the schedule's next backup now"}, func(ctx context.Context, t *task) error {
			return t.followBackup(ctx, "POST", "/backup/schedule/run", nil)
		}),
		p.nodeCommand(&cobra.Command{Use: "off", Short: "Turn the schedule off; its backups stay"}, func(ctx context.Context, t *task) error {
			var state demes.BackupView
			err := t.node.Call(ctx, "DELETE", "/backup/schedule", nil, &state)
			if err == nil {
				t.answer(state, "")
			}
			return err
		}))
	return command
}

// backupRows says how backups stand.
func backupRows(state demes.BackupView) (rows [][]string) {
	when := func(at time.Time) string { return at.Local().Format("2006-01-02 15:04") }
	if state.Running != nil {
		rows = append(rows, []string{"running", percent(*state.Running)})
	}
	if failure := state.Failure; failure != nil {
		rows = append(rows, []string{"failed", when(failure.At) + ": " + failure.Problem.Title + ". " + failure.Problem.Detail})
	}
	if last := state.Last; last == nil {
		rows = append(rows, []string{"last backup", "none yet: demes account backup save FILE"})
	} else if rows = append(rows, []string{"last backup", when(last.At) + ": " + backupContents(*last)}); last.File != "" {
		rows = append(rows, []string{"file", last.File})
	}
	s := state.Schedule
	if s == nil {
		return append(rows, []string{"schedule", "off: demes account backup schedule daily FOLDER"})
	}
	return append(rows, []string{"schedule", fmt.Sprintf("%s into %s, keeping %d", s.Every, s.Folder, s.Keep)}, []string{"next", when(*state.NextAt)})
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
	text := fmt.Sprintf("%s, %s, %s (%s)", some(b.Chats, "chat"), some(b.Messages, "message"), some(b.Files, "file"), humanparse.SizeText(b.Size))
	if b.MissingFiles > 0 {
		text += "; without " + some(b.MissingFiles, "file") + " that this device does not have"
	}
	return text
}

// wordsAndDash accepts some arguments, and "-" after them.
func wordsAndDash(what ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < len(what) {
			return needs(what...)(cmd, args)
		}
		return optionalDash(cmd, args[len(what):])
	}
}

// exportPassphrases asks for the profile's passphrase if there is one, and for that of a new file.
func (t *task) exportPassphrases(ctx context.Context, what string) (map[string]string, error) {
	body, err := t.currentPassphrase(ctx, "current")
	if err == nil {
		body["passphrase"], err = t.newPassphrase(ctx, what, slices.Contains(t.args, "-"))
	}
	return body, err
}

func saveBackupCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:     "save FILE [-]",
		Short:   "Save a backup to a file",
		Long:    "Save a backup to a new file, encrypted with a passphrase that you choose.\nDisappearing messages are left out." + aboutPassphrase,
		Example: "  demes account backup save chats" + backup.Extension,
		Args:    wordsAndDash("a file"),
	}, func(ctx context.Context, t *task) error {
		name := localPath(t.args[0])
		if err := requireFree(name); err != nil {
			return err
		}
		t.args = t.args[1:]
		passphrases, err := t.exportPassphrases(ctx, "passphrase for the backup")
		if err != nil {
			return err
		}
		if err := backup.WriteFile(name, func(file io.Writer) error { return t.copyBackup(ctx, file, passphrases) }); err != nil {
			return err
		}
		return t.backupMade(ctx, name)
	})
}

// copyBackup writes a backup while the node makes it.
func (t *task) copyBackup(ctx context.Context, file io.Writer, passphrases map[string]string) error {
	content, err := t.node.Backup(ctx, passphrases)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	watching, stop := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() { defer close(watched); _ = t.awaitBackup(watching) }()
	_, err = io.Copy(file, content)
	stop()
	<-watched
	if errors.Is(err, io.ErrUnexpectedEOF) {
		if state, _ := client.Get[demes.BackupView](ctx, t.node, "/backup"); state.Failure != nil {
			return problemOfBackup(state.Failure)
		}
		return demes.Problem(demes.CodeUnreachable, "DeMes stopped before the backup was complete", "Start it, and try again.")
	}
	return err
}

func problemOfBackup(f *demes.BackupFailure) error {
	return demes.Problem(f.Problem.Code, f.Problem.Title, f.Problem.Detail)
}

// checkBackups returns what is wrong with the node's backups: nothing, if all is well or it does not say.
func checkBackups(ctx context.Context, node *client.Client) (bad []check) {
	account, _ := client.Get[demes.AccountView](ctx, node, "/account")
	if account.RestoreCutShort {
		bad = append(bad, check{Name: "restore", Detail: "Restoring your backup was cut short, so this is still a new account",
			Advice: `Choose "I already use DeMes" in the page again: demes open`})
	}
	if !account.BackupFailed {
		return bad
	}
	if state, _ := client.Get[demes.BackupView](ctx, node, "/backup"); state.Failure != nil {
		why := state.Failure.Problem
		bad = append(bad, check{Name: "backup", Detail: "Your last backup failed. " + why.Title, Advice: why.Detail})
	}
	return bad
}

// awaitBackup waits until no backup is being made, and shows on a terminal how far it is.
func (t *task) awaitBackup(ctx context.Context) error {
	shown := false
	defer func() {
		if shown {
			_, _ = fmt.Fprintln(t.stderr)
		}
	}()
	for began := time.Now(); ; {
		state, err := client.Get[demes.BackupView](ctx, t.node, "/backup")
		if err != nil || state.Running == nil {
			return err
		}
		if isTerminal(t.stderr) && time.Since(began) > progressAfter {
			shown = true
			_, _ = fmt.Fprintf(t.stderr, "\r%s ", percent(*state.Running))
		}
		if !pace.Sleep(ctx, progressEvery) {
			return ctx.Err()
		}
	}
}

// backupMade says what the last backup has, or why it failed. file is where this command has put it.
func (t *task) backupMade(ctx context.Context, file string) error {
	state, err := client.Get[demes.BackupView](ctx, t.node, "/backup")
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
	t.answer(state, "%s: %s\n", plain(state.Last.File), backupContents(*state.Last))
	return nil
}

// followBackup makes a call that begins a backup of the schedule, and waits for its end.
func (t *task) followBackup(ctx context.Context, method, path string, body any) error {
	if err := t.node.Call(ctx, method, path, body, nil); err != nil {
		return err
	}
	if err := t.awaitBackup(ctx); err != nil {
		return err
	}
	return t.backupMade(ctx, "")
}

func scheduleBackupsCommand(p *program) *cobra.Command {
	var keep int
	command := p.nodeCommand(&cobra.Command{
		Use:   "schedule daily|weekly FOLDER [-]",
		Short: "Make backups automatically",
		Long: `Make a backup now, and then every day or week while DeMes runs and is unlocked.
One that was missed is made at the next start. Choose a folder on another disk,
or one that is copied elsewhere. The passphrase is not stored. Disappearing
messages are left out.` + aboutPassphrase,
		Args: wordsAndDash("daily or weekly", "a folder"),
	}, func(ctx context.Context, t *task) error {
		every := t.args[0]
		if every != demes.BackupDaily && every != demes.BackupWeekly {
			return usageError{fmt.Errorf("%q is neither daily nor weekly", every)}
		}
		if keep < 1 || keep > demes.MaxBackupsKept {
			return usageError{fmt.Errorf("--keep takes a number from 1 to %d", demes.MaxBackupsKept)}
		}
		folder, err := filepath.Abs(localPath(t.args[1]))
		if err != nil {
			return err
		}
		t.args = t.args[2:]
		passphrases, err := t.exportPassphrases(ctx, "passphrase for the backups")
		if err != nil {
			return err
		}
		return t.followBackup(ctx, "PUT", "/backup/schedule", map[string]any{
			"every": every, "folder": folder, "keep": keep, "passphrase": passphrases["passphrase"], "current": passphrases["current"],
		})
	})
	command.Flags().IntVar(&keep, "keep", demes.BackupsKept, "keep the newest `N` backups, and delete older ones")
	return command
}

// importBackup restores a backup into a new profile. It reads the file twice, so that a damaged one
// leaves no profile behind.
func (p *program) importBackup(ctx context.Context, file *os.File, fromInput bool) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	open := func(passphrase string) (*backup.Reader, error) {
		return backup.Open(p.progress(io.NewSectionReader(file, 0, info.Size()), 0, info.Size()), passphrase)
	}
	right, lacks := "", neverRestored
	err = p.tryPassphrase(ctx, "passphrase of the file", fromInput, func(passphrase string) error {
		opened, err := open(passphrase)
		if right = passphrase; err != nil {
			return err
		}
		if !opened.HasSettings() {
			lacks = noNetworkChoices
		}
		return opened.Verify(ctx)
	})
	if err != nil {
		return err
	}
	return p.createProfile(lacks, func(kept *store.Store) error {
		if err := nodeprofile.CheckEmpty(kept); err != nil {
			return err
		}
		opened, err := open(right)
		if err != nil {
			return err
		}
		dir, err := p.folder()
		if err != nil {
			return err
		}
		files, err := blob.Open(filepath.Join(dir, blob.Folder))
		if err != nil {
			return err
		}
		return errors.Join(opened.Restore(ctx, kept, files), files.Close())
	})
}

// isBackup reports whether a file is a backup with the history.
func isBackup(file *os.File) bool {
	beginning := make([]byte, backup.Sniff)
	n, _ := file.ReadAt(beginning, 0) // reading it as an account says what is wrong
	return backup.IsBackup(beginning[:n])
}
