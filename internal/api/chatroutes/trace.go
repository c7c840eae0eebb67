package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerTrace(r *route.Registry) {
	route.Register(r, route.Operation("trace-message", http.MethodGet, "/chats/{chat}/messages/{device}/{seq}/trace", http.StatusOK,
		"Ask the members when a message was sealed, sent, received, shown and settled. Takes a few seconds if one does not answer"), traceMessage)
	route.Register(r, route.Operation("get-privacy", http.MethodGet, "/privacy", http.StatusOK, "What this device keeps from the members of its chats"), getPrivacy)
	route.Register(r, route.Operation("set-privacy", http.MethodPut, "/privacy", http.StatusOK, "Change what this device keeps from the members of its chats. What is not named stays as it is"), setPrivacy)
}

type traceInput struct {
	route.MessagePath
	Wake bool `query:"wake" doc:"Also ask devices that sleep."`
}

func traceMessage(ctx context.Context, n *node.Node, in *traceInput) (*route.Answer[demes.Trace], error) {
	return route.Answered(n.Trace(ctx, in.ChatID(), in.MessageID(), in.Wake))
}

func getPrivacy(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.Privacy], error) {
	return route.Answered(n.Privacy(), nil)
}

type privacyInput struct {
	Body struct {
		HideTimes    *bool `json:"hide_times,omitempty" doc:"Tell nobody when this device sealed, sent, received, showed or settled a message."`
		HideRead     *bool `json:"hide_read,omitempty" doc:"Send other people no read receipts, from any of the user's devices."`
		HideLastSeen *bool `json:"hide_last_seen,omitempty" doc:"Ask other people's devices not to show when the user was last online. They still see who is online now."`
	}
}

func setPrivacy(ctx context.Context, n *node.Node, in *privacyInput) (*route.Answer[demes.Privacy], error) {
	if err := n.SetPrivacy(ctx, demes.PrivacyChange(in.Body)); err != nil {
		return nil, err
	}
	return getPrivacy(ctx, n, nil)
}
