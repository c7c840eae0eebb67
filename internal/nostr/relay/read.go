package relay

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/ncruces/go-sqlite3"
)

// Members report how far they have read. A chat that runs out of space then drops the notes that all have read
// (spec/server.md#notes-that-are-read).

// A pool drops read notes when less than 1/lowShare of its quota is left, until 1/freedShare is.
const lowShare, freedShare = 10, 5

const readSchema = `
	CREATE TABLE IF NOT EXISTS positions (
		chat TEXT NOT NULL, reader BLOB NOT NULL, until INTEGER NOT NULL, PRIMARY KEY (chat, reader)
	) WITHOUT ROWID;
	CREATE TABLE IF NOT EXISTS covered (chat TEXT NOT NULL, author BLOB NOT NULL, PRIMARY KEY (chat, author)) WITHOUT ROWID;`

// A readReport says that a device has persisted the effects of the authors' notes from before a time.
type readReport struct {
	reader  key
	until   int64 // Unix seconds
	authors []key
}

// recordRead persists a member's report, and makes room if that is needed.
func (r *Relay) recordRead(pool Pool, report readReport, now int64) error {
	if pool.Outdated || !r.isReader(pool.Chat, report.reader) {
		return nil
	}
	if !r.ratesOf(pool).notes.Allow() {
		return errRateLimited
	}
	report.until = min(report.until, now)
	if err := r.store.addReport(pool.Chat, report); err != nil {
		return err
	}
	return r.makeRoom(pool)
}

func (r *Relay) readersOf(chat string) [][32]byte {
	if r.cfg.Readers == nil {
		return nil
	}
	return r.cfg.Readers(chat)
}

func (r *Relay) isReader(chat string, device key) bool {
	return slices.Contains(r.readersOf(chat), [32]byte(device))
}

// makeRoom drops a chat's oldest notes that all its members have read, if its current pool is short of space.
func (r *Relay) makeRoom(pool Pool) error {
	if pool.Outdated || !r.store.isNearlyFull(pool) {
		return nil
	}
	return r.store.dropRead(pool, r.readersOf(pool.Chat))
}

// addReport persists a position, and which of the stored notes' authors it covers.
func (s *store) addReport(chat string, report readReport) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.db.Exec(readSchema); err != nil { // not at the start, which has to work on a full disk
		return fmt.Errorf("store a position: %w", err)
	}
	defer s.db.Savepoint().Release(&err)
	err = s.each(`REPLACE INTO positions VALUES (?, ?, ?)`, nil, chat, report.reader[:], report.until)
	for _, author := range report.authors {
		err = cmp.Or(err, s.each(`INSERT OR IGNORE INTO covered SELECT chat, author FROM notes WHERE chat = ? AND author = ? LIMIT 1`, nil, chat, author[:]))
	}
	return err
}

// readUntil returns the time before which all readers have read, or 0. s.mu must be held.
func (s *store) readUntil(chat string, readers [][32]byte) (until int64) {
	positions := map[key]int64{}
	_ = s.each(`SELECT reader, until FROM positions WHERE chat = ?`, func(row *sqlite3.Stmt) { // fails until the first report
		positions[key(row.ColumnRawBlob(0))] = row.ColumnInt64(1)
	}, chat)
	if len(readers) == 0 {
		return 0
	}
	until = math.MaxInt64
	for _, reader := range readers {
		until = min(until, positions[reader])
	}
	return until
}

// dropRead deletes a chat's oldest notes that all readers have read, until a pool has room again. It leaves the outdated
// pools, which have the mail of other chats, and the boxes that no report covers, which have that of guests.
func (s *store) dropRead(pool Pool, readers [][32]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	until := s.readUntil(pool.Chat, readers)
	for hasDeleted := until > 0; hasDeleted && s.room(pool) < s.quota/freedShare; {
		var err error
		hasDeleted, err = s.deleteRows(`SELECT row FROM covered JOIN notes USING (chat, author)
			WHERE chat = ? AND created < ? AND NOT outdated ORDER BY created`, pool.Chat, until)
		if err != nil {
			return fmt.Errorf("drop read notes: %w", err)
		}
	}
	return nil
}

// deleteReports deletes what the reports say of notes that are gone.
func (s *store) deleteReports(now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.db.Exec(fmt.Sprintf(`DELETE FROM positions WHERE until < %d;
		DELETE FROM covered WHERE NOT EXISTS (SELECT 1 FROM notes WHERE chat = covered.chat AND author = covered.author)`,
		now-int64(maxAge.Seconds()))) // fails until the first report; otherwise the next sweep tries again
}
