// Package cli is the command line of DeMes.
//
// "demes run" turns its flags into a daemon.Config (run.go). Nearly all other commands are
// clients of the local API (task.go): what the page can do, a command can do too. Nothing
// here decides anything about chats.
package cli

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/lab"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/platform/keystore"
)

// Main runs the command line of this process and returns its exit code. Release is the
// version of the program, or empty if it is no release.
func Main(release string) int {
	// The first signal stops the node cleanly. The second one is no longer caught and ends
	// the process.
	ctx, stop := signal.NotifyContext(context.Background(), leaveSignals()...)
	context.AfterFunc(ctx, stop)
	if os.Getenv("GOMAXPROCS") == "" {
		go daemon.AdjustCores(ctx)
	}
	p := &program{
		console: console{stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr}, profile: profile{env: os.Getenv, service: serviceFolder, canStartService: canStartService},
		version: cmp.Or(release, builtVersion()), keyring: keystore.SystemRing(),
		runDaemon: runWhileWanted, browse: desktop.OpenBrowser, notifier: desktop.NewNotifier, alert: desktop.Alert,
	}
	if os.Getenv(lab.NodeVariable) == "1" {
		p.notifier = nil
		go endWithLab()
	}
	if desktop.FromBundle() {
		return p.execute(ctx, []string{"desktop"})
	}
	return p.execute(ctx, os.Args[1:])
}

// leaveSignals ask the program to end. Closing the terminal window counts, unless nohup is used.
func leaveSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

// runWhileWanted runs a node, which also leaves when the system asks for that without a signal.
func runWhileWanted(ctx context.Context, cfg daemon.Config) error {
	ctx, end := desktop.WhileWanted(ctx)
	defer end()
	return daemon.Run(ctx, cfg)
}
