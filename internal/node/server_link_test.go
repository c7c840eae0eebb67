package node_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/wire"
)

// fakeServer offers an origin, unless that is empty, and holds the tags of the chats that its keeper is joining.
type fakeServer struct {
	servers.Web
	origin string
	calls  session.CallRelay
	tags   sync.Map
	key    atomic.Value // its keeper's
}

func (s *fakeServer) configure(cfg *node.Config) {
	cfg.Keeper, cfg.Server = true, s
	open := cfg.OpenTransport
	cfg.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
		s.key.Store(key)
		return open(key, handler)
	}
}

// reach makes every name lead to the server, for a member. It answers only requests for its proof.
func (s *fakeServer) reach(cfg *node.Config) {
	cfg.Mail.Client.Dial = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			if r, err := http.ReadRequest(bufio.NewReader(far)); err == nil && strings.HasPrefix(r.URL.Path, demes.ServerProofPath) {
				origin, _ := url.Parse(s.origin)
				proof := wire.ServerProof(s.key.Load().(ed25519.PrivateKey), origin.Hostname(), path.Base(r.URL.Path))
				_, _ = fmt.Fprintf(far, "HTTP/1.0 200 OK\r\n\r\n%s", proof)
			}
		}()
		return near, nil
	}
}

func (s *fakeServer) Offer() session.Server               { return session.Server{Origin: s.origin, Calls: s.calls} }
func (*fakeServer) SetAccess(demes.ChatID, server.Access) {}

func (*fakeServer) SetAccountFiles(func(string) ([]byte, error)) {}

func (*fakeServer) SetCallers(demes.ChatID, map[demes.DeviceID]string) {}

func (*fakeServer) SetPushBoxes(demes.ChatID, []demes.Hash, func(context.Context, demes.Hash, []byte) error) {
}

func (s *fakeServer) Expect(chat demes.ChatID, tag string) func() {
	s.tags.Store(chat, tag)
	return func() { s.tags.Delete(chat) }
}

func TestALinkVouchesOnlyForItsKeepersServer(t *testing.T) {
	longtest.OrRace(t)
	for origin, want := range map[string]bool{"": false, "https://other.example": false, "https://one.example": true} {
		synctest.Test(t, func(t *testing.T) {
			w := nodetest.ForTest(t)
			ann := w.Add("Ann", withRelay(relayURL, new(atomic.Int64)))
			chat := w.Group("Ducks", ann)
			must(t, turnMailboxOn(t, ann, chat))
			ann.Stop()
			storeRelay(t, ann, chat, serverLikeURL)
			web := &fakeServer{origin: origin}
			web.reach(&ann.Config)
			ann.Start()
			link, _, err := ann.InviteKeeper(t.Context(), chat)
			must(t, err)
			w.Add("Box", web.configure).Enter(link)
			time.Sleep(10 * time.Second)
			link = ann.Link(chat)
			ann.Stop()

			var dials atomic.Int64
			must(t, errorOf(w.Add("Guest", withRelay(relayURL, &dials)).Join(t.Context(), link, "", "")))
			time.Sleep(10 * time.Second)
			if got := dials.Load() > 0; got != want {
				t.Errorf("the keeper serves %q; the guest contacts %s unasked: %v, want %v", origin, relayURL, got, want)
			}
		})
	}
}

func TestARepeatedJoinRepairsTheServerTag(t *testing.T) {
	for _, damaged := range []string{"", wire.ServerTag(nil)} {
		synctest.Test(t, func(t *testing.T) {
			w, web := nodetest.ForTest(t), &fakeServer{}
			ann, box := w.Add("Ann"), w.Add("Box", web.configure)
			chat := w.Group("Ducks", ann)
			link, _, err := ann.InviteKeeper(t.Context(), chat)
			must(t, err)
			whole, err := wire.GetLink(link)
			must(t, err)
			ann.Stop()
			want := whole.GetServerTag()
			for _, tag := range []string{damaged, want, ""} {
				must(t, errorOf(box.Join(t.Context(), change(whole, func(l *wire.Link) { l.ServerTag = tag }), "", "")))
				time.Sleep(time.Second)
			}
			for restarts := range 2 {
				if got, _ := web.tags.Load(chat); got != want {
					t.Errorf("after %d restarts, the server expects the tag %q, want %q", restarts, got, want)
				}
				box.Stop()
				box.Start()
				time.Sleep(time.Second)
			}
			ann.Start()
			box.Enter(link)
		})
	}
}
