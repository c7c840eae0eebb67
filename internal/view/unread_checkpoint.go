package view

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// checkpointInterval is how many messages that do not count as unread may follow the read position or the last
// checkpoint. maxUnread does not bound those: a bot never reads what it writes, and unread messages can expire.
const checkpointInterval = 512

// unreadValue holds a chat's unreadCheckpoint.
var unreadValue = storekey.NewPerChat("unread ", storekey.OfDevice)

// unreadCheckpoint is the persisted result of a scan for unread messages, so that a start need not repeat it. It is
// only a cache.
type unreadCheckpoint struct {
	Scope     scanScope `json:"scope"`
	After     uint64    `json:"after"`     // the scan began after this position
	To        uint64    `json:"to"`        // and ended with this one
	Hash      string    `json:"hash"`      // of the log at To
	Positions []uint64  `json:"positions"` // of the unread messages, ascending
}

// scanScope is what decides which messages of the log this device has and shows.
type scanScope struct {
	Line      uint64 `json:"line"`
	First     uint64 `json:"first"`
	ReadsFrom uint64 `json:"reads_from"`
	IsOut     bool   `json:"out"`
}

func scanScopeOf(c *chat.Chat) scanScope {
	state, self := c.Facts().State(), c.Facts().Self()
	return scanScope{
		Line: state.Head.Line, First: max(c.Facts().Log().First(), 1), ReadsFrom: state.MayReadFrom(self),
		IsOut: c.Roster().HasExited(),
	}
}

// messageAt returns the settled message at a position. isStored is false if this device does not have it.
func (d *chatPrefs) messageAt(position uint64) (entry journal.Entry, isStored bool, err error) {
	entries, err := d.cfg.Store.Messages(d.id, 0, position+1, 1)
	if len(entries) == 0 || entries[0].Position != position {
		return journal.Entry{}, false, err
	}
	return entries[0], true, err
}

// loadCheckpoint fills the empty set of unread messages from the checkpoint, if that is still valid.
func (d *chatPrefs) loadCheckpoint(c *chat.Chat) error {
	u := &d.unread
	var saved unreadCheckpoint
	if err := readValue(d.cfg.Store, d.cfg.Log, unreadValue.Of(d.id), &saved); err != nil {
		return err
	}
	coversRead := saved.After <= u.read && u.read < saved.To
	if !coversRead || saved.Scope != u.scope {
		return nil
	}
	last, isStored, err := d.messageAt(saved.To)
	if !isStored || last.Hash.String() != saved.Hash {
		return err
	}
	firstUnread, _ := slices.BinarySearch(saved.Positions, u.read+1)
	for _, position := range saved.Positions[firstUnread:] {
		entry, isStored, err := d.messageAt(position)
		if err != nil {
			return err
		}
		if isStored {
			d.addUnread(c, entry)
		}
	}
	u.at = saved.To
	return nil
}

// saveCheckpointIfDue saves a checkpoint after checkpointInterval messages that do not count. A failure only makes
// the next start slower.
func (d *chatPrefs) saveCheckpointIfDue() {
	if d.unread.skipped < checkpointInterval {
		return
	}
	d.unread.skipped = 0
	if err := d.saveCheckpoint(); err != nil {
		d.cfg.Log.Warn("the next start counts the unread messages again", "chat", d.id.Short(), "err", err)
	}
}

// saveCheckpoint persists the set of unread messages.
func (d *chatPrefs) saveCheckpoint() error {
	u := &d.unread
	last, isStored, err := d.messageAt(u.at)
	if !isStored {
		return err
	}
	saved := unreadCheckpoint{Scope: u.scope, After: u.read, To: u.at, Hash: last.Hash.String()}
	saved.Positions = slices.Sorted(maps.Values(u.ids))
	raw, err := json.Marshal(saved)
	if err != nil {
		return err
	}
	return d.cfg.Store.SetValue(unreadValue.Of(d.id), raw)
}
