package store

import (
	"bytes"

	"github.com/demes-chat/demes"
)

// maxAuthors bounds the authors whose ends are remembered for one chat: twice its devices. With
// more, all are looked up again.
const maxAuthors = 512

// ends says where the rows of a chat end. A row with higher numbers is new, so SQLite need not be
// asked. Invariant: no row has higher numbers, neither in a table nor among the late statements.
// After rows were deleted, the ends may be too high.
type ends struct {
	line     uint64 // that the council's log is of
	raft     uint64 // index in the council's log
	index    uint64 // in the settled log
	position uint64
	authors  map[demes.DeviceID]*authorEnds
}

// authorEnds are the highest sequence numbers of one device, by table.
type authorEnds struct{ held, settled, content uint64 }

// readEnds looks up where the rows of the chat end.
func (c change) readEnds() error {
	return c.each(sqlEnds, func(r row) error {
		raw, err := r.unseal(0, chatKey(c.chat, c.batch.Chat))
		if err != nil {
			return err
		}
		kept := reader{rest: raw}
		*c.ends = ends{
			line: kept.uint(), raft: r.number(1), index: r.number(2), position: r.number(3),
			authors: map[demes.DeviceID]*authorEnds{},
		}
		return kept.err
	}, c.chat)
}

// endsOf returns where the rows of an event's author end.
func (c change) endsOf(id demes.EventID) (*authorEnds, error) {
	if a := c.ends.authors[id.Device]; a != nil {
		return a, nil
	}
	if len(c.ends.authors) >= maxAuthors {
		clear(c.ends.authors)
	}
	err := c.each(sqlAuthorEnds, func(r row) error {
		c.ends.authors[id.Device] = &authorEnds{held: r.number(0), settled: r.number(1), content: r.number(2)}
		return nil
	}, c.chat, bytes.Clone(id.Device[:]))
	return c.ends.authors[id.Device], err
}

// extend moves an end to a number, and reports whether the number is behind it.
func extend(end *uint64, number uint64) (isNew bool) {
	isNew = number > *end
	*end = max(*end, number)
	return isNew
}

const (
	sqlEnds = `SELECT data,
		(SELECT max(idx) FROM raft WHERE chat = ?1),
		(SELECT max(idx) FROM settled WHERE chat = ?1),
		(SELECT max(position) FROM settled WHERE chat = ?1 AND position IS NOT NULL) FROM chat WHERE number = ?1`
	sqlAuthorEnds = `SELECT
		(SELECT max(seq) FROM held WHERE chat = ?1 AND device = ?2),
		(SELECT max(seq) FROM settled WHERE chat = ?1 AND device = ?2),
		(SELECT max(seq) FROM content WHERE chat = ?1 AND device = ?2)`
)
