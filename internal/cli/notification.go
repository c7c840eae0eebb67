package cli

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/desktop"
)

func showNotification(n demes.NotifyView) error { return desktop.Notify(notification(n)) }

// notification is the title and the text of a system notification.
func notification(n demes.NotifyView) (title, text string) {
	if n.Disappears { // the system keeps notifications
		n.Text = "a disappearing message"
	}
	text = plain(n.From + ": " + n.Text)
	if n.Change != nil {
		text = plain(n.Change.Sentence())
	}
	if n.Count > 1 {
		text = fmt.Sprintf("%d new messages, the last one from %s", n.Count, text)
	}
	return plain(n.Title), text
}
