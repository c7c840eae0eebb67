package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerStars(r *route.Registry) {
	const star = "/chats/{chat}/messages/{device}/{seq}/star"
	route.Register(r, route.Operation("list-stars", http.MethodGet, "/stars", http.StatusOK, "The starred messages, newest first"), listStars)
	route.Register(r, route.Operation("star-message", http.MethodPut, star, http.StatusNoContent, "Star a message. Only the user's own devices learn of it"), setStar(true))
	route.Register(r, route.Operation("unstar-message", http.MethodDelete, star, http.StatusNoContent, "Remove the star of a message"), setStar(false))
}

type starsInput struct {
	Chat string `query:"chat" maxLength:"256" doc:"Only those of this chat."`
}

func listStars(ctx context.Context, n *node.Node, in *starsInput) (_ *route.Answer[hitList], err error) {
	var id demes.ChatID
	if in.Chat != "" {
		if id, err = route.ChatID(in.Chat); err != nil {
			return nil, err
		}
	}
	hits, err := n.StarredWithImports(ctx, id)
	return route.Answered(hitList{route.List(hits), n.SkippedChats(id)}, err)
}

func setStar(on bool) func(context.Context, *node.Node, *route.MessagePath) (*route.Empty, error) {
	return func(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Empty, error) {
		return route.Done(n.StarAnyMessage(ctx, in.ChatID(), in.MessageID(), on))
	}
}
