package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
)

func (s *Server) registerConsent() {
	register(s, call("accept-chat", http.MethodPost, "/chats/{chat}/accept", http.StatusAccepted, "Accept a chat that is a request. Writing in it does the same"),
		s.onChat(func(ctx context.Context, id demes.ChatID) error { return s.node().AcceptChat(ctx, id) }))
	register(s, call("list-blocked", http.MethodGet, "/blocked", http.StatusOK, "The people who are blocked"),
		func(ctx context.Context, _ *empty) (*answer[blockedOutput], error) { return s.listBlocked(ctx) })
	register(s, call("block", http.MethodPut, "/blocked/{account}", http.StatusOK,
		"Block a person. They cannot add the user to chats, and what they write in a chat of two is discarded. In groups it is shown, without notifications"), s.setBlocked(true))
	register(s, call("unblock", http.MethodDelete, "/blocked/{account}", http.StatusOK, "Unblock a person. What was discarded does not come back"), s.setBlocked(false))
}

// PersonPath names a person in a path.
type PersonPath struct {
	Account string `path:"account" maxLength:"256" doc:"The person's account, as in a chat's list of members."`
}

type blockedOutput struct {
	Blocked []demes.BlockedView `json:"blocked"`
}

func (s *Server) listBlocked(ctx context.Context) (*answer[blockedOutput], error) {
	return answered(blockedOutput{Blocked: list(s.node().Blocked(ctx))}, nil)
}

func (s *Server) setBlocked(blocked bool) func(context.Context, *PersonPath) (*answer[blockedOutput], error) {
	return func(ctx context.Context, in *PersonPath) (*answer[blockedOutput], error) {
		people, err := accountIDs([]string{in.Account})
		if err == nil {
			err = s.node().SetBlocked(ctx, people[0], blocked)
		}
		if err != nil {
			return nil, err
		}
		return s.listBlocked(ctx)
	}
}
