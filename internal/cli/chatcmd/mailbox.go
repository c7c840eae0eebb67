package chatcmd

import (
	"context"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Mailbox makes "demes chat mailbox".
func Mailbox(p *task.Program) *cobra.Command {
	var spares []string
	command := &cobra.Command{
		Use:   "mailbox [on [RELAY...] | off]",
		Short: "Deliver a chat's messages while members are offline",
		Long: `Show the mailbox of a chat: its relays, their states, and whether your last
messages have reached one. With "on" or "off", change it for all members. The
founder and admins can do that, and in a chat of two both people. After "off",
turning it on again needs members to be online together.

A mailbox holds encrypted messages on public servers (Nostr relays) until the
others fetch them. These see your IP address, and when and how much is sent. They
cannot read messages or names. Each device contacts them only after its user has
agreed: see demes node network --mailboxes.

Without RELAY, DeMes chooses up to five. It tests each one first. Members turn
to the spares by themselves when no other relay works.`,
		Example: `  demes chat mailbox on
  demes chat mailbox on wss://relay.example.org wss://nostr.example.net
  demes chat mailbox on --spare wss://spare.example.org`,
		ValidArgs: []string{"on", "off"},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && args[0] != "on" && !slices.Equal(args, []string{"off"}) {
				return console.Usagef("%q takes on, on with the addresses of relays, or off", cmd.CommandPath())
			}
			if len(spares) > 0 && !slices.Contains(args, "on") {
				return console.Usagef("--spare goes with %q", cmd.CommandPath()+" on")
			}
			return nil
		},
	}
	command.Flags().StringArrayVar(&spares, "spare", nil, "a `RELAY` for when no other works; none removes the spares")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		switch {
		case len(t.Args) == 0:
			return showMailbox(ctx, t)
		case t.Args[0] == "off":
			return closeMailbox(ctx, t)
		}
		return openMailbox(ctx, t, t.Args[1:], spares)
	})
}

func openMailbox(ctx context.Context, t *task.Task, relays, spares []string) error {
	if len(relays) == 0 {
		t.SuggestServer()
	}
	if task.IsUnasked(t.NetworkSettings(ctx)) && t.IsInteractive() { // without a yes, the node refuses and says how to agree
		if _, err := t.AskAboutMailboxes(ctx, ""); err != nil {
			return err
		}
	}
	var mailbox demes.MailboxView
	body := map[string][]string{"relays": relays}
	if len(spares) > 0 {
		body["spares"] = slices.DeleteFunc(spares, func(word string) bool { return word == "none" })
	}
	if err := t.Node.Call(ctx, "PUT", t.InChat("mailbox"), body, &mailbox); err != nil {
		return err
	}
	t.PrintResultTable(mailbox, relayRows(mailbox))
	return nil
}

func closeMailbox(ctx context.Context, t *task.Task) error {
	if who := wording.CutOff(t.Chat); who != "" && !t.JSON {
		t.Warn("Without the mailbox, nothing reaches "+console.Plain(who), "They use a browser, or cannot connect from their network.")
		if yes, err := t.ConfirmUnlessScript(ctx, "Turn it off?"); err != nil || !yes {
			return err
		}
	}
	before, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	if err != nil {
		return err
	}
	if err := t.Node.Call(ctx, "DELETE", t.InChat("mailbox"), nil, nil); err != nil {
		return err
	}
	mailbox, err := task.AwaitMailbox(ctx, t, t.InChat("mailbox"), func(v demes.MailboxView) bool { return !v.Closing })
	if err != nil {
		return err
	}
	if mailbox.Closing {
		t.Warn(wording.ClosingSign, "To see whether it is off: demes chat mailbox")
		return nil
	}
	t.Warn("Messages now travel only while members are online together", "To undo that, while the members are online: "+reopenCommand(t.Chat, before))
	return nil
}

// shellSafeURL matches what no shell interprets. Another member may have chosen a relay's URL.
var shellSafeURL = regexp.MustCompile(`^[\w:/.-]+$`)

// reopenCommand returns the command that gives a chat this mailbox again. A plain "on" would choose public relays.
func reopenCommand(chat demes.ChatView, mailbox demes.MailboxView) string {
	if chat.OwnMailbox {
		return "demes chat server on"
	}
	command := "demes chat mailbox on"
	for i, relay := range slices.Concat(mailbox.Relays, mailbox.Spares) {
		if !shellSafeURL.MatchString(relay.URL) {
			return "demes chat mailbox on RELAY..."
		}
		if i >= len(mailbox.Relays) {
			command += " --spare"
		}
		command += " " + relay.URL
	}
	return command
}

func relayRows(mailbox demes.MailboxView) [][]string {
	rows := [][]string{{"RELAY", "STATE"}}
	for _, relay := range mailbox.Relays {
		rows = append(rows, []string{relay.URL, wording.RelayState(relay)})
	}
	for _, relay := range mailbox.Spares {
		rows = append(rows, []string{relay.URL + " (spare)", wording.RelayState(relay)})
	}
	return rows
}

func showMailbox(ctx context.Context, t *task.Task) error {
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	if err != nil {
		return err
	}
	if why := t.Chat.Problem; why != nil && why.Code == demes.CodeRestored && !t.JSON {
		t.Printf("%s.\n%s\n", console.Plain(why.Title), console.Plain(why.Detail))
		return nil
	}
	if len(mailbox.Relays) == 0 {
		t.PrintResult(mailbox, "off\n")
		if mailbox.Closing && !t.JSON {
			t.Warn(wording.ClosingSign, "")
		}
		return nil
	}
	t.PrintResultTable(mailbox, relayRows(mailbox))
	if t.JSON {
		return nil
	}
	if !task.MayUseMailbox(t.NetworkSettings(ctx), t.Chat) {
		t.Warn("This device does not use mailboxes", "To agree: demes node network --mailboxes on")
		return nil
	}
	page, err := client.Get[demes.PageView](ctx, t.Node, t.InChat("messages"))
	hasOwnWarning := slices.Contains([]demes.StatusCause{demes.StatusBehind, demes.StatusChange}, t.Chat.StatusCause())
	if sign := wording.Status(t.Chat, page.Messages...); sign != "" && !hasOwnWarning {
		t.Printf("\n%s.\n", console.Plain(sign))
	}
	t.WarnOfMissingMessages()
	t.WarnOfPendingChanges()
	return err
}
