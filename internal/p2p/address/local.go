package address

import (
	"runtime"
	"slices"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/demes-chat/demes/internal/platform/netinfo"
)

// HasSockets is false in the build for browsers. The linker drops the code that it guards there.
const HasSockets = runtime.GOOS != "js"

// Interfaces lists the IP addresses of this machine.
func Interfaces() ([]ma.Multiaddr, error) {
	found, err := netinfo.Addrs()
	var addrs []ma.Multiaddr
	for _, one := range found {
		if addr, err := manet.FromNetAddr(one); err == nil {
			addrs = append(addrs, addr)
		}
	}
	return addrs, err
}

// OnInterfaces expands 0.0.0.0 and :: in listen addresses to the addresses of this machine's interfaces. It omits
// pipes, which belong to a web server.
func OnInterfaces(listening []ma.Multiaddr) ([]ma.Multiaddr, error) {
	own, err := Interfaces()
	if err != nil {
		return nil, err
	}
	return manet.ResolveUnspecifiedAddresses(slices.DeleteFunc(slices.Clone(listening), IsPipe), own)
}
