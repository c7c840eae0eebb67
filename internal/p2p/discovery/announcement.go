//go:build !js

package discovery

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/zeroconf/v2"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/platform/netinfo"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// The records follow libp2p's mDNS specification. libp2p's own implementation queries the system for its
// interfaces, which Android refuses.
const (
	mdnsDomain    = "local"
	addressRecord = "dnsaddr="
	unusedPort    = 4001 // an SRV record needs one, but only the TXT records are read
)

// missingCheckInterval is how often to check whether any peer still has to be found.
const missingCheckInterval = 5 * time.Second

var errNoMulticast = errors.New("no interface has multicast")

// A service is this node's announcement under one name, and its search for others.
type service struct {
	server   *zeroconf.Server
	stop     context.CancelFunc
	browsing sync.WaitGroup
}

// announce advertises this node by mDNS under a service name, and browses for other peers with that name. It runs
// on all multicast interfaces until the result is closed.
func (cfg MDNSConfig) announce(name string) (io.Closer, error) {
	links := netinfo.Multicast()
	s, err := cfg.register(name, links)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.browsing.Go(func() {
		searchWhileMissing(ctx, cfg.HasMissingPeer, func(ctx context.Context) { cfg.browse(ctx, name, links, peersIn) })
	})
	return s, nil
}

// register starts an mDNS responder that advertises this node's addresses under a service name. The variadic
// arguments are extra TXT records to advertise.
func (cfg MDNSConfig) register(name string, links []net.Interface, further ...string) (*service, error) {
	if len(links) == 0 {
		return nil, errNoMulticast
	}
	addrs, err := address.OnInterfaces(cfg.Host.Network().ListenAddresses())
	if err != nil {
		return nil, err
	}
	ips, texts := records(cfg.Host.ID(), addrs)
	instance := strings.ToLower(rand.Text() + rand.Text())
	server, err := zeroconf.RegisterProxy(instance, name, mdnsDomain, unusedPort, instance, ips, append(texts, further...), links)
	if err != nil {
		return nil, err
	}
	return &service{server: server, stop: func() {}}, nil
}

// searchWhileMissing runs the mDNS search once at the start, and afterwards only while isPeerMissing returns true.
// A fully connected chat thus causes no mDNS queries. It returns when ctx ends.
func searchWhileMissing(ctx context.Context, isPeerMissing func() bool, search func(context.Context)) {
	await := func(missing bool) {
		for timing.Sleep(ctx, timing.Until(missingCheckInterval)) && isPeerMissing() != missing {
		}
	}
	for ctx.Err() == nil {
		searching, stop := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { search(searching) })
		await(false)
		stop()
		running.Wait()
		await(true)
	}
}

// browse queries mDNS for a service name until ctx ends, and reports the peers found to cfg.Found. The callback
// read parses the peers from a response's TXT records.
func (cfg MDNSConfig) browse(ctx context.Context, name string, links []net.Interface, read func([]string) []peer.AddrInfo) {
	// The library starts only if every IP family that it is given works.
	for _, families := range []zeroconf.IPType{zeroconf.IPv4AndIPv6, zeroconf.IPv4, zeroconf.IPv6} {
		if ctx.Err() == nil {
			cfg.browseWith(ctx, name, read, zeroconf.SelectIfaces(links), zeroconf.SelectIPTraffic(families))
		}
	}
}

// browseWith runs one mDNS browser with the given options, until ctx ends or the browser fails.
func (cfg MDNSConfig) browseWith(ctx context.Context, name string, read func([]string) []peer.AddrInfo, options ...zeroconf.ClientOption) {
	entries, ended := make(chan *zeroconf.ServiceEntry), make(chan struct{}) // the library closes entries only if it could start
	go func() {
		defer close(ended)
		if err := zeroconf.Browse(ctx, name, mdnsDomain, entries, options...); err != nil && ctx.Err() == nil {
			cfg.Log.Debug("a search on the local network failed", "err", err)
		}
	}()
	cfg.handleEntries(entries, ended, read)
	<-ended
}

// handleEntries calls cfg.Found for every peer in the mDNS results, except this node. read parses the peers from a
// result's TXT records. It returns when either channel is closed.
func (cfg MDNSConfig) handleEntries(entries <-chan *zeroconf.ServiceEntry, ended <-chan struct{}, read func([]string) []peer.AddrInfo) {
	for {
		select {
		case entry, more := <-entries:
			if !more {
				return
			}
			for _, info := range read(entry.Text) {
				if info.ID != cfg.Host.ID() {
					go cfg.Found(info.ID, info.Addrs) // it may block on a lock held by the goroutine that closes this service
				}
			}
		case <-ended:
			return
		}
	}
}

// Close stops the mDNS responder and the browser, and waits for the browser to end.
func (s *service) Close() error {
	s.stop()
	s.server.Shutdown()
	s.browsing.Wait()
	return nil
}

// records returns the contents of this node's mDNS records: one IP address per family for A and AAAA, and a TXT
// record per direct address.
func records(self peer.ID, addrs []ma.Multiaddr) (ips, texts []string) {
	var families []int
	for _, addr := range addrs {
		ip, err := manet.ToIP(addr)
		if err != nil || address.Relayed(addr) {
			continue
		}
		texts = append(texts, addressRecord+addr.String()+"/p2p/"+self.String())
		if family := len(ip.To4()); !slices.Contains(families, family) {
			families, ips = append(families, family), append(ips, ip.String())
		}
	}
	return ips, texts
}

// peersIn parses the peers and their addresses from mDNS TXT records, skipping records without a peer id.
func peersIn(texts []string) []peer.AddrInfo {
	var addrs []ma.Multiaddr
	for _, text := range texts {
		text, isAddress := strings.CutPrefix(text, addressRecord)
		if addr, err := ma.NewMultiaddr(text); isAddress && err == nil {
			if _, id := peer.SplitAddr(addr); id != "" {
				addrs = append(addrs, addr)
			}
		}
	}
	peers, _ := peer.AddrInfosFromP2pAddrs(addrs...) // it fails only for an address without a peer
	return peers
}
