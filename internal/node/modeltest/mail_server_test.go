package modeltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/wire"
)

// In a server world, the group's mailbox is at its own keeper, and nobody agrees to public relays.

const serverName = "chat.example"

var serverEvents = []string{"absence", "remove", "leave", "return", "guests", "close", "kill", "bulk", "large files", "theft", "restore"}

// ownServer is the group's keeper with its real web server.
type ownServer struct {
	*device
	web *server.Server

	otherName string // in place of serverName
	poolBytes int64

	mu       sync.Mutex
	listener *pipeListener
}

// pipeListener accepts connections in memory.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error   { close(l.closed); return nil }
func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (s *ownServer) dial(context.Context, string, string) (net.Conn, error) {
	s.mu.Lock()
	l := s.listener
	s.mu.Unlock()
	near, far := net.Pipe()
	select {
	case l.conns <- far:
		return near, nil
	case <-l.closed:
		return nil, errors.New("the server is down")
	}
}

func (s *ownServer) start() {
	w := s.world
	var err error
	s.web, err = server.Open(filepath.Join(w.dir, s.name+"-web"), server.Options{Origin: "https://" + cmp.Or(s.otherName, serverName), PoolBytes: s.poolBytes}, w.log)
	w.must(err)
	s.server = s.web
	s.device.start()
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listener = &pipeListener{make(chan net.Conn), make(chan struct{})}
	s.web.Serve(s.listener, http.NotFoundHandler())
}

func (s *ownServer) stop() {
	s.device.stop()
	s.world.must(s.web.Close())
}

// serverSnapshot is a folder with a copy of a server's disk.
type serverSnapshot string

// folders returns where the server's profile and its web server store their data.
func (s *ownServer) folders() []string {
	return []string{s.disk.dir, filepath.Join(s.world.dir, s.name+"-web")}
}

// snapshot copies the disk of the running server, which restarts for that.
func (s *ownServer) snapshot() serverSnapshot {
	s.stop()
	defer s.start()
	to := s.world.t.TempDir()
	for _, dir := range s.folders() {
		s.world.must(os.CopyFS(filepath.Join(to, filepath.Base(dir)), os.DirFS(dir)))
	}
	return serverSnapshot(to)
}

// restore puts a snapshot back in place of the running server's disk, and restarts it.
func (s *ownServer) restore(from serverSnapshot) {
	s.world.tracef("the server is restored")
	s.stop()
	defer s.start()
	for _, dir := range s.folders() {
		s.world.must(os.RemoveAll(dir))
		s.world.must(os.CopyFS(dir, os.DirFS(filepath.Join(string(from), filepath.Base(dir)))))
	}
}

// pass lets time go by. The server is off while nobody visits, because its timers would make a day expensive.
func (w *mailWorld) pass(d time.Duration) {
	if w.server != nil && d >= time.Hour {
		w.server.stop()
		defer w.server.start()
	}
	w.world.pass(d)
}

// installServer starts a server with an empty disk, and gives it a link of Ben, who is online.
func (w *mailWorld) installServer() {
	w.server.device = w.addDevice(w.operator)
	w.server.start()
	link, _, err := w.founder().InviteKeeper(ctx, w.chat)
	w.must(err)
	_, err = w.server.Join(ctx, link, "", "")
	w.must(err)
	w.pass(readTime + postTime)
}

// foundWithServer founds the group, and has Ben answer the question about its server.
func (w *mailWorld) foundWithServer(ben *device) {
	w.chat = w.chatID(ben.FoundLive(ctx, "Ducks"))
	w.server, w.operator = &ownServer{}, &person{name: "Server"}
	w.t.Cleanup(w.server.stop)
	if w.bySetupLink {
		w.addServerBySetupLink()
		return
	}
	w.installServer()
	if ben.view().ServerOffer == nil {
		w.fatalf("Ben is not asked about the server")
	}
	v, err := ben.UseServer(ctx, w.chat, w.server.id, true)
	w.must(err)
	w.chosenRelay = wire.WithoutPass(v.Relays[0].URL)
}

// loseServer replaces the server by one with the same name and an empty disk. Only Ben acts.
func loseServer(w *mailWorld) {
	w.tracef("the server's disk is lost")
	lost, ben := w.server.id, w.founder()
	w.during(ben, func() {
		w.server.stop()
		w.must(ben.RemoveMember(ctx, w.chat, lost))
		w.installServer()
	})
}

// checkServer checks that the server is in use, that nobody is asked about it, and that all members have the same pass.
func (w *mailWorld) checkServer(s, ben *snapshot) error {
	if w.server == nil {
		return nil
	}
	isInUse := func(m demes.MemberView) bool {
		return m.Device == w.server.id.String() && m.Server != nil && m.Server.InUse
	}
	if !slices.ContainsFunc(ben.view().Members, isInUse) {
		return errors.New("L6: the group does not use its server")
	}
	if s.view().ServerOffer != nil {
		return fmt.Errorf("T1: %s is asked about a server that is in use", s.name)
	}
	if own, bens := w.relayOf(s.device), w.relayOf(ben.device); own != bens {
		return fmt.Errorf("S9: %s has the relay %s, and Ben %s", s.name, own, bens)
	}
	return nil
}

func (w *mailWorld) relayOf(d *device) string {
	v, err := d.Mailbox(ctx, w.chat)
	if err != nil || len(v.Relays) == 0 {
		return ""
	}
	return v.Relays[0].URL
}

func TestServerWorldsKeepThePromises(t *testing.T) {
	if os.Getenv("DEMES_SEED")+os.Getenv("DEMES_SEEDS") == "" {
		longtest.Only(t)
	}
	first, last := seedRange(t, 1)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			skipIfKnown(t)
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newMailWorld(t, seed, mailSetup{hasServer: true, meets: seed%2 == 1, browser: []string{"Cy1", "Ana2"}[seed/2%2]})
				w.run(serverEvents, serverEvents)
			})
		})
	}
}

func TestServerGivesANewPassAfterARemoval(t *testing.T) {
	mailScene(t, mailSetup{hasServer: true, browser: "Cy1"}, func(w *mailWorld, _, _, ben, cy *device) {
		var known string
		w.during(cy, func() { known = w.relayOf(cy) })
		w.visit(ben, "remove", "say")
		w.sync()
		w.during(ben, func() {
			if !demes.IsServerRelay(known) || w.relayOf(ben) == known {
				w.fatalf("Cy knows the path in use, %s", known)
			}
		})
	})
}

func TestServerWithANewDiskBringsEverybodyBack(t *testing.T) {
	for name, setup := range map[string]mailSetup{"one voter": neverMet, "three voters": metOnce} {
		t.Run(name, func(t *testing.T) {
			setup.hasServer = true
			mailScene(t, setup, func(w *mailWorld, ana, _, _, cy *device) {
				w.visit(cy, "say", "photo")
				loseServer(w)
				w.visit(ana, "say")
			})
		})
	}
}

// Only Ben agrees, and adds a public spare. dialRelay fails the test if anybody else contacts that.
func TestServerIsNoConsentToPublicRelays(t *testing.T) {
	mailScene(t, mailSetup{hasServer: true, browser: "Cy1"}, func(w *mailWorld, ana, _, ben, _ *device) {
		ben.agreesAnyway.Store(true)
		w.during(ben, func() {
			if _, err := ben.SetMailbox(ctx, w.chat, []string{w.allRelays[0].URL + demes.ServerMailPath + "a/b"}); err == nil {
				w.fatalf("a public relay passes for the group's server")
			}
			_, err := ben.SetMailbox(ctx, w.chat, nil, w.allRelays[0].URL)
			w.must(err)
		})
		w.visit(ana, "say")
	})
}

// The private chat has no keeper, and nobody agrees to public relays.
func TestServerCarriesAChatThatInheritsItsMailbox(t *testing.T) {
	mailScene(t, mailSetup{hasServer: true, browser: "Cy1"}, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "private")
		w.sync()
		w.during(ben, func() { w.must(w.checkSideMessages()) })
	})
}
