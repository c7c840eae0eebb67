package discovery

import (
	"context"
	"errors"
	"io"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A browser has no multicast. These stubs keep the mDNS and DNS libraries out of its module.

func (MDNSConfig) announce(string) (io.Closer, error) { return nil, errors.ErrUnsupported }

func (MDNSConfig) register(string, []net.Interface, ...string) (io.Closer, error) {
	return nil, errors.ErrUnsupported
}

func (MDNSConfig) browse(context.Context, string, []net.Interface, func([]string) []peer.AddrInfo) {}

func peersIn([]string) []peer.AddrInfo { return nil }
