package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/mod/semver"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// The node in the background is this program again, as "demes desktop --node". If it cannot
// start, it writes a failure to its standard output, and the process that started it shows that.

const (
	nodeFlag = "node"

	// startTimeout is how long a node may take to start. It may wait for the keychain's password.
	startTimeout = 3 * time.Minute
	// profileBusyTimeout is how long a profile may be in use by a node that does not answer: one that is
	// starting, or handing over.
	profileBusyTimeout = 2 * daemon.StopTimeout
	// retryInterval is how often such a profile is tried.
	retryInterval = 500 * time.Millisecond
)

// failure is an error as it passes between processes, and as the screen shows it.
type failure struct {
	Code          demes.Code
	Title, Detail string
}

func failureOf(err error) failure {
	if coded, is := errors.AsType[*demes.Error](err); is {
		return failure{coded.Code, coded.Title, coded.Detail}
	}
	return failure{Title: "DeMes could not start", Detail: err.Error()}
}

// ensureNode returns the running node, and whether it had to be started.
func (p *program) ensureNode(ctx context.Context, folder desktop.Folder) (node *client.Client, isFresh bool, err error) {
	for until := time.Now().Add(profileBusyTimeout); ; {
		if node := p.RunningNode(ctx); node != nil {
			if !p.replaces(ctx, node) {
				return node, false, nil
			}
			if err := p.Stop(ctx, node); err != nil {
				return nil, false, err
			}
		}
		node, err := p.startNode(ctx, folder)
		if !errors.Is(err, &demes.Error{Code: demes.CodeProfileInUse}) || !timing.Sleep(ctx, retryInterval) {
			return node, true, err
		}
		if time.Now().After(until) {
			return nil, false, &demes.Error{Code: demes.CodeProfileInUse, Title: "DeMes is running, but does not answer", Cause: err,
				Detail: "End it in your system's task manager, or restart the computer. Your saved messages are safe."}
		}
	}
}

// replaces reports whether this program should replace a running node. A node that was started by hand has flags,
// an environment and an owner of its own, so the user is only notified.
func (p *program) replaces(ctx context.Context, node *client.Client) bool {
	state, err := client.Get[api.DesktopView](ctx, node, "/desktop")
	if err != nil || !isNewer(p.Version, state.Version) {
		return false
	}
	if !state.Background {
		p.inform("An older version of DeMes is still running", "To use the new one, quit DeMes and open it again.")
	}
	return state.Background
}

// isNewer reports whether a version is later than another. One of unknown age, such as devVersion, is neither
// earlier nor later than any.
func isNewer(version, other string) bool {
	a, b := "v"+strings.TrimPrefix(version, "v"), "v"+strings.TrimPrefix(other, "v")
	hasAge := func(v string) bool { return semver.IsValid(v) && semver.Prerelease(v) != "-dev" }
	return hasAge(a) && hasAge(b) && semver.Compare(a, b) > 0
}

// startNode starts the node in the background, and waits until it answers.
func (p *program) startNode(ctx context.Context, folder desktop.Folder) (*client.Client, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	command := exec.Command(exe, append([]string{"desktop", "--" + nodeFlag}, p.profileArgs(folder.Data)...)...) // #nosec G204 -- this program
	if p.Verbose {
		command.Args = append(command.Args, "--verbose")
	}
	var said bytes.Buffer
	command.Stdout, command.WaitDelay = &said, time.Second
	ended, err := desktop.Detach(command)
	if err != nil {
		return nil, fmt.Errorf("start the node: %w", err)
	}
	for limit := time.After(startTimeout); ; {
		select {
		case err := <-ended:
			var failed failure
			if json.Unmarshal(said.Bytes(), &failed) != nil {
				failed = failure{demes.CodeUnreachable, "DeMes could not start", fmt.Sprintf("It ended with %v. Its log is %s", err, folder.LogPath())}
			}
			return nil, &demes.Error{Code: failed.Code, Title: failed.Title, Detail: failed.Detail}
		case <-limit:
			return nil, demes.Problem(demes.CodeUnreachable, "DeMes is still starting", "It may be waiting for the password of your keychain. Open DeMes again in a moment.")
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(task.PollInterval):
			if node := p.RunningNode(ctx); node != nil {
				return node, nil
			}
		}
	}
}

// runInBackground is demes run without a terminal: with a log file, a tray and the same port each time.
func (p *program) runInBackground(ctx context.Context) error {
	dir, err := p.Folder()
	if err != nil {
		return err
	}
	folder := desktop.Folder{Data: dir}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // at logout, systemd sends it after SIGTERM: it must not end the hand-over
	p.Stderr = folder.OpenLog()
	slog.SetDefault(p.Logger()) // for libraries
	wasReady, err := p.serveDesktop(ctx, folder)
	switch {
	case err != nil && wasReady:
		p.alertError(err)
	case err != nil:
		p.PrintJSON(failureOf(err))
	}
	return err
}

func (p *program) serveDesktop(ctx context.Context, folder desktop.Folder) (wasReady bool, err error) {
	ctx, quit := context.WithCancel(ctx)
	defer quit()
	cfg, err := p.configure(ctx, runFlags{port: api.AnyPort})
	if err != nil {
		return false, err
	}
	defer p.addDesktop(ctx, &cfg, true, true)()
	left, views := make(chan struct{}), make(chan desktop.TrayView, 1)
	defer close(left)
	cfg.UsualPort = folder.Port()
	cfg.Unread = func(unread daemon.Unread) {
		select {
		case <-views: // the tray has not taken the last one, which is out of date
		default:
		}
		views <- trayView(unread, desktop.UserLanguage())
	}
	cfg.Ready = func(page daemon.Page) {
		wasReady = true
		cfg.Log.Info("running in the background", "version", p.Version, "page", page.URL())
		if err := folder.SavePort(page.Port); err != nil {
			cfg.Log.Warn("the port of the page could not be saved", "error", err)
		}
		go desktop.RunTray(ctx, views, desktop.TrayActions{Open: p.opener(ctx, folder), Quit: func() { quit(); <-left }})
		go func() { // ends with the context
			if desktop.AwaitLogout(ctx) {
				quit()
			}
		}()
		if p.Data == "" && p.Name == task.DefaultProfile {
			p.claimLinks(cfg.Log)
		}
	}
	err = p.runDaemon(ctx, cfg)
	return wasReady, err
}

// addDesktop gives a node notifications that open their chat, and autostart if that is available.
func (p *program) addDesktop(ctx context.Context, cfg *daemon.Config, autostart, background bool) (end func()) {
	login := p.login(cfg.Dir, autostart)
	login.background = background
	cfg.Desktop = login
	if p.notifier == nil {
		return func() {}
	}
	notifier := p.notifier(p.opener(ctx, login.folder))
	cfg.Notify = localizedNotifier{notifier}
	return notifier.Close
}

// opener returns what a click in the tray or on a notification does, in the process of the node.
func (p *program) opener(ctx context.Context, folder desktop.Folder) func(chat string) {
	return func(chat string) {
		clicked := time.Now()
		defer acquireLaunchLock(ctx, folder)()
		node, err := p.Node()
		if err == nil {
			err = showWindow(ctx, node, desktop.Window{Folder: folder, Env: p.Env}, pageTarget{Chat: chat}, clicked)
		}
		if ctx.Err() == nil {
			p.alertError(err)
		}
	}
}
