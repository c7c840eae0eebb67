package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/netinfo"
	"github.com/demes-chat/demes/internal/platform/phone"
	"github.com/demes-chat/demes/internal/platform/timing"
)

func phoneCommand(p *program) *cobra.Command {
	flags, deviceName := runFlags{port: api.AnyPort}, ""
	command := &cobra.Command{
		Use:   "phone",
		Short: "Run the node of the Android app, which starts this by itself",
		Long: `Run the node of the Android app. The app starts this command, and they exchange
lines on standard input and output: networks, screen and battery one way, the
page's address and notifications the other. The node sleeps while the page is
hidden, and stops when the input ends. android/README.md lists the lines.`,
		Args: cmdline.Needs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := flags.check(); err != nil {
				return err
			}
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // the node says goodbye even if the app was killed
			netinfo.ResolveWith(net.DefaultResolver)
			app := &phoneApp{shell: phone.Connect(p.Stdin, p.Stdout, p.Logger()), in: desktop.UserLanguage(), log: p.Logger(), ready: make(chan struct{})}
			err := p.runOnPhone(cmd.Context(), app, flags, deviceName)
			if err == nil {
				return cmd.Context().Err() // after a signal, the app is to start the node again
			}
			failed := failureOf(err)
			app.shell.Fail(console.Plain(app.in.Translate(failed.Title)), console.Plain(app.in.Translate(failed.Detail)))
			return err
		},
	}
	command.Flags().StringVar(&deviceName, "device-name", "", "the `NAME` of this device in a new profile")
	flags.net.add(command.Flags())
	return command
}

// phoneApp is a node together with the app that has started it. It implements daemon.Phone.
type phoneApp struct {
	shell *phone.Shell
	in    desktop.Language
	log   *slog.Logger

	ready chan struct{} // closed when page is set
	page  daemon.Page
}

// runOnPhone runs a node until the app's input ends.
func (p *program) runOnPhone(ctx context.Context, app *phoneApp, flags runFlags, deviceName string) error {
	ctx, quit := context.WithCancel(ctx)
	defer quit()
	cfg, err := p.configure(ctx, flags)
	if err != nil {
		return err
	}
	folder := desktop.Folder{Data: cfg.Dir}
	cfg.Keychain = nil // Android's is for Java code only
	cfg.Phone, cfg.Notify, cfg.DeviceName, cfg.UsualPort = app, localizedNotifier{app.shell}, deviceName, folder.Port()
	withIcon := p.login(cfg.Dir, false) // the app starts with the phone by itself
	withIcon.background = true
	cfg.Desktop = withIcon
	cfg.Ready = func(page daemon.Page) {
		if err := folder.SavePort(page.Port); err != nil {
			cfg.Log.Warn("the port of the page could not be saved", "error", err)
		}
		app.shell.Ready(localPage(page.Port))
		app.page = page
		close(app.ready)
	}
	go func() { // ends with the input
		app.handleRequests(ctx)
		quit()
	}()
	app.shell.AwaitNetwork(ctx)
	// After Android has killed the app, its last node may still be saying goodbye.
	for until := time.Now().Add(profileBusyTimeout); ; {
		err := p.runDaemon(ctx, cfg)
		if !errors.Is(err, &demes.Error{Code: demes.CodeProfileInUse}) || time.Now().After(until) {
			return err
		}
		if !timing.Sleep(ctx, retryInterval) {
			return nil
		}
	}
}

func (a *phoneApp) IsHidden() bool { return a.shell.IsHidden() }

func (a *phoneApp) StayAwake() { a.shell.StayAwake() }

func (a *phoneApp) Locked() {
	_ = a.shell.Show("", a.in.Translate("DeMes is locked"), a.in.Translate("No messages arrive until you open it and enter your passphrase."), true)
}

func (a *phoneApp) Attend(ctx context.Context, unlocked daemon.Attended) {
	a.shell.Withdraw("")
	a.shell.Attend(ctx, unlocked)
}

// handleRequests handles what the user requests outside the UI, in order, until the input ends.
func (a *phoneApp) handleRequests(ctx context.Context) {
	for request := range a.shell.Requests() {
		select {
		case <-a.ready:
		case <-ctx.Done():
			return
		}
		node := &client.Client{Port: a.page.Port, Token: a.page.Token}
		switch request.Kind {
		case phone.Open:
			a.open(ctx, node, request)
		case phone.Reply:
			a.reply(ctx, node, request.Chat, request.Text)
		case phone.Read:
			a.markRead(ctx, node, request.Chat)
		}
	}
}

func (a *phoneApp) open(ctx context.Context, node *client.Client, request phone.Request) {
	what := pageTargetOf(request.Link)
	if request.Chat != "" {
		what.Chat = request.Chat
	}
	if request.Loaded && showInPage(ctx, node, what) {
		return
	}
	// Not through an entrance: no other program has had a page in the app's browser.
	a.shell.Load(pageAddress(localPage(a.page.Port), a.page.NewSignIn().Code, what))
}

func (a *phoneApp) reply(ctx context.Context, node *client.Client, chat, text string) {
	if _, err := node.Send(ctx, chat, text, rand.Text()); err != nil {
		reason := err.Error()
		if coded, is := errors.AsType[*demes.Error](err); is {
			reason = a.in.Translate(coded.Title)
		}
		_ = a.shell.Show(chat, a.in.Translate("Your reply was not sent"), console.Plain(reason)+"\n"+text, true)
		return
	}
	a.markRead(ctx, node, chat)
}

func (a *phoneApp) markRead(ctx context.Context, node *client.Client, chat string) {
	page, err := node.Messages(ctx, chat, "limit=1")
	if n := len(page.Messages); err == nil && n > 0 {
		err = node.Call(ctx, "POST", client.Path("chats", chat, "read"), map[string]any{"position": page.Head.Position, "message": page.Messages[n-1].ID}, nil)
	}
	if err != nil {
		a.log.Warn("a chat could not be marked as read", "error", err)
	}
	a.shell.Withdraw(chat)
}
