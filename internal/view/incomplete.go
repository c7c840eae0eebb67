package view

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// A poll or a mini app becomes complete when the rest of the history arrives, even if none of that amends it. No
// notice names it then, so the feed tracks the incomplete ones that it has shown.

// maxIncomplete limits the tracked messages, each of which is read again with every change of the chat's view.
const maxIncomplete = 32

// completeness is what a poll or a mini app lacks. The zero value lacks nothing.
type completeness struct{ lacksState, awaitsContent bool }

// trackIncomplete records what a message lacked when its view was built.
func (m Messages) trackIncomplete(v demes.MessageView) {
	if v.Poll == nil && v.App == nil {
		return
	}
	id := parseValidEventID(v.ID)
	_, isTracked := m.incomplete[id]
	if shown := completenessOf(v); shown != (completeness{}) && !isTracked && len(m.incomplete) < maxIncomplete {
		m.incomplete[id] = shown
	}
}

func completenessOf(v demes.MessageView) completeness {
	return completeness{lacksState: v.StateMissing, awaitsContent: v.Poll != nil && v.Poll.Incomplete}
}

// publishCompleted sends the UI the tracked messages whose completeness has changed.
func (f *Feed) publishCompleted(c *chat.Chat) {
	tracked := f.messages.incomplete
	for _, id := range slices.SortedFunc(maps.Keys(tracked), demes.EventID.Compare) {
		shown := tracked[id]
		delete(tracked, id) // find adds it again if it is still incomplete
		v, known := f.find(c, id)
		if known && !isCleared(c, v) && completenessOf(v) != shown {
			f.send(c, demes.LiveEvent{Type: string(session.NoticeMessage), Message: &v})
		}
	}
}
