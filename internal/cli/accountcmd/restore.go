package accountcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/node/account"
	"github.com/demes-chat/demes/internal/node/backup"
	"github.com/demes-chat/demes/internal/platform/keystore"
	nodeprofile "github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/store"
)

// Recover makes "demes account recover".
func Recover(p *task.Program) *cobra.Command {
	var name, server string
	command := &cobra.Command{
		Use:   "recover [-]",
		Short: "Restore your account from its 24 words",
		Long: `Restore your account from its 24 words, in a new profile. The words do not
contain your name or your chats. With --server, both come from a server that stores
your account file (demes account server-file). If you have a backup file, use
demes account import instead: it also has your messages.

The words stay hidden while you type. "-" reads them from standard input.
Paste them as they are, also with numbers, in columns or on several lines.`,
		Args: cmdline.OptionalDash,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := p.ReadWords(cmd.Context(), len(args) > 0)
			if err != nil {
				return err
			}
			seed, err := identity.ReadPhrase(text)
			if err != nil {
				return err
			}
			if server != "" {
				return recoverFromServer(cmd.Context(), p, server, seed)
			}
			if name == "" && len(args) == 0 {
				if name, err = p.AskName(cmd.Context(), nodeprofile.SystemName()); err != nil {
					return err
				}
			}
			if err := createProfile(p, noSettings, func(kept *store.Store) error { return nodeprofile.Recover(kept, seed, name) }); err != nil {
				return err
			}
			if name == "" {
				p.Printf("\nThe words do not contain your name. Others will see you as %q, your login\nname, unless you change it: demes account rename NAME\n", console.Plain(nodeprofile.SystemName()))
			}
			p.Printf("%s", afterRecovery)
			return nil
		},
	}
	command.Flags().StringVar(&name, "name", "", "your `NAME`, as others see it")
	command.Flags().StringVar(&server, "server", "", "get your name and chats from the server at this `ADDRESS`")
	command.MarkFlagsMutuallyExclusive("name", "server")
	return command
}

// afterRecovery says what the 24 words have not done.
const afterRecovery = `
The words do not contain your chats. To get them back:

  1. Ask somebody for an invite link, and join:   demes join LINK
  2. Remove the device that you have lost:        demes device list
                                                  demes device revoke DEVICE
     Then its other chats with these people come here by themselves.
  3. Ask for invite links to the remaining chats.
  4. Save a backup file, which brings back chats: demes account backup save FILE
`

// Import makes "demes account import".
func Import(p *task.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "import FILE [-]",
		Short: "Restore a backup, or an exported account",
		Long: `Restore a file that demes account backup save or demes account export has saved,
in a new profile. The messages and files of a backup can be read at once,
without any other member. You rejoin each of your chats automatically, as soon
as one of its members is online: see demes chats. If your old device still
works, you can use both.

If the old profile had a passphrase, the new one is locked with that of the backup.
Automatic backups go on, also with that passphrase.

The backup of a server restores that server, into an empty data folder.` + task.AboutPassphrase,
		Args: cmdline.WordsAndDash("a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := localfile.Path(args[0])
			file, err := os.Open(name)
			if err != nil {
				return unreadableExport(name, err)
			}
			defer func() { _ = file.Close() }()
			if isBackup(file) {
				return importBackup(cmd.Context(), p, file, len(args) > 1)
			}
			sealed, err := io.ReadAll(io.LimitReader(file, identity.MaxSealed+1)) // with one byte more identity refuses it
			if err != nil {
				return unreadableExport(name, err)
			}
			var export *nodeprofile.Exported
			err = p.TryPassphrase(cmd.Context(), "passphrase of the file", len(args) > 1, func(passphrase string) (err error) {
				export, err = nodeprofile.OpenExport(sealed, passphrase)
				return err
			})
			if err != nil {
				return err
			}
			lacks := noImports
			if !export.HasSettings() {
				lacks = noDeviceChoices
			}
			return createProfile(p, lacks, func(kept *store.Store) error { return export.Import(kept) })
		},
	}
}

func unreadableExport(name string, err error) error {
	return demes.Problem(demes.CodeBadInput, name+" cannot be read: "+localfile.Reason(err), "Choose a file that demes account backup save or demes account export has saved.")
}

// What a restore does not bring back.
const (
	neverRestored = `
These did not come back. If you had them, set them up again:

  mailboxes on this device   demes node network --mailboxes on
  the browser app's address  demes node network --web-app URL
  link previews              demes node link-previews on
`
	noProtection = neverRestored + `  the profile's passphrase   demes node passphrase set
  automatic backups          demes account backup schedule daily FOLDER
`
	noImports = noProtection + `  imports that you kept      demes chat import FILE
`
	noNetworkChoices = noImports + `  network choices            start with --no-dht --no-port-mapping, and see demes node network
`
	noDeviceChoices = noNetworkChoices + `  privacy settings           demes account privacy, demes node notifications
`
	noSettings = noDeviceChoices + `  blocked people             demes member block
`
)

// createProfile creates the profile, and fill puts an account into it. lacks says what it does not.
func createProfile(p *task.Program, lacks string, fill func(*store.Store) error) error {
	dir, err := p.Folder()
	if err != nil {
		return err
	}
	log := p.Logger()
	key := keystore.Remembered{Ring: p.Keychain(), Fallback: func(reason error) { log.Debug("no keychain available", "reason", reason) }}
	kept, err := store.Open(dir, store.WithKey(key))
	if errors.Is(err, &demes.Error{Code: demes.CodeLocked}) || errors.Is(err, &demes.Error{Code: demes.CodeProfileInUse}) {
		return demes.Problem(demes.CodeProfileExists, "This profile already has an account", "Choose a new profile with --profile NAME.")
	}
	if err != nil {
		return err
	}
	err = fill(kept)
	if err == nil {
		err = kept.Checkpoint()
	}
	if err = errors.Join(err, kept.Close()); err != nil {
		return err
	}
	start := p.Place().StartCommand()
	p.PrintResult(restored{Restored: "account", Data: dir}, "Your account is restored. Start it: %s\n", start)
	p.Printf("%s", lacks)
	return nil
}

// restored is the result of a restore, for --json.
type restored struct {
	Restored string `json:"restored"` // "account" or "server"
	Data     string `json:"data"`     // the data folder
}

// importBackup restores a backup into a new profile. It reads the file twice, so that a damaged one
// leaves no profile behind.
func importBackup(ctx context.Context, p *task.Program, file *os.File, fromInput bool) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	open := func(passphrase string) (*backup.Reader, error) {
		return backup.Open(p.Progress(io.NewSectionReader(file, 0, info.Size()), 0, info.Size()), passphrase)
	}
	var right, lacks string
	var isOfServer bool
	err = p.TryPassphrase(ctx, "passphrase of the file", fromInput, func(passphrase string) error {
		opened, err := open(passphrase)
		right = passphrase
		if err != nil {
			return err
		}
		lacks, isOfServer = describeRestored(opened), opened.IsOfServer()
		return opened.Verify(ctx)
	})
	if err != nil {
		return err
	}
	if isOfServer {
		opened, err := open(right)
		if err != nil {
			return err
		}
		return importServer(ctx, p, opened, right)
	}
	return createProfile(p, lacks, func(kept *store.Store) error {
		if err := nodeprofile.CheckEmpty(kept); err != nil {
			return err
		}
		opened, err := open(right)
		if err != nil {
			return err
		}
		dir, err := p.Folder()
		if err != nil {
			return err
		}
		files, err := blob.Open(filepath.Join(dir, blob.Folder))
		if err != nil {
			return err
		}
		opened.Lock = keystore.Lock{Key: kept.Key(), Ring: p.Keychain()}
		return errors.Join(account.RestoreBackup(ctx, opened, kept, files), files.Close())
	})
}

// importServer restores the backup of a server into an empty data folder.
func importServer(ctx context.Context, p *task.Program, from *backup.Reader, passphrase string) error {
	dir, err := p.Folder()
	if err != nil {
		return err
	}
	err = from.RestoreServer(ctx, dir, func(dir string, secret []byte) error {
		key := keystore.NewKey(dir, secret)
		if err := key.WriteFile(); err != nil || !from.Protection().HasPassphrase {
			return err
		}
		return keystore.Lock{Key: key, Ring: p.Keychain()}.Protect(passphrase)
	})
	if err == nil {
		err = client.MarkKeeper(dir, true)
	}
	if err != nil {
		return err
	}
	p.PrintResult(restored{Restored: "server", Data: dir}, "The server is restored. ")
	p.Printf("Stop the old one, and start this one with its options:\n\n  demes serve --data %s --web NAME\n\n", console.Plain(dir))
	p.Printf("Its members send what is newer when they open DeMes.\n%s", describeProtection(from.Protection()))
	return nil
}

// describeRestored says which protection a backup brings back, and what it lacks.
func describeRestored(from *backup.Reader) string {
	protection := from.Protection()
	switch {
	case !from.HasSettings():
		return noNetworkChoices
	case protection == backup.Protection{}: // an earlier release has not recorded it
		return noProtection
	}
	return "\n" + describeProtection(protection) + neverRestored
}

func describeProtection(protection backup.Protection) (text string) {
	if protection.HasPassphrase {
		text += "The profile is locked with the passphrase of the file.\n"
	}
	if schedule := protection.Schedule; schedule != nil {
		text += fmt.Sprintf("Backups go on %s into %s, with the passphrase of the file.\n", schedule.Every, console.Plain(schedule.Folder))
	}
	return text
}

// isBackup reports whether a file is a backup with the history.
func isBackup(file *os.File) bool {
	beginning := make([]byte, backup.SniffLen)
	n, _ := file.ReadAt(beginning, 0) // reading it as an account says what is wrong
	return backup.IsBackup(beginning[:n])
}
