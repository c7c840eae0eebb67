package cli

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// hitList is how the API and --json list what a search has found.
type hitList struct {
	Hits []demes.HitView `json:"hits"`
}

func searchCommand(p *program) *cobra.Command {
	var wanted, from string
	var since, before time.Time
	var files bool
	var most int
	command := &cobra.Command{
		Use:   "search [WORDS...]",
		Short: "Find messages and files",
		Long: `Find messages that have all the words, newest first. The beginning of a word is
enough, and accents do not matter. It works in any script. The names of files are
searched too.

Before each message are its chat, its number, its time and its author.`,
		Example: `  demes search dinner --from Ann --since 2026-12-01
  demes search --has-file --before 2026-12-24`,
		Args: cobra.ArbitraryArgs,
	}
	command.Flags().StringVarP(&wanted, "chat", "c", "", "search only this `CHAT`: a part of its title, or the start of its id")
	command.Flags().StringVar(&from, "from", "", "only messages of the person with this `NAME`")
	command.Flags().IntVarP(&most, "lines", "n", 50, "show at most this `NUMBER` of messages, up to 200")
	command.Flags().BoolVar(&files, "has-file", false, "only messages with pictures or other files")
	pastFlag(command, &since, "since", "only messages since this `TIME`, such as 2h, 7d, yesterday or \"2026-12-24 18:00\"")
	pastFlag(command, &before, "before", "only messages from before this `TIME`")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		query := url.Values{"q": {strings.Join(t.args, " ")}, "limit": {fmt.Sprint(most)}}
		if wanted != "" {
			chat, err := t.findChat(ctx, list.Chats, wanted)
			if err != nil {
				return err
			}
			query.Set("chat", chat.ID)
		}
		if from != "" {
			query.Set("from", from)
		}
		if !since.IsZero() {
			query.Set("since", since.UTC().Format(time.RFC3339Nano))
		}
		if !before.IsZero() {
			query.Set("before", before.UTC().Format(time.RFC3339Nano))
		}
		if files {
			query.Set("files", "true")
		}
		found, err := client.Get[hitList](ctx, t.node, "/search?"+query.Encode())
		if err != nil {
			return err
		}
		t.answerTable(found, hitRows(found.Hits, list.Chats))
		if len(found.Hits) == 0 && !t.json {
			t.warn("Nothing was found", "A message must have all the words. The beginning of a word is enough.")
		}
		return nil
	})
}

// hitRows are the rows of the table that shows what was found.
func hitRows(hits []demes.HitView, chats []demes.ChatView) (rows [][]string) {
	titles := map[string]string{}
	for _, chat := range chats {
		titles[chat.ID] = chat.Title
	}
	for _, hit := range hits {
		rows = append(rows, []string{titles[hit.Chat], messageName(hit.Message, hit.Position), hit.SentAt.Local().Format(minuteFormat), hit.Author.Name + ": " + hit.Snippet})
	}
	return rows
}
