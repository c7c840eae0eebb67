package messagecmd

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// hitList is how the API and --json list what a search has found.
type hitList struct {
	Hits     []demes.HitView     `json:"hits"`
	Imported []demes.ImportedHit `json:"imported,omitempty"` // only in --json
	Skipped  []demes.Skipped     `json:"skipped,omitempty"`
}

// Search makes "demes search".
func Search(p *task.Program) *cobra.Command {
	var wanted, from string
	var since, before time.Time
	var files bool
	var most int
	command := &cobra.Command{
		Use:   "search [WORDS...]",
		Short: "Find messages and files",
		Long: `Find messages that have all the words, newest first. The beginning of a word is
enough, and accents do not matter. It works in any script. The names of files are
searched too, and so are imported chats.

Before each message are its chat, its number, its time and its author.`,
		Example: `  demes search dinner --from Ann --since 2026-12-01
  demes search --has-file --before 2026-12-24`,
		Args: cobra.ArbitraryArgs,
	}
	command.Flags().StringVarP(&wanted, "chat", "c", "", "search only this `CHAT`: a part of its title, or the start of its id")
	command.Flags().StringVar(&from, "from", "", "only messages of the person with this `NAME`")
	command.Flags().IntVarP(&most, "lines", "n", 50, "show at most this `NUMBER` of messages, up to 200")
	command.Flags().BoolVar(&files, "has-file", false, "only messages with pictures or other files")
	cmdline.PastFlag(command, &since, "since", "only messages since this `TIME`, such as 2h, 7d, yesterday or \"2026-12-24 18:00\"")
	cmdline.PastFlag(command, &before, "before", "only messages from before this `TIME`")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		query := url.Values{"q": {strings.Join(t.Args, " ")}, "limit": {fmt.Sprint(most)}, "imported": {"true"}}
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
		return listHits(ctx, t, "/search", query, wanted, "Nothing was found", "A message must have all the words. The beginning of a word is enough.")
	})
}

// listHits prints the messages that a query finds in the wanted chat, or in all. If there are none, it says so with advice.
func listHits(ctx context.Context, t *task.Task, path string, query url.Values, wanted, none, advice string) error {
	list, err := t.Chats(ctx)
	if err != nil {
		return err
	}
	if wanted != "" {
		chat, err := t.FindChat(ctx, list.Chats, wanted)
		if err != nil {
			return err
		}
		query.Set("chat", chat.ID)
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	found, err := getHits(ctx, t, path)
	if err != nil {
		return err
	}
	t.PrintResultTable(found.withImportedApart(), hitRows(found.Hits, list.Chats))
	for _, one := range found.Skipped {
		warnOfSkipped(t, one, list.Chats)
	}
	behind := catchingUp(list.Chats, query.Get("chat"))
	for _, chat := range behind {
		t.Warn(console.InQuotes(chat.Title)+" is still catching up", fmt.Sprintf("It has %d of %d messages and changes. Try again in a moment to find more.", chat.CatchingUp.Done, chat.CatchingUp.Total))
	}
	if len(found.Hits)+len(found.Skipped)+len(behind) == 0 && !t.JSON {
		t.Warn(none, advice)
	}
	return nil
}

// catchingUp returns the chats whose messages are still arriving. If id is set, it considers only that chat.
func catchingUp(chats []demes.ChatView, id string) (behind []demes.ChatView) {
	for _, chat := range chats {
		if chat.CatchingUp != nil && (id == "" || chat.ID == id) {
			behind = append(behind, chat)
		}
	}
	return behind
}

func warnOfSkipped(t *task.Task, one demes.Skipped, chats []demes.ChatView) {
	what := wording.Short(one.Chat)
	if at := slices.IndexFunc(chats, func(chat demes.ChatView) bool { return chat.ID == one.Chat }); at >= 0 {
		what = console.InQuotes(chats[at].Title)
	}
	if one.Import != "" {
		what = "An import of " + what
	}
	t.Warn(what+" was not searched", one.Problem.Title+". "+one.Problem.Detail)
}

// hitRows are the rows of the table that shows what was found.
func hitRows(hits []demes.HitView, chats []demes.ChatView) (rows [][]string) {
	titles := map[string]string{}
	for _, chat := range chats {
		titles[chat.ID] = chat.Title
	}
	for _, hit := range hits {
		name := wording.MessageName(hit.Message, hit.Position)
		if hit.Imported != nil {
			name = "imported " + name
		}
		rows = append(rows, []string{titles[hit.Chat], name, wording.Minute(hit.SentAt), hit.Author.Name + ": " + hit.Snippet})
	}
	return rows
}

// getHits requests a list of hits. While messages are being indexed, it shows the progress and retries.
func getHits(ctx context.Context, t *task.Task, path string) (hitList, error) {
	for shown := ""; ; {
		found, err := client.Get[hitList](ctx, t.Node, path) // the node waits a second for the index
		at := slices.IndexFunc(found.Skipped, func(one demes.Skipped) bool { return one.Problem.Code == demes.CodeIndexing })
		if err != nil || at < 0 {
			return found, err
		}
		if progress := found.Skipped[at].Problem.Detail; progress != shown && console.IsTerminal(t.Stderr) {
			shown = progress
			_, _ = fmt.Fprintln(t.Stderr, "Preparing the search.", progress)
		}
	}
}

// withImportedApart returns the list as --json prints it: imported messages have a field of their own, so that no
// script takes them for signed ones.
func (l hitList) withImportedApart() hitList {
	out := hitList{Hits: []demes.HitView{}, Skipped: l.Skipped}
	for _, hit := range l.Hits {
		if hit.Imported != nil {
			out.Imported = append(out.Imported, hit.AsImported())
		} else {
			out.Hits = append(out.Hits, hit)
		}
	}
	return out
}
