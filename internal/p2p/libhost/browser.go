package libhost

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
)

// BrowserDialTimeout bounds a dial from or to a browser, whose only thread may be busy for seconds.
const BrowserDialTimeout = 15 * time.Second

// browserOptions override the swarm's options in a browser.
func browserOptions(cfg Config) []swarm.Option {
	return []swarm.Option{
		swarm.WithConnectionGater(pipesOnly{cfg.Gater}), swarm.WithMultiaddrResolver(noResolver{}),
		swarm.WithDialTimeout(BrowserDialTimeout), swarm.WithDialTimeoutLocal(BrowserDialTimeout),
	}
}

// pipesOnly restricts a gater's dials to pipes, and circuits through them.
type pipesOnly struct{ connmgr.ConnectionGater }

func (g pipesOnly) InterceptAddrDial(id peer.ID, addr ma.Multiaddr) bool {
	return address.UsesPipe(addr) && g.ConnectionGater.InterceptAddrDial(id, addr)
}

// noResolver leaves names to the browser.
type noResolver struct{}

func (noResolver) ResolveDNSAddr(context.Context, peer.ID, ma.Multiaddr, int, int) ([]ma.Multiaddr, error) {
	return nil, nil
}

func (noResolver) ResolveDNSComponent(_ context.Context, addr ma.Multiaddr, _ int) ([]ma.Multiaddr, error) {
	return []ma.Multiaddr{addr}, nil
}
