package store

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// The table reply has a row for each content that replies to a message. It is created and rebuilt with the search
// index, and a row is deleted in the same transaction as its content.
//
// An author can reply to any message, even a later one, so the rows may form a cycle. The queries use UNION, which
// visits no row twice.

// addReply adds event id to the reply index if its plaintext is a reply to another message.
func (c change) addReply(id demes.EventID, plain []byte) {
	if target, isReply := wire.ReplyIn(plain); isReply {
		c.replied.add(c.chat, target)
		c.execDeferred(sqlReplyInsert, c.chat, targetColumn(&id), id.Device[:], id.Seq, targetColumn(&target))
	}
}

// dropReply removes event id from the reply index. Call it when the event's plaintext is replaced or deleted.
func (c change) dropReply(id demes.EventID) error {
	if !c.replied.any.Load() {
		return nil
	}
	return c.execSensitive(sqlReplyDelete, c.chat, targetColumn(&id))
}

// openReplyFilter creates the Bloom filter of the messages that have replies, with no block loaded.
func (c *conn) openReplyFilter() error {
	c.replied = &replyFilter{}
	return wrap("look for replies", c.each(sqlAnyReply, func(row) error {
		c.replied.any.Store(true)
		return nil
	}))
}

// load adds those messages of a block to the filter that have replies, unless it did so before. number is the chat's
// row id.
func (r *replyFilter) load(c *conn, number int64, block repliedBlock) error {
	if _, isLoaded := r.loaded.Load(block); isLoaded {
		return nil
	}
	last := demes.EventID{Device: block.first.Device, Seq: block.first.Seq + repliedBlockSize - 1}
	err := c.each(sqlRepliedTo, func(target row) error {
		r.add(number, targetOf(target.ColumnRawBlob(0)))
		return nil
	}, number, targetColumn(&block.first), targetColumn(&last))
	if err == nil {
		r.loaded.Store(block, number)
	}
	return err
}

// ThreadOf returns the root message of an event's thread, or the event itself if it is not a reply.
func (s *Store) ThreadOf(chat demes.ChatID, event demes.EventID) (root demes.EventID, err error) {
	root = event
	err = s.readChat("find thread", chat, func(c *conn, number int64) error {
		return c.each(sqlThreadOf, func(r row) error {
			root = targetOf(r.ColumnRawBlob(0))
			return nil
		}, number, targetColumn(&event))
	})
	return root, err
}

// Replies returns the direct and indirect replies to the message root. Committed replies come first, in chat
// order, followed by uncommitted ones.
func (s *Store) Replies(chat demes.ChatID, root demes.EventID) (replies []journal.Reply, err error) {
	if !s.replied.mayHave(chat, root) {
		return nil, nil
	}
	err = s.readChat("list replies", chat, func(c *conn, number int64) error {
		if err := s.replied.load(c, number, repliedBlockOf(chat, root)); err != nil {
			return err
		}
		return c.each(sqlReplies, func(r row) error {
			replies = append(replies, journal.Reply{Event: r.eventID(0), Position: r.number(2), Index: r.number(3)})
			return nil
		}, number, targetColumn(&root))
	})
	if err != nil {
		return nil, err
	}
	return replies, nil
}

const (
	// id and target are encoded like content.target.
	sqlReplyTables = `
		DROP TABLE IF EXISTS reply;
		CREATE TABLE reply (
			chat INTEGER NOT NULL, id BLOB NOT NULL, device BLOB NOT NULL, seq INTEGER NOT NULL, target BLOB NOT NULL,
			PRIMARY KEY (chat, id)
		) WITHOUT ROWID;
		CREATE INDEX reply_target ON reply (chat, target);`

	sqlAnyReply    = `SELECT 1 FROM reply LIMIT 1`
	sqlRepliedTo   = `SELECT DISTINCT target FROM reply INDEXED BY reply_target WHERE chat = ? AND target BETWEEN ? AND ?`
	sqlReplyInsert = `INSERT OR IGNORE INTO reply (chat, id, device, seq, target) VALUES (?, ?, ?, ?, ?)`
	sqlReplyDelete = `DELETE FROM reply WHERE chat = ? AND id = ?`

	sqlThreadOf = `WITH RECURSIVE up (id) AS (
			SELECT ?2 UNION SELECT r.target FROM up CROSS JOIN reply r ON r.chat = ?1 AND r.id = up.id)
		SELECT id FROM up WHERE NOT EXISTS (SELECT 1 FROM reply r WHERE r.chat = ?1 AND r.id = up.id)`

	sqlReplies = `WITH RECURSIVE down (id, device, seq) AS (
			SELECT id, device, seq FROM reply INDEXED BY reply_target WHERE chat = ?1 AND target = ?2
			UNION SELECT r.id, r.device, r.seq FROM down CROSS JOIN reply r INDEXED BY reply_target ON r.chat = ?1 AND r.target = down.id)
		SELECT d.device, d.seq, coalesce(s.position, 0), coalesce(s.idx, 0) FROM down d
		LEFT JOIN settled s ON s.chat = ?1 AND s.device = d.device AND s.seq = d.seq
		WHERE d.id <> ?2 AND (s.position IS NOT NULL OR EXISTS (SELECT 1 FROM held h WHERE h.chat = ?1 AND h.device = d.device AND h.seq = d.seq))
		ORDER BY s.position NULLS LAST, d.id`
)
