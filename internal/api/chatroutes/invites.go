package chatroutes

import (
	"context"
	"net/http"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/text/pasted"
)

func registerInvites(r *route.Registry) {
	route.Register(r, route.Operation("list-invites", http.MethodGet, "/chats/{chat}/invites", http.StatusOK, "The invite links that still let somebody in"), listInvites)
	route.Register(r, route.Operation("invite-again", http.MethodPut, "/chats/{chat}/invites", http.StatusOK, "An open link of this device again, naming today's members and keepers. The old one goes on working"), inviteAgain)
	route.Register(r, route.Operation("get-lasting-link", http.MethodGet, "/chats/{chat}/link", http.StatusOK, "The group's lasting link, if it has one. Only the founder and admins get it"), getLastingLink)
	route.Register(r, route.Operation("cancel-invite", http.MethodDelete, "/chats/{chat}/invites/{id}", http.StatusAccepted, "Cancel an invite link. The device that made it, the founder and admins can do that"), cancelInvite)
}

type invitesOutput struct {
	Invites []demes.OpenInviteView `json:"invites" doc:"Those that expire first come first."`
}

func listInvites(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[invitesOutput], error) {
	invites, err := n.Invites(ctx, in.ChatID())
	return route.Answered(invitesOutput{Invites: route.List(invites)}, err)
}

type cancelInviteInput struct {
	route.ChatPath
	ID string `path:"id" maxLength:"256" doc:"The invite's id."`
}

func cancelInvite(ctx context.Context, n *node.Node, in *cancelInviteInput) (*route.Empty, error) {
	return route.Done(n.CancelInvite(ctx, in.ChatID(), in.ID))
}

type inviteAgainInput struct {
	route.ChatPath
	Body struct {
		Link string `json:"link" doc:"The link as it was shown before, or any pasted text that holds it."`
	}
}

func inviteAgain(ctx context.Context, n *node.Node, in *inviteAgainInput) (*route.Answer[demes.InviteView], error) {
	old, _, err := pasted.JoinTarget(in.Body.Link)
	if err != nil {
		return nil, err
	}
	link, expires, err := n.InviteAgain(ctx, in.ChatID(), old)
	return answerInvite(ctx, n, in.ChatID(), link, expires, err)
}

func getLastingLink(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.InviteView], error) {
	link, err := n.LastingLink(ctx, in.ChatID())
	return answerLasting(ctx, n, in.ChatID(), link, err)
}

// answerLasting is answerInvite for the group's lasting link.
func answerLasting(ctx context.Context, n *node.Node, chat demes.ChatID, link admission.LastingLink, err error) (*route.Answer[demes.InviteView], error) {
	answer, err := answerInvite(ctx, n, chat, link.Link, link.Expires, err)
	if err == nil {
		answer.Body.Approval = link.Approval
	}
	return answer, err
}

// answerInvite answers with a link for people, as an address of the chat's browser app, or with err if that is not nil.
func answerInvite(ctx context.Context, n *node.Node, chat demes.ChatID, link string, expires time.Time, err error) (*route.Answer[demes.InviteView], error) {
	if err != nil {
		return nil, err
	}
	webApp, err := n.WebAppForInvite(ctx, chat)
	return route.Answered(chatInviteView(n, link, webApp, expires), err)
}

// chatInviteView shows a new link of a chat, with the id by which it can be cancelled. webApp is the address
// of the browser app that the link names; it may be empty.
func chatInviteView(n *node.Node, link, webApp string, expires time.Time) demes.InviteView {
	view := route.InviteView(pasted.WebInvite(webApp, link), expires)
	view.ID, view.OnlyHere = n.InviteID(link), n.NeedsThisDevice(link)
	return view
}
