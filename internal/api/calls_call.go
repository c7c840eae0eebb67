package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/node"
)

// The routes of voice and video calls.
func (s *Server) registerCall() {
	route.Register(s.routes, route.Operation("list-calls", http.MethodGet, "/calls", http.StatusOK, "The calls that are going on in the user's chats"), listCalls)
	route.Register(s.routes, route.Operation("get-call", http.MethodGet, "/chats/{chat}/call", http.StatusOK, "Who is in the call of a chat"), getCall)
	route.Register(s.routes, route.Operation("join-call", http.MethodPost, "/chats/{chat}/call", http.StatusOK,
		"Join the call of a chat, or start one. This device is in it while the WebRTC connection lasts, and leaves any other call"), s.joinCall)
	route.Register(s.routes, route.Operation("feed-call", http.MethodPost, "/chats/{chat}/call/feeds", http.StatusOK,
		"Get the sound and the picture of another device in the call, over a WebRTC connection of their own"), s.feedCall)
	route.Register(s.routes, route.Operation("change-call", http.MethodPatch, "/chats/{chat}/call", http.StatusOK, "Mute this device, or say what it shows"), changeCall)
	route.Register(s.routes, route.Operation("leave-call", http.MethodDelete, "/chats/{chat}/call", http.StatusAccepted, "Leave the call. It goes on for the others"), leaveCall)
	route.Register(s.routes, route.Operation("decline-call", http.MethodPost, "/chats/{chat}/call/decline", http.StatusAccepted, "Decline a call that rings"), declineCall)
	s.registerCallPairs()
}

type callsOutput struct {
	Calls []demes.CallView `json:"calls"`
}

func listCalls(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[callsOutput], error) {
	return route.Answered(callsOutput{n.Calls()}, nil)
}

func getCall(_ context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.CallView], error) {
	return route.Answered(n.Call(in.ChatID()))
}

type joinCallInput struct {
	route.ChatPath
	Body struct{ demes.CallOffer }
}

func (s *Server) joinCall(ctx context.Context, n *node.Node, in *joinCallInput) (*route.Answer[demes.CallAnswer], error) {
	joined, err := n.JoinCall(ctx, in.ChatID(), in.Body.CallOffer)
	if err == nil {
		s.hangUpOnSignOut(ctx, in.ChatID(), joined.Session)
	}
	return route.Answered(joined, err)
}

// hangUpOnSignOut makes this device leave the call session when the requesting browser is signed out. Its WebRTC
// connections need no token, and would otherwise stay open.
func (s *Server) hangUpOnSignOut(ctx context.Context, id demes.ChatID, session string) {
	signin.GrantOf(ctx).EnterCall(func() {
		if n := s.node.Load(); n != nil {
			_ = n.LeaveCall(id, session) // it may be over
		}
	})
}

type feedInput struct {
	route.ChatPath
	Body struct {
		Session string `json:"session" maxLength:"32" doc:"Of one of the call's people. A new feed of it ends the one before."`
		Offer   string `json:"offer" maxLength:"65536" doc:"A WebRTC offer (SDP) to receive one Opus track, and perhaps one VP8 track. It needs no candidates."`
	}
}

func (s *Server) feedCall(ctx context.Context, n *node.Node, in *feedInput) (*route.Answer[demes.CallAnswer], error) {
	id := in.ChatID()
	fed, err := n.FeedCall(ctx, id, in.Body.Session, in.Body.Offer)
	if view, _ := n.Call(id); err == nil && view.Session != "" {
		s.hangUpOnSignOut(ctx, id, view.Session)
	}
	return route.Answered(fed, err)
}

type changeCallInput struct {
	route.ChatPath
	Body struct{ demes.CallChange }
}

func changeCall(_ context.Context, n *node.Node, in *changeCallInput) (*route.Answer[demes.CallView], error) {
	return route.Answered(n.ChangeCall(in.ChatID(), in.Body.CallChange))
}

type leaveCallInput struct {
	route.ChatPath
	Session string `query:"session" maxLength:"32" doc:"Leave only if this is still the device's joining: another page may have taken the call over."`
}

func leaveCall(_ context.Context, n *node.Node, in *leaveCallInput) (*route.Empty, error) {
	return route.Done(n.LeaveCall(in.ChatID(), in.Session))
}

func declineCall(_ context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
	return route.Done(n.DeclineCall(in.ChatID()))
}
