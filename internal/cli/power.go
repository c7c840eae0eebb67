package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func powerCommand(p *program) *cobra.Command {
	var change demes.PowerChange
	command := &cobra.Command{
		Use:   "power [awake|asleep]",
		Short: "Put this node to sleep, or wake it",
		Long: `Show whether this node sleeps and what it runs on, or put it to sleep, or wake
it. Asleep, it still gets and sends messages, with very little traffic. It hosts
and votes only while no other device can, and fetches large files only when you
open them. A node always starts awake.`,
		Example:   "  demes node power asleep",
		ValidArgs: []string{string(demes.PowerAwake), string(demes.PowerAsleep)},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			} else if len(args) > 1 {
				return flagError(cmd, errors.New("a node is either awake or asleep"))
			}
			if change.Mode = demes.PowerMode(args[0]); change.Mode != demes.PowerAwake && change.Mode != demes.PowerAsleep {
				return flagError(cmd, fmt.Errorf("a node is awake or asleep, not %q", args[0]))
			}
			return nil
		},
	}
	return p.nodeCommand(command, func(ctx context.Context, t *task) (err error) {
		var now demes.Power
		if change.Mode == "" {
			err = t.node.Call(ctx, "GET", "/power", nil, &now)
		} else {
			err = t.node.Call(ctx, "PUT", "/power", change, &now)
		}
		if err != nil {
			return err
		}
		source := "mains power"
		if now.Battery {
			source = "battery"
		}
		t.answerTable(now, [][]string{{"mode", string(now.Mode)}, {"runs on", source}})
		return nil
	})
}
