package view

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
)

const (
	// maxUnread is where counting unread messages stops.
	maxUnread = 1000

	eventDesk = "desk"
)

// kept is what the user of this device keeps about a chat: a draft, when to be notified,
// and its place in the list. The node stores it, so that every browser shows the same.
type kept struct {
	Draft      string            `json:"draft,omitempty"`
	Notify     demes.NotifyLevel `json:"notify,omitempty"`
	MutedUntil time.Time         `json:"muted_until,omitzero"`
	Pinned     bool              `json:"pinned,omitempty"`
	Archived   bool              `json:"archived,omitempty"` // never together with Pinned
}

// desk is a chat as its user left it: what is kept, and what is unread. Only the chat's
// goroutine uses it.
type desk struct {
	cfg       *Config
	id        demes.ChatID
	kept      kept
	loaded    bool // kept was read from the store
	unread    unread
	notified  notified
	published []byte // the desk as pages saw it last, as JSON; nil: never
}

func deskName(id demes.ChatID) string { return "desk " + id.String() }

// openDesk loads the desk of a chat. If that fails, each view tries it again and shows the error.
func openDesk(cfg *Config, id demes.ChatID) desk {
	d := desk{cfg: cfg, id: id}
	_ = d.load()
	return d
}

// load reads what the user keeps, unless that is done.
func (d *desk) load() error {
	if d.loaded {
		return nil
	}
	err := readValue(d.cfg.Store, d.cfg.Log, deskName(d.id), &d.kept)
	d.loaded = err == nil
	return err
}

// set stores what the user keeps, before it takes effect.
func (d *desk) set(next kept) error {
	raw, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("encode desk: %w", err)
	}
	if err := d.cfg.Store.SetValue(deskName(d.id), raw); err != nil {
		return err
	}
	d.kept = next
	return nil
}

// unarchive returns the chat to the list, and reports whether that changed anything.
func (d *desk) unarchive() bool {
	if !d.kept.Archived {
		return false
	}
	next := d.kept
	next.Archived = false
	if err := d.set(next); err != nil {
		d.cfg.Log.Warn("a chat stays in the archive", "chat", d.id.Short(), "err", err)
		return false
	}
	return true
}

// unread counts the messages of others above the position that the user has read.
type unread struct {
	read, at uint64                 // counted from and up to these positions
	line     uint64                 // of the chat, when it was counted
	filling  bool                   // older messages were still being fetched
	phase    demes.Phase            // of the chat
	ids      map[demes.EventID]bool // that count
}

// add counts a message, unless it is gone.
func (u *unread) add(c *chat.Chat, entry journal.Entry) {
	e := entry.Event
	if u.ids == nil {
		u.ids = map[demes.EventID]bool{}
	}
	if !contents.IsGone(e.Plain) && !contents.IsDiscarded(e.Plain) && !c.Contents().IsWithheld(e, entry.Index) {
		u.ids[e.ID] = true
	}
}

// remove stops counting a message, and reports whether it was counted.
func (u *unread) remove(id demes.EventID) bool {
	counted := u.ids[id]
	delete(u.ids, id)
	return counted
}

// settled counts a message that has just settled, so that countUnread need not read it.
func (d *desk) settled(c *chat.Chat, entry journal.Entry) {
	if u := &d.unread; entry.Position == u.at+1 && len(u.ids) < maxUnread {
		u.at++
		if !c.IsMine(entry.Event.ID.Device) {
			u.add(c, entry)
		}
	}
}

// countUnread returns how many messages are unread. It reads only new ones from the store. After
// an error, there are at least that many.
func (d *desk) countUnread(c *chat.Chat, v *demes.ChatView) (int, error) {
	u, read, filling := &d.unread, max(c.Outbox().Read(), v.Cleared), v.History != nil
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
			return len(u.ids), err
		}
		u.at = v.Position
		for _, e := range entries {
			if !c.IsMine(e.Event.ID.Device) {
				u.add(c, e)
			}
		}
		if n := len(entries); n == maxUnread && after != 0 {
			u.at = entries[n-1].Position
		}
	}
	return min(len(u.ids), maxUnread), nil
}

// show adds the desk to a view, and reports whether it has changed since pages saw it.
func (d *desk) show(c *chat.Chat, v *demes.ChatView) (changed bool, err error) {
	loadErr := d.load()
	unread, countErr := d.countUnread(c, v)
	v.Desk = demes.DeskView{
		Unread: unread, Read: c.Outbox().Read(), Draft: d.kept.Draft, Notify: d.kept.Notify,
		Pinned: d.kept.Pinned, Archived: d.kept.Archived,
	}
	if v.Desk.Notify == "" {
		v.Desk.Notify = demes.NotifyAll
	}
	if until := d.kept.MutedUntil; d.muted() {
		v.Desk.MutedUntil = &until
	}
	if err := cmp.Or(loadErr, countErr); err != nil {
		d.published = []byte{} // whatever is read next is news
		return false, err
	}
	now, err := json.Marshal(v.Desk)
	if err != nil || bytes.Equal(now, d.published) {
		return false, err
	}
	first := d.published == nil
	d.published = now
	return !first, nil
}

func (d *desk) muted() bool {
	return time.UnixMilli(d.cfg.Now().Wall).Before(d.kept.MutedUntil)
}

// ChangeDesk stores a change of the chat's desk, and returns the desk.
func (f *Feed) ChangeDesk(c *chat.Chat, change demes.DeskChange) (demes.DeskView, error) {
	if err := f.desk.load(); err != nil {
		return demes.DeskView{}, err
	}
	if err := f.desk.set(f.desk.kept.with(change)); err != nil {
		return demes.DeskView{}, err
	}
	return f.Build(c).Desk, nil
}

// ForgetDesk drops the desk of a deleted chat from memory, so that nothing stores it again.
func (f *Feed) ForgetDesk() { f.desk.kept = kept{} }

// with returns what is kept after a change.
func (d kept) with(change demes.DeskChange) kept {
	replace(&d.Draft, change.Draft)
	replace(&d.Notify, change.Notify)
	replace(&d.MutedUntil, change.MutedUntil)
	replace(&d.Pinned, change.Pinned)
	replace(&d.Archived, change.Archived)
	if change.Pinned != nil && d.Pinned {
		d.Archived = false
	} else if d.Archived {
		d.Pinned = false
	}
	return d
}

// replace overwrites a value if there is a new one.
func replace[T any](value, next *T) {
	if next != nil {
		*value = *next
	}
}
