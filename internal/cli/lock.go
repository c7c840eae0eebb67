package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

const aboutPassphrase = `

The passphrase stays hidden while you type. "-" reads it from standard input.`

// optionalDash is the check of commands that ask for a secret: "-" makes them read it from
// standard input.
func optionalDash(cmd *cobra.Command, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != fromInput {
		return usageError{fmt.Errorf("%q does not take secrets as arguments, because other users of this machine could see them; see: %s --help", cmd.CommandPath(), cmd.CommandPath())}
	}
	return nil
}

func lockCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "lock",
		Short: "Lock your node with its passphrase",
		Long: `Lock your node: it goes offline, and nobody can read your chats here until you
enter the passphrase, in the page or with demes node unlock.`,
	}, func(ctx context.Context, t *task) error {
		lock, err := client.Post[demes.LockView](ctx, t.node, "/lock", nil)
		if err == nil {
			t.answer(lock, "locked\n")
		}
		return err
	})
}

func unlockCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "unlock [-]",
		Short: "Unlock your node with its passphrase",
		Long:  "Unlock your node. With a passphrase it is locked after each start." + aboutPassphrase,
		Args:  optionalDash,
	}, func(ctx context.Context, t *task) error {
		lock, err := client.Get[demes.LockView](ctx, t.node, "/lock")
		if err != nil || !lock.Locked {
			return err
		}
		passphrase, err := t.profilePassphrase(ctx)
		if err != nil {
			return err
		}
		lock, err = client.Post[demes.LockView](ctx, t.node, "/unlock", map[string]string{"passphrase": passphrase})
		if err == nil {
			t.answer(lock, "unlocked\n")
		}
		return err
	})
}

func passphraseCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "passphrase",
		Short: "Set, change or remove your passphrase",
		Long: `Set, change or remove your passphrase. With a passphrase, the node is locked
after each start, and nobody can read your chats without it.

A forgotten passphrase cannot be reset. Your 24 words (demes account words) restore your
account, but not the messages on this device.`,
		Args: noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	p.addJSONFlag(command)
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
		command.AddCommand(p.nodeCommand(&cobra.Command{Use: c.verb + " [-]", Short: short, Long: long + aboutPassphrase, Args: optionalDash}, c.run))
	}
	return command
}

// passphraseChange is one of the commands below "demes node passphrase".
type passphraseChange struct {
	verb, done       string
	asksOld, asksNew bool
}

func (c passphraseChange) run(ctx context.Context, t *task) error {
	lock, err := client.Get[demes.LockView](ctx, t.node, "/lock")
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
		if body["old"], err = t.profilePassphrase(ctx); err != nil {
			return err
		}
	}
	if c.asksNew {
		if body["new"], err = t.newPassphrase(ctx, "new passphrase", len(t.args) > 0); err != nil {
			return err
		}
		if body["new"] == "" { // the API would remove the passphrase
			return demes.Problem(demes.CodeBadInput, "The passphrase is empty", "Nothing was changed. Choose one with at least 8 characters.")
		}
	}
	if err := t.node.Call(ctx, "PUT", "/lock", body, &lock); err != nil {
		return err
	}
	t.answer(lock, "%s\n", c.done)
	return nil
}
