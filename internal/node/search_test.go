package node_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// finds returns the texts that a node finds, newest first.
func (p *party) finds(q demes.SearchQuery) string {
	p.w.t.Helper()
	q.Limit = 20
	hits, err := p.Search(context.Background(), q)
	if err != nil {
		p.w.t.Fatal(err)
	}
	var out []string
	for _, hit := range hits {
		out = append(out, hit.Snippet)
	}
	return fmt.Sprintf("%q", out)
}

func TestASearchFindsWhatTheUserSees(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	id, all := w.group("Alice", "Bob")
	alice, bob := all[0], all[1]
	ctx := context.Background()
	kept, edited, deleted := alice.say(id, "dinner at **Émile's**"), bob.say(id, "dinner at eight"), alice.say(id, "dinner is cancelled")
	w.settled(id, 3, all...)
	time.Sleep(time.Second) // the index has whole seconds
	beforeEdits := edited.SentAt.Add(time.Second)
	for _, text := range []string{"supper at eight", "supper at nine"} {
		if err := bob.EditMessage(ctx, id, eventID(t, edited.ID), text); err != nil {
			t.Fatal(err)
		}
		w.until("both see "+text, func() bool {
			return alice.message(id, edited.ID).Text == text && bob.message(id, edited.ID).Text == text
		})
	}
	if err := alice.DeleteMessage(ctx, id, eventID(t, deleted.ID)); err != nil {
		t.Fatal(err)
	}
	w.until("both see the deletion", func() bool { return alice.message(id, deleted.ID).Deleted && bob.message(id, deleted.ID).Deleted })
	for _, p := range all {
		for _, test := range []struct {
			q    demes.SearchQuery
			want string
		}{
			{demes.SearchQuery{Text: "dinner"}, `["dinner at Émile's"]`},
			{demes.SearchQuery{Text: "eight"}, "[]"},
			{demes.SearchQuery{Text: "supp at", Chat: id}, `["supper at nine"]`},
			{demes.SearchQuery{Text: "supper", Before: beforeEdits}, `["supper at nine"]`},
			{demes.SearchQuery{Text: "supper", Since: beforeEdits}, "[]"},
			{demes.SearchQuery{Text: "emile"}, `["dinner at Émile's"]`},
			{demes.SearchQuery{Text: "at", From: "bob"}, `["supper at nine"]`},
			{demes.SearchQuery{From: "ali"}, `["dinner at Émile's"]`},
			{demes.SearchQuery{Text: "at", From: "nobody"}, "[]"},
			{demes.SearchQuery{Text: "at", Since: kept.SentAt.AddDate(1, 0, 0)}, "[]"},
		} {
			if got := p.finds(test.q); got != test.want {
				t.Errorf("%s searches %+v: got %s, want %s", p.name, test.q, got, test.want)
			}
		}
	}
	if _, err := alice.Search(ctx, demes.SearchQuery{Text: `" *`}); err == nil {
		t.Error("a search without a word found something")
	}
}

func TestMessagesThatASearchHidesDoNotShortenItsResults(t *testing.T) {
	longtest.Only(t)
	w := newWorld(t)
	id, all := w.group("Alice", "Bob")
	for _, text := range []string{"duck one", "duck two", "a ||duck|| in secret", "duck three"} {
		all[0].say(id, text)
	}
	w.settled(id, 4, all...)
	if hits, err := all[0].Search(context.Background(), demes.SearchQuery{Text: "duck", Limit: 3}); err != nil || len(hits) != 3 {
		t.Errorf("Alice asks for 3 of the 3 ducks outside spoilers: got %d, %v", len(hits), err)
	}
}
