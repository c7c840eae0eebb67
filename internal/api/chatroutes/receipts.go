package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerReceipts(r *route.Registry) {
	route.Register(r, route.Operation("list-receipts", http.MethodGet, "/chats/{chat}/messages/{device}/{seq}/receipts", http.StatusOK, "Who has got a message, and who has read it"), listReceipts)
}

func listReceipts(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Answer[demes.ReceiptsView], error) {
	return route.Answered(n.Receipts(ctx, in.ChatID(), in.MessageID()))
}
