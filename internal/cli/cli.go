// Package cli is the command line of DeMes.
//
// This package lists all commands (commands.go), and has those that start a node: they turn their
// flags into a daemon.Config (run.go). The others are in the packages that end in "cmd", by subject.
// Nearly all of those are clients of the local API (package task): what the page can do, a command
// can do too. Nothing here decides anything about chats.
package cli

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/signal"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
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
	ctx, stop := signal.NotifyContext(context.Background(), console.LeaveSignals()...)
	context.AfterFunc(ctx, stop)
	if os.Getenv("GOMAXPROCS") == "" {
		go daemon.AdjustCores(ctx)
	}
	p := &program{
		Program: task.Program{
			Console: console.Console{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr},
			Profile: task.Profile{Env: os.Getenv, Service: task.ServiceFolder, CanStartService: task.CanStartService},
			Version: cmp.Or(release, builtVersion()), Keyring: keystore.SystemRing(),
		},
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

// runWhileWanted runs a node, which also leaves when the system asks for that without a signal.
func runWhileWanted(ctx context.Context, cfg daemon.Config) error {
	ctx, end := desktop.WhileWanted(ctx)
	defer end()
	return daemon.Run(ctx, cfg)
}

// Root returns the root command, to make manual pages and shell completions from. It cannot be run.
func Root() *cobra.Command { return new(program).command() }

// endWithLab ends a node of a lab when the lab is gone, which closes the node's standard input.
func endWithLab() {
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(exitError)
}
