package store

import "time"

// eraseTimeout bounds how long Erase blocks the writer waiting for readers. A timeout loses nothing: the next call
// truncates the log.
const eraseTimeout = 200 * time.Millisecond

// Checkpoint copies the write-ahead log into the database and truncates it, so that deleted data, such as spent
// keys, remains in neither file.
func (s *Store) Checkpoint() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		return errClosed()
	}
	return userError("checkpoint", s.writer.truncate(busyTimeout))
}

// Erase makes deleted keys and messages unrecoverable by checkpointing and truncating SQLite's write-ahead log. It
// does nothing if no such data was deleted or replaced since the last truncation.
//
// Truncation is needed because the write-ahead log retains old pages, even after SQLite has overwritten the data
// in the database. The drive itself may still retain old blocks, but those are encrypted.
func (s *Store) Erase() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		return errClosed()
	}
	if !s.writer.stale {
		return nil
	}
	return userError("erase", s.writer.truncate(eraseTimeout))
}

// execSensitive runs a statement that deletes or overwrites confidential data. If a row changes, it flags the
// write-ahead log for truncation by the next Erase call, so that the old data cannot be recovered.
func (c *conn) execSensitive(sql string, args ...any) error {
	err := c.exec(sql, args...)
	c.stale = c.stale || c.db.Changes() > 0
	return err
}
