package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func changesCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "changes",
		Short: "List who joined, left or was removed, and what else was changed",
		Long: `List who joined, left or was removed, and who got a new device, role or name,
with the changes of the title and of disappearing messages. demes tail shows the
same between the messages.`,
	}, func(ctx context.Context, t *task) error {
		all, err := t.changes(ctx)
		if err != nil {
			return err
		}
		rows := [][]string{{"TIME", "AFTER MESSAGE", "CHANGE"}}
		for _, c := range all.Changes {
			rows = append(rows, []string{c.At.Local().Format(minuteFormat), fmt.Sprint(c.AfterPosition), c.Sentence()})
		}
		t.answerTable(all, rows)
		return nil
	})
}

func (t *task) changes(ctx context.Context) (demes.ChangesView, error) {
	return client.Get[demes.ChangesView](ctx, t.node, t.inChat("changes"))
}

// tailChanges are the changes that tail prints between the messages.
type tailChanges struct {
	from    uint64             // those after earlier messages than this one are not printed
	waiting []demes.ChangeView // not printed yet, oldest first
}

// loadChanges fetches the changes. Scripts get them as live events, or from demes chat changes.
func (t *tail) loadChanges(ctx context.Context) error {
	if t.json {
		return nil
	}
	all, err := t.changes(ctx)
	t.between.waiting = all.Changes
	return err
}

// beginChanges leaves out the changes from before the first page. Those right before its first message stay.
func (t *tail) beginChanges(first demes.PageView) {
	t.between.from = first.Head.Position
	if at := slices.IndexFunc(first.Messages, func(m demes.MessageView) bool { return m.Position != nil }); at >= 0 {
		t.between.from = *first.Messages[at].Position - 1
	}
}

// skipChanges leaves out all changes so far.
func (t *tail) skipChanges() {
	for _, c := range t.between.waiting {
		t.shown[c.ID] = c.Sentence()
	}
}

// printChanges prints the waiting changes that come before the message with a position; with nil, all.
func (t *tail) printChanges(before *uint64) {
	for b := &t.between; len(b.waiting) > 0 && (before == nil || b.waiting[0].AfterPosition < *before); b.waiting = b.waiting[1:] {
		c := b.waiting[0]
		if text := c.Sentence(); t.shown[c.ID] != text && c.AfterPosition >= b.from && !c.At.Before(t.since) {
			t.shown[c.ID] = text
			t.printf("%6s  %s  %s\n", "*", c.At.Local().Format(minuteFormat), plain(text))
		}
	}
}

// followChanges prints the changes that a live event has, or announces.
func (t *tail) followChanges(ctx context.Context, event client.Event) error {
	var fresh demes.ChangesView
	if json.Unmarshal(event.Detail, &fresh) == nil {
		t.between.waiting = append(t.between.waiting, fresh.Changes...)
	} else if err := t.loadChanges(ctx); err != nil {
		return err
	}
	t.printChanges(nil)
	return nil
}
