package sample_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	chatserver "github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/wire"
)

// No authority is reachable, so a certificate of the sample's root can only be the stored one.
func TestAServerKeepsItsCertificate(t *testing.T) {
	withEachServer(t, func(w *world, s *ownServer) {
		if got := s.status(w.t, w.Server.Origin); got != http.StatusOK {
			w.t.Errorf("the origin answers %d, want 200", got)
		}
	})
}

func TestAServerKeepsItsGrants(t *testing.T) {
	withEachServer(t, func(w *world, s *ownServer) {
		if got, _ := s.current.Load(w.chat("Family")); got != w.Server.Current {
			w.t.Errorf("the members' pool is at %v, want %s", got, w.Server.Current)
		}
		_, pass := wire.SplitServerPath(w.Server.Current)
		unknown := wire.ServerRelay(w.Server.Origin, wire.ServerTag(nil), pass)
		for url, want := range map[string]int{w.Server.Current: http.StatusOK, w.Server.Outdated: http.StatusOK, unknown: http.StatusNotFound} {
			if got := s.status(w.t, "http"+strings.TrimPrefix(url, "ws")); got != want {
				w.t.Errorf("%s answers %d, want %d", url, got, want)
			}
		}
	})
}

// The private chat has inherited the mailbox, and has no keeper.
func TestAServerKeepsItsNotes(t *testing.T) {
	withEachServer(t, func(w *world, s *ownServer) {
		family, private := w.chat("Family"), w.chat("Private")
		bo := w.openByMail("Bo", s)
		bo.awaitMessage(family, "The recipe")
		bo.awaitMessage(private, "Just between us")
		ann := w.openByMail("Ann", s)
		for _, id := range []demes.ChatID{family, private} {
			must(bo.SendMessage(w.t.Context(), id, "Thank you", nil, ""))(w.t)
			ann.awaitMessage(id, "Thank you")
		}
	})
}

// Bo reaches no mailbox and Ann is offline, so the file can only come from the keeper's folder.
func TestAServerKeepsItsFiles(t *testing.T) {
	withEachServer(t, func(w *world, _ *ownServer) {
		family, bo := w.chat("Family"), w.open("Bo")
		w.until("Bo has the file", func() bool { return bo.awaitMessage(family, "The recipe").Files[0].Here })
		bo.hasFiles(family, bo.awaitMessage(family, "The recipe"))
	})
}

// withEachServer runs a test with today's server on the data folder of each release that has one. The clock is the
// sample's, so neither the notes nor the certificate ever expire.
func withEachServer(t *testing.T, test func(*world, *ownServer)) {
	withServerOf(t, compat.All()[5:], "server", test)
}

// withServerOf runs a test with today's server on a scene of some releases.
func withServerOf(t *testing.T, releases []compat.Release, scene string, test func(*world, *ownServer)) {
	usual := http.DefaultClient // with which a server orders a certificate
	t.Cleanup(func() { http.DefaultClient = usual })
	http.DefaultClient = &http.Client{Transport: &http.Transport{DialContext: dialNothing}}
	for _, r := range releases {
		t.Run(r.String(), func(t *testing.T) {
			in(t, r, scene, func(w *world) { test(w, w.openServer()) })
		})
	}
}

func dialNothing(_ context.Context, _, address string) (net.Conn, error) {
	return nil, errors.New(address + " is unreachable in this test")
}

// ownServer is a keeper's web server, with its HTTPS port in memory.
type ownServer struct {
	*server.Server
	port    pipeListener
	roots   *x509.CertPool
	current sync.Map // the URL of the members' pool, by chat
}

func (w *world) openServer() *ownServer {
	t, keeper := w.t, w.unpack("Server")
	opts := server.Options{Origin: w.Server.Origin, ACMEDirectory: w.Server.ACMEDirectory}
	s := &ownServer{
		Server: must(server.Open(keeper.dir, opts, slog.New(slog.NewTextHandler(t.Output(), nil))))(t),
		port:   pipeListener{make(chan net.Conn), make(chan struct{})}, roots: x509.NewCertPool(),
	}
	s.roots.AppendCertsFromPEM(w.Server.Root)
	t.Cleanup(func() {
		must(0, s.Close())(t)
		time.Sleep(time.Minute) // a TLS connection may wait for its closing alert to be read
	})
	keeper.server = s
	keeper.start("")
	must(0, s.ListenWith(s.listen, http.NotFoundHandler()))(t)
	synctest.Wait()
	return s
}

// SetAccess also records the current path, which a client could tell from an outdated one only by filling its pool.
func (s *ownServer) SetAccess(id demes.ChatID, access chatserver.Access) {
	s.current.Store(id, wire.ServerRelay(s.Offer().Origin, access.Tag, access.Pass))
	s.Server.SetAccess(id, access)
}

func (s *ownServer) listen(address string) (net.Listener, error) {
	if address != ":443" {
		return nil, errors.ErrUnsupported
	}
	return s.port, nil
}

// dial connects by TLS, and verifies the certificate.
func (s *ownServer) dial(ctx context.Context, _, address string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case s.port.conns <- far:
	case <-s.port.closed:
		return nil, net.ErrClosed
	}
	conn := tls.Client(near, &tls.Config{ServerName: strings.TrimSuffix(address, ":443"), RootCAs: s.roots})
	return conn, conn.HandshakeContext(ctx)
}

func (s *ownServer) status(t *testing.T, url string) int {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{DialTLSContext: s.dial, DisableKeepAlives: true}}
	response := must(client.Get(url))(t)
	defer response.Body.Close()
	return response.StatusCode
}

// openByMail starts a member who reaches nothing but the server's mailboxes.
func (w *world) openByMail(name string, s *ownServer) *person {
	return w.unpack(name).useOnlyMail(s).start("")
}

func (p *person) useOnlyMail(s *ownServer) *person {
	p.net = transporttest.NewNetwork()
	p.mail = courier.Options{Possible: true, Client: nostr.Config{Dial: s.dial}}
	return p
}

// awaitMessage waits for a message, which need not have settled.
func (p *person) awaitMessage(id demes.ChatID, text string) (found demes.MessageView) {
	p.w.t.Helper()
	p.w.until(p.name+" reads “"+text+"”", func() bool {
		return slices.ContainsFunc(p.messages(id), func(m demes.MessageView) bool {
			found = m
			return m.Text == text
		})
	})
	return found
}

// pipeListener accepts connections in memory.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error   { close(l.closed); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
