package relay

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/ncruces/go-sqlite3"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// localQuota lasts for an afternoon of messages and photos, and fits into SQLite's memory.
const localQuota = 128 << 20

// Local is a relay for trials: on loopback, in memory, and open to all chats.
type Local struct {
	URL    string
	relay  *Relay
	server *http.Server
}

// Start starts a local relay on a free port. It refuses web pages.
func Start() (*Local, error) { return startLocal(0, nil) }

// StartForPages starts a local relay that also serves the web pages of this machine. With port 0 it takes a free one.
func StartForPages(port int) (*Local, error) {
	return startLocal(port, []string{"localhost:*", "*.localhost:*", "127.0.0.1:*"})
}

func startLocal(port int, origins []string) (*Local, error) {
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return nil, fmt.Errorf("start the relay: %w", err)
	}
	grantAll := func(string) (Pool, bool) { return Pool{}, true }
	r, err := Open(Config{File: ":memory:", Grant: grantAll, Quota: localQuota, Origins: origins})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	l := &Local{URL: "ws://" + listener.Addr().String(), relay: r, server: &http.Server{Handler: r, ReadHeaderTimeout: 10 * time.Second}}
	go func() { _ = l.server.Serve(listener) }() // until Close
	return l, nil
}

// Close ends the relay and its connections.
func (l *Local) Close() {
	_ = l.server.Close()
	_ = l.relay.Close() // its notes are given up
}

// Events returns the stored notes in the order of their arrival.
func (l *Local) Events() (all []nip01.Event, err error) {
	s := l.relay.store
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.each(`SELECT body FROM notes ORDER BY row`, func(row *sqlite3.Stmt) {
		var e nip01.Event
		_ = json.Unmarshal(row.ColumnRawBlob(0), &e) // the relay has encoded it
		all = append(all, e)
	})
	return all, err
}
