package view

import (
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
)

// SearchStart is what a chat contributes to a search before the store's index is read.
type SearchStart struct {
	Authors []demes.DeviceID // the devices that the query's From names here
	Unsent  []demes.HitView  // the results in the outbox
}

// StartSearch resolves the author of query q, and searches the outbox. words is the tokenized query text.
func (m Messages) StartSearch(c *chat.Chat, q demes.SearchQuery, words tokenize.Query) (start SearchStart, err error) {
	start.Authors = authors(c, q.From)
	if q.From == "" || slices.Contains(start.Authors, c.Facts().Self()) {
		start.Unsent, err = m.VisibleHits(c, unsentHits(c, q), q, words)
	}
	return start, err
}

// isInPeriod reports whether a time passes the dates of a query.
func isInPeriod(at time.Time, q demes.SearchQuery) bool {
	return !at.Before(q.Since) && (q.Before.IsZero() || at.Before(q.Before))
}

// VisibleHits converts index hits to search results, one per message. It drops the messages whose current, visible
// text lacks the words, or whose time is outside the dates of q.
func (m Messages) VisibleHits(c *chat.Chat, hits []journal.Hit, q demes.SearchQuery, words tokenize.Query) (out []demes.HitView, err error) {
	seen := map[demes.EventID]bool{}
	for _, hit := range hits {
		id := hit.Message()
		v, known, err := m.Find(c, id)
		if err != nil {
			return nil, err
		}
		if !known || seen[id] || !isInPeriod(v.SentAt, q) {
			continue
		}
		if found, matches := Match(v, words); matches {
			seen[id] = true
			out = append(out, found)
		}
	}
	return out, nil
}

// Match returns the search result for a message, if its visible text has the words.
func Match(v demes.MessageView, words tokenize.Query) (hit demes.HitView, matches bool) {
	text := searchableText(v, richtext.Masked(v.Text)) // a hit would reveal the content of a spoiler
	if text == "" || !words.Empty() && len(words.Find(text)) == 0 {
		return hit, false
	}
	return hitView(v, words, fileName), true
}

// unsentHits returns search candidates from the outbox, which the store's index does not cover. These are the
// unsent messages and edits that pass the query's file filter.
func unsentHits(c *chat.Chat, q demes.SearchQuery) (hits []journal.Hit) {
	for _, item := range c.Outbox().Unsigned() {
		if !item.Kind.HasContent() {
			continue
		}
		if q.Files && len(wire.FilesIn(item.Payload)) == 0 {
			continue
		}
		hit := journal.Hit{Event: demes.EventID{Device: c.Facts().Self(), Seq: item.Seq}}
		if a := wire.AmendIn(item.Payload); a.GetEdit() != "" {
			hit.Target = new(wire.GetRef(a.GetTarget()))
		} else if a != nil {
			continue
		}
		hits = append(hits, hit)
	}
	return hits
}

// searchableText returns the text that a search matches against: text, followed by the message's poll options and
// file names.
func searchableText(v demes.MessageView, text string) string { return allText(v, text, fileName) }

func fileName(f demes.FileView) string { return f.Name }

// allText returns text followed by one line for each of the message's poll options and files. label returns the
// line for a file.
func allText(v demes.MessageView, text string, label func(demes.FileView) string) string {
	lines := []string{text}
	if v.Poll != nil {
		for _, option := range v.Poll.Options {
			lines = append(lines, "• "+option.Text)
		}
	}
	for _, f := range v.Files {
		lines = append(lines, label(f))
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// authors resolves a search's author filter to the devices of current and former members. word may be a name
// prefix, an account ID or a device ID.
func authors(c *chat.Chat, word string) (out []demes.DeviceID) {
	if word == "" {
		return nil
	}
	name := tokenize.ParseBeginnings(word)
	for _, d := range c.Roster().Devices() {
		account := c.Roster().CertOf(d) != nil && c.Roster().PersonOf(d).String() == word
		if account || d.String() == word || len(name.Find(c.Roster().PersonName(d))) > 0 {
			out = append(out, d)
		}
	}
	return out
}

// hitView builds the search result for a message: a plain-text snippet in which the search words are highlighted.
// label returns the text to show for an attached file.
func hitView(v demes.MessageView, words tokenize.Query, label func(demes.FileView) string) demes.HitView {
	found := allText(v, richtext.Plain(v.Text), label)
	out := demes.HitView{Chat: v.Chat, Message: v.ID, Position: v.Position, Author: v.Author, SentAt: v.SentAt, Imported: v.Imported}
	var text strings.Builder
	for _, part := range tokenize.Snippet(found, words.Find(found)) {
		text.WriteString(part.Text)
		out.Parts = append(out.Parts, demes.SnippetPart{Text: part.Text, Found: part.Found})
	}
	out.Snippet = text.String()
	return out
}
