package store

import (
	"fmt"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// entryOverhead is the size, in bytes, charged per entry in addition to its event or record when a result is
// limited by size.
const entryOverhead = 128

// Settled returns consecutive entries of a chat's committed log, starting at index from, up to about maxBytes. The
// first entry is returned regardless of its size.
func (s *Store) Settled(id demes.ChatID, from uint64, maxBytes int) (entries []journal.Entry, err error) {
	size, next := 0, from
	err = s.readChat("read settled log", id, func(c *conn, number int64) error {
		return c.each(sqlSettled, func(r row) error {
			if r.number(0) != next {
				return errStopIteration // a gap in the stored log
			}
			e, err := r.entry(number)
			if err != nil {
				return err
			}
			size += entrySize(&e)
			if len(entries) > 0 && size > maxBytes {
				return errStopIteration
			}
			entries = append(entries, e)
			next++
			return nil
		}, number, clampInt64(from))
	})
	if err != nil {
		return nil, err
	}
	return entries, nil
}

// From returns up to limit entries of a chat's committed log, starting at the given index. If this device lacks
// part of the log, the result continues after the missing entries.
func (s *Store) From(id demes.ChatID, from uint64, limit int) (entries []journal.Entry, err error) {
	err = s.readChat("read settled log", id, func(c *conn, number int64) error {
		return c.each(sqlSettled, func(r row) error {
			if len(entries) >= limit {
				return errStopIteration
			}
			e, err := r.entry(number)
			entries = append(entries, e)
			return err
		}, number, clampInt64(from))
	})
	if err != nil {
		return nil, err
	}
	return entries, nil
}

// entrySize estimates the size of a log entry in bytes.
func entrySize(e *journal.Entry) int {
	size := entryOverhead + len(e.Record)
	if e.Event != nil {
		size += e.Event.Size()
	}
	return size
}

// Messages returns a page of up to limit committed messages of a chat, oldest first. The arguments "after" and
// "before" are exclusive bounds on a message's position in the chat; 0 means no bound.
//
// The page is taken from the start of that range, or from its end if "after" is 0.
func (s *Store) Messages(id demes.ChatID, after, before uint64, limit int) (found []journal.Entry, err error) {
	if limit <= 0 {
		return nil, nil
	}
	sql, backward := sqlMessagesUp, after == 0
	if backward {
		sql = sqlMessagesDown
	}
	below := int64(math.MaxInt64)
	if before != 0 {
		below = clampInt64(before - 1)
	}
	err = s.readChat("read messages", id, func(c *conn, number int64) error {
		return c.each(sql, func(r row) error {
			e, err := r.entry(number)
			found = append(found, e)
			return err
		}, number, clampInt64(after), below, int64(limit))
	})
	if err != nil {
		return nil, err
	}
	if backward {
		slices.Reverse(found)
	}
	return found, nil
}

// Event returns the log entry that holds the given event; ok is false if the event is not stored. An uncommitted
// event is returned in an entry with index 0.
func (s *Store) Event(id demes.ChatID, event demes.EventID) (entry journal.Entry, ok bool, err error) {
	err = s.readChat("find event", id, func(c *conn, number int64) error {
		err := c.each(sqlSettledEvent, func(r row) (err error) {
			entry, err = r.entry(number)
			ok = true
			return err
		}, number, event.Device[:], clampInt64(event.Seq))
		if err != nil || ok {
			return err
		}
		return c.each(sqlHeldEvent, func(r row) (err error) {
			entry.Event, err = r.event(number, 0)
			ok = true
			return err
		}, number, event.Device[:], clampInt64(event.Seq))
	})
	if err != nil {
		return journal.Entry{}, false, err
	}
	return entry, ok, nil
}

// readChat runs query on a consistent snapshot, passing the chat's row number. For an unknown chat it returns nil
// without calling query.
func (s *Store) readChat(doing string, id demes.ChatID, query func(c *conn, number int64) error) error {
	return s.read(doing, func(c *conn) error {
		number, ok, err := c.findChat(id)
		if err != nil || !ok {
			return err
		}
		if err := query(c, number); err != nil {
			return wrap("chat "+id.Short(), err)
		}
		return nil
	})
}

// entry decodes a log entry from a result row and verifies its checksum. It reads the columns idx, position and
// data, followed by the event's columns. number is the chat's row id.
func (r row) entry(number int64) (e journal.Entry, err error) {
	index := r.number(0)
	raw, err := r.verifiedColumn(2, entryKey(number, index))
	if err != nil {
		return e, err
	}
	e, hasEvent, err := decodeEntry(index, raw)
	if err != nil {
		return e, err
	}
	if e.Position != r.number(1) {
		return e, fmt.Errorf("index %d has position %d and stands at %d: %w", index, e.Position, r.number(1), errDamaged)
	}
	if hasEvent {
		e.Event, err = r.event(number, 3)
	}
	return e, err
}

const (
	// e is the event's row, and c the row of its decrypted content.
	withContent = `LEFT JOIN content c ON c.chat = e.chat AND c.device = e.device AND c.seq = e.seq `

	eventColumns = `e.device, e.seq, e.event, c.data, c.expires, c.target `
	entryColumns = `SELECT e.idx, e.position, e.data, ` + eventColumns + `FROM settled e ` + withContent
	heldColumns  = `SELECT ` + eventColumns + `FROM held e ` + withContent

	sqlSettled      = entryColumns + `WHERE e.chat = ? AND e.idx >= ? ORDER BY e.idx`
	sqlMessagesUp   = entryColumns + `WHERE e.chat = ? AND e.position > ? AND e.position <= ? ORDER BY e.position LIMIT ?`
	sqlMessagesDown = entryColumns + `WHERE e.chat = ? AND e.position > ? AND e.position <= ? ORDER BY e.position DESC LIMIT ?`
	sqlSettledEvent = entryColumns + `WHERE e.chat = ? AND e.device = ? AND e.seq = ?`
	sqlHeldEvent    = heldColumns + `WHERE e.chat = ? AND e.device = ? AND e.seq = ?`
)
