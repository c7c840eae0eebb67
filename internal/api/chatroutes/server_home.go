package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerHomeChats(r *route.Registry) {
	route.Register(r, route.Operation("list-home-chats", http.MethodGet, "/network/server/home-chats", http.StatusOK,
		"On a server: the chats whose members may bring further chats"), listHomeChats)
	route.Register(r, route.Operation("move-home-chat", http.MethodPost, "/network/server/home-chats/move", http.StatusOK,
		"On a server: make one of its chats a home chat in place of another. All chats stay on the server"), moveHomeChat)
	route.Register(r, route.Operation("drop-chat", http.MethodDelete, "/network/server/chats/{chat}", http.StatusNoContent,
		"On a server: delete a chat's log, files, mail and subscriptions, and refuse it from now on. Its members are told, and keep their messages"), dropChat)
}

type homeChatsOutput struct {
	Chats []string `json:"chats" doc:"Their ids."`
}

func listHomeChats(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[homeChatsOutput], error) {
	ids, err := n.HomeChats()
	out := homeChatsOutput{Chats: []string{}}
	for _, id := range ids {
		out.Chats = append(out.Chats, id.String())
	}
	return route.Answered(out, err)
}

type moveHomeChatInput struct {
	Body struct {
		From string `json:"from" maxLength:"256" doc:"The id of a home chat."`
		To   string `json:"to" maxLength:"256" doc:"The id of the chat that takes its place."`
	}
}

func moveHomeChat(ctx context.Context, n *node.Node, in *moveHomeChatInput) (*route.Answer[homeChatsOutput], error) {
	from, _ := demes.ParseChatID(in.Body.From) // a malformed id names no chat of the server
	to, _ := demes.ParseChatID(in.Body.To)
	if err := n.MoveHomeChat(ctx, from, to); err != nil {
		return nil, err
	}
	return listHomeChats(ctx, n, nil)
}

func dropChat(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
	return route.Done(n.DropChat(ctx, in.ChatID()))
}
