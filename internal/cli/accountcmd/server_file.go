package accountcmd

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/feature/accountfile"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/publicnet"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/store"
)

// How long, and how often, the command looks for the servers' answers.
const serverFileWait, serverFilePoll = 10 * time.Second, 200 * time.Millisecond

// ServerFile makes "demes account server-file".
func ServerFile(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "server-file [on|off]",
		Short: "Let your 24 words bring back your chats, through a server",
		Long: `The servers of your chats store your name, your list of chats and its settings,
encrypted with a key from your 24 words. demes account recover --server ADDRESS
then needs no invite link. So whoever has your words can find your chats.
"off" withdraws the file. Notes and imports come back only from a backup file.`,
		Args:      cmdline.OnOrOff,
		ValidArgs: []string{"on", "off"},
	}, func(ctx context.Context, t *task.Task) error {
		account, err := client.Get[demes.AccountView](ctx, t.Node, "/account")
		if err == nil && len(t.Args) > 0 {
			account, err = chooseServerFile(ctx, t, t.Args[0] == "on")
		}
		if err != nil {
			return err
		}
		if account.ServerFile == nil {
			t.PrintResult(demes.ServerFileView{Servers: []demes.ServerFileState{}}, "None of your chats has a server.\n")
			return nil
		}
		rows := [][]string{{"file at a server", describeChoice(account.ServerFile)}}
		for _, s := range account.ServerFile.Servers {
			rows = append(rows, []string{console.Plain(s.Origin), describeServer(s)})
		}
		t.PrintResultTable(account.ServerFile, rows)
		return nil
	})
}

// chooseServerFile returns once the servers have answered, or after serverFileWait.
func chooseServerFile(ctx context.Context, t *task.Task, use bool) (account demes.AccountView, err error) {
	err = t.Node.Call(ctx, "PUT", "/account/server-file", map[string]bool{"use": use}, &account)
	isOpen := func(s demes.ServerFileState) bool { return s.Waits && s.Problem == nil }
	for until := time.Now().Add(serverFileWait); err == nil && account.ServerFile != nil && time.Now().Before(until); {
		if !slices.ContainsFunc(account.ServerFile.Servers, isOpen) || !timing.Sleep(ctx, serverFilePoll) {
			break
		}
		account, err = client.Get[demes.AccountView](ctx, t.Node, "/account")
	}
	return account, err
}

func describeChoice(v *demes.ServerFileView) string {
	if v.Use != nil && *v.Use {
		return "on"
	}
	return "off"
}

func describeServer(s demes.ServerFileState) string {
	switch {
	case s.Problem != nil:
		return s.Problem.Title + ". " + s.Problem.Detail
	case s.Waits:
		return "waits until the server is reached"
	case s.StoredAt != nil:
		return "has the current file"
	}
	return "has no file from this device"
}

// recoverFromServer creates a profile from the account file at a server.
func recoverFromServer(ctx context.Context, p *task.Program, address string, seed []byte) error {
	web := nostr.ClientForTypedAddress(nostr.Config{Proxy: publicnet.ProxyFrom(os.Getenv)})
	export, err := accountfile.Fetch(ctx, web, address, seed)
	if err != nil {
		return err
	}
	return createProfile(p, noImports+afterServerRecovery, func(kept *store.Store) error { return export.Import(kept) })
}

const afterServerRecovery = `
You rejoin each chat when its members let you in: see demes chats. Notes come back
only from a backup file. Remove a device that you have lost: demes device list
`
