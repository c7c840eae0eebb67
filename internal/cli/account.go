package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/identity"
	nodeprofile "github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store"
)

func accountCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{Use: "account", Short: "Show your account and how it is protected"}, func(ctx context.Context, t *task) error {
		account, err := client.Get[demes.AccountView](ctx, t.node, "/account")
		if err != nil {
			return err
		}
		lock, err := client.Get[demes.LockView](ctx, t.node, "/lock")
		if err != nil {
			return err
		}
		words := "not written down yet; see them with demes account words"
		switch {
		case !account.HasWords:
			words = "on another device"
		case account.WordsSaved:
			words = "written down"
		}
		device := account.Device
		if account.Revoked {
			device += " (removed from your account)"
		}
		rows := [][]string{{"account", account.Account}, {"device", device}, {"24 words", words}}
		switch {
		case account.BackupFailed:
			rows = append(rows, []string{"backup file", "the last one has failed: see demes account backup"})
		case account.HistorySaved:
			rows = append(rows, []string{"backup file", "saved with your messages and files: see demes account backup"})
		case account.BackupSaved:
			rows = append(rows, []string{"backup file", "saved; it knows only the chats that you had then (with messages: demes account backup save FILE)"})
		case account.HasWords:
			rows = append(rows, []string{"backup file", "none yet; unlike the words, it brings back your chats: demes account backup save FILE"})
		}
		t.answerTable(account, append(rows, []string{"protected by", protections[lock.Key]}))
		return nil
	})
}

// protections say what protects the key of the chats.
var protections = map[string]string{
	string(keystore.KeyKeychain):   "the system's keychain",
	string(keystore.KeyPassphrase): "a passphrase",
	string(keystore.KeyInFile):     "a key file; anyone who can read the data folder can read your chats (set a passphrase: demes node passphrase set)",
}

func renameCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{Use: "rename NAME", Short: "Change your name", Args: needs("a name")}, func(ctx context.Context, t *task) error {
		var node demes.NodeView
		err := t.node.Call(ctx, "PATCH", "/node", map[string]string{"name": t.args[0]}, &node)
		if err == nil {
			t.answer(node, "")
			t.warnOfWaitingChats(ctx)
		}
		return err
	})
}

func wordsCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "words [-]",
		Short: "Show the 24 words that restore your account",
		Long: `Show the 24 words that restore your account when you lose this device: see demes
recover. Write them down on paper, and keep them secret: anyone who has them can
act as you. They bring back neither your name nor your chats. A backup file does:
demes account backup save FILE.` + aboutPassphrase,
		Args: optionalDash,
	}, func(ctx context.Context, t *task) error {
		body, err := t.currentPassphrase(ctx, "passphrase")
		if err != nil {
			return err
		}
		var answer struct {
			Words []string `json:"words"`
		}
		if err := t.node.Call(ctx, "POST", "/account/words", body, &answer); err != nil {
			return err
		}
		t.answer(answer, "%s", inColumns(answer.Words))
		return t.node.Call(ctx, "PATCH", "/account", map[string]bool{"words_saved": true}, nil)
	})
}

// currentPassphrase makes a request's body with the profile's passphrase in a field. It
// asks for the passphrase only if there is one.
func (t *task) currentPassphrase(ctx context.Context, field string) (map[string]string, error) {
	body := map[string]string{}
	lock, err := client.Get[demes.LockView](ctx, t.node, "/lock")
	if err != nil || !lock.HasPassphrase || lock.Locked { // a locked node refuses the next call
		return body, err
	}
	body[field], err = t.profilePassphrase(ctx)
	return body, err
}

// inColumns numbers words, four on each line.
func inColumns(words []string) string {
	const columns = 4
	var out strings.Builder
	for i, word := range words {
		cell := fmt.Sprintf("%2d. %-9s", i+1, plain(word))
		if i%columns == columns-1 || i == len(words)-1 {
			cell = strings.TrimRight(cell, " ") + "\n"
		}
		out.WriteString(cell)
	}
	return out.String()
}

// exportAccount saves the account to an encrypted file.
func (t *task) exportAccount(ctx context.Context, file string) error {
	if err := requireFree(file); err != nil {
		return err
	}
	body, err := t.exportPassphrases(ctx, "passphrase for the file")
	if err != nil {
		return err
	}
	var made struct{ File []byte }
	if err := t.node.Call(ctx, "POST", "/account/export", body, &made); err != nil {
		return err
	}
	if err := atomicfile.Write(file, made.File); err != nil {
		return demes.Problem(demes.CodeStorage, "The file cannot be written: "+reason(err), "Choose another name or folder.")
	}
	t.answer(struct{}{}, "%s\n", plain(file))
	return nil
}

func recoverCommand(p *program) *cobra.Command {
	var name string
	command := &cobra.Command{
		Use:   "recover [-]",
		Short: "Restore your account from its 24 words",
		Long: `Restore your account from its 24 words, in a new profile. The words do not
contain your name or your chats. If you have a backup file, use demes account import
instead: it brings back both.

The words stay hidden while you type. "-" reads them from standard input.
Paste them as they are, also with numbers, in columns or on several lines.`,
		Args: optionalDash,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := p.readWords(cmd.Context(), len(args) > 0)
			if err != nil {
				return err
			}
			seed, err := identity.ReadPhrase(text)
			if err != nil {
				return err
			}
			if name == "" && len(args) == 0 {
				if name, err = p.askName(cmd.Context()); err != nil {
					return err
				}
			}
			if err := p.createProfile(noSettings, func(kept *store.Store) error { return nodeprofile.Recover(kept, seed, name) }); err != nil {
				return err
			}
			if name == "" {
				p.printf("\nThe words do not contain your name. Others will see you as %q, your login\nname, unless you change it: demes account rename NAME\n", plain(nodeprofile.SystemName()))
			}
			p.printf("%s", afterRecovery)
			return nil
		},
	}
	command.Flags().StringVar(&name, "name", "", "your `NAME`, as others see it")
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

// askName asks on the terminal what others should see; empty: the user has given no name.
func (c *console) askName(ctx context.Context) (string, error) {
	name, err := c.askLine(ctx, fmt.Sprintf("Your name, as others see it [%s]: ", plain(nodeprofile.SystemName())))
	return strings.TrimSpace(name), inputError("name", err)
}

func (c *console) readWords(ctx context.Context, fromInput bool) (string, error) {
	switch {
	case isTerminal(c.stdin):
		text, err := c.ask(ctx, prompt{text: "24 words: ", hidden: true, enough: identity.HasEnoughWords, more: "These are fewer than 24 words. Go on, or press Enter."})
		return text, inputError("words", err)
	case !fromInput:
		return "", noTerminal("24 words")
	}
	text, err := io.ReadAll(io.LimitReader(c.asciiInput(), identity.MaxPhrase+1)) // with one byte more identity refuses it
	return string(text), inputError("list of words", err)
}

func importCommand(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "import FILE [-]",
		Short: "Restore a backup, or an exported account",
		Long: `Restore a file that demes account backup or demes chat export has saved, in a new profile. The
messages and files of a backup can be read at once, without any other member.
You rejoin each of your chats automatically, as soon as one of its members is
online: see demes chats. If your old device still works, you can use both.` + aboutPassphrase,
		Args: wordsAndDash("a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := localPath(args[0])
			file, err := os.Open(name)
			if err != nil {
				return unreadableExport(name, err)
			}
			defer func() { _ = file.Close() }()
			if isBackup(file) {
				return p.importBackup(cmd.Context(), file, len(args) > 1)
			}
			sealed, err := io.ReadAll(io.LimitReader(file, identity.MaxSealed+1)) // with one byte more identity refuses it
			if err != nil {
				return unreadableExport(name, err)
			}
			var export *nodeprofile.Exported
			err = p.tryPassphrase(cmd.Context(), "passphrase of the file", len(args) > 1, func(passphrase string) (err error) {
				export, err = nodeprofile.OpenExport(sealed, passphrase)
				return err
			})
			if err != nil {
				return err
			}
			lacks := neverRestored
			if !export.HasSettings() {
				lacks = noDeviceChoices
			}
			return p.createProfile(lacks, func(kept *store.Store) error { return export.Import(kept) })
		},
	}
}

func unreadableExport(name string, err error) error {
	return demes.Problem(demes.CodeBadInput, name+" cannot be read: "+reason(err), "Choose a file that demes account backup or demes chat export has saved.")
}

// What a restore does not bring back.
const (
	neverRestored = `
These did not come back. If you had them, set them up again:

  the profile's passphrase   demes node passphrase set
  automatic backups          demes account backup schedule daily FOLDER
`
	noNetworkChoices = neverRestored + `  network choices            start with --no-dht --no-port-mapping, and see demes node network
`
	noDeviceChoices = noNetworkChoices + `  privacy settings           demes account privacy, demes node notifications
`
	noSettings = noDeviceChoices + `  blocked people             demes member block
`
)

// createProfile creates the profile, and fill puts an account into it. lacks says what it does not.
func (p *program) createProfile(lacks string, fill func(*store.Store) error) error {
	dir, err := p.folder()
	if err != nil {
		return err
	}
	log := p.logger()
	key := keystore.Remembered{Ring: p.keychain(), Fallback: func(reason error) { log.Debug("no keychain available", "reason", reason) }}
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
	p.printf("Your account is restored. Start it: %s\n%s", p.place().StartCommand(), lacks)
	return nil
}
