package view

import (
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// maxNewestMentions bounds newestMentions. One is enough for the mark; the others stand in if it is deleted.
const maxNewestMentions = 32

// mentionsValue holds the ids of a chat's newestMentions.
var mentionsValue = storekey.NewPerChat("mentions ", storekey.OfDevice)

// newestMentions remembers the last messages that mention the user or reply to them, as they arrive. They mark a chat
// whose count of unread messages stops before them. Only such a chat persists them.
type newestMentions struct {
	ids      []string // the oldest first
	isLoaded bool
	isDirty  bool
}

func (n *newestMentions) add(id string) {
	if slices.Contains(n.ids, id) {
		return
	}
	n.ids = append(n.ids, id)
	n.ids = n.ids[max(0, len(n.ids)-maxNewestMentions):]
	n.isDirty = true
}

// hasUnreadMention reports whether one of the newest mentions is unread.
func (d *chatPrefs) hasUnreadMention(c *chat.Chat) (bool, error) {
	if err := d.syncNewestMentions(); err != nil {
		return false, err
	}
	for _, stored := range slices.Backward(d.newestMentions.ids) {
		id, err := demes.ParseEventID(stored)
		if err != nil || c.Views().Provisional().Deleted[id] {
			continue
		}
		entry, isKnown, err := d.entryOf(c, id)
		if err != nil {
			return false, err
		}
		isRead := entry.Index != 0 && entry.Position <= d.unread.read
		if !isKnown || isRead {
			continue
		}
		if isUnread(c, entry.Event, entry.Index) && d.isForUser(c, entry) {
			return true, nil
		}
	}
	return false, nil
}

// entryOf returns a pending or a stored event.
func (d *chatPrefs) entryOf(c *chat.Chat, id demes.EventID) (entry journal.Entry, isKnown bool, err error) {
	if pending := c.Facts().Pending().Get(id); pending != nil {
		return journal.Entry{Event: pending}, true, nil
	}
	return d.cfg.Store.Event(d.id, id)
}

// syncNewestMentions merges the persisted mentions with those that have arrived since, and persists the result.
func (d *chatPrefs) syncNewestMentions() error {
	n := &d.newestMentions
	if !n.isLoaded {
		merged := newestMentions{isLoaded: true}
		if err := readValue(d.cfg.Store, d.cfg.Log, mentionsValue.Of(d.id), &merged.ids); err != nil {
			return err
		}
		for _, id := range n.ids {
			merged.add(id)
		}
		*n = merged
	}
	if !n.isDirty {
		return nil
	}
	raw, _ := json.Marshal(n.ids)                                        // never fails
	n.isDirty = d.cfg.Store.SetValue(mentionsValue.Of(d.id), raw) != nil // the next view retries
	return nil
}
