package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// maxConnections bounds the TCP connections of one port, and maxPerNetwork those from one IPv4 address or IPv6 /64.
	// A school class behind one router fits.
	maxConnections, maxPerNetwork = 4000, 256
	// keepAliveIdle is long, because each probe wakes a phone.
	keepAliveIdle = 10 * time.Minute
)

// Listen opens the server's ports, and serves them until Close. links handles the WebSockets at pipe.Path.
func (s *Server) Listen(links http.Handler) error { return s.ListenWith(s.listen, links) }

// ListenWith serves the ports that listen opens, until Close. Tests open them in memory.
func (s *Server) ListenWith(listen func(address string) (net.Listener, error), links http.Handler) error {
	listener, err := listen(cmp.Or(s.opts.Listen, s.addressAt(s.port())))
	if err != nil {
		return err
	}
	if s.certificates == nil {
		s.Serve(listener, links)
		return nil
	}
	s.Serve(s.shareTLSPort(listener, s.certificates.tlsConfig()), links)
	// Port 80 is optional: it redirects, and is a second way to prove the name.
	plain, err := listen(s.addressAt("80"))
	if err == nil {
		s.serveHTTP(plain, s.certificates.authority.httpHandler(http.RedirectHandler(s.opts.Origin+"/", http.StatusFound)))
	}
	hasPort80 := err == nil
	s.work.Go(func() { s.certificates.maintain(s.ctx, hasPort80) })
	return nil
}

// port returns the port of the origin.
func (s *Server) port() string {
	return cmp.Or(s.origin.Port(), map[string]string{"http": "80", "https": "443"}[s.origin.Scheme])
}

// addressAt returns where to listen. An origin without TLS is a trial on this machine.
func (s *Server) addressAt(port string) string {
	if s.opts.Loopback || s.origin.Scheme == "http" {
		return "127.0.0.1:" + port
	}
	return ":" + port
}

func (s *Server) listen(address string) (net.Listener, error) {
	config := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: keepAliveIdle}}
	listener, err := config.Listen(s.ctx, "tcp", address)
	if err != nil {
		return nil, s.explainListen(address, err)
	}
	perNetwork := maxPerNetwork
	if s.opts.Listen != "" { // all connections are the proxy's
		perNetwork = maxConnections
	}
	return limitListener(listener, perNetwork), nil
}

func limitListener(listener net.Listener, perNetwork int) net.Listener {
	return &limitedListener{Listener: listener, perNetwork: perNetwork, open: map[netip.Prefix]int{}}
}

func (s *Server) explainListen(address string, err error) error {
	_, port, _ := net.SplitHostPort(address)
	advice := "If another web server has that port, let it pass the name on to DeMes, and add: --web-listen 127.0.0.1:8080"
	switch {
	case errors.Is(err, fs.ErrPermission):
		advice = `Run DeMes as the package's service, or allow it once: sudo setcap cap_net_bind_service=+ep "$(command -v demes)"`
	case s.opts.Listen != "":
		advice = "Choose another address with --web-listen."
	case s.origin.Scheme == "http":
		advice = "Choose another port in --web."
	}
	return &demes.Error{Code: demes.CodePortTaken, Cause: err, Title: "The server cannot open port " + port, Detail: fmt.Sprintf("The system says: %v. %s", errors.Unwrap(err), advice)}
}

// limitedListener closes the connections beyond its limits at once.
type limitedListener struct {
	net.Listener
	perNetwork int

	mu    sync.Mutex
	total int
	open  map[netip.Prefix]int
}

func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		network := networkOf(conn.RemoteAddr().String())
		if l.acquire(network) {
			return countedConn{conn, sync.OnceFunc(func() { l.release(network) })}, nil
		}
		_ = conn.Close()
	}
}

func networkOf(address string) netip.Prefix {
	at, _ := netip.ParseAddrPort(address) // it is a TCP address
	ip := at.Addr().Unmap()
	network, _ := ip.Prefix(min(ip.BitLen(), 64))
	return network
}

func (l *limitedListener) acquire(network netip.Prefix) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total >= maxConnections || l.open[network] >= l.perNetwork {
		return false
	}
	l.total++
	l.open[network]++
	return true
}

func (l *limitedListener) release(network netip.Prefix) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	l.open[network]--
	if l.open[network] == 0 {
		delete(l.open, network)
	}
}

type countedConn struct {
	net.Conn
	release func()
}

func (c countedConn) Close() error {
	c.release()
	return c.Conn.Close()
}

// forwardedAddress returns the client's address as a proxy in a private network has named it. Only the last entry of
// X-Forwarded-For is the proxy's own word.
func forwardedAddress(r *http.Request) string {
	proxy, _ := netip.ParseAddrPort(r.RemoteAddr)
	chain := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
	client, err := netip.ParseAddr(strings.TrimSpace(chain[strings.LastIndex(chain, ",")+1:]))
	isTrusted := proxy.Addr().IsLoopback() || proxy.Addr().IsPrivate()
	if err != nil || !isTrusted {
		return r.RemoteAddr
	}
	return netip.AddrPortFrom(client, proxy.Port()).String()
}
