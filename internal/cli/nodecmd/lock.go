package nodecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Lock makes "demes node lock".
func Lock(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "lock",
		Short: "Lock your node with its passphrase",
		Long: `Lock your node: it goes offline, and nobody can read your chats here until you
enter the passphrase, in the page or with demes node unlock.`,
	}, func(ctx context.Context, t *task.Task) error {
		lock, err := client.Post[demes.LockView](ctx, t.Node, "/lock", nil)
		if err == nil {
			t.PrintResult(lock, "locked\n")
		}
		return err
	})
}

// Unlock makes "demes node unlock".
func Unlock(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "unlock [-]",
		Short: "Unlock your node with its passphrase",
		Long:  "Unlock your node. With a passphrase it is locked after each start." + task.AboutPassphrase,
		Args:  cmdline.OptionalDash,
	}, func(ctx context.Context, t *task.Task) error {
		lock, err := client.Get[demes.LockView](ctx, t.Node, "/lock")
		if err != nil || !lock.Locked {
			return err
		}
		passphrase, err := t.ProfilePassphrase(ctx)
		if err != nil {
			return err
		}
		lock, err = client.Post[demes.LockView](ctx, t.Node, "/unlock", map[string]string{"passphrase": passphrase})
		if err == nil {
			t.PrintResult(lock, "unlocked\n")
		}
		return err
	})
}

// Passphrase makes "demes node passphrase".
func Passphrase(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "passphrase",
		Short: "Set, change or remove your passphrase",
		Long: `Set, change or remove your passphrase. With a passphrase, the node is locked
after each start, and nobody can read your chats without it.

A forgotten passphrase cannot be reset. Your 24 words (demes account words) restore your
account, but not the messages on this device.`,
		Args: cmdline.NoCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	p.AddJSONFlag(command)
	for _, c := range []passphraseChange{
		{verb: "set", asksNew: true, done: "Your passphrase is set."},
		{verb: "change", asksOld: true, asksNew: true, done: "Your passphrase is changed."},
		{verb: "remove", asksOld: true, done: "Your passphrase is removed."},
	} {
		short := strings.ToUpper(c.verb[:1]) + c.verb[1:] + " your passphrase"
		long := short + "."
		if c.asksOld && c.asksNew {
			long += " You are asked for the old one first."
		}
		command.AddCommand(p.NodeCommand(&cobra.Command{Use: c.verb + " [-]", Short: short, Long: long + task.AboutPassphrase, Args: cmdline.OptionalDash}, c.run))
	}
	return command
}

// passphraseChange is one of the commands below "demes node passphrase".
type passphraseChange struct {
	verb, done       string
	asksOld, asksNew bool
}

func (c passphraseChange) run(ctx context.Context, t *task.Task) error {
	lock, err := client.Get[demes.LockView](ctx, t.Node, "/lock")
	switch {
	case err != nil:
		return err
	case lock.Locked:
		return demes.Problem(demes.CodeLocked, "DeMes is locked", "Unlock it first: demes node unlock")
	case c.asksOld && !lock.HasPassphrase:
		return demes.Problem(demes.CodeNoPassphrase, "You have no passphrase", "Set one: demes node passphrase set")
	case !c.asksOld && lock.HasPassphrase:
		return demes.Problem(demes.CodeNotAllowed, "You already have a passphrase", "Change it: demes node passphrase change")
	}
	body := map[string]string{}
	if c.asksOld {
		if body["old"], err = t.ProfilePassphrase(ctx); err != nil {
			return err
		}
	}
	if c.asksNew {
		if body["new"], err = t.NewPassphrase(ctx, "new passphrase", len(t.Args) > 0); err != nil {
			return err
		}
		if body["new"] == "" { // the API would remove the passphrase
			return demes.Problem(demes.CodeBadInput, "The passphrase is empty", "Nothing was changed. Choose one with at least 8 characters.")
		}
	}
	if err := t.Node.Call(ctx, "PUT", "/lock", body, &lock); err != nil {
		return err
	}
	t.PrintResult(lock, "%s\n", c.done)
	return nil
}

// Stop makes "demes node stop".
func Stop(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "stop",
		Short: "Stop your node",
		Long:  "Stop your node, and wait until it has ended. It first hands over the chats that\nit hosts.",
	}, func(ctx context.Context, t *task.Task) error {
		list, _ := client.Get[task.ChatList](ctx, t.Node, "/chats") // a locked node lists none
		if err := p.Stop(ctx, t.Node); err != nil {
			return err
		}
		for _, chat := range list.Chats {
			if wording.HasUnsent(chat) {
				t.Warn("Something was still unsent in "+console.InQuotes(chat.Title), "What the stop could not send is saved, and goes out when DeMes runs here again.")
			}
		}
		return nil
	})
}
