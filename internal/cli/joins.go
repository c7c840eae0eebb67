package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// joinList is the API's list of the joins that have not ended.
type joinList struct {
	Joins  []demes.JoinView `json:"joins"`
	Failed []demes.JoinView `json:"failed,omitempty"`
}

func joinsCommand(p *program) *cobra.Command {
	command := p.nodeCommand(&cobra.Command{
		Use:   "joins",
		Short: "List the chats that you are waiting to join, and cancel that",
		Long: `List the joins that have not ended, and whom each is waiting for. A join goes on
by itself, also after a restart, until its link expires. To stop one, use
demes chat joins cancel.`,
		Args: noCommand,
	}, func(ctx context.Context, t *task) error {
		list, err := client.Get[joinList](ctx, t.node, "/joins")
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "INVITED BY", "UNTIL", "STATE"}}
		for _, join := range list.Joins {
			until := "-"
			if join.ExpiresAt != nil {
				until = join.ExpiresAt.Local().Format(minuteFormat)
			}
			rows = append(rows, []string{short(join.Join), cmp.Or(join.InvitedBy, "-"), until, joinSummary(join)})
		}
		t.answerTable(list, rows)
		for _, join := range list.Failed {
			if !t.json && join.Problem != nil {
				t.warn("Join "+short(join.Join)+" has ended: "+plain(join.Problem.Title), plain(join.Problem.Detail))
			}
		}
		return nil
	})
	command.AddCommand(cancelJoinCommand(p))
	return command
}

// joinSummary is joinProgress for a table.
func joinSummary(join demes.JoinView) string {
	switch {
	case join.State == demes.JoinConnecting && join.Waits != "":
		return "waiting for " + join.Waits
	case join.State == demes.JoinConnecting && join.Problem != nil:
		return join.Problem.Title
	}
	join.Problem = nil
	return joinProgress(join)
}

func cancelJoinCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "cancel ID",
		Short: "Stop waiting to join a chat",
		Long: `Stop waiting to join a chat. ID is the join's id, or the start of it, from
demes chat joins. If you were accepted already, the members may still list you.`,
		Args: needs("an id"),
	}, func(ctx context.Context, t *task) error {
		list, err := client.Get[joinList](ctx, t.node, "/joins")
		if err != nil {
			return err
		}
		wanted := strings.ToUpper(strings.TrimSpace(t.args[0]))
		fitting := slices.DeleteFunc(list.Joins, func(join demes.JoinView) bool { return wanted == "" || !strings.HasPrefix(join.Join, wanted) })
		switch len(fitting) {
		case 0:
			return demes.Problem(demes.CodeUnknownJoin, "No waiting join has this id", "It may have ended. See the ids with: demes chat joins.")
		case 1:
			return t.node.Call(ctx, "DELETE", client.Path("joins", fitting[0].Join), nil, nil)
		}
		return demes.Problem(demes.CodeBadInput, "Several joins have an id that starts like this", "Give more of the id. None was cancelled.")
	})
}
