// Package publicnet dials hosts that somebody else has named, and keeps them
// from pointing this computer at itself or at its own network.
package publicnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
)

// ErrNotAllowed is the cause of a dial that the guard has stopped.
var ErrNotAllowed = errors.New("the address is not allowed")

// A Dialer connects only to public addresses that are not this machine's or its
// network's, unless its fields say otherwise.
// It uses no proxy and sends no TCP keep-alives.
type Dialer struct {
	Private      bool          // also allow addresses that are not public
	HomeOnly     bool          // allow only what the zero value refuses, and no link-local address
	LoopbackOnly bool          // refuse all but loopback addresses, and never ask the DNS
	Resolver     *net.Resolver // nil: the system's
}

// DialContext connects like [net.Dialer.DialContext]. It checks each address
// right before connecting to it, so a name cannot change its meaning in between.
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if d.LoopbackOnly {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		if strings.EqualFold(host, "localhost") {
			host = "127.0.0.1"
		}
		address = net.JoinHostPort(host, port)
	}
	// An address needs no socket to be judged, and a name that is refused needs no DNS.
	if _, err := netip.ParseAddrPort(address); err == nil || d.LoopbackOnly {
		if err := d.check(address); err != nil {
			return nil, err
		}
	}
	dialer := net.Dialer{
		Resolver:  d.Resolver,
		KeepAlive: -1,
		Control:   func(_, address string, _ syscall.RawConn) error { return d.check(address) },
	}
	return dialer.DialContext(ctx, network, address)
}

func (d Dialer) check(address string) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil || !d.Allows(to.Addr()) {
		return fmt.Errorf("dial %s: %w", address, ErrNotAllowed)
	}
	return nil
}

// Allows reports whether d would connect to ip.
func (d Dialer) Allows(ip netip.Addr) bool {
	if d.LoopbackOnly && !ip.Unmap().IsLoopback() {
		return false
	}
	if d.HomeOnly {
		isUnicast := ip.IsGlobalUnicast() || ip.IsLoopback()
		return isUnicast && !Dialer{}.Allows(ip)
	}
	return d.Private || IsPublic(ip) && !isHome(ip)
}
