// Package accountcmd has the commands that show, back up and restore an account.
package accountcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/keystore"
)

// Account makes "demes account".
func Account(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{Use: "account", Short: "Show your account and how it is protected"}, func(ctx context.Context, t *task.Task) error {
		account, err := client.Get[demes.AccountView](ctx, t.Node, "/account")
		if err != nil {
			return err
		}
		lock, err := client.Get[demes.LockView](ctx, t.Node, "/lock")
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
		if account.ServerFile != nil {
			rows = append(rows, []string{"file at a server", describeChoice(account.ServerFile) + ": see demes account server-file"})
		}
		switch {
		case account.BackupFailed:
			rows = append(rows, []string{"backup file", "the last one has failed: see demes account backup"})
		case account.HistorySaved:
			rows = append(rows, []string{"backup file", "saved with your messages and files: see demes account backup"})
		case account.BackupSaved:
			rows = append(rows, []string{"backup file", "saved; it knows only the chats that you had then (with messages: demes account backup save FILE)"})
		case account.HasWords:
			rows = append(rows, []string{"backup file", "none yet; it brings back your messages, notes and imports: demes account backup save FILE"})
		}
		t.PrintResultTable(account, append(rows, []string{"protected by", protections[lock.Key]}))
		return nil
	})
}

// protections say what protects the key of the chats.
var protections = map[string]string{
	string(keystore.KeyKeychain):   "the system's keychain",
	string(keystore.KeyPassphrase): "a passphrase",
	string(keystore.KeyInFile):     "a key file; anyone who can read the data folder can read your chats (set a passphrase: demes node passphrase set)",
}

// Rename makes "demes account rename".
func Rename(p *task.Program) *cobra.Command {
	command := &cobra.Command{Use: "rename NAME", Short: "Change your name", Args: cmdline.Needs("a name")}
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		var node demes.NodeView
		err := t.Node.Call(ctx, "PATCH", "/node", map[string]string{"name": t.Args[0]}, &node)
		if err == nil {
			t.PrintResult(node, "")
			t.WarnOfWaitingChats(ctx)
		}
		return err
	})
}

// Words makes "demes account words".
func Words(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "words [-]",
		Short: "Show the 24 words that restore your account",
		Long: `Show the 24 words that restore your account when you lose this device: see demes
account recover. Write them down on paper, and keep them secret: anyone who has
them can act as you. For your name and your chats, you also need a backup
file (demes account backup save FILE), or a server (demes account server-file).` + task.AboutPassphrase,
		Args: cmdline.OptionalDash,
	}, func(ctx context.Context, t *task.Task) error {
		body, err := t.CurrentPassphrase(ctx, "passphrase")
		if err != nil {
			return err
		}
		var answer struct {
			Words []string `json:"words"`
		}
		if err := t.Node.Call(ctx, "POST", "/account/words", body, &answer); err != nil {
			return err
		}
		t.PrintResult(answer, "%s", wording.InColumns(answer.Words))
		return t.Node.Call(ctx, "PATCH", "/account", map[string]bool{"words_saved": true}, nil)
	})
}

// Privacy makes "demes account privacy".
func Privacy(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "privacy",
		Short: "Show or change what you keep from members",
		Long: `Members can ask when this device received a message (demes message trace), and that
tells when it came online. With --hide-times it tells nobody, in any chat, and
others do not say when they sent it something.

With --hide-read, other people get no read receipts. With --hide-last-seen, their
DeMes is asked not to show when you were last online; an older or a changed one
still can. These two hold for all your devices. A trace still shows when you came
back online, unless you also set --hide-times on each device.

Members always see whether you are online now. To end a setting, add =false.`,
		Example: "  demes account privacy --hide-times\n  demes account privacy --hide-read --hide-last-seen=false",
	}
	flag := func(name, usage string) func() *bool {
		value := command.Flags().Bool(name, false, usage)
		return func() *bool {
			if !command.Flags().Changed(name) {
				return nil
			}
			return value
		}
	}
	times := flag("hide-times", "keep this device's times to itself; --hide-times=false tells those of later messages")
	read := flag("hide-read", "send other people no read receipts")
	lastSeen := flag("hide-last-seen", "ask others not to show when you were last online")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) (err error) {
		var now demes.Privacy
		if change := (demes.PrivacyChange{HideTimes: times(), HideRead: read(), HideLastSeen: lastSeen()}); change != (demes.PrivacyChange{}) {
			err = t.Node.Call(ctx, "PUT", "/privacy", change, &now)
		} else {
			err = t.Node.Call(ctx, "GET", "/privacy", nil, &now)
		}
		if err != nil {
			return err
		}
		t.PrintResultTable(now, [][]string{
			{"times of messages", hiddenOr(now.HideTimes, "told to members who ask")},
			{"read receipts", hiddenOr(now.HideRead, "sent")},
			{"last seen", hiddenOr(now.HideLastSeen, "shown")},
		})
		return nil
	})
}

func hiddenOr(hidden bool, otherwise string) string {
	if hidden {
		return "hidden"
	}
	return otherwise
}
