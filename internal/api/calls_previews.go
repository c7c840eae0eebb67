package api

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

type previewsOutput struct {
	Previews []demes.PreviewView `json:"previews"`
}

func listPreviews(ctx context.Context, n *node.Node, _ *empty) (*answer[previewsOutput], error) {
	previews := n.Previews(ctx)
	for _, p := range previews {
		if p.Last != nil {
			*p.Last = read(*p.Last)
		}
	}
	return answered(previewsOutput{list(previews)}, ctx.Err())
}
