package messagecmd

import (
	"context"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// printSent prints a message that was just sent, and what becomes of it if no other device is online.
func printSent(ctx context.Context, t *task.Task, sent demes.MessageView) {
	t.PrintResult(sent, "")
	isShared := len(t.Chat.Members)+len(t.Chat.Invited) > 1
	unreachable := console.Plain(wording.Unreachable(t.Chat))
	switch {
	case t.JSON || !isShared:
	case wording.IsBeingRemoved(t.Chat):
		t.Warn(wording.RemovalSign, "")
	case t.IsAnybodyOnline():
	case !t.Chat.Mailbox && isMailboxClosing(ctx, t):
		t.Warn("Nobody else is online, so this may have to wait", "The message is saved. "+wording.ClosingSign+".")
	case unreachable != "" && !t.UsesMailbox(ctx):
		t.Warn("Not sent yet. "+unreachable, "The message is saved. "+t.UnreachableAdvice(ctx, t.Chat))
	case t.Chat.Mailbox && !t.UsesMailbox(ctx):
		t.Warn("Not sent yet: nobody else is online", "The message is saved. This chat has a mailbox, which this device does not use. To agree: demes node network --mailboxes on")
	case !t.UsesMailbox(ctx):
		t.Warn("Not sent yet: nobody else is online", "The message is saved. It goes out when another member is online while DeMes runs here.")
	default:
		sent = awaitMailed(ctx, t, sent)
		if wording.IsUnsent(sent) && !wording.AwaitsInvited(t.Chat) && isMailboxDown(ctx, t) {
			t.Warn("Not sent yet: no server of the mailbox works", "The message is saved, and DeMes keeps trying while it runs. To see why: demes chat mailbox")
			return
		}
		reportMailStatus(ctx, t, sent)
	}
}

// isMailboxDown reports whether all relays of the task's chat, with its spares, are unreachable or refuse letters.
func isMailboxDown(ctx context.Context, t *task.Task) bool {
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	return err == nil && len(mailbox.Relays) > 0 && !slices.ContainsFunc(slices.Concat(mailbox.Relays, mailbox.Spares), wording.MayWork)
}

// isMailboxClosing reports whether the task's chat still posts messages to a mailbox that was turned off.
func isMailboxClosing(ctx context.Context, t *task.Task) bool {
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	return err == nil && mailbox.Closing
}

// awaitMailed returns a message once a relay or a member has it, or as it is after a timeout. In a chat that
// nobody has joined yet, it waits for the invitations instead.
func awaitMailed(ctx context.Context, t *task.Task, m demes.MessageView) demes.MessageView {
	ctx, cancel := context.WithTimeout(ctx, t.MailedTimeout())
	defer cancel()
	path := t.InChat(append([]string{"messages"}, strings.Split(m.ID, "/")...)...)
	for isUnposted(m) && !wording.AwaitsInvited(t.Chat) && timing.Sleep(ctx, task.PollInterval) {
		if chat, err := client.Get[demes.ChatView](ctx, t.Node, t.InChat()); err == nil {
			t.Chat = chat // the sign depends on it
		}
		if now, err := client.Get[demes.MessageView](ctx, t.Node, path); err == nil {
			m = now
		}
	}
	return m
}

// isUnposted reports whether a message, or one of its files, is about to be posted to the mailbox.
func isUnposted(m demes.MessageView) bool {
	return wording.IsUnsent(m) || wording.HasFileWaiting(m, demes.WaitsForPosting)
}

// reportMailStatus prints the chat's status, once the mailbox has what came before a mailed message.
func reportMailStatus(ctx context.Context, t *task.Task, m demes.MessageView) {
	chat, _ := task.AwaitMailbox(ctx, t, t.InChat(), func(v demes.ChatView) bool { return isUnposted(m) || !v.Unposted }) // the message is sent in any case
	sign, cause := wording.Status(chat, m), chat.StatusCause()
	switch {
	case sign == "":
	case cause == demes.StatusInvited:
		t.Warn(sign, "They have to open DeMes first. After that, your messages follow when you open DeMes again.")
	case isUnposted(m):
		t.Warn(sign, "The message is saved. To see whether the mailbox has it: demes chat mailbox")
	case cause == demes.StatusPartlyPosted:
		t.Warn(sign, "The mailbox has this message, but not all before it. To see when it has: demes chat mailbox")
	case cause == demes.StatusPosting:
		t.Warn("An earlier file is not sent yet. Keep DeMes open", "The mailbox has this message. To see when it has all: demes chat mailbox")
	case cause == demes.StatusBehind: // the others may have deleted the keys that it is written with
		t.Warn("Sent. The others may be able to read it only after your next visit", wording.LargeFiles(m.Files))
	case cause == demes.StatusUnreachable:
		t.WarnOfUnreachable(ctx)
		return
	default:
		t.Warn(sign, wording.LargeFiles(m.Files))
	}
	if !m.Mailed || wording.HasFileWaiting(m, demes.WaitsForConnection) {
		t.WarnOfUnreachable(ctx)
	}
}
