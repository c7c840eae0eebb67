package view

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// previewPages are the page sizes tried in turn to find a displayable message.
var previewPages = [...]int{5, 100}

// Preview returns the chat's entry for the chat list: its last displayable message and the time of its latest
// activity.
func (m Messages) Preview(c *chat.Chat) (demes.PreviewView, error) {
	p := demes.PreviewView{Chat: m.chat.String()}
	for _, limit := range previewPages {
		page, err := m.Page(c, 0, 0, limit, limit)
		if err != nil {
			return p, err
		}
		for _, v := range page.Messages {
			if v.Discarded {
				continue
			}
			if v.SentAt.After(p.At) { // a message written long ago can be ordered last, and must not move the chat down the list
				p.At = v.SentAt
			}
			if v.ExpiresAt == nil || v.ExpiresAt.UnixMilli() > c.Facts().Now().Wall || !v.Deleted {
				p.Last = &v
			}
		}
		if p.Last != nil {
			return p, nil
		}
	}
	if !p.At.IsZero() {
		return p, nil
	}
	founded, _, err := m.store.Event(m.chat, demes.EventID{Device: c.Facts().Creator().Device, Seq: 1})
	p.At = time.UnixMilli(founded.LogMs).UTC()
	for _, change := range c.Changes().Shown(0) {
		p.At = change.At
	}
	return p, err
}
