package cli

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// invitation is the message for somebody who does not have DeMes yet, in the words of the page.
// It leaves the file names to the guide: messengers take "….app.zip" for a web address.
const invitation = `%s invites you to %s on DeMes, a private group chat without a server.

1. Download DeMes for Windows, Mac, Linux or Android (a preview):
https://github.com/demes-chat/demes/releases/latest
• iPhone: no app, only a window to DeMes on your own always-on computer

2. Install it and open it. This page says which file to take, and what to do if your system warns you:
https://github.com/demes-chat/demes/blob/main/docs/install.md

3. Go to “Join a chat” and paste this whole message, while one of us is online.

%s
`

// showInvitation prints a link that was just made, in a message to send.
func (t *task) showInvitation(ctx context.Context, made demes.InviteView, qr bool) error {
	me, err := client.Get[demes.NodeView](ctx, t.node, "/node")
	if err != nil {
		return fmt.Errorf("read your name for the invitation: %w", err)
	}
	to := "“" + plain(t.chat.Title) + "”"
	if t.chat.Untitled { // its title is what this user calls the others
		to = "a chat"
	}
	t.answer(made, invitation, plain(me.Name), to, plain(made.Link))
	if !qr {
		return nil
	}
	return t.drawQR(made.Link)
}
