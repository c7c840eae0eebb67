package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerAnew(r *route.Registry) {
	op := route.Operation("start-anew", http.MethodPost, "/chats/{chat}/anew", http.StatusCreated, "Start a group anew, without some people. Any member can")
	op.Description = "Creates a chat with the group's title, picture, description, settings and server, and invites its other people. " +
		"The user is its founder and only admin. It answers with the new chat. The old one stays as it is."
	route.Register(r, op, startAnew)
}

type anewInput struct {
	route.ChatPath
	Body *struct {
		Without []string `json:"without,omitempty" maxItems:"1024" doc:"The accounts of the members who are left out. Those who are blocked or on their way out always are."`
		Text    string   `json:"text,omitempty" doc:"The user's first message in the new chat. Default: an English sentence that names the left-out. Earlier releases learn of them only from it."`
	}
}

func startAnew(ctx context.Context, n *node.Node, in *anewInput) (*route.Answer[demes.ChatView], error) {
	var accounts []string
	var text string
	if in.Body != nil {
		accounts, text = in.Body.Without, in.Body.Text
	}
	without, err := accountIDs(accounts)
	if err == nil && text != "" {
		err = messageText(text)
	}
	if err != nil {
		return nil, err
	}
	chat, err := n.StartAnew(ctx, in.ChatID(), without, text)
	return route.Answered(route.WholeChat(chat), err)
}
