package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func statusCommand(p *program) *cobra.Command {
	return p.nodeCommand(&cobra.Command{
		Use:   "status",
		Short: "Show the state of your node and your chats",
		Long:  "Show the state of your node and your chats, one line for each. --verbose shows\nthe details.",
	}, func(ctx context.Context, t *task) error {
		node, err := client.Get[demes.NodeView](ctx, t.node, "/node")
		if err != nil {
			return err
		}
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		problems := checkBackups(ctx, t.node)
		if dir, err := t.folder(); err == nil {
			if disk := checkDisk(dir); !disk.OK {
				problems = append(problems, disk)
			}
		}
		waiting, _ := client.Get[joinList](ctx, t.node, "/joins") // a node of an earlier release has no such list
		switch {
		case t.json:
			t.printJSON(struct {
				Node demes.NodeView `json:"node"`
				chatList
				Problems []check          `json:"problems,omitempty"`
				Joins    []demes.JoinView `json:"joins,omitempty"`
			}{node, list, problems, waiting.Joins})
			return nil
		case t.verbose:
			t.showDetails(node, list)
		default:
			t.showStatus(node, list)
		}
		for _, join := range waiting.Joins {
			t.printf("\nJoining a chat: %s (see demes chat joins)\n", plain(joinSummary(join)))
		}
		for _, c := range problems {
			t.printf("\n! %s.\n  %s\n", plain(c.Detail), plain(c.Advice))
		}
		return nil
	})
}

func (t *task) showStatus(node demes.NodeView, list chatList) {
	role := ""
	if node.Keeper {
		role = " (a keeper: it cannot read messages)"
	}
	t.printf("%s%s, at http://localhost:%d/\n", plain(node.Name), role, t.node.Port)
	t.warnIfRestored(node)
	t.warnOfKeyLog(node)
	var rows [][]string
	for _, chat := range list.Chats {
		unread := ""
		if chat.Desk.Unread > 0 {
			unread = fmt.Sprintf("%d unread", chat.Desk.Unread)
		}
		rows = append(rows, []string{"  " + chat.Title, presentIn(chat), summary(chat), unread})
	}
	for _, join := range list.Returning {
		rows = append(rows, []string{"  " + join.Title, "", rejoinState(join)})
	}
	t.table(rows)
}

func (t *task) showDetails(node demes.NodeView, list chatList) {
	t.table([][]string{
		{"name", node.Name},
		{"device", node.Device},
		{"version", node.Version},
		{"page", fmt.Sprintf("http://localhost:%d/", t.node.Port)},
		{"data", node.DataDir},
		{"addresses", strings.Join(node.Addresses, " ")},
	})
	t.warnIfRestored(node)
	t.warnOfKeyLog(node)
	for _, chat := range list.Chats {
		t.printf("\n%s\n", plain(chat.Title))
		t.table([][]string{
			{"  id", chat.ID},
			{"  state", stateOf(chat)},
			{"  host", nameOf(chat.Host)},
			{"  next host", nameOf(chat.Next)},
			{"  members", presentIn(chat)},
			{"  messages", fmt.Sprint(chat.Position)},
		})
		if problem := problemOf(chat); problem != nil {
			t.printf("  ! %s\n    %s\n", plain(problem.Title), plain(problem.Detail))
		}
	}
	for _, join := range list.Returning {
		t.printf("\n%s\n", plain(join.Title))
		t.table([][]string{{"  id", join.Chat}, {"  state", rejoinState(join)}})
		if join.Problem != nil {
			t.printf("    %s\n    To remove the chat from the list: demes chat leave --chat %s\n", plain(join.Problem.Detail), short(join.Chat))
		}
	}
}

func (t *task) warnIfRestored(node demes.NodeView) {
	if node.Restored {
		t.printf("\n! This profile was restored from a backup, or copied.\n  If another copy is running, stop it. Before you can write in a chat, DeMes asks\n  its members what this copy is missing.\n\n")
	}
}

// presentIn says how many people are online, however many devices they have. Keepers are not
// among them.
func presentIn(chat demes.ChatView) string {
	people := map[string]bool{}
	for _, m := range chat.Members {
		if !m.Keeper {
			people[m.Account] = people[m.Account] || m.Online
		}
	}
	online := 0
	for _, here := range people {
		if here {
			online++
		}
	}
	return fmt.Sprintf("%d of %d online", online, len(people))
}
