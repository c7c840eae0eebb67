package store

import (
	"bytes"

	"github.com/demes-chat/demes"
)

// Most events settle some milliseconds after they came. Their rows of the table "held" are late
// statements (late.go) that never run.

func (c change) heldRow(id demes.EventID) lateRow {
	return lateRow{tableEvent, c.chat, string(id.Device[:]), id.Seq}
}

// hold holds an event, unless it is held or settled already.
func (c change) hold(e *demes.Event) error {
	if err := storable(e.ID.Seq); err != nil {
		return err
	}
	author, err := c.endsOf(e.ID)
	if err != nil {
		return err
	}
	args := []any{c.chat, e.ID.Device[:], e.ID.Seq, seal(eventKey(c.chat, e.ID), eventContent(e))}
	if extend(&author.held, e.ID.Seq) && e.ID.Seq > author.settled {
		c.setLate(c.heldRow(e.ID), sqlHeldInsert, args...)
		return nil
	}
	return c.exec(sqlHeldIfNew, args...)
}

// release ends the holding of an event.
func (c change) release(author *authorEnds, id demes.EventID) {
	switch {
	case id.Seq > author.held:
	case c.late.cancel(c.heldRow(id)):
		c.note(sqlHeldDelete, c.chat, id.Device[:], id.Seq)
	default:
		c.execLate(sqlHeldDelete, c.chat, bytes.Clone(id.Device[:]), id.Seq)
	}
}

const (
	sqlHeldInsert = `INSERT INTO held (chat, device, seq, event) VALUES (?, ?, ?, ?)`
	sqlHeldIfNew  = `INSERT OR IGNORE INTO held (chat, device, seq, event) SELECT ?1, ?2, ?3, ?4
		WHERE NOT EXISTS (SELECT 1 FROM settled WHERE chat = ?1 AND device = ?2 AND seq = ?3)`
	sqlHeldDelete = `DELETE FROM held WHERE chat = ? AND device = ? AND seq = ?`
)
