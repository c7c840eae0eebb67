package publicnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
)

// lookupTimeout bounds the check of a name. Behind a mandatory proxy, the DNS often does not respond.
const lookupTimeout = 2 * time.Second

var (
	errProxy     = errors.New("the proxy cannot be used")
	proxySchemes = []string{"http", "https", "socks5", "socks5h"}
)

// ErrProxySpelling means that the setting is no valid address of a proxy. It never quotes the setting.
var ErrProxySpelling = fmt.Errorf("%w: its address is misspelt", errProxy)

// A Proxy is the user's choice of proxy servers. The zero value uses none.
type Proxy struct {
	secure, plain string // for URLs with and without TLS
	except        string // in the syntax of NO_PROXY
}

// ProxyFrom reads HTTPS_PROXY, ALL_PROXY and NO_PROXY, in upper or lower case.
func ProxyFrom(getenv func(string) string) Proxy {
	get := func(name string) string { return cmp.Or(getenv(name), getenv(strings.ToLower(name))) }
	return Proxy{secure: cmp.Or(get("HTTPS_PROXY"), get("ALL_PROXY")), plain: get("ALL_PROXY"), except: get("NO_PROXY")}
}

// serverFor returns the proxy for a URL, or nil if there is none. An invalid setting is an error, because a direct
// connection would reveal the address that the user wants to hide.
func (p Proxy) serverFor(target *url.URL) (*url.URL, error) {
	address := p.plain
	if target.Scheme == "https" {
		address = p.secure
	}
	if address == "" || p.exempts(target) {
		return nil, nil
	}
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	server, err := url.Parse(address)
	if err != nil || server.Hostname() == "" || !slices.Contains(proxySchemes, server.Scheme) {
		return nil, ErrProxySpelling // err may quote a password
	}
	// An unescaped "/", "?" or "#" in a password ends the authority early, so the credentials would pass for the host.
	if strings.Contains(server.Path+server.RawQuery+server.Fragment, "@") {
		return nil, ErrProxySpelling
	}
	return server, nil
}

// exempts reports whether a URL is on loopback or matches NO_PROXY.
func (p Proxy) exempts(target *url.URL) bool {
	rules := httpproxy.Config{HTTPProxy: "any", HTTPSProxy: "any", NoProxy: p.except}
	server, err := rules.ProxyFunc()(target)
	return server == nil && err == nil
}

// IsDirect reports whether a URL is reached without a proxy.
func (p Proxy) IsDirect(target *url.URL) bool {
	server, err := p.serverFor(target)
	return server == nil && err == nil
}

// NameFor returns the proxy for an HTTP URL without its credentials, or "" if there is no valid one.
func (p Proxy) NameFor(address string) string {
	target, err := url.Parse(address)
	if err != nil {
		return ""
	}
	server, _ := p.serverFor(target) // a request reports the error
	if server == nil {
		return ""
	}
	return server.Scheme + "://" + server.Host
}

// Transport returns a transport with the settings of base that reaches only what guard allows, directly or through
// the proxy. The proxy itself may have a private address, because the user has named it.
func (p Proxy) Transport(base *http.Transport, guard Dialer) http.RoundTripper {
	t := &proxyTransport{proxy: p, guard: guard, direct: base.Clone(), proxied: base.Clone()}
	t.direct.DialContext = guard.DialContext
	if guard.LoopbackOnly {
		return t.direct
	}
	t.proxied.DialContext = Dialer{Private: true, Resolver: guard.Resolver}.DialContext
	t.proxied.Proxy = func(r *http.Request) (*url.URL, error) { return p.serverFor(r.URL) }
	t.proxied.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%w: HTTP %d", errProxy, response.StatusCode)
		}
		return nil
	}
	return t
}

type proxyTransport struct {
	proxy           Proxy
	guard           Dialer
	direct, proxied *http.Transport
}

// RoundTrip implements http.RoundTripper.
func (t *proxyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	server, err := t.proxy.serverFor(r.URL)
	if err != nil {
		return nil, err
	}
	if server == nil {
		return t.direct.RoundTrip(r)
	}
	for _, ip := range t.knownAddresses(r.Context(), r.URL.Hostname(), server) {
		if !t.guard.Allows(ip.Unmap()) {
			return nil, fmt.Errorf("dial %s: %w", r.URL.Host, ErrNotAllowed)
		}
	}
	return t.proxied.RoundTrip(r)
}

// knownAddresses returns the addresses of a host, as far as this machine can tell. The scheme socks5h asks that only
// the proxy resolves names.
func (t *proxyTransport) knownAddresses(ctx context.Context, host string, server *url.URL) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}
	}
	if server.Scheme == "socks5h" || t.guard.Private {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, _ := t.guard.Resolver.LookupNetIP(ctx, "ip", host) // perhaps only the proxy can resolve it
	return found
}

// IsProxyError reports whether a request has failed because its proxy is invalid, unreachable or refusing.
func IsProxyError(err error) bool {
	if op, is := errors.AsType[*net.OpError](err); is {
		return op.Op == "proxyconnect" || op.Op == "socks connect"
	}
	return errors.Is(err, errProxy)
}
