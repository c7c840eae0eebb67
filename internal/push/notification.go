package push

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// notification is the payload of a push. The UI's service worker shows it as it is.
type notification struct {
	Chat     string `json:"chat"`
	Title    string `json:"title"`
	Body     string `json:"body"`
	Language string `json:"lang"`
	Silent   bool   `json:"silent,omitempty"`
	Badge    int    `json:"badge,omitempty"` // the unread messages of all chats
}

// encode returns a notification as JSON of at most maxPlain bytes. It cuts the longer text until that fits.
func (n notification) encode() []byte {
	for {
		raw, _ := json.Marshal(n) // strings always encode
		if len(raw) <= maxPlain {
			return raw
		}
		longer := &n.Body
		if len(n.Title) > len(n.Body) {
			longer = &n.Title
		}
		letters := []rune(*longer)
		*longer = string(letters[:len(letters)*7/8]) + "…"
	}
}

// plainWords returns the default title and text of a notification, for when Options.Words is nil.
func plainWords(notice demes.NotifyView, _ string) (title, text string) {
	return notice.Title, notice.From + ": " + notice.Text
}

// summarize merges a chat's notifications that are still unread into one. Its count is 0 if there are none, or if
// the chat is muted or blocked.
func summarize(ctx context.Context, node Node, chat string, notices []timedNotification) (sum demes.NotifyView) {
	id, err := demes.ParseChatID(chat)
	if err != nil {
		return sum
	}
	view, err := node.Chat(ctx, id)
	if err != nil {
		return sum
	}
	if isSilent(view) {
		return sum
	}
	for _, timed := range slices.Backward(notices) {
		switch notice := timed.NotifyView; {
		case !isUnread(ctx, node, id, notice, view.Desk.Read):
		case sum.Count == 0:
			sum = notice
		case notice.Corrects:
		case sum.Corrects: // what it corrects was never pushed
			sum.Corrects, sum.Silent = false, notice.Silent
		case notice.Change == nil && sum.Change == nil:
			sum.Count += notice.Count
		case notice.Change == nil: // a message says more than that somebody has joined
			sum = notice
		}
	}
	return sum
}

func isSilent(chat demes.ChatView) bool {
	return chat.Desk.Notify == demes.NotifyNone || chat.Desk.MutedUntil != nil || chat.Blocked
}

// countUnread returns the number for the page's icon.
func countUnread(ctx context.Context, node Node) (count int) {
	chats, _ := node.Chats(ctx) // without them, the icon stays as it is
	for _, chat := range chats {
		if !isSilent(chat) && chat.Request == nil {
			count += chat.Desk.Unread
		}
	}
	return count
}

// isUnread reports whether the message of a notification still exists and is unread. read is the position of the
// last message read.
func isUnread(ctx context.Context, node Node, chat demes.ChatID, notice demes.NotifyView, read uint64) bool {
	id, err := demes.ParseEventID(notice.Message)
	if err != nil {
		return true // somebody has joined
	}
	m, err := node.FindMessage(ctx, chat, id)
	if err != nil || m.Deleted {
		return false
	}
	if m.ExpiresAt != nil && m.ExpiresAt.Before(time.Now()) {
		return false
	}
	isFromApp := m.App != nil && m.App.Serial > 0 // an app notifies long after its message was read
	return isFromApp || m.Position == nil || *m.Position > read
}
