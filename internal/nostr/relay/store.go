package relay

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/ncruces/go-sqlite3"
)

const (
	// A removal gives a chat new pools, so these bound all its notes, in quotas. The difference is reserved for the
	// current pool.
	chatQuotas, chatQuotasIfOutdated = 4, 3
	// rowOverhead is what a note costs beside its JSON, mostly in indexes.
	rowOverhead = 512
	// sweepBatch is how many notes are deleted while other calls wait.
	sweepBatch = 200
)

// The prefix "error" would make a device stop reading, so the last two have their own.
const (
	errDuplicate = refusal("duplicate: the relay has this event")
	errQuota     = refusal("full: this chat has used up its space on the server, until older notes expire")
	errDiskFull  = refusal("full: the server's disk has no space left")
)

const schema = `
	PRAGMA journal_mode = WAL;
	PRAGMA synchronous = FULL;
	PRAGMA fullfsync = ON;
	PRAGMA secure_delete = ON;
	PRAGMA temp_store = MEMORY;
	PRAGMA cache_size = -8192;
	CREATE TABLE IF NOT EXISTS notes (
		row INTEGER PRIMARY KEY AUTOINCREMENT, -- never reused, because backlogs refer to it
		chat TEXT NOT NULL, generation INTEGER NOT NULL, outdated INTEGER NOT NULL, size INTEGER NOT NULL,
		id BLOB NOT NULL, author BLOB NOT NULL, created INTEGER NOT NULL, expires INTEGER NOT NULL,
		body BLOB NOT NULL,
		UNIQUE (chat, id)
	);
	CREATE INDEX IF NOT EXISTS by_author ON notes (chat, author, created DESC, id, expires);
	CREATE INDEX IF NOT EXISTS by_expiry ON notes (expires, chat, generation, outdated, size);`

// A header is what filters look at, and where the note is stored.
type header struct {
	size       int64 // as its pool counts it; only find sets it
	row        int64
	id, author key
	created    int64
}

type note struct {
	header
	expires int64
	body    []byte // the event's JSON
}

// store keeps the notes in SQLite. They are encrypted already, so the file is not. It is safe for concurrent use.
type store struct {
	quota    int64
	failures atomic.Uint64 // of add, other than refusals

	mu         sync.Mutex
	db         *sqlite3.Conn
	statements map[string]*sqlite3.Stmt
	used       map[Pool]int64
}

func openStore(file string, quota int64) (*store, error) {
	db, err := sqlite3.OpenFlags(file, sqlite3.OPEN_READWRITE|sqlite3.OPEN_CREATE)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", file, err)
	}
	s := &store{quota: quota, db: db, statements: map[string]*sqlite3.Stmt{}, used: map[Pool]int64{}}
	if err := s.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", file, err), s.close())
	}
	return s, nil
}

func (s *store) load() error {
	var pages int64
	// In exclusive mode SQLite needs no shared-memory file, so the database also opens on a full disk.
	err := s.db.Exec(`PRAGMA locking_mode = EXCLUSIVE`)
	err = cmp.Or(err, s.each(`PRAGMA page_count`, func(row *sqlite3.Stmt) { pages = row.ColumnInt64(0) }))
	if err == nil && pages == 0 { // this pragma writes, so only a new file gets it
		err = s.db.Exec(`PRAGMA auto_vacuum = FULL`)
	}
	err = cmp.Or(err, s.db.Exec(schema))
	return cmp.Or(err, s.each(`SELECT chat, generation, outdated, size FROM notes INDEXED BY by_expiry`, sumInto(s.used)))
}

// sumInto returns a function that adds a row of chat, generation, outdated and size to the sums.
func sumInto(sums map[Pool]int64) func(*sqlite3.Stmt) {
	return func(row *sqlite3.Stmt) {
		sums[Pool{row.ColumnText(0), uint64(row.ColumnInt64(1)), row.ColumnBool(2)}] += row.ColumnInt64(3)
	}
}

func (s *store) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, statement := range s.statements {
		_ = statement.Close() // it repeats the error of its last run
	}
	return s.db.Close()
}

// each runs a statement as one transaction, and passes its rows to visit. s.mu must be held.
func (s *store) each(sql string, visit func(*sqlite3.Stmt), args ...any) (err error) {
	statement := s.statements[sql]
	if statement == nil {
		statement, _, err = s.db.Prepare(sql)
		if err != nil {
			return err
		}
		s.statements[sql] = statement
	}
	for i, arg := range args {
		err = cmp.Or(err, bind(statement, i+1, arg))
	}
	for err == nil && statement.Step() {
		visit(statement)
	}
	return cmp.Or(err, statement.Reset())
}

func bind(statement *sqlite3.Stmt, at int, value any) error {
	switch v := value.(type) {
	case int64:
		return statement.BindInt64(at, v)
	case bool:
		return statement.BindBool(at, v)
	case string:
		return statement.BindText(at, v)
	default:
		return statement.BindBlob(at, v.([]byte))
	}
}

// add returns once the note is synced to the disk.
func (s *store) add(pool Pool, n note) (row int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := int64(len(n.body) + rowOverhead)
	if size > s.room(pool) {
		return 0, errQuota
	}
	err = s.each(`INSERT INTO notes VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?)`, nil,
		pool.Chat, int64(pool.Generation), pool.Outdated, size, n.id[:], n.author[:], n.created, n.expires, n.body)
	switch {
	case errors.Is(err, sqlite3.CONSTRAINT_UNIQUE):
		return 0, errDuplicate
	case errors.Is(err, sqlite3.FULL), errors.Is(err, syscall.ENOSPC):
		return 0, errDiskFull
	case err != nil:
		s.failures.Add(1)
		return 0, fmt.Errorf("store a note: %w", err)
	}
	s.used[pool] += size
	return s.db.LastInsertRowID(), nil
}

// room returns how many more bytes a pool may store. s.mu must be held.
func (s *store) room(pool Pool) int64 {
	inChat := chatQuotas * s.quota
	if pool.Outdated {
		inChat = chatQuotasIfOutdated * s.quota
	}
	for other, size := range s.used {
		if other.Chat == pool.Chat {
			inChat -= size
		}
	}
	return min(inChat, s.quota-s.used[pool])
}

// isFull reports whether a pool has no room for a large note.
func (s *store) isFull(pool Pool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room(pool) < maxMessage
}

func (s *store) isNearlyFull(pool Pool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room(pool) < s.quota/lowShare
}

func (s *store) sizes() map[string]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	byChat := map[string]int64{}
	for pool, size := range s.used {
		byChat[pool.Chat] += size
	}
	return byChat
}

// find returns the unexpired notes of a chat that match a filter within its limit, the newest first.
func (s *store) find(chat string, filters []filter, now int64) (all []header, err error) {
	for _, f := range filters {
		column, keys := "author", f.authors
		if f.ids != nil {
			column, keys = "id", f.ids
		}
		var found []header
		for _, k := range keys {
			more, err := s.lookUp(chat, column, k, &f, now)
			if err != nil {
				return nil, fmt.Errorf("find notes: %w", err)
			}
			found = f.firstPage(merge(found, more, f.ascending))
		}
		all = merge(all, found, f.ascending)
	}
	return all, nil
}

// firstPage returns the beginning of a sorted list that one response to f has room for.
func (f *filter) firstPage(found []header) []header {
	var size int64
	for i, h := range found {
		size += h.size
		if i == f.limit || f.ascending && size > maxAscendingBytes {
			return found[:i]
		}
	}
	return found
}

// lookUp returns the newest or oldest notes that have the key in a column, and match f. It reads only a range of an index.
func (s *store) lookUp(chat, column string, k key, f *filter, now int64) (found []header, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	order := "DESC"
	if f.ascending {
		order = "ASC"
	}
	// With a bare parameter as its limit, SQLite would compile the statement again for each run.
	sql := `SELECT row, id, author, created, size FROM notes WHERE chat = ? AND ` + column + ` = ?
		AND created BETWEEN ? AND ? AND expires > ? ORDER BY created ` + order + `, id LIMIT ? + 0`
	err = s.each(sql, func(row *sqlite3.Stmt) {
		h := header{row: row.ColumnInt64(0), created: row.ColumnInt64(3), size: row.ColumnInt64(4)}
		copy(h.id[:], row.ColumnRawBlob(1))
		copy(h.author[:], row.ColumnRawBlob(2))
		if f.matches(h) {
			found = append(found, h)
		}
	}, chat, k[:], f.since, f.until, now, int64(f.limit+len(f.known)))
	return found, err
}

// merge returns the union of two lists, in the order of NIP-01 or with the oldest first.
func merge(a, b []header, ascending bool) []header {
	direction := -1
	if ascending {
		direction = 1
	}
	all := append(a, b...)
	slices.SortFunc(all, func(x, y header) int {
		return cmp.Or(direction*cmp.Compare(x.created, y.created), bytes.Compare(x.id[:], y.id[:]))
	})
	return slices.Compact(all)
}

// body returns a note's JSON, or nil if the note was deleted.
func (s *store) body(row int64) (body []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.each(`SELECT body FROM notes WHERE row = ?`, func(found *sqlite3.Stmt) { body = found.ColumnBlob(0, nil) }, row)
	return body, err
}

// deleteExpired deletes the notes that have expired, and returns their space to their pools and to the disk.
func (s *store) deleteExpired(ctx context.Context, now int64) error {
	for ctx.Err() == nil {
		hasDeleted, err := s.deleteBatch(now)
		if err != nil || !hasDeleted {
			return err
		}
	}
	return nil
}

func (s *store) deleteBatch(now int64) (hasDeleted bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.deleteRows(`SELECT row FROM notes WHERE expires <= ?`, now)
}

// deleteRows deletes the first sweepBatch notes that a query selects, and frees their space. s.mu must be held.
func (s *store) deleteRows(query string, args ...any) (hasDeleted bool, err error) {
	freed := map[Pool]int64{}
	err = s.each(`DELETE FROM notes WHERE row IN (`+query+` LIMIT ?) RETURNING chat, generation, outdated, size`,
		sumInto(freed), append(args, int64(sweepBatch))...)
	if err != nil || len(freed) == 0 {
		return false, err
	}
	for pool, size := range freed {
		s.used[pool] -= size
		if s.used[pool] == 0 {
			delete(s.used, pool)
		}
	}
	return true, s.db.Exec(`PRAGMA wal_checkpoint(TRUNCATE)`)
}
