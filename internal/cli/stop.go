package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/pace"
)

func stopCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "stop",
		Short: "Stop your node",
		Long:  "Stop your node, and wait until it has ended. It first hands over the chats that\nit hosts.",
	}, func(ctx context.Context, t *task) error { return p.stop(ctx, t.node) })
}

// stop stops a node, and waits until it has ended.
func (p *program) stop(ctx context.Context, node *client.Client) error {
	if err := node.Call(ctx, "POST", "/shutdown", nil, nil); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, daemon.StopWithin)
	defer cancel()
	for { // the last thing that a node does is to remove its token
		if now, err := p.node(); err != nil || now.Token != node.Token {
			return nil
		}
		if !pace.Sleep(ctx, lookEvery) {
			return demes.Problem(demes.CodeUnreachable, "The node is still stopping", "Wait a moment, or end its process.")
		}
	}
}
