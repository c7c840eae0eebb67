package task

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// UnreachableAdvice says what helps in a chat with people whose networks cannot connect to this one.
func (t *Task) UnreachableAdvice(ctx context.Context, chat demes.ChatView) string {
	mailbox, _ := client.Get[demes.MailboxView](ctx, t.Node, client.Path("chats", chat.ID, "mailbox")) // it only words the advice
	return wording.UnreachableAdvice(chat, MayUseMailbox(t.NetworkSettings(ctx), chat), mailbox.MayChange)
}

// WarnOfUnreachable names the people of the task's chat whose networks cannot connect to this one, if there are any.
func (t *Task) WarnOfUnreachable(ctx context.Context) {
	if who := wording.Unreachable(t.Chat); who != "" && !t.JSON {
		t.Warn(console.Plain(who), t.UnreachableAdvice(ctx, t.Chat))
	}
}

// Outage says why a chat's server is out of reach; see wording.Outage.
func (t *Task) Outage(ctx context.Context, chat demes.ChatView) (sign, advice string) {
	return wording.Outage(chat, func() bool {
		network, err := client.Get[demes.NetworkView](ctx, t.Node, "/network")
		return err == nil && network.Reach == demes.ReachNone
	})
}
