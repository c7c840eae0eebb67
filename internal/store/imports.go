package store

import (
	"fmt"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// The table import_index lists the search indexes of imported chats. Each index has three tables of its own, named
// after its row: the messages, their FTS5 terms, and the vocabulary. Dropping those erases an import in one pass,
// and needs neither its text nor FTS5's secure-delete, which takes milliseconds for each row.

// importIndex is a row of the table import_index.
type importIndex struct {
	journal.ImportIndex
	number int64
}

// sql returns a statement with the index's table prefix in place of each "@".
func (x importIndex) sql(statement string) string {
	return strings.ReplaceAll(statement, "@", fmt.Sprint("imported", x.number, "_"))
}

// openImportIndexes creates the table import_index if it is missing, and drops the indexes of other versions.
func (c *conn) openImportIndexes() error {
	if err := c.db.Exec(sqlImportIndexTable); err != nil {
		return wrap("make import indexes", err)
	}
	outdated, err := c.selectImportIndexes("version <> ?", searchVersion)
	if err != nil || len(outdated) == 0 {
		return err
	}
	return c.transact("BEGIN IMMEDIATE", func() error { return c.dropImportIndexes(outdated) })
}

// selectImportIndexes returns the rows of import_index that satisfy an SQL condition.
func (c *conn) selectImportIndexes(condition string, args ...any) (all []importIndex, err error) {
	err = c.each("SELECT number, import, pages, bytes FROM import_index WHERE "+condition+" ORDER BY import", func(r row) error {
		index := journal.ImportIndex{Import: r.ColumnText(1), Pages: r.ColumnInt(2), Bytes: r.ColumnInt64(3)}
		all = append(all, importIndex{index, r.ColumnInt64(0)})
		return nil
	}, args...)
	return all, wrap("list import indexes", err)
}

// findImportIndex returns the index of one import in a list, which is empty if it has none.
func (c *conn) findImportIndex(chat demes.ChatID, id string) ([]importIndex, error) {
	return c.selectImportIndexes("chat = (SELECT number FROM chat WHERE id = ?) AND import = ?", chat[:], id)
}

// dropImportIndexes drops the tables of the given indexes, and their rows in import_index.
func (c *conn) dropImportIndexes(indexes []importIndex) error {
	for _, x := range indexes {
		for _, table := range []string{"@term", "@terms", "@message"} {
			if err := c.exec(x.sql("DROP TABLE " + table)); err != nil {
				return wrap("drop import index", err)
			}
		}
		if err := c.execSensitive(sqlImportIndexDelete, x.number); err != nil {
			return err
		}
	}
	return nil
}

// deleteImportIndexes drops all import indexes of the chat.
func (c change) deleteImportIndexes() error {
	all, err := c.selectImportIndexes("chat = ?", c.chat)
	if err != nil {
		return err
	}
	return c.dropImportIndexes(all)
}

// ImportIndexes implements journal.ImportIndexes.
func (s *Store) ImportIndexes(chat demes.ChatID) (out []journal.ImportIndex, err error) {
	err = s.readChat("list import indexes", chat, func(c *conn, number int64) error {
		all, err := c.selectImportIndexes("chat = ?", number)
		for _, x := range all {
			out = append(out, x.ImportIndex)
		}
		return err
	})
	return out, err
}

// CreateImportIndex implements journal.ImportIndexes.
func (s *Store) CreateImportIndex(chat demes.ChatID, id string) error {
	return s.write("create import index", true, func(c *conn) error {
		existing, err := c.findImportIndex(chat, id)
		if err != nil || len(existing) > 0 {
			return err
		}
		if err := c.exec(sqlImportIndexInsert, chat[:], id, searchVersion); err != nil {
			return err
		}
		x := importIndex{number: c.db.LastInsertRowID()}
		for _, create := range []string{sqlImportMessageTable, sqlImportTermsTable, sqlImportTermTable} {
			if err := c.exec(x.sql(create)); err != nil {
				return err
			}
		}
		return nil
	})
}

// IndexImportPage implements journal.ImportIndexes.
func (s *Store) IndexImportPage(chat demes.ChatID, id string, rows []journal.ImportRow) error {
	isDeleted := false
	err := s.write("index import", true, func(c *conn) error {
		found, err := c.findImportIndex(chat, id)
		isDeleted = len(found) == 0
		if isDeleted {
			return err
		}
		return c.insertImportRows(found[0], rows)
	})
	if err == nil && isDeleted {
		return journal.ErrUnknownImport
	}
	return err
}

// insertImportRows adds one page of rows to an index.
func (c *conn) insertImportRows(x importIndex, rows []journal.ImportRow) error {
	insertMessage, insertTerms := x.sql(sqlImportMessageInsert), x.sql(sqlImportTermsInsert)
	var size int64
	for _, r := range rows {
		size += int64(len(r.Data))
		if err := c.exec(insertMessage, r.Key, r.Data); err != nil {
			return err
		}
		if err := c.exec(insertTerms, r.Key, strings.Join(r.Terms, " ")); err != nil {
			return err
		}
	}
	return c.exec(sqlImportIndexAdvance, size, x.number)
}

// SearchImport implements journal.ImportIndexes.
func (s *Store) SearchImport(chat demes.ChatID, id string, q journal.ImportQuery) (rows []journal.ImportRow, err error) {
	err = s.read("search import", func(c *conn) error {
		found, err := c.findImportIndex(chat, id)
		if err != nil || len(found) == 0 {
			return err
		}
		x := found[0]
		all, err := c.termQueries(x.sql(sqlImportNextTerm), q.Terms)
		if err != nil {
			return err
		}
		for _, tags := range q.Tags {
			all = append(all, `("`+strings.Join(tags, `" OR "`)+`")`)
		}
		return c.each(x.sql(sqlImportSearch), func(r row) error {
			rows = append(rows, journal.ImportRow{Key: r.ColumnInt64(0), Data: r.ColumnBlob(1, nil)})
			return nil
		}, strings.Join(all, " AND "), q.From, q.To, int64(q.Limit))
	})
	return rows, err
}

// DeleteImportIndex implements journal.ImportIndexes.
func (s *Store) DeleteImportIndex(chat demes.ChatID, id string) error {
	return s.write("delete import index", false, func(c *conn) error {
		found, err := c.findImportIndex(chat, id)
		if err != nil {
			return err
		}
		return c.dropImportIndexes(found)
	})
}

const (
	sqlImportIndexTable = `CREATE TABLE IF NOT EXISTS import_index (
		number INTEGER PRIMARY KEY, chat INTEGER NOT NULL, import TEXT NOT NULL, version TEXT NOT NULL,
		pages INTEGER NOT NULL DEFAULT 0, bytes INTEGER NOT NULL DEFAULT 0)`
	sqlImportIndexInsert  = `INSERT INTO import_index (chat, import, version) VALUES ((SELECT number FROM chat WHERE id = ?), ?, ?)`
	sqlImportIndexAdvance = `UPDATE import_index SET pages = pages + 1, bytes = bytes + ? WHERE number = ?`
	sqlImportIndexDelete  = `DELETE FROM import_index WHERE number = ?`

	sqlImportMessageTable = `CREATE TABLE @message (key INTEGER PRIMARY KEY, data BLOB NOT NULL)`
	sqlImportTermsTable   = `CREATE VIRTUAL TABLE @terms USING fts5(text, content='', columnsize=0, detail=none, tokenize='ascii', prefix='1')`
	sqlImportTermTable    = `CREATE VIRTUAL TABLE @term USING fts5vocab(@terms, instance)`

	sqlImportMessageInsert = `INSERT INTO @message (key, data) VALUES (?, ?)`
	sqlImportTermsInsert   = `INSERT INTO @terms (rowid, text) VALUES (?, ?)`
	sqlImportNextTerm      = `SELECT term FROM @term WHERE term >= ? ORDER BY term LIMIT 1`
	sqlImportSearch        = `SELECT m.key, m.data FROM @terms t CROSS JOIN @message m ON m.key = t.rowid
		WHERE t.@terms MATCH ? AND t.rowid >= ? AND t.rowid <= ? ORDER BY t.rowid DESC LIMIT ?`
)
