package cli

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// connectTimeout is how long the UI of an open window may take to connect to its node.
const connectTimeout = 3 * time.Second

func desktopCommand(p *program) *cobra.Command {
	var noWindow, isNode bool
	command := &cobra.Command{
		Use:   "desktop [LINK]",
		Short: "Open DeMes in a window, and keep it running in the background",
		Long: `Open DeMes in a window of its own. This is what its icon and demes: links do.
With an invite link, the page asks whether you want to join.

If your node is not running, it starts in the background, with an icon in the
tray. Closing the window keeps it running. To end it, choose Quit in the page or
the tray, or run: demes node stop. Its log is desktop/demes.log in the data folder.

An older version that runs in the background is replaced after a hand-over. A
node that you have started in another way stays as it is.

The window needs Chromium, Chrome, Edge, Brave or Vivaldi. Without one of them,
the page opens in your default browser.`,
		Args: cmdline.OrPasted(cmdline.AtMostOne("link")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isNode {
				return p.runInBackground(cmd.Context())
			}
			if noWindow && len(args) > 0 {
				return console.Usagef("a link needs a window: leave out --no-window")
			}
			link, err := p.ReadLink(cmd.Context(), strings.Join(args, " "))
			if err == nil {
				err = p.launch(cmd.Context(), link, !noWindow)
			}
			if !console.IsTerminal(p.Stderr) {
				p.alertError(err)
			}
			return err
		},
	}
	command.Flags().BoolVar(&noWindow, "no-window", false, "only start the node, as when DeMes starts with the computer")
	command.Flags().BoolVar(&isNode, nodeFlag, false, "be the node in the background")
	command.Flags().Lookup(nodeFlag).Hidden = true
	return command
}

// pageTarget is what the UI should show when it opens: a chat, an invite link or neither.
type pageTarget struct {
	Chat string `json:"chat,omitempty"`
	Link string `json:"link,omitempty"` // an invite link to ask about
}

// pageTargetOf parses a link that the operating system has handed over. The UI explains a damaged link.
func pageTargetOf(link string) pageTarget {
	if chat, is := desktop.LinkedChat(link); is {
		return pageTarget{Chat: chat}
	}
	if found, err := pasted.Find(link); err == nil {
		link = found.Text
	}
	if strings.TrimRight(link, "/") == "demes:" {
		return pageTarget{}
	}
	return pageTarget{Link: link}
}

// launch makes sure that the node runs, and shows its window.
func (p *program) launch(ctx context.Context, link string, withWindow bool) error {
	clicked := time.Now()
	dir, err := p.Folder()
	if err != nil {
		return err
	}
	if withWindow && !desktop.HasDisplay(p.Env) {
		return demes.Problem(demes.CodeNotAllowed, "There is no display for a window", "Use demes run, or add --no-window.")
	}
	folder := desktop.Folder{Data: dir}
	defer acquireLaunchLock(ctx, folder)()
	node, isFresh, err := p.ensureNode(ctx, folder)
	if err != nil {
		return err
	}
	if !withWindow {
		if isLocked(ctx, node) {
			p.inform("DeMes is locked", "No messages arrive until you open it and enter your passphrase.")
		}
		return nil
	}
	if link == "" {
		link = folder.BundleLink(p.Version)
	}
	window, what := desktop.Window{Folder: folder, Env: p.Env}, pageTargetOf(link)
	if isFresh { // a window that is still open has the page of the last node
		return openWindow(ctx, node, window, what)
	}
	return showWindow(ctx, node, window, what, clicked)
}

// acquireLaunchLock serializes launches of the app, and returns the function that releases the lock. If the folder
// cannot be written, it goes on without the lock: the node has its own lock, and a better message for that
// failure.
func acquireLaunchLock(ctx context.Context, folder desktop.Folder) (end func()) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	end, err := folder.AcquireLock(ctx)
	if err != nil {
		return func() {}
	}
	return end
}

// showWindow brings the open window to the front, or else opens one. The launch lock must be held.
func showWindow(ctx context.Context, node *client.Client, window desktop.Window, what pageTarget, clicked time.Time) error {
	if what == (pageTarget{}) && window.ShownSince(clicked) { // the first half of a double click has done it
		return nil
	}
	if window.Raise() && showInPage(ctx, node, what) {
		return nil
	}
	return openWindow(ctx, node, window, what)
}

// showInPage sends a target to the open UIs, and reports whether one has accepted it.
func showInPage(ctx context.Context, node *client.Client, what pageTarget) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if isLocked(ctx, node) { // its page gets no events
		return what == pageTarget{}
	}
	for {
		shown, err := client.Post[struct{ Pages int }](ctx, node, "/desktop/show", what)
		if err != nil || shown.Pages > 0 || !timing.Sleep(ctx, task.PollInterval) {
			return shown.Pages > 0
		}
	}
}

func openWindow(ctx context.Context, node *client.Client, window desktop.Window, what pageTarget) error {
	made, err := client.Post[signin.SignIn](ctx, node, "/session/codes", nil)
	if err != nil {
		return err
	}
	switch err := window.Open(ctx, redirectTo(made, what)); {
	case errors.Is(err, desktop.ErrNoBrowser):
		return &demes.Error{Code: demes.CodeUnreachable, Title: "DeMes is running, but no browser could be started to show it", Cause: err,
			Detail: "Install a browser such as Chromium or Firefox, and open DeMes again."}
	case err != nil:
		return &demes.Error{Code: demes.CodeStorage, Title: "DeMes is running, but its window could not be opened: " + localfile.Reason(err), Cause: err,
			Detail: "Check that your home folder belongs to you and that the disk is not full."}
	}
	return nil
}

func isLocked(ctx context.Context, node *client.Client) bool {
	lock, err := client.Get[demes.LockView](ctx, node, "/lock")
	return err == nil && lock.Locked
}

// inform shows the user a notice, both in the terminal and as a system notification.
func (p *program) inform(title, detail string) {
	p.Warn(title, detail)
	if in := desktop.UserLanguage(); p.notifier != nil {
		notifier := p.notifier(func(string) {})
		defer notifier.Close()
		_ = notifier.Show("", in.Translate(title), in.Translate(detail), false) // many computers have no desktop
	}
}

// alertError shows an error on the screen.
func (p *program) alertError(err error) {
	if err == nil || errors.Is(err, context.Canceled) {
		return
	}
	if p.alert == nil || !desktop.HasDisplay(p.Env) {
		return
	}
	in, failed := desktop.UserLanguage(), failureOf(err)
	_ = p.alert(console.Plain(in.Translate(failed.Title)), console.Plain(in.Translate(failed.Detail))) // nothing is left to try
}
