package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerPins(r *route.Registry) {
	const pin = "/chats/{chat}/messages/{device}/{seq}/pin"
	route.Register(r, route.Operation("list-pins", http.MethodGet, "/chats/{chat}/pins", http.StatusOK, "The pinned messages of a chat, the one that was pinned last first"), listPins)
	route.Register(r, route.Operation("pin-message", http.MethodPut, pin, http.StatusAccepted, "Pin a message for everyone, if the chat has may_pin. The 21st unpins the oldest"), pinMessage(true))
	route.Register(r, route.Operation("unpin-message", http.MethodDelete, pin, http.StatusAccepted, "Unpin a message"), pinMessage(false))
}

func listPins(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.PinsView], error) {
	pinned, err := n.Pins(ctx, in.ChatID())
	for i := range pinned {
		pinned[i] = route.WholeMessage(pinned[i])
	}
	return route.Answered(demes.PinsView{Messages: route.List(pinned)}, err)
}

func pinMessage(on bool) func(context.Context, *node.Node, *route.MessagePath) (*route.Empty, error) {
	return func(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Empty, error) {
		return route.Done(n.Pin(ctx, in.ChatID(), in.MessageID(), on))
	}
}
