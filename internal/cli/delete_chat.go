package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func deleteChatCommand(p *program) *cobra.Command {
	var yes bool
	command := &cobra.Command{
		Use:         "delete-chat",
		Annotations: map[string]string{requestRule: requestsEqual},
		Short:       "Delete a chat from this device",
		Long: `Delete a chat from this device, with all its messages and files. If you are still
a member, you leave it on all your devices. These and the other members keep
their messages.

This cannot be undone. To keep a copy, run demes chat export first.`,
	}
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.listedChatCommand(command, func(ctx context.Context, t *task) error {
		question := "Delete %q from this device, with all its messages and files?"
		if t.chat.Phase == demes.PhaseLive || t.chat.Phase == demes.PhaseLobby {
			question = "Leave %q on all your devices, and delete all its messages and files from this one?"
		}
		if !yes {
			if sure, err := t.confirm(ctx, fmt.Sprintf(question, plain(t.chat.Title))); err != nil || !sure {
				return err
			}
		}
		return t.node.Call(ctx, "DELETE", t.inChat(), nil, nil)
	})
}
