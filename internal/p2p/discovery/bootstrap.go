package discovery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueNodes is the profile key under which the known DHT nodes are stored. The value is nodesVersion, an
// eight-byte hash of the bootstrap nodes, and the output of dht.Client.MarshalNodes.
var valueNodes = storekey.NewProfile("dht nodes", storekey.OfDevice, storekey.KeptOnRestore)

const (
	nodesVersion = 1
	// minSaveInterval is the minimum time between two writes of the known nodes.
	minSaveInterval = 10 * time.Minute
	// resolveTimeout bounds the DNS lookup of the bootstrap nodes.
	resolveTimeout = 5 * time.Second
)

// Values persists small named values across restarts.
type Values interface {
	// Value returns the stored value, or nil if there is none.
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// resolve resolves HOST:PORT bootstrap nodes to IPv4 addresses. The lookups run concurrently, so that a slow one
// delays no other.
func resolve(ctx context.Context, entries []string) []netip.AddrPort {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	found := make([][]netip.AddrPort, len(entries))
	var all sync.WaitGroup
	for i, text := range entries {
		host, digits, _ := net.SplitHostPort(text)
		port, err := strconv.ParseUint(digits, 10, 16)
		if err != nil {
			continue
		}
		all.Go(func() {
			ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip4", host)
			for _, ip := range ips {
				found[i] = append(found[i], netip.AddrPortFrom(ip.Unmap(), uint16(port)))
			}
		})
	}
	all.Wait()
	return slices.Concat(found...)
}

// savedNodes persists a client's known DHT nodes in the profile, so that a restart needs no bootstrap node.
type savedNodes struct {
	client *dht.Client
	values Values
	head   []byte

	mu sync.Mutex
	at time.Time
}

// loadNodes loads the persisted DHT nodes into client, and returns a handle for saving them again. entries lists
// the configured bootstrap nodes. The saved nodes are ignored if that list or the storage format has changed, so
// that a client switched to a private DHT does not rejoin the public one.
func loadNodes(client *dht.Client, values Values, entries []string) *savedNodes {
	sum := sha256.Sum256([]byte(strings.Join(entries, " ")))
	s := &savedNodes{client: client, values: values, head: append([]byte{nodesVersion}, sum[:8]...)}
	if raw, err := values.Value(valueNodes); err == nil && bytes.HasPrefix(raw, s.head) {
		client.LoadNodes(raw[len(s.head):])
	}
	return s
}

// save persists the client's known DHT nodes, unless it did so within minSaveInterval.
func (s *savedNodes) save() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.at) < minSaveInterval {
		return nil
	}
	s.at = time.Now()
	return s.values.SetValue(valueNodes, slices.Concat(s.head, s.client.MarshalNodes()))
}
