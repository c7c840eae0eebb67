package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

// The routes with which a page connects to a browser in a call, or a browser to anybody.
func (s *Server) registerCallPairs() {
	const signals = "/chats/{chat}/call/signals/{session}"
	route.Register(s.routes, route.Operation("list-call-relays", http.MethodGet, "/chats/{chat}/call/relays", http.StatusOK,
		"The TURN relays of the chat's servers, with this device's credentials"), listCallRelays)
	route.Register(s.routes, route.Operation("send-call-signal", http.MethodPut, signals, http.StatusAccepted,
		"Replace this device's signal for a paired one. The node repeats it until it has arrived"), sendCallSignal)
	route.Register(s.routes, route.Operation("get-call-signal", http.MethodGet, signals, http.StatusOK, "The latest signal of a paired device"), getCallSignal)
}

type callRelaysOutput struct {
	Relays []demes.CallRelay `json:"relays"`
}

func listCallRelays(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[callRelaysOutput], error) {
	all, err := n.CallRelays(ctx, in.ChatID())
	return route.Answered(callRelaysOutput{all}, err)
}

// CallerPath names a participant of a call in a path.
type CallerPath struct {
	route.ChatPath
	Session string `path:"session" maxLength:"32" doc:"Of one of the call's people."`
}

type sendCallSignalInput struct {
	CallerPath
	Own  string `query:"own" required:"true" maxLength:"32" doc:"This device's session: another page may have taken the call over."`
	Body struct{ demes.CallSignal }
}

func sendCallSignal(_ context.Context, n *node.Node, in *sendCallSignalInput) (*route.Empty, error) {
	return route.Done(n.SendCallSignal(in.ChatID(), in.Own, in.Session, in.Body.CallSignal))
}

func getCallSignal(_ context.Context, n *node.Node, in *CallerPath) (*route.Answer[demes.CallSignal], error) {
	return route.Answered(n.CallSignal(in.ChatID(), in.Session))
}
