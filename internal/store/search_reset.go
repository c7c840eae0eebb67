package store

import (
	"slices"

	"github.com/demes-chat/demes"
)

// Removing a text from the search index rewrites a page for each of its terms, which takes milliseconds, and the
// chat waits for it. So a commit that erases a large share of the indexed texts empties the index instead, and
// queues the other texts again. Either way, the erased terms leave the index in that commit.

const (
	// minResetTexts is the number of erased texts from which a reset is considered.
	minResetTexts = 64
	// removalCost is about how many texts can be indexed in the time that it takes to remove one.
	removalCost = 64
	// alwaysResetTexts is the number of erased texts from which an index of any size is reset. FTS5 scans a term's
	// rows to remove one, so in a large index this many removals would block the chat for seconds.
	alwaysResetTexts = 256
)

// resetIndexForErased resets the search index if that is cheaper than removing each text that the batch erases.
func (c change) resetIndexForErased() error {
	erased := slices.Clone(c.batch.Forget)
	for i := range c.batch.Contents {
		if len(c.batch.Contents[i].Plain) == 1 { // a tombstone
			erased = append(erased, c.batch.Contents[i].Event)
		}
	}
	if len(erased) < minResetTexts {
		return nil
	}
	indexed, err := c.countIndexed(erased)
	if err != nil {
		return err
	}
	_, err = c.resetIndexIfCheaper(indexed)
	return err
}

// countIndexed returns how many of the chat's given events are in the search index.
func (c change) countIndexed(ids []demes.EventID) (count int, err error) {
	for _, id := range ids {
		err = c.each(sqlIsFound, func(row) error { count++; return nil }, c.chat, id.Device[:], clampInt64(id.Seq))
		if err != nil {
			return 0, err
		}
	}
	return count, nil
}

// resetIndexIfCheaper empties the search index and queues all its texts, unless the given number of removals is
// small for its size. It reports whether it has reset the index.
func (c *conn) resetIndexIfCheaper(removals int) (isReset bool, err error) {
	if removals < minResetTexts {
		return false, nil
	}
	if removals < alwaysResetTexts {
		affordable, texts := removals*removalCost, 0
		err = c.each(sqlFoundCount, func(r row) error { texts = r.ColumnInt(0); return nil }, int64(affordable+1))
		if err != nil || texts > affordable {
			return false, err
		}
	}
	err = c.resetIndex()
	return err == nil, err
}

// resetIndex empties the search index and queues all its texts.
func (c *conn) resetIndex() error {
	if err := c.exec(sqlFreshFromFound); err != nil {
		return err
	}
	c.fresh += int(c.db.Changes())
	c.stale = true
	if err := c.exec(sqlFoundDeleteAll); err != nil {
		return err
	}
	return c.exec(sqlTermsDeleteAll)
}

// migrateIndex resets and tunes a search index that has no page size set. Such an index comes from SQLite before
// 3.55, which left prefixes of deleted terms in the keys of its pages. Unlike a new searchVersion, a reset keeps
// searches and threads complete meanwhile.
func (c *conn) migrateIndex() error {
	isCurrent := false
	err := c.each(sqlHasPageSize, func(row) error { isCurrent = true; return nil })
	if err != nil || isCurrent {
		return err
	}
	if err := c.resetIndex(); err != nil {
		return err
	}
	return c.exec(sqlTuneIndex)
}

const (
	sqlIsFound        = `SELECT 1 FROM found WHERE chat = ? AND device = ? AND seq = ?`
	sqlFoundCount     = `SELECT count(*) FROM (SELECT 1 FROM found LIMIT ?)`
	sqlFreshFromFound = `INSERT INTO fresh (chat, device, seq, sent) SELECT chat, device, seq, (number >> 6) * 1000 FROM found ORDER BY number`
	sqlFoundDeleteAll = `DELETE FROM found`
	sqlTermsDeleteAll = `INSERT INTO terms (terms) VALUES ('delete-all')`
	sqlHasPageSize    = `SELECT 1 FROM terms_config WHERE k = 'pgsz'`
)
