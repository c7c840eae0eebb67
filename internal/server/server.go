// Package server makes a keeper the server of its chats (spec/server.md). One origin serves their mailboxes, the links
// of browsers, and perhaps the browser app. It never serves the local API.
//
//	server.go       the routes, and their lifetime
//	access.go       which paths lead to a mailbox
//	push_boxes.go   the notes that ask for pushes
//	account_files.go the look-up of account files
//	listen.go       ports, and their limits
//	tls_port.go     HTTPS and TURN on one port
//	certificate.go  the certificate, and the pauses between orders
//	renewal.go      when it is ordered
//	renewal_info.go what the authority suggests
//	acme.go         one order
//	proof.go        the proof of the keeper's key
//	site.go         the files of the browser app
//	watch.go        the periodic measurement, and the warnings for admins
//	health.go       the answer to monitors
//	source_limits.go the rate limits of strangers
//	check.go        the tests of demes node doctor
//	calls.go        the ports for calls
//	calls_check.go  their tests
//	relay/          the mailboxes
//	turn/           the relay for calls
package server

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/nostr/relay"
	"github.com/demes-chat/demes/internal/p2p/pipe"
)

const (
	// Folder is the part of the data folder that has the notes and certificates.
	Folder = "server"

	notesFile = "notes.db"

	// minFree is the disk space that notes leave to the keeper's chats.
	minFree = 64 << 20

	maxHeaderBytes = 16 << 10
	requestTimeout = 10 * time.Second // for the TLS handshake, and again for the request; no route takes a body
	idleTimeout    = time.Minute
	// responseTimeout lets the browser app's module pass a line of 100 kbit/s. It does not apply to WebSockets.
	responseTimeout = 20 * time.Minute
)

// Options are the operator's choices. Without an origin there is no server.
type Options struct {
	Origin        string // such as https://chat.example.org
	Listen        string // HOST:PORT for plain HTTP behind a proxy; empty: the origin's port
	ACMEDirectory string // empty: Let's Encrypt's
	SiteDir       string // the files of the browser app; empty: it is not served
	Loopback      bool   // listen and connect only on this machine
	PoolBytes     int64  // the quota of a chat's mail; 0: the relay's default
	RelaysCalls   bool
	CallPort      int // for UDP and TCP; 0: any that is free
}

// Server is a keeper's web server.
type Server struct {
	*Grants
	opts         Options
	origin       *url.URL
	dir          string
	key          ed25519.PrivateKey
	log          *slog.Logger
	relay        *relay.Relay
	pushBoxes    pushBoxes
	accountFiles accountFiles
	calls        callRelay
	certificates *certificates // nil: plain HTTP
	instance     string        // tells Check that it has reached this process
	measured     atomic.Pointer[measurement]
	measureSoon  chan struct{}
	healthLimits sourceLimits

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
}

// Open opens the mailboxes in a data folder. It starts the relay for calls, whose port the members are told. Nothing
// else is served before Listen or Serve.
func Open(dataDir string, opts Options, log *slog.Logger) (_ *Server, err error) {
	s := &Server{Grants: &Grants{}, opts: opts, dir: filepath.Join(dataDir, Folder), log: log, instance: rand.Text(), measureSoon: make(chan struct{}, 1)}
	s.measured.Store(&measurement{})
	s.origin, err = url.Parse(opts.Origin)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, fmt.Errorf("open the server: %w", err)
	}
	if opts.Listen == "" && s.origin.Scheme == "https" {
		s.certificates = newCertificates(s.origin.Hostname(), opts.ACMEDirectory, s.dir, log)
	}
	file := filepath.Join(s.dir, notesFile)
	// Any page may connect: the browser app can be at another origin, and the path is the credential.
	s.relay, err = relay.Open(relay.Config{File: file, Grant: s.grant, Readers: s.readers, Quota: opts.PoolBytes,
		OnNote: s.pushBoxes.deliver, HasRoom: s.hasRoom, Origins: []string{"*"}, Log: log})
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeInternal, Cause: err, Title: "The server's mailboxes cannot be opened",
			Detail: fmt.Sprintf("Check the disk (%v). If the file is damaged, delete it: the members send again what has not arrived.", err)}
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if !opts.RelaysCalls {
		return s, nil
	}
	if err := s.openCallRelay(); err != nil {
		return nil, errors.Join(fmt.Errorf("open the relay for calls: %w", err), s.Close())
	}
	return s, nil
}

// HasRunIn reports whether a data folder has the mailboxes of a server.
func HasRunIn(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, Folder, notesFile))
	return err == nil
}

// Offer returns what the members are told of this server.
func (s *Server) Offer() session.Server {
	return session.Server{Origin: s.opts.Origin, ServesApp: s.opts.SiteDir != "", Health: s, Calls: s.calls.offer()}
}

// DeleteMail deletes a chat's notes.
func (s *Server) DeleteMail(chat demes.ChatID) error { return s.relay.DeleteChat(chat.String()) }

func (s *Server) hasRoom() bool {
	free, err := blob.FreeSpace(s.dir)
	return err != nil || free >= minFree // if it is unknown, the write decides
}

// Serve serves the origin on a listener, until Close. links handles the WebSockets at pipe.Path.
func (s *Server) Serve(listener net.Listener, links http.Handler) {
	routes := http.NewServeMux()
	routes.Handle("GET "+demes.ServerMailPath, s.relay)
	routes.Handle("OPTIONS "+demes.ServerMailPath, s.relay)
	routes.HandleFunc("GET "+demes.ServerProofPath+"{nonce}", s.serveProof)
	routes.Handle("GET "+demes.ServerAccountPath+"{locator}", &s.accountFiles)
	routes.Handle("GET "+pipe.Path, links)
	routes.HandleFunc("GET "+checkPath, s.serveCheck)
	routes.HandleFunc("GET "+healthPath, s.serveHealth)
	if s.opts.SiteDir != "" {
		routes.Handle("GET /", site{os.DirFS(s.opts.SiteDir)})
	} else {
		routes.HandleFunc("GET /{$}", serveGreeting)
	}
	s.serveHTTP(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "no-referrer")
		w.Header().Set("Content-Security-Policy", "frame-ancestors 'none'") // the page's own policy cannot say that
		if s.opts.Listen != "" {
			r.RemoteAddr = forwardedAddress(r)
		}
		routes.ServeHTTP(w, r)
	}))
}

func (s *Server) serveHTTP(listener net.Listener, handler http.Handler) {
	server := &http.Server{
		Handler: handler, MaxHeaderBytes: maxHeaderBytes, ReadTimeout: requestTimeout, WriteTimeout: responseTimeout, IdleTimeout: idleTimeout,
		BaseContext: func(net.Listener) context.Context { return s.ctx },
		ErrorLog:    slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // scanners fail handshakes all day
	}
	context.AfterFunc(s.ctx, func() { _ = server.Close() })
	s.work.Go(func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("the web server has stopped", "err", err)
		}
	})
}

func serveGreeting(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, "This is a DeMes server. It has no page: to serve the browser app here, start it with --site.\n")
}

// Close stops serving, and closes the mailboxes.
func (s *Server) Close() error {
	s.cancel()
	s.work.Wait()
	return errors.Join(s.relay.Close(), s.calls.close())
}
