package invitecmd

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// prepareMailbox comes before an invite link, which names the chat's relays. It asks the question
// about mailboxes if that is open, and reports whether guests can then come by mail. A chat gets a mailbox
// unasked only at its first invite: later, off is somebody's choice.
func prepareMailbox(ctx context.Context, t *task.Task) (byMail bool, err error) {
	settings := t.NetworkSettings(ctx)
	if t.Chat.OwnMailbox {
		return !settings.MailboxesFixed, nil
	}
	if t.Chat.ServerOffer != nil && !t.Chat.Mailbox {
		if !t.JSON {
			t.Warn("This link does not name the chat's server, because nobody has agreed to it yet", "To change that: demes chat server on, and then make a new link")
		}
		return false, nil
	}
	t.SuggestServer()
	if t.Chat.Phase != demes.PhaseLive || !settings.Mailboxes && !task.IsUnasked(settings) {
		return false, nil
	}
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	has := len(mailbox.Relays) > 0
	switch {
	case err != nil || !has && !mailbox.MayChange:
		return false, nil // the link is good without
	case !settings.Mailboxes:
		if yes, err := t.AskAboutMailboxes(ctx, "To agree: demes node network --mailboxes on, and then: demes chat mailbox on"); !yes || err != nil {
			return false, err
		}
	case !has && !isFirstInvite(ctx, t):
		if !t.JSON {
			t.Warn("This chat has no mailbox, so guests wait until a member is online", "To change that: demes chat mailbox on, and then make a new link")
		}
		return false, nil
	}
	if has {
		return true, nil
	}
	if err := t.Node.Call(ctx, "PUT", t.InChat("mailbox"), nil, nil); err != nil {
		t.WarnOfNoMailbox(err)
		return false, ctx.Err()
	}
	return true, nil
}

// isFirstInvite reports whether the user is alone in the chat, and no link is open.
func isFirstInvite(ctx context.Context, t *task.Task) bool {
	people := map[string]bool{}
	for _, m := range slices.DeleteFunc(slices.Clone(t.Chat.Members), func(m demes.MemberView) bool { return m.Keeper }) {
		people[m.Account] = true
	}
	open, err := client.Get[inviteList](ctx, t.Node, t.InChat("invites"))
	return err == nil && len(people) == 1 && len(open.Invites) == 0
}

// askGuest asks the question about mailboxes if a join's link names relays, and reports whether the join uses them.
func askGuest(ctx context.Context, t *task.Task, id string) (byMail bool, err error) {
	join, err := client.Get[demes.JoinView](ctx, t.Node, client.Path("joins", id))
	if err != nil || !join.Mailbox {
		return false, err
	}
	settings := t.NetworkSettings(ctx)
	if join.OwnMailbox {
		t.Warn("This chat has a server", "It sees who writes when. "+wording.ServerKeepsList)
		return !settings.MailboxesFixed, nil
	}
	if !task.IsUnasked(settings) {
		return settings.Mailboxes, nil
	}
	return t.AskAboutMailboxes(ctx, "This chat uses them, so you could join while nobody is online. To agree: demes node network --mailboxes on")
}
