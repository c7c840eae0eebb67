package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// MaxUnread is where counting unread messages stops.
	MaxUnread = 1000
	// maxRemembered bounds the messages that are remembered as notified.
	maxRemembered = 512
	// maxNotifyText bounds what a notification quotes, in characters.
	maxNotifyText = 200

	eventDesk   = "desk"
	eventNotify = "notify"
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
	*services
	id        demes.ChatID
	kept      kept
	unread    unread
	notified  notified
	published []byte // the desk as pages saw it last, as JSON; nil: never
}

func deskName(id demes.ChatID) string { return "desk " + id.String() }

// openDesk loads the desk of a chat. One that cannot be read is empty.
func openDesk(n *services, id demes.ChatID) desk {
	d := desk{services: n, id: id}
	raw, err := n.store.Value(deskName(id))
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &d.kept)
	}
	if err != nil {
		n.log.Warn("the draft of a chat cannot be read", "chat", id.Short(), "err", err)
	}
	return d
}

// set stores what the user keeps, before it takes effect.
func (d *desk) set(next kept) error {
	raw, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("encode desk: %w", err)
	}
	if err := d.store.SetValue(deskName(d.id), raw); err != nil {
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
		d.log.Warn("a chat stays in the archive", "chat", d.id.Short(), "err", err)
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
	if !contents.IsGone(e.Plain) && !contents.IsDiscarded(e.Plain) && !c.Contents.IsWithheld(e, entry.Index) {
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
	if u := &d.unread; entry.Position == u.at+1 && len(u.ids) < MaxUnread {
		u.at++
		if !c.IsMine(entry.Event.ID.Device) {
			u.add(c, entry)
		}
	}
}

// countUnread returns how many messages are unread. It reads only new ones from the store.
func (d *desk) countUnread(c *chat.Chat, v *demes.ChatView) int {
	u, read, filling := &d.unread, max(c.Outbox.Read, v.Cleared), v.History != nil
	if u.read != read || u.line != v.Generation || u.filling != filling || u.phase != v.Phase {
		*u = unread{read: read, at: read, line: v.Generation, filling: filling, phase: v.Phase}
	}
	for u.at < v.Position && len(u.ids) < MaxUnread {
		after, before := u.at, uint64(0)
		if after == 0 { // which would mean the newest
			before = v.Position + 1
		}
		entries, err := d.store.Messages(d.id, after, before, MaxUnread)
		if err != nil {
			return len(u.ids) // a failing disk is reported by the chat's problem
		}
		u.at = v.Position
		for _, e := range entries {
			if !c.IsMine(e.Event.ID.Device) {
				u.add(c, e)
			}
		}
		if n := len(entries); n == MaxUnread && after != 0 {
			u.at = entries[n-1].Position
		}
	}
	return min(len(u.ids), MaxUnread)
}

// show adds the desk to a view, and reports whether it has changed since pages saw it.
func (d *desk) show(c *chat.Chat, v *demes.ChatView) (changed bool) {
	v.Desk = demes.DeskView{
		Unread: d.countUnread(c, v), Read: c.Outbox.Read, Draft: d.kept.Draft, Notify: d.kept.Notify,
		Pinned: d.kept.Pinned, Archived: d.kept.Archived,
	}
	if v.Desk.Notify == "" {
		v.Desk.Notify = demes.NotifyAll
	}
	if until := d.kept.MutedUntil; d.muted() {
		v.Desk.MutedUntil = &until
	}
	now, err := json.Marshal(v.Desk)
	if err != nil || bytes.Equal(now, d.published) {
		return false
	}
	first := d.published == nil
	d.published = now
	return !first
}

func (d *desk) muted() bool {
	return time.UnixMilli(d.now().Wall).Before(d.kept.MutedUntil)
}

// SetDesk changes the desk of a chat.
func (cs calls) SetDesk(ctx context.Context, id demes.ChatID, change demes.DeskChange) (demes.DeskView, error) {
	r, err := cs.find(id)
	if err != nil {
		return demes.DeskView{}, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) (demes.DeskView, error) {
		if err := r.feed.desk.set(r.feed.desk.kept.with(change)); err != nil {
			return demes.DeskView{}, err
		}
		return r.feed.view(c).Desk, nil
	})
}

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

// notified remembers the messages of which the user was notified.
type notified struct {
	known map[string]bool
	order []string // oldest first
}

// first reports whether the user was not notified of a message yet, and remembers it.
func (n *notified) first(id string) bool {
	if n.known[id] {
		return false
	}
	if n.known == nil {
		n.known = map[string]bool{}
	}
	n.known[id] = true
	if n.order = append(n.order, id); len(n.order) > maxRemembered {
		delete(n.known, n.order[0])
		n.order = n.order[1:]
	}
	return true
}

// notification returns one notification for all new messages of which the user wants to
// know, without the chat's title. wanted is false if there is none.
func (d *desk) notification(c *chat.Chat, messages []demes.MessageView) (note demes.NotifyView, wanted bool) {
	text := ""
	for _, m := range messages {
		device, err := demes.ParseDeviceID(m.Author.Device)
		if err != nil || m.Deleted || m.Text == "" || c.IsMine(device) || c.Blocks(device) || !d.notified.first(m.ID) {
			continue
		}
		if m.Position != nil && *m.Position <= d.unread.read {
			continue
		}
		mention := mentions(m.Text, d.me.Name())
		if d.kept.Notify == demes.NotifyNone || d.kept.Notify == demes.NotifyMentions && !mention {
			continue
		}
		text = m.Text
		note = demes.NotifyView{From: m.Author.Name, Message: m.ID, Mention: mention || note.Mention, Count: note.Count + 1, Disappears: m.ExpiresAt != nil}
	}
	if note.Count == 0 || d.muted() {
		return note, false
	}
	note.Text = shorten(richtext.Plain(text), maxNotifyText)
	return note, true
}

// appNotice returns what a mini app wants the user of this device to be notified of, if the user
// wants that. Who is named counts as mentioned.
func (d *desk) appNotice(c *chat.Chat, e *demes.Event) (note demes.NotifyView, wanted bool) {
	said, err := wire.OpenContent(e, e.Plain)
	notices := said.GetAmend().GetAction().GetAppUpdate().GetNotices()
	if err != nil || len(notices) == 0 || c.IsMine(e.ID.Device) || c.Blocks(e.ID.Device) || d.muted() {
		return note, false
	}
	for _, n := range notices {
		toAll := len(n.GetAccount()) == 0
		if mine := !toAll && demes.AccountID(n.GetAccount()) == d.me.Account; !mine && (!toAll || note.Mention) {
			continue
		}
		note = demes.NotifyView{
			From: c.PersonName(e.ID.Device), Text: n.GetText(), Message: wire.GetRef(said.GetAmend().GetTarget()).String(), Mention: !toAll, Count: 1,
		}
	}
	return note, note.Count > 0 && d.kept.Notify != demes.NotifyNone && (note.Mention || d.kept.Notify != demes.NotifyMentions)
}

// mentions reports whether a text says @name, as a whole word.
func mentions(text, name string) bool {
	text, name = strings.ToLower(text), "@"+strings.ToLower(name)
	for {
		at := strings.Index(text, name)
		if at < 0 {
			return false
		}
		text = text[at+len(name):]
		if next, _ := utf8.DecodeRuneInString(text); text == "" || !unicode.IsLetter(next) && !unicode.IsDigit(next) {
			return true
		}
	}
}

// shorten cuts a text off after a number of characters.
func shorten(text string, most int) string {
	if utf8.RuneCountInString(text) <= most {
		return text
	}
	return string([]rune(text)[:most]) + "…"
}
