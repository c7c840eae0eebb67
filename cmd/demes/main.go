// Command demes runs a node of DeMes, a private group chat that its own members host.
//
// "demes run" puts the layers together and serves the local API (run.go, node.go,
// locker.go). Nearly all other commands are clients of that API (task.go): what the page
// can do, a command can do too. Nothing here decides anything about chats.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/demes-chat/demes/internal/store"
)

func main() {
	// The first signal stops the node cleanly. The second one is no longer caught and ends
	// the process. Closing the terminal window counts as a signal, unless nohup is used.
	leave := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		leave = append(leave, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), leave...)
	context.AfterFunc(ctx, stop)
	if os.Getenv("GOMAXPROCS") == "" {
		go adjustCores(ctx)
	}
	p := &program{
		console: console{stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr}, profile: profile{env: os.Getenv},
		open: openNode, browse: openBrowser, keyring: store.SystemRing(), notify: showNotification,
	}
	os.Exit(p.execute(ctx, os.Args[1:]))
}
