package view

import (
	"errors"
	"slices"
	"sort"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/replicate"
)

// ErrUnknownMessage is the error for an id that names no message of the chat.
var ErrUnknownMessage = demes.Problem(demes.CodeUnknownMessage, "There is no such message", "Open the chat again.")

// Page is one page of a chat's messages.
type Page struct {
	Messages []demes.MessageView
	Head     demes.PageHead
}

// Messages reads the messages of one chat. Only the chat's goroutine uses it.
type Messages struct {
	store      Store
	drive      *replicate.Drive // nil: the node has no files
	chat       demes.ChatID
	counts     *counts
	prefs      *chatPrefs
	openLists  map[demes.EventID]bool         // open polls with a limit that were shown; they change when a member leaves
	incomplete map[demes.EventID]completeness // polls and apps that were shown without all their amends
}

// view converts a stored log entry to the message view that the UI displays.
func (m Messages) view(c *chat.Chat, entry journal.Entry) demes.MessageView {
	return m.complete(c, c.Views().Message(entry))
}

// complete returns v with its star, delivery and read state, reply count and file availability filled in.
func (m Messages) complete(c *chat.Chat, v demes.MessageView) demes.MessageView {
	v.Starred = m.prefs.stored.IsStarred(v.ID) && !isRemoved(c, v)
	v.OnlyHere = v.Position != nil && v.Author.Device == c.Facts().Self().String() && c.Reads().IsOnlyHere(*v.Position)
	if v.OnlyHere && !v.Mailed { // a member can have the event without its position, and the relays have it too
		id, _ := demes.ParseEventID(v.ID) // this node wrote it
		v.Mailed = c.Facts().Mail().Has(id.Seq)
	}
	v.ReadAhead = (v.Position == nil || *v.Position > c.Outbox().ReadMarks().Read()) && c.Outbox().ReadMarks().HasReadAhead(parseValidEventID(v.ID))
	isOpenList := v.Poll != nil && v.Poll.Limit > 0 && v.Poll.ClosedBy == nil
	if isOpenList && len(m.openLists) < maxCounts {
		m.openLists[parseValidEventID(v.ID)] = true
	}
	m.trackIncomplete(v)
	v.Replies = m.countReplies(c, v)
	for i := range v.Files {
		m.completeFile(c, &v.Files[i], v.SentAt, v.Mine)
	}
	v.FilesDelivered = m.countFilesDelivered(c, v)
	return v
}

// Page returns up to limit committed messages with after < position < before. A bound of 0 is ignored; if both are
// 0, Page returns the newest messages. If the page reaches the last committed message, the newest maxUnsettled
// uncommitted messages are appended. See node.Node.Messages.
func (m Messages) Page(c *chat.Chat, after, before uint64, limit, maxUnsettled int) (Page, error) {
	cleared := c.Contents().ClearedPosition()
	if after != 0 {
		after = max(after, cleared)
	}
	entries, err := m.store.Messages(m.chat, after, before, limit)
	if err != nil {
		return Page{}, err
	}
	entries = slices.DeleteFunc(entries, func(e journal.Entry) bool { return e.Position <= cleared })
	head, err := m.head()
	if err != nil {
		return Page{}, err
	}
	p := Page{Messages: make([]demes.MessageView, 0, len(entries)), Head: head}
	for _, entry := range entries {
		p.Messages = append(p.Messages, m.view(c, entry))
	}
	reachesEnd := before == 0 && (len(entries) == 0 || entries[len(entries)-1].Position == head.Position)
	// Set-aside messages go before the first message that settled after them, or last if there is none.
	for _, aside := range slices.Backward(c.Contents().Aside().AsidePositions()) {
		at := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Position == aside+1 })
		if reachesEnd && head.Position <= aside {
			at = len(entries)
		}
		if at < 0 {
			continue
		}
		views, err := c.Contents().Aside().AsideAfter(aside)
		if err != nil {
			return Page{}, err
		}
		views = slices.DeleteFunc(views, func(v demes.MessageView) bool { return v.DeletedHere })
		for i := range views {
			views[i] = m.complete(c, views[i])
		}
		p.Messages = slices.Insert(p.Messages, at, views...)
	}
	if reachesEnd {
		for _, v := range c.Views().NewestUnsettled(maxUnsettled) {
			p.Messages = append(p.Messages, m.complete(c, v))
		}
	}
	return p, nil
}

// head returns the position of the chat's last committed message, with the log's running hash at that point.
func (m Messages) head() (demes.PageHead, error) {
	newest, err := m.store.Messages(m.chat, 0, 0, 1)
	if err != nil || len(newest) == 0 {
		return demes.PageHead{Hash: demes.Hash{}.String()}, err
	}
	last := newest[0]
	return demes.PageHead{Generation: last.Line, Position: last.Position, Hash: last.Hash.String()}, nil
}

// PositionBefore returns the position of the last message committed before the given Unix time in ms, or 0 if
// there is none.
func (m Messages) PositionBefore(ms int64) (uint64, error) {
	newest, err := m.store.Messages(m.chat, 0, 0, 1)
	if err != nil || len(newest) == 0 {
		return 0, err
	}
	// settled returns when the message at a position settled, or 0 if this device does not hold it.
	settled := func(position uint64) (ms int64, err error) {
		found, err := m.store.Messages(m.chat, 0, position+1, 1)
		if len(found) > 0 {
			ms = found[0].LogMs
		}
		return ms, err
	}
	var failed error
	position := sort.Search(int(newest[0].Position), func(i int) bool {
		at, err := settled(uint64(i) + 1)
		failed = errors.Join(failed, err)
		return at >= ms
	})
	return uint64(position), failed
}

// Find returns a message in its UI form, whether it is committed, uncommitted or still in the outbox. known is
// false if there is no message with that ID.
func (m Messages) Find(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool, err error) {
	v, known = m.pending(c, id)
	if known {
		return v, true, nil
	}
	entry, known, err := m.store.Event(m.chat, id)
	if err != nil || !known || entry.Event.Kind != demes.KindMessage {
		return demes.MessageView{}, false, err
	}
	return m.view(c, entry), true, nil
}

// pending returns an uncommitted message in its UI form. known is false if there is none with that ID.
func (m Messages) pending(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool) {
	v, known = c.Views().Find(id)
	if known {
		v = m.complete(c, v)
	}
	return v, known
}

// Lookup returns the message with a user-supplied ID in its UI form, or a user-facing "no such message" error.
func (m Messages) Lookup(c *chat.Chat, id demes.EventID) (demes.MessageView, error) {
	v, known, err := m.Find(c, id)
	if err == nil && !known {
		err = ErrUnknownMessage
	}
	return v, err
}

// Get returns a message in its UI form. The message is expected to exist, so its absence is an internal error.
func (m Messages) Get(c *chat.Chat, id demes.EventID) (demes.MessageView, error) {
	v, known, err := m.Find(c, id)
	if err == nil && !known {
		err = demes.Problem(demes.CodeInternal, "The message is not here any more", "Open the chat again.")
	}
	return v, err
}

// isCleared reports whether a message is in the part of the history that the user has cleared. Such messages are
// not listed.
func isCleared(c *chat.Chat, v demes.MessageView) bool {
	return v.Position != nil && *v.Position <= c.Contents().ClearedPosition()
}
