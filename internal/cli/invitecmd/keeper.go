package invitecmd

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// explainRefusal adds to a refused join a reason that the members do not report: an invite link does not show whom
// it is for.
func explainRefusal(ctx context.Context, t *task.Task, link string, err error) error {
	if link == "" || !errors.Is(err, &demes.Error{Code: demes.CodeRefused}) || task.IsKeeper(ctx, t.Node) {
		return err
	}
	return task.WithAdvice(err, "A link for a server does not work here either, because this node is a member.")
}

// openInvite returns the invite of a link, if the node is in its chat and knows it as open.
func openInvite(ctx context.Context, t *task.Task, link string) (invite demes.OpenInviteView, isOpen bool) {
	read, err := wire.GetLink(link)
	key, bad := invites.Key(link)
	if err != nil || bad != nil {
		return invite, false
	}
	chat := demes.ChatID(wire.HashOf(read.GetChat()))
	open, _ := client.Get[inviteList](ctx, t.Node, client.Path("chats", chat.String(), "invites")) // fails for the chats of others
	at := slices.IndexFunc(open.Invites, func(i demes.OpenInviteView) bool { return i.ID == invites.ID(key) })
	if at < 0 {
		return invite, false
	}
	return open.Invites[at], true
}

// refuseKeepersLink stops a member who has pasted the keeper's command on their own computer.
func refuseKeepersLink(ctx context.Context, t *task.Task, link string) error {
	if invite, isOpen := openInvite(ctx, t, link); isOpen && invite.Keeper && !task.IsKeeper(ctx, t.Node) {
		return demes.Problem(demes.CodeBadInput, "This link is for a server, and this node is a member of that chat", "Use it on the server. It still works.")
	}
	return nil
}

// warnOfMembersLink warns if a keeper has joined with a link that still lets people in. Such a
// link stays in the shell's history and in a container's settings.
func warnOfMembersLink(ctx context.Context, t *task.Task, link string) {
	if invite, isOpen := openInvite(ctx, t, link); isOpen && !invite.Keeper && task.IsKeeper(ctx, t.Node) {
		t.Warn("This link is for members: whoever finds it on this computer can join and read the chat",
			"This node is a server all the same. Cancel the link on your own computer: demes chat invites cancel "+wording.Short(invite.ID))
	}
}

// WarnOfRole warns if the profile is locked, or has another role than the command asks for.
func WarnOfRole(ctx context.Context, t *task.Task, wantsKeeper bool) {
	switch self, err := client.Get[demes.NodeView](ctx, t.Node, "/node"); {
	case errors.Is(err, &demes.Error{Code: demes.CodeLocked}):
		t.Warn("This profile is locked, so the node is offline", "Unlock it with demes node unlock. Without a passphrase it would start by itself.")
	case err != nil || self.Keeper == wantsKeeper:
	case self.Keeper:
		t.Warn("This profile is a server, and stays one", "For a member, choose another profile or data folder.")
	default:
		t.Warn("This profile is a member, which can read messages, and stays one", "For a server, choose another profile or data folder.")
	}
}

// JoinWithRetry joins as soon as the profile is unlocked and a member is online. Only the first
// try prints its progress, so that a week of tries fills no log.
func JoinWithRetry(ctx context.Context, t *task.Task, target string) {
	loud := t.Console
	for end := time.Now().Add(serveJoinTimeout); ; {
		err := joinChat(ctx, t, target, true)
		problem, _ := errors.AsType[*demes.Error](err)
		early := problem != nil && (problem.Code == demes.CodeUnreachable || problem.Code == demes.CodeLocked)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil && t.Console != loud:
			t.Console = loud
			continue // it returns at once, and says "joined"
		case err == nil:
			return
		case problem == nil:
			loud.Warn(err.Error(), "")
			return
		case !early || time.Now().After(end):
			loud.Warn(problem.Title, problem.Detail+" This node goes on running; give it a link with: demes join LINK")
			return
		case t.Console == loud:
			loud.Warn(problem.Title, problem.Detail+" This node goes on trying.")
			t.Console = &console.Console{Stdout: io.Discard, Stderr: io.Discard}
		}
		if !timing.Sleep(ctx, serveJoinInterval) {
			return
		}
	}
}

const (
	// serveJoinTimeout is how long a server waits for a member to come online: as long as the link
	// of a keeper works.
	serveJoinTimeout  = 7 * 24 * time.Hour
	serveJoinInterval = 2 * time.Second
)
