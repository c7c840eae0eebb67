package store

import "github.com/demes-chat/demes"

// deleteContents deletes all of a chat's decrypted messages, if the write batch requests it. It also deletes their
// index rows, the indexes of its imports, and each entry of the profile's key-value table whose name contains the chat id.
func (c change) deleteContents() error {
	if !c.batch.DeleteContents && !c.batch.DeleteAll {
		return nil
	}
	c.stale = true // the batch may also delete unsent messages
	var indexed []demes.EventID
	err := c.each(sqlFoundInChat, func(r row) error {
		indexed = append(indexed, r.eventID(0))
		return nil
	}, c.chat)
	if err != nil {
		return err
	}
	isReset, err := c.resetIndexIfCheaper(len(indexed))
	if err != nil {
		return wrap("reset the search index", err)
	}
	if isReset {
		indexed = nil
	}
	for _, id := range indexed {
		if err := c.reindex(id, nil, 0); err != nil {
			return wrap("remove from the search", err)
		}
	}
	if err := c.emptyTables("found", "fresh", "reply", "content"); err != nil {
		return err
	}
	if err := c.deleteImportIndexes(); err != nil {
		return err
	}
	return c.execSensitive(sqlProfileDeleteAbout, c.batch.Chat.String())
}

// deleteAll deletes a chat's logs, events, key-value pairs, outbox and secrets, if the write batch requests it.
// The chat's row in the table "chat" remains, so its row id is never reused.
func (c change) deleteAll() error {
	if !c.batch.DeleteAll {
		return nil
	}
	if err := c.emptyTables("value", "raft", "held", "settled", "past", "spent", "outbox", "secret"); err != nil {
		return err
	}
	return c.readEnds()
}

// emptyTables deletes the chat's rows from the named tables.
func (c change) emptyTables(names ...string) error {
	for _, name := range names {
		if err := c.execSensitive("DELETE FROM "+name+" WHERE chat = ?", c.chat); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlFoundInChat        = `SELECT device, seq FROM found WHERE chat = ? ORDER BY number`
	sqlProfileDeleteAbout = `DELETE FROM profile WHERE instr(name, ?) > 0`
)
