package relay

import (
	"context"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

var ann, bo = nip01.NewKey([]byte{1}), nip01.NewKey([]byte{2})

// testRelay grants each path "/chat…/N", which is current while the generation is N.
type testRelay struct {
	*Relay
	url        string
	generation atomic.Uint64
}

func (r *testRelay) grant(path string) (Pool, bool) {
	chat, pass, _ := strings.Cut(path[1:], "/")
	generation := r.generation.Load()
	return Pool{chat, generation, pass != fmt.Sprint(generation)}, strings.HasPrefix(chat, "chat")
}

func startRelay(t testing.TB, cfg Config) *testRelay {
	r := &testRelay{}
	cfg.Grant = r.grant
	if cfg.File == "" {
		cfg.File = filepath.Join(t.TempDir(), "notes.db")
	}
	var err error
	r.Relay, err = Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(r)
	r.url = server.URL
	t.Cleanup(func() {
		server.Close()
		_ = r.Close()
	})
	return r
}

type client struct {
	t      testing.TB
	socket *websocket.Conn
}

func dial(t testing.TB, url string) client {
	t.Helper()
	socket, _, err := websocket.Dial(t.Context(), url, nil)
	if err != nil {
		t.Fatal(err)
	}
	socket.SetReadLimit(-1)
	t.Cleanup(func() { _ = socket.CloseNow() })
	return client{t, socket}
}

func (c client) write(data []byte) {
	_ = c.socket.Write(c.t.Context(), websocket.MessageText, data) // the next read fails too
}

// read returns nil if the connection has ended.
func (c client) read() nip01.Message {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	_, data, _ := c.socket.Read(ctx)
	if ctx.Err() != nil {
		c.t.Fatal("the relay says nothing")
	}
	return nip01.Decode(data)
}

func signed(by nip01.Key, created int64, size int) *nip01.Event {
	e := &nip01.Event{CreatedAt: created, Kind: nip01.KindNote, Tags: nip01.ExpiresAt(time.Now().Unix() + 3600), Content: strings.Repeat("x", size)}
	by.Sign(e)
	return e
}

func (c client) post(e *nip01.Event) (ok bool, reason string) {
	c.t.Helper()
	c.write(nip01.Encode("EVENT", e))
	m := c.read()
	m.Get(2, &ok)
	return ok, m.Text(3)
}

func (c client) mustPost(e *nip01.Event) {
	c.t.Helper()
	if ok, reason := c.post(e); !ok {
		c.t.Fatalf("note %d is refused: %s", e.CreatedAt, reason)
	}
}

// fill posts large notes until one is refused, and returns how many were taken.
func (c client) fill(by nip01.Key, first int64) (count int, reason string) {
	for ; ; count++ {
		if ok, reason := c.post(signed(by, first+int64(count), 50_000)); !ok {
			return count, reason
		}
	}
}

type fields = map[string]any

func of(authors ...nip01.Key) (keys []string) {
	for _, k := range authors {
		keys = append(keys, k.Author)
	}
	return keys
}

// subscribe returns the times of the stored notes.
func (c client) subscribe(id string, filters ...any) (times []int64) {
	c.t.Helper()
	c.write(nip01.Encode(append([]any{"REQ", id}, filters...)...))
	for m := c.read(); m.Text(0) != "EOSE"; m = c.read() {
		var e nip01.Event
		if !m.Get(2, &e) {
			c.t.Fatalf("the query ends with %s", m)
		}
		times = append(times, e.CreatedAt)
	}
	return times
}
