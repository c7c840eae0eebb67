package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerStorage() {
	register(s, call("get-storage", http.MethodGet, "/storage", http.StatusOK, "How much of this device's disk the files of all chats take"), getStorage)
	register(s, call("change-storage", http.MethodPatch, "/storage", http.StatusOK, "Change how much they may take. Files that are here stay"), changeStorage)
}

func getStorage(ctx context.Context, n *node.Node, _ *struct{}) (*answer[demes.StorageView], error) {
	view, err := n.Storage(ctx)
	return answered(view, err)
}

type storageInput struct {
	Body struct {
		Limit int64 `json:"limit" minimum:"0" doc:"In bytes. One chat may take a quarter of it, and what one device sends to a chat a tenth."`
	}
}

func changeStorage(ctx context.Context, n *node.Node, in *storageInput) (*answer[demes.StorageView], error) {
	if err := n.SetStorage(ctx, in.Body.Limit); err != nil {
		return nil, err
	}
	return getStorage(ctx, n, nil)
}
