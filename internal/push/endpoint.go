package push

import (
	"context"
	"crypto/ecdh"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"syscall"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/publicnet"
)

// An endpoint comes from a browser, and the node sends requests to it. So it must not lead to
// the node's own machine or network, unless whoever started the node has named it.

// maxEndpoint is several times as long as the endpoints of the known services.
const maxEndpoint = 2048

var errNotPublic = errors.New("its address is not public")

// Subscription is what a browser gives out to get pushes.
type Subscription struct {
	Endpoint string `json:"endpoint"`
	Key      []byte `json:"key"`             // the browser's public key
	Auth     []byte `json:"auth"`            // its secret
	Language string `json:"language"`        // of the notifications
	Local    bool   `json:"local,omitempty"` // the browser is on the node's computer
}

// Origin returns the origin of an https address as services compare it; empty if it is none.
func Origin(address string) string {
	u, err := url.Parse(address)
	isHTTPS := err == nil && u.Scheme == "https"
	if !isHTTPS || u.Hostname() == "" || u.User != nil {
		return ""
	}
	return "https://" + strings.TrimSuffix(strings.ToLower(u.Host), ":443")
}

// check returns an error if the node must not push to a subscription.
func (o Options) check(s Subscription) error {
	if err := checkEndpoint(s.Endpoint); err != nil {
		return err
	}
	if _, err := ecdh.P256().NewPublicKey(s.Key); err != nil || len(s.Auth) != authSize {
		return demes.Problem(demes.CodeBadInput, "The keys of the push subscription are not valid", "p256dh must be a P-256 public key of 65 bytes, and auth must have 16 bytes.")
	}
	return o.checkService(Origin(s.Endpoint))
}

// checkEndpoint returns a user-facing error if endpoint cannot be that of a subscription.
func checkEndpoint(endpoint string) error {
	if Origin(endpoint) == "" || len(endpoint) > maxEndpoint {
		return demes.Problem(demes.CodeBadInput, "The address of the push service is not valid", "It must begin with https://, have no user name, and be at most 2048 characters long.")
	}
	return nil
}

// checkService returns an error if the node must not contact the push service at origin. Host names are checked when
// they are dialled.
func (o Options) checkService(origin string) error {
	switch {
	case o.isOwn(origin):
		return nil
	case o.OnlyOwn:
		return demes.Problem(demes.CodeNotAllowed, "This node contacts no other computers", "Start it without --loopback, or name a push service with --push-service.")
	case isLocal(origin):
		return demes.Problem(demes.CodeNotAllowed, "The push service is in a private network", "If it is your own, start DeMes with --push-service and its address.")
	}
	return nil
}

func (o Options) isOwn(origin string) bool { return origin != "" && origin == Origin(o.OwnService) }

// isLocal reports whether an origin shows, without a look-up, that it is not public.
func isLocal(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil {
		return true
	}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil {
		return !isPublic(ip)
	}
	return strings.HasSuffix("."+strings.TrimSuffix(u.Hostname(), "."), ".localhost")
}

func isPublic(ip netip.Addr) bool { return publicnet.Dialer{}.Allows(ip) }

// dial connects to a service. It checks the address that it is about to use, whatever a name
// stood for earlier.
func (o Options) dial(ctx context.Context, network, address string) (net.Conn, error) {
	var dialer net.Dialer
	if o.isOwn(Origin("https://" + address)) {
		return dialer.DialContext(ctx, network, address)
	}
	if o.OnlyOwn {
		return nil, errors.New("this node contacts no other computers")
	}
	dialer.Control = func(_, resolved string, _ syscall.RawConn) error {
		if to, err := netip.ParseAddrPort(resolved); err != nil || !isPublic(to.Addr()) {
			return errNotPublic
		}
		return nil
	}
	return dialer.DialContext(ctx, network, address)
}
