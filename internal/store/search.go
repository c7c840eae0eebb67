package store

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
)

// New texts are queued in the table fresh, and indexed in batches while the store is idle: indexing them one by
// one would double the cost of a message. However long the queue grows, a commit never indexes. A search drains the
// queue first.
//
// The search index has a row in the table found for each content with text, and its terms in the FTS5 table terms.
// That table is contentless: deleting a row requires its original terms. So a content is removed from the index
// before it is deleted or replaced, in the same transaction. With secure-delete, nothing of it remains in the
// pages.
//
// A row's number is its time in seconds followed by a counter within that second. Descending order is thus newest
// first, and a time range is a range of numbers. An edit has the time of its message.

// searchVersion is the version of the search index. It must change with the tokenization or the indexed data,
// which forces a rebuild: a row can only be deleted with the terms that it was inserted with.
const searchVersion = "11 " + tokenize.Tables

var searchValue = storekey.NewProfile("search", storekey.OfDevice, storekey.KeptOnRestore) // profile value: the version, once the index is complete

const (
	rowsBits    = 6       // 64 row numbers per second: denser numbers make the index smaller
	freshBatch  = 64      // queued texts indexed per batch, in about 5 ms
	searchBatch = 256     // the same while a search waits; a commit waits for at most one batch
	maxScanned  = 1 << 12 // queued texts that an edit scans; a longer queue gets an index

	// indexIdle is how long the store must be unused before queued texts are indexed, since indexing blocks other
	// callers.
	indexIdle = time.Second
)

// The index also has terms for a row's chat and author, for messages with files, and for each
// journal.Query.Kind. They begin with a character that no text's term contains.
const (
	chatTerm   = "\ue000c"
	authorTerm = "\ue000a"
	fileTerm   = "\ue000f"
	kindTerm   = "\ue000k"
)

// openSearch recreates the tables of the search index if their version is not the current one. complete is false
// if the stored messages still have to be indexed.
func (c *conn) openSearch() (complete bool, err error) {
	version, err := c.profileValue(searchValue)
	if err != nil && !errors.Is(err, errDamaged) {
		return false, fmt.Errorf("read version of the search index: %w", err)
	}
	if string(version) == searchVersion {
		return true, nil
	}
	err = c.transact("BEGIN IMMEDIATE", func() error {
		err := c.db.Exec(sqlSearchTables + sqlTuneIndex + sqlReplyTables)
		complete = true
		if err == nil {
			err = c.setProfileValue(searchValue, nil) // so that no version mistakes a partial index for its own
		}
		if err == nil {
			err = c.each(sqlAnyContent, func(row) error { complete = false; return nil })
		}
		if err == nil && complete {
			err = c.setProfileValue(searchValue, []byte(searchVersion))
		}
		return wrap("make search index", err)
	})
	return complete, err
}

// searchTerms returns the space-separated search terms for an event's plaintext, or "" if there are none. For an
// edit, pass the edited message's fileTerms as originalFiles, so that its files stay searchable.
func searchTerms(chat int64, id demes.EventID, plain []byte, originalFiles string) string {
	text, names, options := wire.SearchableIn(plain)
	row := tokenize.Of(text + "\n" + options)
	switch {
	case names != "":
		row = append(row, fileTerms(plain))
	case text != "" && originalFiles != "":
		row = append(row, originalFiles)
	}
	if tokenize.MayLink(text) {
		row = append(row, kindFilterTerm(demes.GalleryLinks))
	}
	if len(row) == 0 {
		return ""
	}
	return strings.Join(append(row, chatFilterTerm(chat), authorFilterTerm(id.Device)), " ")
}

// fileTerms returns the space-separated search terms for the names and kinds of a plaintext's files, or "" if it has
// none.
func fileTerms(plain []byte) string {
	names := wire.NamesIn(plain)
	if names == "" {
		return ""
	}
	row := append(tokenize.Of(names), fileTerm)
	for _, kind := range wire.FileKindsIn(plain) {
		row = append(row, kindFilterTerm(kind))
	}
	return strings.Join(row, " ")
}

// kindFilterTerm returns the synthetic index term that restricts a search to one kind of message.
func kindFilterTerm(kind demes.GalleryKind) string { return kindTerm + string(kind) }

// chatFilterTerm returns the synthetic index term that restricts a search to one chat. chat is the chat's row id.
func chatFilterTerm(chat int64) string { return fmt.Sprint(chatTerm, chat) }

// authorFilterTerm returns the synthetic index term that restricts a search to messages written by device.
func authorFilterTerm(device demes.DeviceID) string {
	return fmt.Sprintf("%s%x", authorTerm, device[:8])
}

// reindex removes an event's old text from the search index, and queues its new plaintext for indexing. If plain
// is nil, nothing is queued. Call it before the stored plaintext is replaced or deleted.
func (c change) reindex(id demes.EventID, plain []byte, sentMs int64) error {
	number, files, old, err := c.lookupIndexed(id)
	if err == nil && old != "" {
		if old == searchTerms(c.chat, id, plain, files) {
			return nil
		}
		err = errors.Join(c.execSensitive(sqlTermsDelete, number, old), c.execSensitive(sqlFoundDelete, number))
	}
	if err == nil {
		c.indexLater(id, plain, sentMs)
	}
	return err
}

// indexLater queues an event's plaintext to be added to the search index when the store is idle. It skips
// tombstones.
func (c change) indexLater(id demes.EventID, plain []byte, sentMs int64) {
	if len(plain) > 1 {
		c.fresh++
		c.execDeferred(sqlFreshInsert, c.chat, id.Device[:], id.Seq, sentMs)
	}
}

// scheduleIndexing starts the timer for background search indexing once at least freshBatch messages wait to be
// indexed. s.mu must be held.
func (s *Store) scheduleIndexing() {
	if s.writer.fresh >= freshBatch && !s.indexing {
		s.indexing = true
		s.afterFunc(max(0, indexIdle-time.Since(s.lastUsed)), s.indexWhenIdle)
	}
}

// indexWhenIdle adds one batch of queued messages to the search index, if the store has been idle long enough.
// Otherwise it reschedules itself.
func (s *Store) indexWhenIdle() {
	s.mu.Lock()
	s.indexing = false
	idle := time.Since(s.lastUsed) >= indexIdle
	if !idle && s.writer != nil {
		s.scheduleIndexing()
	}
	s.mu.Unlock()
	if idle {
		_ = s.write("index new texts", true, func(c *conn) error { return c.indexFresh(freshBatch) }) // a failing disk surfaces at the next commit
	}
}

// IndexQueued implements journal.Store.
func (s *Store) IndexQueued() (left int, err error) {
	if left, err = s.buildStep(); left > 0 || err != nil {
		return left, err
	}
	err = s.write("index", true, func(c *conn) error {
		err := c.indexFresh(searchBatch)
		left = c.fresh
		return err
	})
	return left, err
}

// indexAll adds all messages that the search index lacks. It works in batches, so that other writers can run in
// between.
func (s *Store) indexAll() (err error) {
	for left := 1; left > 0 && err == nil; {
		left, err = s.buildStep()
	}
	for left := math.MaxInt; left > 0 && err == nil; {
		err = s.write("index", true, func(c *conn) error {
			left = min(left, c.fresh) - searchBatch // texts queued meanwhile cannot prolong the loop
			if left <= 0 {
				return c.indexFresh(math.MaxInt)
			}
			return c.indexFresh(searchBatch)
		})
	}
	return err
}

// indexFresh adds up to limit queued messages to the search index, oldest first, using their current text.
func (c *conn) indexFresh(limit int) error {
	if c.fresh == 0 {
		return nil
	}
	var last int64
	found := 0
	var rows []contentRow
	err := c.each(sqlFresh, func(r row) (err error) {
		found, last = found+1, r.ColumnInt64(7)
		next := contentRow{chat: r.ColumnInt64(0), id: r.eventID(1), sentMs: r.ColumnInt64(6)}
		if next.plain, err = r.plain(next.chat, next.id, 3); errors.Is(err, errDamaged) {
			return nil // reported when the chat is read
		}
		rows = append(rows, next)
		return err
	}, int64(limit))
	for _, r := range rows {
		if err == nil {
			err = c.indexMissing(r)
		}
	}
	if err == nil {
		c.fresh = max(c.fresh-found, 1)
		if found < limit {
			c.fresh, last = 0, math.MaxInt64 // also dequeue rows whose content was deleted
		}
		err = c.exec(sqlFreshDone, last)
	}
	if err == nil && c.fresh == 0 {
		err = c.exec(sqlFreshIndexDrop)
	}
	return wrap("index new texts", err)
}

// indexMissing adds the stored message r to the search index, unless it is already indexed or has no text.
func (c *conn) indexMissing(r contentRow) error {
	edited, err := c.editedBy(r)
	files := fileTerms(edited.plain.plain)
	row := searchTerms(r.chat, r.id, r.plain.plain, files)
	if err != nil || row == "" {
		return err
	}
	in := change{conn: c, chat: r.chat}
	there, err := in.countIndexed([]demes.EventID{r.id})
	if err != nil || there > 0 {
		return err
	}
	return in.index(r.id, row, files, cmp.Or(edited.sentMs, r.sentMs))
}

// editedBy returns the message that r edits. It is zero if r is not an edit, or that message is missing.
func (c *conn) editedBy(r contentRow) (edited contentRow, err error) {
	if len(r.plain.target) == 0 {
		return contentRow{}, nil
	}
	id := targetOf(r.plain.target)
	err = c.each(sqlContentWithEvent, func(found row) (err error) {
		edited, err = found.contentRow()
		return err
	}, r.chat, id.Device[:], clampInt64(id.Seq))
	if errors.Is(err, errDamaged) {
		return contentRow{}, nil // reported when the chat is read
	}
	return edited, err
}

// lookupIndexed returns what the search index holds for an event:
//   - rowID: the id of its row in the index.
//   - files: for an edit, the fileTerms of the original message.
//   - terms: its search terms, or "" if the event is not indexed.
func (c change) lookupIndexed(id demes.EventID) (rowID int64, files, terms string, err error) {
	err = c.each(sqlFoundContent, func(r row) error {
		kept, err := r.plain(c.chat, id, 1)
		rowID, files = r.ColumnInt64(0), r.ColumnText(4)
		terms = searchTerms(c.chat, id, kept.plain, files)
		return err
	}, c.chat, id.Device[:], clampInt64(id.Seq))
	if errors.Is(err, errDamaged) { // its terms cannot be recovered, so they are left dangling
		return 0, "", "", c.execSensitive(sqlFoundDelete, rowID)
	}
	return rowID, files, terms, err
}

// index adds an event to the search index under the given space-separated terms. If the event edits a message,
// originalFiles holds that message's fileTerms.
func (c change) index(id demes.EventID, terms, originalFiles string, sentMs int64) error {
	if err := c.exec(sqlFoundInsert, c.chat, id.Device[:], id.Seq, indexedSecond(sentMs)<<rowsBits, originalFiles); err != nil {
		return err
	}
	return c.exec(sqlTermsInsert, c.db.LastInsertRowID(), terms)
}

// indexedSecond returns the second under which a send time is indexed. A future time is clamped to now, because an
// author can claim any time.
func indexedSecond(sentMs int64) int64 { return max(min(sentMs, time.Now().UnixMilli())/1000, 0) }

// unindexOutdated makes the old texts of edited messages unsearchable. It removes the events in the write batch's
// Outdated field from the search index and from the indexing queue.
func (c change) unindexOutdated() error {
	seqs := map[demes.DeviceID][]string{}
	imported := c.importedIDs()
	for _, id := range c.batch.Outdated {
		if imported[id] {
			c.execDeferred(sqlFreshDeleteLast, c.chat, id.Device[:], clampInt64(id.Seq), int64(len(c.batch.Contents)))
			continue
		}
		if err := c.reindex(id, nil, 0); err != nil {
			return err
		}
		if err := c.reindexEdits(id); err != nil {
			return err
		}
		seqs[id.Device] = append(seqs[id.Device], fmt.Sprint(clampInt64(id.Seq)))
	}
	if len(seqs) > 0 && c.fresh > maxScanned {
		if err := c.exec(sqlFreshIndex); err != nil {
			return err
		}
	}
	for _, d := range demes.SortedDevices(seqs) { // one statement per device, because each may scan the whole queue
		if err := c.exec(sqlFreshDelete, c.chat, d[:], "["+strings.Join(seqs[d], ",")+"]"); err != nil {
			return err
		}
	}
	return nil
}

// importedIDs returns the set of event ids in the write batch's Contents, or nil if the batch is not a bulk import
// of chat history.
func (c change) importedIDs() map[demes.EventID]bool {
	if !c.batch.Imported {
		return nil
	}
	ids := map[demes.EventID]bool{}
	for _, content := range c.batch.Contents {
		ids[content.Event] = true
	}
	return ids
}

// reindexEdits queues a message's edits for reindexing, so that they get the message's time and
// fileTerms. This is needed when an edit was indexed before the original message arrived.
func (c change) reindexEdits(edited demes.EventID) error {
	message, err := c.editedBy(contentRow{chat: c.chat, plain: plain{target: targetColumn(&edited)}})
	if err != nil {
		return err
	}
	files := fileTerms(message.plain.plain)
	var edits []demes.EventID
	err = c.each(sqlFoundEdits, func(r row) error {
		lacksFiles := files != "" && r.ColumnText(2) != files
		hasOtherTime := message.sentMs != 0 && r.ColumnInt64(3)>>rowsBits != indexedSecond(message.sentMs)
		if lacksFiles || hasOtherTime {
			edits = append(edits, r.eventID(0))
		}
		return nil
	}, c.chat, targetColumn(&edited))
	for _, id := range edits {
		number, _, old, foundErr := c.lookupIndexed(id)
		if err = errors.Join(err, foundErr); err != nil || old == "" {
			return err
		}
		sentMs := number >> rowsBits * 1000
		err = errors.Join(c.execSensitive(sqlTermsDelete, number, old), c.execSensitive(sqlFoundDelete, number), c.exec(sqlFreshInsert, c.chat, id.Device[:], id.Seq, sentMs))
		c.fresh++
	}
	return err
}

const (
	sqlSearchTables = `
		DROP TABLE IF EXISTS fresh;
		DROP TABLE IF EXISTS found;
		DROP TABLE IF EXISTS term;
		DROP TABLE IF EXISTS terms;
		CREATE TABLE fresh (number INTEGER PRIMARY KEY, chat INTEGER NOT NULL, device BLOB NOT NULL, seq INTEGER NOT NULL, sent INTEGER NOT NULL);
		CREATE TABLE found (
			number INTEGER PRIMARY KEY, chat INTEGER NOT NULL, device BLOB NOT NULL, seq INTEGER NOT NULL,
			files TEXT NOT NULL, -- the terms of those in the message that this content edits
			UNIQUE (chat, device, seq)
		);
		CREATE VIRTUAL TABLE terms USING fts5(text, content='', columnsize=0, detail=none, tokenize='ascii', prefix='1');
		INSERT INTO terms (terms, rank) VALUES ('secure-delete', 1);
		CREATE VIRTUAL TABLE term USING fts5vocab(terms, instance);`
	// To remove a row, FTS5 seeks each of its terms in every segment, and scans whole pages. Smaller pages and earlier
	// merges save milliseconds there, and cost microseconds for each new text. Four such pages fit a database page.
	sqlTuneIndex = `INSERT INTO terms (terms, rank) VALUES ('pgsz', 980), ('automerge', 3);`

	sqlAnyContent = `SELECT 1 FROM content LIMIT 1`

	sqlFresh = `SELECT c.chat, c.device, c.seq, c.data, c.expires, c.target, f.sent, f.number FROM fresh f CROSS JOIN content c
		ON c.chat = f.chat AND c.device = f.device AND c.seq = f.seq ORDER BY f.number LIMIT ?`
	sqlFreshCount      = `SELECT coalesce((SELECT max(number) FROM fresh) - (SELECT min(number) FROM fresh) + 1, 0)`
	sqlFreshInsert     = `INSERT INTO fresh (chat, device, seq, sent) VALUES (?, ?, ?, ?)`
	sqlFreshDelete     = `DELETE FROM fresh WHERE chat = ? AND device = ? AND seq IN (SELECT value FROM json_each(?))`
	sqlFreshDeleteLast = `DELETE FROM fresh WHERE chat = ? AND device = ? AND seq = ? AND number > (SELECT max(number) FROM fresh) - ?`
	sqlFreshDone       = `DELETE FROM fresh WHERE number <= ?`
	// A short queue has no index, which would slow down every message.
	sqlFreshIndex     = `CREATE INDEX IF NOT EXISTS fresh_event ON fresh (chat, device, seq)`
	sqlFreshIndexDrop = `DROP INDEX IF EXISTS fresh_event`

	sqlFoundContent = `SELECT f.number, c.data, c.expires, c.target, f.files FROM found f JOIN content c
		ON c.chat = f.chat AND c.device = f.device AND c.seq = f.seq WHERE f.chat = ? AND f.device = ? AND f.seq = ?`
	sqlFoundEdits = `SELECT f.device, f.seq, f.files, f.number FROM content c CROSS JOIN found f
		ON f.chat = c.chat AND f.device = c.device AND f.seq = c.seq WHERE c.chat = ? AND c.target = ?`
	// Uses the next free number within the second, or the next number overall if that second is full.
	sqlFoundInsert = `INSERT INTO found (chat, device, seq, files, number) VALUES (?1, ?2, ?3, ?5,
		(SELECT CASE WHEN n < ?4 + (1 << 6) THEN n ELSE (SELECT max(number) + 1 FROM found) END FROM
		(SELECT coalesce((SELECT max(number) + 1 FROM found WHERE number >= ?4 AND number < ?4 + (1 << 6)), ?4) AS n)))`
	sqlFoundDelete = `DELETE FROM found WHERE number = ?`
	sqlTermsInsert = `INSERT INTO terms (rowid, text) VALUES (?, ?)`
	sqlTermsDelete = `INSERT INTO terms (terms, rowid, text) VALUES ('delete', ?, ?)`
)
