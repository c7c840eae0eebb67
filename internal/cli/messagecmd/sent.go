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

const messageSaved = "The message is saved. "

// printSent prints a message that was just sent, and the chat's status. While another device is online, the message is
// about to arrive there, so only a status that warns is printed.
func printSent(ctx context.Context, t *task.Task, sent demes.MessageView) {
	t.PrintResult(sent, "")
	if t.JSON {
		return
	}
	if t.IsAnybodyOnline() {
		hasOnlyServer := t.Chat.Mailbox && !slices.ContainsFunc(t.Chat.Members, func(m demes.MemberView) bool {
			return m.Online && !m.Keeper && m.Device != t.Chat.Me
		})
		if hasOnlyServer {
			sent = awaitMailed(ctx, t, sent)
			awaitEarlierMail(ctx, t, sent)
		}
		if status := t.Chat.Status; status != nil && status.Warning || hasOnlyServer && isPosting(t.Chat) {
			printStatus(ctx, t, sent)
		}
		return
	}
	sent = awaitMailed(ctx, t, sent)
	awaitEarlierMail(ctx, t, sent)
	printStatus(ctx, t, sent)
	if !t.Chat.Mailbox && isMailboxClosing(ctx, t) {
		t.Warn(wording.ClosingSign, "")
	}
}

// awaitMailed polls the task's chat and a message until the message is no longer being posted, or a timeout. It
// returns the message as last seen.
func awaitMailed(ctx context.Context, t *task.Task, m demes.MessageView) demes.MessageView {
	ctx, cancel := context.WithTimeout(ctx, t.MailedTimeout())
	defer cancel()
	path := t.InChat(append([]string{"messages"}, strings.Split(m.ID, "/")...)...)
	for {
		if chat, err := client.Get[demes.ChatView](ctx, t.Node, t.InChat()); err == nil {
			t.Chat = chat
		}
		if now, err := client.Get[demes.MessageView](ctx, t.Node, path); err == nil {
			m = now
		}
		isWaiting := isPosting(t.Chat) && isUnposted(m)
		if !isWaiting || !timing.Sleep(ctx, task.PollInterval) {
			return m
		}
	}
}

// awaitEarlierMail polls the task's chat until the mailbox also has what came before a mailed message. It reads
// the chat at least once, because the last view may be older than the message's.
func awaitEarlierMail(ctx context.Context, t *task.Task, m demes.MessageView) {
	if isUnposted(m) {
		return
	}
	isDone := func(chat demes.ChatView) bool { return !isPosting(chat) || !chat.Unposted }
	if chat, err := task.AwaitMailbox(ctx, t, t.InChat(), isDone); err == nil { // the message is sent in any case
		t.Chat = chat
	}
}

// isPosting reports whether a chat's status is that its mailbox is about to get something.
func isPosting(chat demes.ChatView) bool {
	return chat.StatusCause() == demes.StatusPosting || chat.StatusCause() == demes.StatusPartlyPosted
}

// isUnposted reports whether a message, or one of its files, is about to be posted to the mailbox.
func isUnposted(m demes.MessageView) bool {
	return wording.IsUnsent(m) || wording.HasFileWaiting(m, demes.WaitsForPosting)
}

// printStatus prints the status of the task's chat, if it has one, with what that means for a message.
func printStatus(ctx context.Context, t *task.Task, m demes.MessageView) {
	if sign, advice := statusWords(ctx, t, m); sign != "" {
		t.Warn(sign, advice)
	}
	isExplained := t.Chat.StatusCause() == demes.StatusUnreachable
	if wording.HasFileWaiting(m, demes.WaitsForConnection) && !isExplained {
		t.WarnOfUnreachable(ctx)
	}
}

// statusWords words the status of the task's chat for the author of a message.
func statusWords(ctx context.Context, t *task.Task, m demes.MessageView) (sign, advice string) {
	sign = wording.Status(t.Chat, m)
	switch t.Chat.StatusCause() {
	case demes.StatusRemoved:
		return sign, ""
	case demes.StatusInvited:
		if !t.Chat.Status.ComeBack {
			return sign, ""
		}
		return sign, "They have to open DeMes first. After that, your messages follow when you open DeMes again."
	case demes.StatusPosting, demes.StatusPartlyPosted:
		return postingWords(ctx, t, m)
	case demes.StatusUnreachable:
		if wording.IsUnsent(m) {
			return "Not sent yet. " + sign, messageSaved + t.UnreachableAdvice(ctx, t.Chat)
		}
		return sign, t.UnreachableAdvice(ctx, t.Chat)
	case demes.StatusUnsent:
		if t.Chat.Mailbox && !t.UsesMailbox(ctx) {
			return sign, messageSaved + wording.ConsentAdvice
		}
		return sign, messageSaved + "DeMes has to be running here then."
	case demes.StatusBehind: // the others may have deleted the keys that it is written with
		return "Sent. The others may be able to read it only after your next visit", wording.LargeFiles(m.Files)
	}
	if wording.IsUnsent(m) {
		return sign, "The message is saved, and not sent yet."
	}
	return sign, wording.LargeFiles(m.Files)
}

// postingWords says what the mailbox still lacks: a message, or something that came before it.
func postingWords(ctx context.Context, t *task.Task, m demes.MessageView) (sign, advice string) {
	sign = wording.Status(t.Chat, m)
	outage, remedy := t.Outage(ctx, t.Chat)
	switch {
	case wording.IsUnsent(m) && outage != "":
		return sign, messageSaved + console.Plain(outage) + ". " + remedy
	case wording.IsUnsent(m) && isMailboxDown(ctx, t):
		return sign, messageSaved + "No server of the mailbox works, and DeMes keeps trying. To see why: demes chat mailbox"
	case isUnposted(m):
		return sign, messageSaved + "To see whether the mailbox has it: demes chat mailbox"
	case t.Chat.StatusCause() == demes.StatusPartlyPosted:
		return sign, "The mailbox has this message, but not all before it. To see when it has: demes chat mailbox"
	}
	return "An earlier file is not sent yet. Keep DeMes open", "The mailbox has this message. To see when it has all: demes chat mailbox"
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
