package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
)

func removeCommand(p *program) *cobra.Command {
	var yes bool
	command := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member from a chat, and cancel its invite links",
		Long: `Remove a member with all their devices. They keep the messages they have. All
open invite links of the chat are cancelled, because they may know them. People
who were added by name still arrive.

The founder can remove everybody, and admins can remove members. On a terminal
you are asked first.`,
		Args: needs("a name"),
	}
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		who, err := choosePerson(t.chat, t.args[0])
		if err != nil {
			return err
		}
		if !yes {
			sure, err := t.confirmUnlessScript(ctx, fmt.Sprintf("Remove %s, and cancel all open invite links?", plain(who.Name)))
			if err != nil || !sure {
				return err
			}
		}
		if err := t.node.Call(ctx, "DELETE", t.inChat("members", who.Device), nil, nil); err != nil {
			return err
		}
		t.answer(who, "%s is being removed. All open invite links are cancelled. For a new one, use demes invite.\n", plain(who.Name))
		t.warnOfWaiting()
		return nil
	})
}

// callInOrder asks for a change that takes effect only when it has its place in the order.
func (t *task) callInOrder(ctx context.Context, method, path string, body any) error {
	err := t.node.Call(ctx, method, path, body, nil)
	if err == nil {
		t.warnOfWaiting()
	}
	return err
}

// warnOfWaiting says for whom such a change has to wait.
func (t *task) warnOfWaiting() {
	if !t.json && len(t.chat.WaitingFor) > 0 {
		t.warn("This waits for "+plain(t.chat.WaitingText), finishesByItself)
	}
}

// warnOfWaitingChats is warnOfWaiting for a change in all chats.
func (t *task) warnOfWaitingChats(ctx context.Context) {
	list, _ := t.chats(ctx) // the change is saved in any case
	for _, chat := range list.Chats {
		if !t.json && len(chat.WaitingFor) > 0 {
			t.warn(fmt.Sprintf("In %s, this waits for %s", inQuotes(chat.Title), chat.WaitingText), finishesByItself)
		}
	}
}

const finishesByItself = "It is saved, and finishes by itself when they are online while DeMes runs here."
