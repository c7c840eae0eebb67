package invitecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/project"
	"github.com/demes-chat/demes/internal/wire"
)

// invitation is the message for somebody who does not have DeMes yet, in the words of the page.
// It leaves the file names to the guide: messengers take "….app.zip" for a web address.
const invitation = `%s invites you to %s on DeMes, a private group chat %s.

%s

3. Go to “Join a chat” and paste this whole message%s.

%s
`

// The first two steps of an invitation, with a download page and without.
const (
	downloadSteps = `1. Download DeMes for Windows, Mac, Linux or Android (a preview):
%[1]s/releases/latest
• There is no iPhone app. Use a computer, or ask me for a link that opens in a browser.

2. Install it and open it. This page says which file to take, and what to do if your system warns you:
%[1]s/blob/main/docs/install.md`

	askSteps = `1. Ask me for DeMes for Windows, Mac, Linux or Android (a preview). It has no download page yet.
• There is no iPhone app. Use a computer, or ask me for a link that opens in a browser.

2. Install it and open it.`
)

// webInvitation is the message for a link that opens the browser app.
const webInvitation = `%s invites you to %s on DeMes, a private group chat. Open this link to join:

%s
`

// isWebInvite reports whether a link names the browser app.
func isWebInvite(made demes.InviteView) bool { return !strings.HasPrefix(made.Link, wire.LinkPrefix) }

// warnOfBrowserGuests says what a guest needs who joins in a browser.
func warnOfBrowserGuests(t *task.Task, byMail bool) {
	isOtherVoter := func(m demes.MemberView) bool { return m.Council && m.Device != t.Chat.Me }
	switch {
	case !byMail:
		t.Warn("Guests cannot join in a browser, because this link names no mailbox", "Run demes chat mailbox on, and then make a new link.")
	case slices.ContainsFunc(t.Chat.Members, isOtherVoter):
		t.Warn("A guest in a browser may have to wait for other members", "They are told who has to open DeMes to let them in.")
	default:
		t.Warn("A guest in a browser gets in only while your DeMes runs", "Keep it open until they have joined.")
	}
}

// showInvitation prints a link that was just made, in a message to send.
func showInvitation(ctx context.Context, t *task.Task, made demes.InviteView, qr, byMail bool) error {
	me, err := client.Get[demes.NodeView](ctx, t.Node, "/node")
	if err != nil {
		return fmt.Errorf("read your name for the invitation: %w", err)
	}
	to := "“" + console.Plain(t.Chat.Title) + "”"
	if t.Chat.Untitled { // its title is what this user calls the others
		to = "a chat"
	}
	if isWebInvite(made) {
		t.PrintResult(made, webInvitation, console.Plain(me.Name), to, console.Plain(made.Link))
	} else {
		printInstallInvitation(t, made, console.Plain(me.Name), to, byMail)
	}
	if !qr {
		return nil
	}
	return t.DrawQR(made.Link)
}

// printInstallInvitation prints an invitation that says how to get DeMes. to names the chat.
func printInstallInvitation(t *task.Task, made demes.InviteView, inviter, to string, byMail bool) {
	kind, when := "without a server", ", while one of us is online"
	if byMail {
		kind, when = "hosted by its members", ""
	}
	steps := fmt.Sprintf(downloadSteps, project.Home)
	if project.Home == "" {
		steps = askSteps
	}
	t.PrintResult(made, invitation, inviter, to, kind, steps, when, console.Plain(made.Link))
	if project.Home == "" && !t.JSON {
		t.Warn("This DeMes has no download page, so your guests need it from you", "docs/install.md in its source says how to build the file for each system.")
	}
}
