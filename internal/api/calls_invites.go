package api

import (
	"context"
	"net/http"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerInvites() {
	register(s, call("list-invites", http.MethodGet, "/chats/{chat}/invites", http.StatusOK, "The invite links that still let somebody in"), listInvites)
	register(s, call("cancel-invite", http.MethodDelete, "/chats/{chat}/invites/{id}", http.StatusAccepted, "Cancel an invite link. The device that made it, the founder and admins can do that"), cancelInvite)
}

type invitesOutput struct {
	Invites []demes.OpenInviteView `json:"invites" doc:"Those that expire first come first."`
}

func listInvites(ctx context.Context, n *node.Node, in *ChatPath) (*answer[invitesOutput], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	invites, err := n.Invites(ctx, id)
	return answered(invitesOutput{Invites: list(invites)}, err)
}

type cancelInviteInput struct {
	ChatPath
	ID string `path:"id" maxLength:"256" doc:"The invite's id."`
}

func cancelInvite(ctx context.Context, n *node.Node, in *cancelInviteInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return done(n.CancelInvite(ctx, id, in.ID))
}

// chatInviteView shows a new link of a chat, with the id by which it can be cancelled.
func chatInviteView(n *node.Node, link string, expires time.Time) demes.InviteView {
	view := inviteView(link, expires)
	view.ID = n.InviteID(link)
	return view
}
