package view

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
)

// maxUnread caps the count of unread messages.
const maxUnread = 1000

// unread tracks other people's settled messages above the user's read position.
type unread struct {
	read, at uint64                   // the range of positions counted so far
	scope    scanScope                // of the chat, when it was counted
	filling  bool                     // older messages were still being fetched
	phase    demes.Phase              // of the chat
	ids      map[demes.EventID]uint64 // with their positions
	mentions map[demes.EventID]bool   // cached results of isForUser
	skipped  int                      // messages in the range that do not count, since the last checkpoint
}

// isUnread reports whether e counts as an unread message, given that e lies after the user's read position. The
// user's own messages do not count, nor do messages that are deleted, hidden or individually marked as read. index
// is e's log index, or 0 if e is uncommitted.
func isUnread(c *chat.Chat, e *demes.Event, index uint64) bool {
	isOthersMessage := e.Kind == demes.KindMessage && !c.Roster().IsMine(e.ID.Device)
	if !isOthersMessage || c.Outbox().ReadMarks().HasReadAhead(e.ID) {
		return false
	}
	return !contents.IsGone(e.Plain) && !c.Contents().IsWithheld(e, index)
}

// isForUser reports whether an unread message mentions the user or replies to them. The result is cached per
// message.
func (d *chatPrefs) isForUser(c *chat.Chat, message journal.Entry) bool {
	id := message.Event.ID
	is, known := d.unread.mentions[id]
	if known || message.Event.Plain == nil {
		return is
	}
	if d.unread.mentions == nil {
		d.unread.mentions = map[demes.EventID]bool{}
	}
	d.unread.mentions[id] = d.mentions(c, c.Views().Outline(message))
	return d.unread.mentions[id]
}

// updateIsForUser replaces the cached result of isForUser for a message that may have been edited, and reports whether
// that has changed.
func (d *chatPrefs) updateIsForUser(c *chat.Chat, m demes.MessageView) bool {
	id, is := parseValidEventID(m.ID), d.mentions(c, m)
	was, known := d.unread.mentions[id]
	if known {
		d.unread.mentions[id] = is
	}
	return known && is != was
}

// addUnread adds a committed message to the chat's set of unread messages, if the user has not read it.
func (d *chatPrefs) addUnread(c *chat.Chat, entry journal.Entry) {
	u := &d.unread
	if u.ids == nil {
		u.ids, u.mentions = map[demes.EventID]uint64{}, map[demes.EventID]bool{}
	}
	if !isUnread(c, entry.Event, entry.Index) {
		u.skipped++
		return
	}
	u.ids[entry.Event.ID] = entry.Position
	u.mentions[entry.Event.ID] = d.isForUser(c, entry)
}

// remove deletes a message from the unread set and reports whether it was present.
func (u *unread) remove(id demes.EventID) bool {
	_, counted := u.ids[id]
	if counted {
		u.skipped++
	}
	delete(u.ids, id)
	delete(u.mentions, id)
	return counted
}

// recordSettled adds a newly committed message to the cache of unread messages, unless the user has read it. This
// only saves a later store read, so it does nothing if the cache is behind or full.
func (d *chatPrefs) recordSettled(c *chat.Chat, entry journal.Entry) {
	if u := &d.unread; entry.Position == u.at+1 && len(u.ids) < maxUnread {
		u.at++
		d.addUnread(c, entry)
	}
}

// countUnread returns the chat's total number of unread messages, and how many of them are uncommitted. mentioned
// is true if any of them mentions or replies to the user. On error the counts are lower bounds.
func (d *chatPrefs) countUnread(c *chat.Chat, v *demes.ChatView) (all, unsettled int, mentioned bool, err error) {
	err = d.loadUnread(c, v)
	deleted := c.Views().Provisional().Deleted
	for id := range d.unread.ids {
		if !deleted[id] && !c.Outbox().ReadMarks().HasReadAhead(id) {
			all, mentioned = min(all+1, maxUnread), mentioned || d.unread.mentions[id]
		}
	}
	for _, log := range c.Facts().Pending().Logs {
		for _, e := range log {
			if all < maxUnread && !deleted[e.ID] && isUnread(c, e, 0) {
				all, unsettled, mentioned = all+1, unsettled+1, mentioned || d.isForUser(c, journal.Entry{Event: e})
			}
		}
	}
	if all == maxUnread && err == nil {
		var isLaterMentioned bool
		isLaterMentioned, err = d.hasUnreadMention(c)
		mentioned = mentioned || isLaterMentioned
	}
	return all, unsettled, mentioned, err
}

// loadUnread reads new committed messages from the store into the cached set of unread messages. It rebuilds the
// whole set if the set may be stale, for example because the user's read position has moved or the chat's log was
// replaced.
func (d *chatPrefs) loadUnread(c *chat.Chat, v *demes.ChatView) error {
	u, read, filling := &d.unread, max(c.Outbox().ReadMarks().Read(), v.Cleared), v.History != nil
	scope := scanScopeOf(c)
	if filling && u.filling {
		scope.First = u.scope.First // a history is counted when it is complete, not after each of its parts
	}
	chatChanged := u.scope != scope || u.filling != filling || u.phase != v.Phase
	if u.read != read || chatChanged {
		*u = unread{read: read, at: read, scope: scope, filling: filling, phase: v.Phase}
	}
	if u.at == read && v.Position >= read+checkpointInterval {
		if err := d.loadCheckpoint(c); err != nil {
			return err
		}
	}
	if err := d.scanUnread(c, v.Position); err != nil {
		return err
	}
	d.saveCheckpointIfDue()
	return nil
}

// scanUnread extends the set of unread messages up to a position, or until it is full.
func (d *chatPrefs) scanUnread(c *chat.Chat, position uint64) error {
	u := &d.unread
	isStored := c.Facts().Log().Safe().Index >= c.Facts().State().Head.Index
	for u.at < position && len(u.ids) < maxUnread {
		after, before, end := u.at, uint64(0), position
		if after == 0 { // 0 alone would select the newest messages
			end = min(end, maxUnread)
			before = end + 1
		}
		entries, err := d.cfg.Store.Messages(d.id, after, before, maxUnread)
		if err != nil {
			return err
		}
		for _, e := range entries {
			d.addUnread(c, e)
			u.at = e.Position
		}
		if len(entries) == maxUnread {
			continue
		}
		if !isStored { // the rest waits for the disk, and is no gap
			return nil
		}
		u.at = end
	}
	return nil
}
