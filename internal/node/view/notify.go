package view

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/activity"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxRemembered bounds the messages that are remembered as notified.
	maxRemembered = 512
	// maxNotifyText bounds what a notification quotes, in characters.
	maxNotifyText = 200
	// maxArrivalNotes bounds the notifications about new members in one turn, such as a catch-up.
	maxArrivalNotes = 3

	eventNotify = "notify"
)

// notify publishes a notification about new messages, if the user wants one.
func (f *Feed) notify(c *chat.Chat, messages []demes.MessageView) {
	if note, wanted := f.desk.notification(c, messages); wanted {
		f.sendNote(c, note)
	}
}

// notifyOfApps publishes what mini apps want the user to know, of updates that have just settled.
func (f *Feed) notifyOfApps(c *chat.Chat, settled []journal.Entry) {
	var last demes.NotifyView
	for _, entry := range settled {
		if entry.Event == nil || entry.Event.Kind != demes.KindAmend {
			continue
		}
		note, wanted := f.desk.appNotice(c, entry.Event)
		if !wanted {
			continue
		}
		target, err := demes.ParseEventID(note.Message)
		if err != nil {
			continue
		}
		if v, known := f.find(c, target); known && v.App != nil && v.App.Serial >= entry.Index {
			note.Count += last.Count
			note.Disappears = v.ExpiresAt != nil
			last = note
		}
	}
	if last.Count > 0 {
		f.sendNote(c, last)
	}
}

// sendNote publishes a notification. An archived chat returns to the list with it.
func (f *Feed) sendNote(c *chat.Chat, note demes.NotifyView) {
	if c.IsSilent() {
		return
	}
	if note.Title = f.Last().Title; note.Title == "" {
		note.Title = c.State().Title
	}
	f.send(c, demes.LiveEvent{Type: eventNotify, Detail: note})
	if f.desk.unarchive() {
		f.updateSoon()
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
	var last demes.MessageView
	for _, m := range messages {
		device, err := demes.ParseDeviceID(m.Author.Device)
		if err != nil || m.Deleted || m.Text == "" && len(m.Files) == 0 || c.IsMine(device) || c.Blocks(device) {
			continue
		}
		mention := richtext.Mentions(m.Tree, d.cfg.Me.Account.String())
		newMention := mention && d.notified.first("@"+m.ID) // an edit can add one
		if fresh := d.notified.first(m.ID); !fresh && !newMention || m.Position != nil && *m.Position <= d.unread.read {
			continue
		}
		if d.kept.Notify == demes.NotifyNone || d.kept.Notify == demes.NotifyMentions && !mention {
			continue
		}
		last = m
		note = demes.NotifyView{From: m.Author.Name, Message: m.ID, Mention: mention || note.Mention, Count: note.Count + 1, Disappears: m.ExpiresAt != nil}
	}
	if note.Count == 0 || d.muted() {
		return note, false
	}
	note.Text = shorten(quoted(last), maxNotifyText)
	if last.Text == "" && last.App == nil {
		note.Uncaptioned = len(last.Files)
	}
	return note, true
}

// appNotice returns what a mini app wants the user of this device to be notified of, if the user
// wants that. Who is named counts as mentioned.
func (d *desk) appNotice(c *chat.Chat, e *demes.Event) (note demes.NotifyView, wanted bool) {
	said, err := wire.OpenContent(e, e.Plain)
	notices := wire.UpdateEndingIn(said.GetAmend().GetAction()).GetNotices()
	if err != nil || len(notices) == 0 || c.IsMine(e.ID.Device) || c.Blocks(e.ID.Device) || d.muted() {
		return note, false
	}
	app := wire.GetRef(said.GetAmend().GetTarget())
	me := []demes.AccountID{d.cfg.Me.Account, activity.Address(c.ChatID(), app, d.cfg.Me.Account)}
	for _, n := range notices {
		toAll := len(n.GetAccount()) == 0
		if mine := !toAll && slices.Contains(me, demes.AccountID(n.GetAccount())); !mine && (!toAll || note.Mention) {
			continue
		}
		note = demes.NotifyView{
			From: c.PersonName(e.ID.Device), Text: n.GetText(), Message: app.String(), Mention: !toAll, Count: 1,
		}
	}
	return note, note.Count > 0 && d.kept.Notify != demes.NotifyNone && (note.Mention || d.kept.Notify != demes.NotifyMentions)
}

// arrivals returns a notification for each person who has joined, if the user wants them. A lobby
// shows who waits in it, and needs none.
func (d *desk) arrivals(c *chat.Chat, changes []demes.ChangeView) (notes []demes.NotifyView) {
	if c.Phase() != demes.PhaseLive || d.muted() || d.kept.Notify == demes.NotifyNone || d.kept.Notify == demes.NotifyMentions {
		return nil
	}
	for _, change := range changes {
		if change.Kind == demes.ChangeJoined && change.Member.Account != d.cfg.Me.Account.String() && d.notified.first(change.ID+" "+change.Member.Device) {
			notes = append(notes, demes.NotifyView{From: change.Member.Name, Text: "joined the chat", Count: 1, Change: &change})
		}
	}
	return notes
}

// quoted returns what a notification says of a message: its text, or else what it brings.
func quoted(m demes.MessageView) string {
	switch {
	case m.Text != "":
		return richtext.Plain(m.Text)
	case m.App != nil:
		return m.App.Name
	case len(m.Files) > 1:
		return fmt.Sprintf("%d files", len(m.Files))
	}
	switch media, _, _ := strings.Cut(m.Files[0].Type, "/"); media {
	case "image":
		return "photo"
	case "video":
		return "video"
	}
	return m.Files[0].Name
}

// shorten cuts a text off after a number of characters.
func shorten(text string, most int) string {
	if utf8.RuneCountInString(text) <= most {
		return text
	}
	return string([]rune(text)[:most]) + "…"
}
