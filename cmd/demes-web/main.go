//go:build !js

// Command demes-web is the browser app. Compiled for a browser, it is the node (main_js.go). Anywhere else, it
// builds the site and serves it on this machine with a local relay, for a trial:
//
//	go run ./cmd/demes-web
//	go run ./cmd/demes-web -out DIR -relay ws://localhost:7777
//
// "go run ./release -web DIR" builds the site to publish.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/demes-chat/demes/internal/nostr/relay"
	"github.com/demes-chat/demes/internal/webapp/static"
)

// defaultPort is fixed, because a browser keeps a profile for each port.
const defaultPort = 7480

func main() {
	site := static.Options{Version: "trial"}
	out := flag.String("out", "", "write the site to `FOLDER`, and serve nothing")
	port := flag.Int("port", defaultPort, "serve the site at this `PORT`, and the relay at the next; 0: at any")
	flag.Func("relay", "suggest the relay at `URL`, which may be local; can be repeated", func(url string) error {
		site.Relays = append(site.Relays, url)
		return nil
	})
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var err error
	switch {
	case flag.NArg() > 0:
		err = fmt.Errorf("%q is no flag; see: go run ./cmd/demes-web -h", flag.Arg(0))
	case *out != "":
		err = write(ctx, site, *out)
	default:
		err = serve(ctx, site, *port)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "demes-web:", err)
		os.Exit(1)
	}
}

func build(ctx context.Context, site static.Options) (static.Files, error) {
	fmt.Fprintln(os.Stderr, "Compiling the node for browsers. The first time takes some minutes.")
	return static.Build(ctx, site)
}

func write(ctx context.Context, site static.Options, dir string) error {
	if err := static.CheckFolder(dir); err != nil {
		return err
	}
	files, err := build(ctx, site)
	if err != nil {
		return err
	}
	return files.Write(dir)
}

// serve runs the trial until ctx ends. It starts a relay unless the site names some.
func serve(ctx context.Context, site static.Options, port int) error {
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return fmt.Errorf("%w; choose another port with -port", err)
	}
	defer listener.Close()
	if len(site.Relays) == 0 {
		local, err := relay.StartForPages(relayPort(port))
		if err != nil {
			return fmt.Errorf("%w; choose another port with -port", err)
		}
		defer local.Close()
		site.Relays = []string{local.URL}
	}
	files, err := build(ctx, site)
	if err != nil {
		return err
	}
	fmt.Printf(welcome, listener.Addr().(*net.TCPAddr).Port, site.Relays[0])
	server := &http.Server{Handler: files.Handler(), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// relayPort returns the port after the site's, so that the chats of an earlier trial find their relay again.
func relayPort(sitePort int) int {
	if sitePort == 0 {
		return 0
	}
	return sitePort + 1
}

const welcome = `The browser app is at http://localhost:%[1]d/
Each browser profile is one member, and so is each name such as http://ben.localhost:%[1]d/
Its relay is %[2]s
An installed DeMes can take part, and invite browsers, with:
  demes run --loopback --local-mailboxes --suggest-relay %[2]s
  demes node network --mailboxes on --web-app http://localhost:%[1]d/
Ctrl-C ends the trial.
`
