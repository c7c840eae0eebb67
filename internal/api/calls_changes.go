package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerChanges() {
	op := call("list-changes", http.MethodGet, "/chats/{chat}/changes", http.StatusOK, "Who joined, left or was removed, and what else was changed")
	op.Description = "The lines between the messages, oldest first, as far back as this device may see the chat. " +
		"Each stands after the message with its after_position. Ignore kinds that you do not know."
	register(s, op, listChanges)
}

func listChanges(ctx context.Context, n *node.Node, in *ChatPath) (*answer[demes.ChangesView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	changes, err := n.Changes(ctx, id)
	return answered(demes.ChangesView{Changes: list(changes)}, err)
}
