package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

// This file explains mix-ups of keepers, members and their links.

// isKeeper reports whether a node says that it is a keeper.
func isKeeper(ctx context.Context, running *client.Client) bool {
	self, err := client.Get[demes.NodeView](ctx, running, "/node")
	return err == nil && self.Keeper
}

// explainRefusal adds a reason that the members do not tell: a link does not show whom it is for.
func (t *task) explainRefusal(ctx context.Context, link string, err error) error {
	if link == "" || !errors.Is(err, &demes.Error{Code: demes.CodeRefused}) || isKeeper(ctx, t.node) {
		return err
	}
	return withAdvice(err, "A link for a keeper does not work here either, because this node is a member.")
}

// openInvite returns the invite of a link, if the node is in its chat and knows it as open.
func (t *task) openInvite(ctx context.Context, link string) (invite demes.OpenInviteView, isOpen bool) {
	read, err := wire.GetLink(link)
	key, bad := invites.Key(link)
	if err != nil || bad != nil {
		return invite, false
	}
	chat := demes.ChatID(wire.HashOf(read.GetChat()))
	open, _ := client.Get[inviteList](ctx, t.node, client.Path("chats", chat.String(), "invites")) // fails for the chats of others
	at := slices.IndexFunc(open.Invites, func(i demes.OpenInviteView) bool { return i.ID == invites.ID(key) })
	if at < 0 {
		return invite, false
	}
	return open.Invites[at], true
}

// refuseKeepersLink stops a member who has pasted the keeper's command on their own computer.
func (t *task) refuseKeepersLink(ctx context.Context, link string) error {
	if invite, isOpen := t.openInvite(ctx, link); isOpen && invite.Keeper && !isKeeper(ctx, t.node) {
		return demes.Problem(demes.CodeBadInput, "This link is for a keeper, and this node is a member of that chat", "Use it on the computer that is always on. It still works.")
	}
	return nil
}

// warnOfMembersLink warns if a keeper has joined with a link that still lets people in. Such a
// link stays in the shell's history and in a container's settings.
func (t *task) warnOfMembersLink(ctx context.Context, link string) {
	if invite, isOpen := t.openInvite(ctx, link); isOpen && !invite.Keeper && isKeeper(ctx, t.node) {
		t.warn("This link is for members: whoever finds it on this computer can join and read the chat",
			"This node is a keeper all the same. Cancel the link on your own computer: demes chat invites cancel "+short(invite.ID))
	}
}

// warnOfRole warns if the profile is locked, or has another role than the command asks for.
func (t *task) warnOfRole(ctx context.Context, wantsKeeper bool) {
	switch self, err := client.Get[demes.NodeView](ctx, t.node, "/node"); {
	case errors.Is(err, &demes.Error{Code: demes.CodeLocked}):
		t.warn("This profile is locked, so the node is offline", "Unlock it with demes node unlock. Without a passphrase it would start by itself.")
	case err != nil || self.Keeper == wantsKeeper:
	case self.Keeper:
		t.warn("This profile is a keeper, and stays one", "For a member, choose another profile or data folder.")
	default:
		t.warn("This profile is a member, which can read messages, and stays one", "For a keeper, choose another profile or data folder.")
	}
}
