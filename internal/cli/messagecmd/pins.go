package messagecmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Pin makes "demes message pin".
func Pin(p *task.Program) *cobra.Command {
	var off bool
	command := &cobra.Command{
		Use:   "pin MESSAGE",
		Short: "Pin a message for everyone in a chat",
		Long: fmt.Sprintf(`Pin a message for everyone, or unpin it with --off. The founder and admins can do
that, and everyone in a chat that began without a title. A chat has up to %d
pinned messages: one more unpins the oldest.`, demes.MaxPins) + aboutMessage,
		Args: cmdline.Needs("a message"),
	}
	command.Flags().BoolVar(&off, "off", false, "unpin it")
	return messageCommand(p, command, func(ctx context.Context, t *task.Task, message string) error {
		return t.Node.Call(ctx, putOrDelete(off), message+"/pin", nil, nil)
	})
}

// Pins makes "demes message pins".
func Pins(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "pins",
		Short: "List the pinned messages of a chat",
		Long:  "List the pinned messages of a chat, the one that was pinned last first.",
	}, func(ctx context.Context, t *task.Task) error {
		pins, err := client.Get[demes.PinsView](ctx, t.Node, t.InChat("pins"))
		if err != nil {
			return err
		}
		rows := [][]string{{"MESSAGE", "TIME", "FROM", "TEXT"}}
		for _, m := range pins.Messages {
			rows = append(rows, []string{wording.MessageName(m.ID, m.Position), wording.Minute(m.SentAt), m.Author.Name, wording.Text(m)})
		}
		t.PrintResultTable(pins, rows)
		return nil
	})
}
