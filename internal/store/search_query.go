package store

import (
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// Words match by prefix. For a prefix query, FTS5 merges all rows of all matching terms before it returns the
// first. So a query lists the matching terms explicitly if they are few, and FTS5 reads only as many rows as are
// returned. A single letter matches too many terms, and has its own prefix index.

// maxCompletions is how many terms a query lists for one prefix. Finding one takes about 50 µs.
const maxCompletions = 32

// Search runs a full-text search over the stored messages, and returns the hits newest first.
func (s *Store) Search(q journal.Query) (hits []journal.Hit, err error) {
	to := int64(1<<63 - 1)
	if q.ToMs > 0 {
		to = q.ToMs/1000<<rowsBits - 1
	}
	if err := s.indexAll(); err != nil {
		s.log.Warn("the search may miss new messages", "err", err)
	}
	err = s.read("search", func(c *conn) error {
		match, known, err := c.matchQuery(q)
		if err != nil || !known {
			return err
		}
		if q.Below != 0 {
			hits, err = c.hitsBelow(q, match, to)
			return err
		}
		return c.each(sqlSearch, func(r row) error {
			hit := journal.Hit{Event: r.eventID(1)}
			copy(hit.Chat[:], r.ColumnRawBlob(0))
			if target := r.ColumnRawBlob(3); len(target) > 0 {
				edited := targetOf(target)
				hit.Target = &edited
			}
			hits = append(hits, hit)
			return nil
		}, match, q.FromMs/1000<<rowsBits, to, int64(q.Limit))
	})
	if err != nil {
		return nil, err
	}
	return hits, nil
}

// matchQuery translates the search query q into an FTS5 MATCH expression. known is false if q is empty or names an
// unknown chat. Terms need no escaping, since they contain only letters, numbers, marks and emoji.
func (c *conn) matchQuery(q journal.Query) (match string, known bool, err error) {
	all, err := c.termQueries(sqlNextTerm, q.Terms)
	if err != nil {
		return "", false, err
	}
	if q.Chat != (demes.ChatID{}) {
		number, ok, err := c.findChat(q.Chat)
		if err != nil || !ok {
			return "", false, err
		}
		all = append(all, `"`+chatFilterTerm(number)+`"`)
	}
	if q.Files {
		all = append(all, `"`+fileTerm+`"`)
	}
	if q.Kind != "" {
		all = append(all, `"`+kindFilterTerm(q.Kind)+`"`)
	}
	var authors []string
	for _, device := range q.Authors {
		authors = append(authors, `"`+authorFilterTerm(device)+`"`)
	}
	if len(authors) > 0 {
		all = append(all, "("+strings.Join(authors, " OR ")+")")
	}
	return strings.Join(all, " AND "), len(all) > 0, nil
}

// termQueries returns an FTS5 expression for each search term. nextTermSQL reads the vocabulary of the index.
func (c *conn) termQueries(nextTermSQL string, terms []string) (all []string, err error) {
	for _, term := range terms {
		words, err := c.termQuery(nextTermSQL, term)
		if err != nil {
			return nil, err
		}
		all = append(all, words)
	}
	return all, nil
}

// termQuery returns the FTS5 expression for one search term: an OR over the term's alternative tokenizations.
func (c *conn) termQuery(nextTermSQL, term string) (match string, err error) {
	var choices []string
	for _, beginnings := range tokenize.Choices(term) {
		for i, beginning := range beginnings {
			if beginnings[i], err = c.prefixQuery(nextTermSQL, beginning); err != nil {
				return "", err
			}
		}
		choices = append(choices, strings.Join(beginnings, " AND "))
	}
	return "(" + strings.Join(choices, " OR ") + ")", nil
}

// prefixQuery returns an FTS5 expression that matches every indexed word that starts with term. If there are only
// a few such words, the expression lists them, which is faster than an FTS5 prefix search.
func (c *conn) prefixQuery(nextTermSQL, term string) (match string, err error) {
	var words []string
	for from := term; utf8.RuneCountInString(term) > 1; {
		next := ""
		err := c.each(nextTermSQL, func(r row) error { next = r.ColumnText(0); return nil }, from)
		if err != nil {
			return "", err
		}
		if len(words) > 0 && !strings.HasPrefix(next, term) {
			return "(" + strings.Join(words, " OR ") + ")", nil
		}
		if len(words) == maxCompletions || !strings.HasPrefix(next, term) {
			break
		}
		words = append(words, `"`+next+`"`)
		from = next + "\x01" // the smallest string after next
	}
	return `"` + term + `" *`, nil
}

const (
	sqlNextTerm = `SELECT term FROM term WHERE term >= ? ORDER BY term LIMIT 1`

	sqlSearch = `SELECT h.id, f.device, f.seq, c.target FROM terms t CROSS JOIN found f ON f.number = t.rowid
		JOIN chat h ON h.number = f.chat JOIN content c ON c.chat = f.chat AND c.device = f.device AND c.seq = f.seq
		WHERE t.terms MATCH ? AND t.rowid >= ? AND t.rowid <= ? ORDER BY t.rowid DESC LIMIT ?`
)
