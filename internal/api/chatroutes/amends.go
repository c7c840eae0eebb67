package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// ReactionPath names an emoji at a message in a path.
type ReactionPath struct {
	route.MessagePath
	Emoji string `path:"emoji" maxLength:"256" doc:"A single emoji, percent-encoded."`
}

func registerAmends(r *route.Registry) {
	const message = "/chats/{chat}/messages/{device}/{seq}"
	route.Register(r, route.Operation("message", http.MethodGet, message, http.StatusOK, "Return one message, which may be an imported one"), getMessage)
	route.Register(r, route.Operation("edit-message", http.MethodPatch, message, http.StatusAccepted, "Edit a message of this user"), editMessage)
	route.Register(r, route.Operation("delete-message", http.MethodDelete, message, http.StatusAccepted, "Delete a message for everyone. Only its author, the founder and admins can do that"), deleteMessage)
	route.Register(r, route.Operation("delete-message-here", http.MethodDelete, message+"/here", http.StatusNoContent, "Delete a message from this device. Other members and devices keep it"), deleteHere)
	route.Register(r, route.Operation("clear-history", http.MethodDelete, "/chats/{chat}/history", http.StatusNoContent, "Delete all messages so far from this device, except its own unsent ones. Other members and devices keep them"), clearHistory)
	route.Register(r, route.Operation("react", http.MethodPut, message+"/reactions/{emoji}", http.StatusAccepted, "React to a message with an emoji"), react(true))
	route.Register(r, route.Operation("unreact", http.MethodDelete, message+"/reactions/{emoji}", http.StatusAccepted, "Remove a reaction"), react(false))
}

func getMessage(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Answer[demes.MessageView], error) {
	message, err := n.FindAnyMessage(ctx, in.ChatID(), in.MessageID())
	return route.Answered(route.WholeMessage(message), err)
}

type editInput struct {
	route.MessagePath
	Body struct {
		Text string `json:"text" doc:"The new text. At most 16 KiB of UTF-8. An empty one removes the caption of files."`
	}
}

func editMessage(ctx context.Context, n *node.Node, in *editInput) (*route.Empty, error) {
	if err := messageText(in.Body.Text); err != nil && in.Body.Text != "" { // the node knows whether it is a caption
		return nil, err
	}
	return route.Done(n.EditMessage(ctx, in.ChatID(), in.MessageID(), in.Body.Text))
}

func deleteMessage(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Empty, error) {
	return route.Done(n.DeleteMessage(ctx, in.ChatID(), in.MessageID()))
}

func deleteHere(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Empty, error) {
	return route.Done(n.DeleteHere(ctx, in.ChatID(), in.MessageID()))
}

func clearHistory(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
	return route.Done(n.ClearHistory(ctx, in.ChatID()))
}

func react(on bool) func(context.Context, *node.Node, *ReactionPath) (*route.Empty, error) {
	return func(ctx context.Context, n *node.Node, in *ReactionPath) (*route.Empty, error) {
		emoji := wire.PutEmoji(in.Emoji)
		if !wire.ValidEmoji(emoji) {
			p := problem.New(http.StatusBadRequest, demes.CodeBadInput, "This is not an emoji", "React with a single emoji.")
			p.Errors = []problem.FieldError{{Location: "path.emoji", Message: "is not a single emoji"}}
			return nil, p
		}
		return route.Done(n.React(ctx, in.ChatID(), in.MessageID(), emoji, on))
	}
}
