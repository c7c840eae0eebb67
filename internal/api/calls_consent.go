package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerConsent() {
	register(s, call("accept-chat", http.MethodPost, "/chats/{chat}/accept", http.StatusAccepted, "Accept a chat that is a request. Writing in it does the same"),
		onChat((*node.Node).AcceptChat))
	register(s, call("list-blocked", http.MethodGet, "/blocked", http.StatusOK, "The people who are blocked"),
		func(ctx context.Context, n *node.Node, _ *empty) (*answer[blockedOutput], error) {
			return listBlocked(ctx, n)
		})
	register(s, call("block", http.MethodPut, "/blocked/{account}", http.StatusOK,
		"Block a person. They cannot add the user to chats, and what they write in a chat of two is discarded. In groups it is shown, without notifications"), setBlocked(true))
	register(s, call("unblock", http.MethodDelete, "/blocked/{account}", http.StatusOK, "Unblock a person. What was discarded does not come back"), setBlocked(false))
}

// PersonPath names a person in a path.
type PersonPath struct {
	Account string `path:"account" maxLength:"256" doc:"The person's account, as in a chat's list of members."`
}

type blockedOutput struct {
	Blocked []demes.BlockedView `json:"blocked"`
}

func listBlocked(ctx context.Context, n *node.Node) (*answer[blockedOutput], error) {
	return answered(blockedOutput{Blocked: list(n.Blocked(ctx))}, nil)
}

func setBlocked(blocked bool) func(context.Context, *node.Node, *PersonPath) (*answer[blockedOutput], error) {
	return func(ctx context.Context, n *node.Node, in *PersonPath) (*answer[blockedOutput], error) {
		people, err := accountIDs([]string{in.Account})
		if err == nil {
			err = n.SetBlocked(ctx, people[0], blocked)
		}
		if err != nil {
			return nil, err
		}
		return listBlocked(ctx, n)
	}
}
