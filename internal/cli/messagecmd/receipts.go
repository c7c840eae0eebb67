package messagecmd

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
)

var receiptTexts = map[demes.ReceiptState]string{
	demes.ReceiptJoinedLater: "joined later",
	demes.ReceiptWaiting:     "not delivered yet",
	demes.ReceiptLacksFiles:  "has the message, files not confirmed",
}

// Receipts makes "demes message receipts".
func Receipts(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "receipts MESSAGE",
		Short: "Show who has got a message, and who has read it",
		Long: `Show who has got a message with its files, and who has read it. People who joined
after it was sent are listed as such, whether or not they can see it.` + aboutMessage,
		Example: "  demes message receipts 12",
		Args:    cmdline.Needs("a message"),
	}
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, path string) error {
		all, err := client.Get[demes.ReceiptsView](ctx, t.Node, path+"/receipts")
		if err != nil {
			return err
		}
		rows := [][]string{{"NAME", "RECEIPT"}}
		for _, one := range all.Receipts {
			rows = append(rows, []string{one.Name, cmp.Or(receiptTexts[one.State], string(one.State))})
		}
		t.PrintResultTable(all, rows)
		if len(all.Receipts) == 0 && !t.JSON {
			t.Warn("This message has no receipts", "It needs another member. Until it has its number in the chat, only its author gets receipts.")
		}
		return nil
	})
}
