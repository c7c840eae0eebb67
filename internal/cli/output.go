package cli

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

// nodeRunners are the commands whose output is only a log. A node goes on without it, as on a full disk.
var nodeRunners = []string{"run", "desktop", "serve", "phone", "lab"}

// output is a standard output that stops its command when it cannot be written.
type output struct {
	to   io.Writer
	stop context.CancelCauseFunc
}

// lostOutput is why an output has stopped its command.
type lostOutput struct{ error }

func (o output) Write(text []byte) (int, error) {
	if len(text) == 0 { // a full device refuses even that
		return 0, nil
	}
	n, err := o.to.Write(text)
	if err != nil {
		o.stop(lostOutput{err})
	}
	return n, err
}

// executeChecked runs a command, and fails if what it prints is lost.
func (c *console) executeChecked(ctx context.Context, root *cobra.Command, args []string) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	checked := output{c.stdout, stop}
	root.SetOut(checked)
	cmd, _, _ := root.Find(args) // running it explains the error
	if runsNode := cmd == root && !slices.Contains(args, "--version") || slices.Contains(nodeRunners, cmd.Name()); !runsNode {
		c.stdout = checked
		defer func() { c.stdout = checked.to }()
	}
	err := root.ExecuteContext(ctx)
	if lost, is := errors.AsType[lostOutput](context.Cause(ctx)); is {
		return demes.Problem(demes.CodeBadInput, "The output could not be written: "+reason(lost.error), "The command may have done its work. Check before you try again.")
	}
	return err
}
