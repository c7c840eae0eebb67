package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerWake() {
	route.Register(s.routes, route.Operation("get-wake", http.MethodGet, "/wake", http.StatusOK, "In the browser app: whether servers wake this browser by Web Push, and the key to subscribe with"), getWake)
	route.Register(s.routes, route.Operation("subscribe-to-wake", http.MethodPut, "/wake", http.StatusOK, "In the browser app: give the servers of all chats this browser's subscription"), subscribeToWake)
	route.Register(s.routes, route.Operation("unsubscribe-from-wake", http.MethodDelete, "/wake", http.StatusAccepted, "In the browser app: withdraw the subscription"), unsubscribeFromWake)
	route.Register(s.routes, route.Operation("test-wake", http.MethodPost, "/wake/test", http.StatusAccepted, "In the browser app: ask each server for a push. A chat's last_push then has the answer"), testWake)
	route.Register(s.routes, route.Operation("set-previews", http.MethodPut, "/wake/previews", http.StatusOK, "In the browser app: choose whether pushes show the text of a message, and give the key for that"), setPreviews)
	route.Register(s.routes, route.Operation("get-preview-authors", http.MethodGet, "/chats/{chat}/preview-authors", http.StatusOK, "Whose previews a browser may show in a chat"), getPreviewAuthors)
}

func getWake(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.WakeView], error) {
	return route.Answered(n.Wake().Subscription())
}

type wakeInput struct {
	Body struct {
		Endpoint string `json:"endpoint" doc:"Of the browser's subscription: an https address of at most 2,048 characters."`
		P256dh   []byte `json:"p256dh,omitempty" doc:"Its public key. Without it pushes have no body, and some services drop them."`
		Auth     []byte `json:"auth,omitempty" doc:"Its authentication secret."`
	}
}

func subscribeToWake(ctx context.Context, n *node.Node, in *wakeInput) (*route.Answer[demes.WakeView], error) {
	if err := n.Wake().Subscribe(in.Body.Endpoint, in.Body.P256dh, in.Body.Auth); err != nil {
		return nil, err
	}
	return getWake(ctx, n, nil)
}

func unsubscribeFromWake(_ context.Context, n *node.Node, _ *route.Empty) (*route.Empty, error) {
	return route.Done(n.Wake().Unsubscribe())
}

func testWake(_ context.Context, n *node.Node, _ *route.Empty) (*route.Empty, error) {
	return route.Done(n.Wake().Test())
}

type previewsInput struct {
	Body struct {
		On  bool   `json:"on"`
		Key []byte `json:"key,omitempty" doc:"With on: an uncompressed point of P-256, which holds for four weeks. Without it, no previews are made."`
	}
}

func setPreviews(ctx context.Context, n *node.Node, in *previewsInput) (*route.Answer[demes.WakeView], error) {
	if err := n.Wake().SetExcerpts(in.Body.On, in.Body.Key); err != nil {
		return nil, err
	}
	return getWake(ctx, n, nil)
}

// PreviewAuthors names the devices whose previews may be shown.
type PreviewAuthors struct {
	Authors map[string]uint64 `json:"authors" doc:"By device: the sequence number up to which its messages are not new."`
}

func getPreviewAuthors(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[PreviewAuthors], error) {
	authors, err := n.ExcerptAuthors(ctx, in.ChatID())
	return route.Answered(PreviewAuthors{authors}, err)
}
