package view

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// maxUnread is where counting unread messages stops.
const maxUnread = 1000

// unread counts the settled messages of others above the position that the user has read.
type unread struct {
	read, at uint64                 // counted from and up to these positions
	line     uint64                 // of the chat, when it was counted
	filling  bool                   // older messages were still being fetched
	phase    demes.Phase            // of the chat
	ids      map[demes.EventID]bool // that count, and whether each is for the user
	mentions map[demes.EventID]bool // what isForUser has found
}

// isUnread reports whether an event that the read mark does not cover counts as an unread message. index is where it settled.
func isUnread(c *chat.Chat, e *demes.Event, index uint64) bool {
	return e.Kind == demes.KindMessage && !c.Roster().IsMine(e.ID.Device) && !c.Outbox().ReadMarks().HasReadAhead(e.ID) &&
		!contents.IsGone(e.Plain) && !c.Contents().IsWithheld(e, index)
}

// isForUser reports whether an unread message names the user, or replies to them. It reads each one once.
func (d *desk) isForUser(c *chat.Chat, e *demes.Event) bool {
	is, known := d.unread.mentions[e.ID]
	if known || e.Plain == nil {
		return is
	}
	content, _ := wire.OpenContent(e, e.Plain) // one that cannot be read names nobody
	var m demes.MessageView
	if content.GetReplyTo() != nil {
		m.ReplyTo = wire.GetRef(content.GetReplyTo()).String()
	}
	if richtext.MayMention(content.GetText()) {
		m.Tree = richtext.Parse(content.GetText(), mentionable(c)...)
	}
	if d.unread.mentions == nil {
		d.unread.mentions = map[demes.EventID]bool{}
	}
	d.unread.mentions[e.ID] = d.mentions(c, m)
	return d.unread.mentions[e.ID]
}

// addUnread counts a message if it is unread.
func (d *desk) addUnread(c *chat.Chat, entry journal.Entry) {
	u := &d.unread
	if u.ids == nil {
		u.ids = map[demes.EventID]bool{}
	}
	if isUnread(c, entry.Event, entry.Index) {
		u.ids[entry.Event.ID] = d.isForUser(c, entry.Event)
	}
}

// remove stops counting a message, and reports whether it was counted.
func (u *unread) remove(id demes.EventID) bool {
	_, counted := u.ids[id]
	delete(u.ids, id)
	delete(u.mentions, id)
	return counted
}

// settled counts a message that has just settled, so that countUnread need not read it.
func (d *desk) settled(c *chat.Chat, entry journal.Entry) {
	if u := &d.unread; entry.Position == u.at+1 && len(u.ids) < maxUnread {
		u.at++
		d.addUnread(c, entry)
	}
}

// countUnread returns how many messages are unread, how many of these have not settled, and whether one
// is for the user. After an error, there are at least that many.
func (d *desk) countUnread(c *chat.Chat, v *demes.ChatView) (all, unsettled int, mentioned bool, err error) {
	err = d.readSettled(c, v)
	deleted := c.Views().Provisional().Deleted
	for id, isForUser := range d.unread.ids {
		if !deleted[id] && !c.Outbox().ReadMarks().HasReadAhead(id) && all < maxUnread {
			all, mentioned = all+1, mentioned || isForUser
		}
	}
	for _, log := range c.Facts().Pending().Logs {
		for _, e := range log {
			if all < maxUnread && !deleted[e.ID] && isUnread(c, e, 0) {
				all, unsettled, mentioned = all+1, unsettled+1, mentioned || d.isForUser(c, e)
			}
		}
	}
	return all, unsettled, mentioned, err
}

// readSettled brings the settled messages that are unread up to date. It reads only new ones from the store.
func (d *desk) readSettled(c *chat.Chat, v *demes.ChatView) error {
	u, read, filling := &d.unread, max(c.Outbox().ReadMarks().Read(), v.Cleared), v.History != nil
	if u.read != read || u.line != v.Generation || u.filling != filling || u.phase != v.Phase {
		*u = unread{read: read, at: read, line: v.Generation, filling: filling, phase: v.Phase}
	}
	for u.at < v.Position && len(u.ids) < maxUnread {
		after, before := u.at, uint64(0)
		if after == 0 { // which would mean the newest
			before = v.Position + 1
		}
		entries, err := d.cfg.Store.Messages(d.id, after, before, maxUnread)
		if err != nil {
			return err
		}
		u.at = v.Position
		for _, e := range entries {
			d.addUnread(c, e)
		}
		if n := len(entries); n == maxUnread && after != 0 {
			u.at = entries[n-1].Position
		}
	}
	return nil
}
