package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

// The routes of voice and video calls.
func (s *Server) registerCall() {
	register(s, call("list-calls", http.MethodGet, "/calls", http.StatusOK, "The calls that are going on in the user's chats"), listCalls)
	register(s, call("get-call", http.MethodGet, "/chats/{chat}/call", http.StatusOK, "Who is in the call of a chat"), getCall)
	register(s, call("join-call", http.MethodPost, "/chats/{chat}/call", http.StatusOK,
		"Join the call of a chat, or start one. This device is in it while the WebRTC connection lasts, and leaves any other call"), s.joinCall)
	register(s, call("feed-call", http.MethodPost, "/chats/{chat}/call/feeds", http.StatusOK,
		"Get the sound and the picture of another device in the call, over a WebRTC connection of their own"), s.feedCall)
	register(s, call("change-call", http.MethodPatch, "/chats/{chat}/call", http.StatusOK, "Mute this device, or say what it shows"), changeCall)
	register(s, call("leave-call", http.MethodDelete, "/chats/{chat}/call", http.StatusAccepted, "Leave the call. It goes on for the others"), leaveCall)
	register(s, call("decline-call", http.MethodPost, "/chats/{chat}/call/decline", http.StatusAccepted, "Decline a call that rings"), declineCall)
}

type callsOutput struct {
	Calls []demes.CallView `json:"calls"`
}

func listCalls(_ context.Context, n *node.Node, _ *empty) (*answer[callsOutput], error) {
	return answered(callsOutput{n.Calls()}, nil)
}

func getCall(_ context.Context, n *node.Node, in *ChatPath) (*answer[demes.CallView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return answered(n.Call(id))
}

type joinCallInput struct {
	ChatPath
	Body struct{ demes.CallOffer }
}

func (s *Server) joinCall(ctx context.Context, n *node.Node, in *joinCallInput) (*answer[demes.CallAnswer], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	joined, err := n.JoinCall(ctx, id, in.Body.CallOffer)
	if err == nil {
		s.tieCall(ctx, id, joined.Session)
	}
	return answered(joined, err)
}

// tieCall ends a joining of this device when the caller is signed out: its WebRTC connections need no token.
func (s *Server) tieCall(ctx context.Context, id demes.ChatID, session string) {
	grantOf(ctx).enterCall(func() {
		if n := s.node.Load(); n != nil {
			_ = n.LeaveCall(id, session) // it may be over
		}
	})
}

type feedInput struct {
	ChatPath
	Body struct {
		Session string `json:"session" maxLength:"32" doc:"Of one of the call's people. A new feed of it ends the one before."`
		Offer   string `json:"offer" maxLength:"65536" doc:"A WebRTC offer (SDP) to receive one Opus track, and perhaps one VP8 track. It needs no candidates."`
	}
}

func (s *Server) feedCall(ctx context.Context, n *node.Node, in *feedInput) (*answer[demes.CallAnswer], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	fed, err := n.FeedCall(ctx, id, in.Body.Session, in.Body.Offer)
	if view, _ := n.Call(id); err == nil && view.Session != "" {
		s.tieCall(ctx, id, view.Session)
	}
	return answered(fed, err)
}

type changeCallInput struct {
	ChatPath
	Body struct{ demes.CallChange }
}

func changeCall(_ context.Context, n *node.Node, in *changeCallInput) (*answer[demes.CallView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return answered(n.ChangeCall(id, in.Body.CallChange))
}

type leaveCallInput struct {
	ChatPath
	Session string `query:"session" maxLength:"32" doc:"Leave only if this is still the device's joining: another page may have taken the call over."`
}

func leaveCall(_ context.Context, n *node.Node, in *leaveCallInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return done(n.LeaveCall(id, in.Session))
}

func declineCall(_ context.Context, n *node.Node, in *ChatPath) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return done(n.DeclineCall(id))
}
