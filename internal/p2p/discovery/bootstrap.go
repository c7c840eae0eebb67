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
)

const (
	// valueNodes is the profile's value with the known nodes of the DHT: nodesVersion, eight
	// bytes that name the entry nodes, and the list of dht.Client.Known.
	valueNodes   = "dht nodes"
	nodesVersion = 1
	// saveEvery is how often it is written at most.
	saveEvery = 10 * time.Minute
	// resolveTime bounds the look-up of the entry nodes' names.
	resolveTime = 5 * time.Second
)

// Values keeps small values from one start to the next.
type Values interface {
	// Value returns nil for a name that has none.
	Value(name string) ([]byte, error)
	SetValue(name string, data []byte) error
}

// resolve looks up entry nodes, HOST:PORT, all at once: a name that hangs holds up no other.
func resolve(ctx context.Context, entries []string) []netip.AddrPort {
	ctx, cancel := context.WithTimeout(ctx, resolveTime)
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

// savedNodes keeps a client's known nodes in the profile, so that a start needs no entry node.
type savedNodes struct {
	client *dht.Client
	values Values
	head   []byte

	mu sync.Mutex
	at time.Time
}

// loadNodes gives a client the nodes that were saved. It does without those of another version,
// and those behind other entry nodes: who changes to a DHT of their own leaves the public one.
func loadNodes(client *dht.Client, values Values, entries []string) *savedNodes {
	sum := sha256.Sum256([]byte(strings.Join(entries, " ")))
	s := &savedNodes{client: client, values: values, head: append([]byte{nodesVersion}, sum[:8]...)}
	if raw, err := values.Value(valueNodes); err == nil && bytes.HasPrefix(raw, s.head) {
		client.Know(raw[len(s.head):])
	}
	return s
}

func (s *savedNodes) save() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.at) < saveEvery {
		return nil
	}
	s.at = time.Now()
	return s.values.SetValue(valueNodes, slices.Concat(s.head, s.client.Known()))
}
