package cli

import (
	"context"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func storageCommand(p *program) *cobra.Command {
	var limit string
	command := &cobra.Command{
		Use:   "storage",
		Short: "Show or limit the space that files take here",
		Long: `Show how much space the files of all your chats take on this device. With
--limit, change how much they may take. When it is reached, this device fetches
only files that you open. Files that are here stay.`,
		Example: "  demes storage --limit 50GB",
		Args: func(cmd *cobra.Command, args []string) error {
			if _, err := parseSize(limit); limit != "" && err != nil {
				return usageError{err}
			}
			return needs()(cmd, args)
		},
	}
	command.Flags().StringVar(&limit, "limit", "", "let files take up to this `SIZE`, such as 500MB or 50GB")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		if limit != "" {
			bytes, _ := parseSize(limit)
			if err := t.node.Call(ctx, "PATCH", "/storage", map[string]int64{"limit": bytes}, nil); err != nil {
				return err
			}
		}
		view, err := client.Get[demes.StorageView](ctx, t.node, "/storage")
		if err != nil {
			return err
		}
		t.answerTable(view, [][]string{{"files", sizeOf(view.Used)}, {"limit", sizeOf(view.Limit)}, {"free on the disk", sizeOf(view.Free)}})
		return nil
	})
}

// parseSize reads a size as sizeOf writes it.
func parseSize(text string) (int64, error) {
	number, factor := strings.ToUpper(strings.ReplaceAll(text, " ", "")), 1.0
	for unit, bytes := range map[string]float64{"KB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12} {
		if rest, has := strings.CutSuffix(number, unit); has {
			number, factor = rest, bytes
			break
		}
	}
	size, err := strconv.ParseFloat(number, 64)
	if err != nil || !(size >= 0 && size*factor < math.MaxInt64/2) {
		return 0, errors.New("--limit takes a size such as 500MB or 50GB")
	}
	return int64(size * factor), nil
}
