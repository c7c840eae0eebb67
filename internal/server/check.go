package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/publicnet"
)

const (
	// checkPath answers a WebSocket with the server's instance in a header.
	checkPath, instanceHeader = "/demes/check", "Demes-Instance"
	// checkTimeout bounds each test.
	checkTimeout = 5 * time.Second
	// criticalShare: any proxy has renewed a certificate before a tenth of its lifetime is left.
	criticalShare = 10
)

func (s *Server) serveCheck(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(instanceHeader, s.instance)
	socket, err := websocket.Accept(w, r, nil)
	if err == nil {
		_ = socket.CloseNow()
	}
}

// Check follows a member's way to this server, up to the first step that fails, and looks at what it stores.
func (s *Server) Check(ctx context.Context) (results []demes.ServerCheck) {
	tests := []func(context.Context) demes.ServerCheck{s.checkName, s.checkPort}
	failedOrder := s.checkOrder()
	if failedOrder == nil {
		tests = append(tests, s.checkCertificate, s.checkRoute)
	}
	for _, test := range tests {
		step, cancel := context.WithTimeout(ctx, checkTimeout)
		result := test(step)
		cancel()
		results = append(results, result)
		if !result.OK {
			break
		}
	}
	leadsHere := results[len(results)-1].OK
	results = slices.Concat(results, failedOrder, s.checkCallRelay(ctx, leadsHere), s.checkDatabase())
	return append(results, s.checkSpace())
}

// checkOrder returns a problem if the server lacks its certificate, or its last order has failed.
func (s *Server) checkOrder() []demes.ServerCheck {
	if s.certificates == nil {
		return nil
	}
	current, last := s.certificates.current.Load(), s.certificates.attempts.Load()
	detail := "The server has no certificate: "
	switch {
	case last.Reason == "" && current != nil:
		return nil
	case last.Reason == "":
		return []demes.ServerCheck{{Name: "tls", Detail: "The certificate is being ordered", Advice: "Run demes node doctor again in a minute."}}
	case current != nil:
		detail = "The certificate ends on " + current.Leaf.NotAfter.UTC().Format("2 January 2006") + ", and was not renewed: "
	}
	return []demes.ServerCheck{{Name: "tls", Detail: detail + last.Reason,
		Advice: "The certificate authority must reach port 443 or 80 of this server from the Internet, at every address of the name. DeMes tries again on " +
			last.RetryAt.UTC().Format("2 January at 15:04 MST") + ", and no sooner after a restart. To try now: demes node renew-certificate"}}
}

func (s *Server) dialer() publicnet.Dialer {
	return publicnet.Dialer{Private: true, LoopbackOnly: s.opts.Loopback}
}

func (s *Server) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	return s.dialer().DialContext(ctx, "tcp", net.JoinHostPort(s.origin.Hostname(), s.port()))
}

func (s *Server) checkName(ctx context.Context) demes.ServerCheck {
	name := s.origin.Hostname()
	if s.opts.Loopback {
		return demes.ServerCheck{Name: "name", OK: true, Skipped: true, Detail: "Not checked: this node keeps to this machine"}
	}
	found, err := s.resolveName(ctx)
	if err != nil {
		return demes.ServerCheck{Name: "name", Detail: "The name " + name + " has no address",
			Advice: "Where you manage the domain, add an A record with this server's public address. It can take an hour to be known."}
	}
	result := demes.ServerCheck{Name: "name", OK: true, Detail: fmt.Sprintf("The name %s leads to %v", name, found)}
	if !slices.ContainsFunc(found, publicnet.IsPublic) {
		result.Advice = "That is no public address. Members in other networks must get a public one for this name."
	}
	return result
}

// resolveName returns the addresses of the origin. A trial listens only on IPv4.
func (s *Server) resolveName(ctx context.Context) ([]netip.Addr, error) {
	name := s.origin.Hostname()
	if name == "localhost" {
		name = "127.0.0.1"
	}
	if address, err := netip.ParseAddr(name); err == nil && s.dialer().Allows(address) {
		return []netip.Addr{address}, nil
	}
	if s.opts.Loopback {
		return nil, publicnet.ErrNotAllowed
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	for i := range found {
		found[i] = found[i].Unmap()
	}
	return found, err
}

func (s *Server) checkPort(ctx context.Context) demes.ServerCheck {
	conn, err := s.dial(ctx, "", "")
	if err == nil {
		_ = conn.Close()
		return demes.ServerCheck{Name: "port", OK: true, Detail: "Port " + s.port() + " answers at that name, as seen from this machine"}
	}
	advice := "Check that the name has this server's address. Open the TCP port in its firewall and the provider's, or forward it in your router. " +
		"If it works from outside, your router does not lead its own network back in: give the name this server's private address in your local DNS."
	if s.opts.Listen != "" {
		advice = "Start the proxy that passes the name on to " + s.opts.Listen + ". " + advice
	}
	return demes.ServerCheck{Name: "port", Detail: "Port " + s.port() + " does not answer at that name, as seen from this machine", Advice: advice}
}

func (s *Server) checkCertificate(ctx context.Context) demes.ServerCheck {
	result := demes.ServerCheck{Name: "tls", Advice: "The proxy needs a valid certificate for this name. See its log."}
	if s.origin.Scheme == "http" {
		return demes.ServerCheck{Name: "tls", OK: true, Detail: "A trial on this machine needs no certificate"}
	}
	if s.certificates != nil {
		result.Advice = "Check this machine's clock, and that the name has this server's address."
	}
	conn, err := s.dialTLS(ctx)
	if err != nil {
		result.Detail = "The name has no certificate that this machine trusts: " + err.Error()
		return result
	}
	defer conn.Close()
	leaf := conn.ConnectionState().PeerCertificates[0]
	until := leaf.NotAfter.UTC().Format("2 January 2006")
	if untilShareLeft(leaf, criticalShare) < 0 {
		result.Detail = "The certificate expires on " + until + ", and was not renewed"
		return result
	}
	return demes.ServerCheck{Name: "tls", OK: true, Detail: "The certificate is valid until " + until}
}

// dialTLS connects to the origin, and verifies its certificate.
func (s *Server) dialTLS(ctx context.Context) (*tls.Conn, error) {
	conn, err := s.dial(ctx, "", "")
	if err != nil {
		return nil, err
	}
	secure := tls.Client(conn, &tls.Config{ServerName: s.origin.Hostname()})
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}

// checkRoute tests that a WebSocket to the origin reaches this process.
func (s *Server) checkRoute(ctx context.Context) demes.ServerCheck {
	client := &http.Client{Transport: &http.Transport{DialContext: s.dial, DisableKeepAlives: true}}
	socket, response, err := websocket.Dial(ctx, s.opts.Origin+checkPath, &websocket.DialOptions{HTTPClient: client})
	if err == nil {
		_ = socket.CloseNow()
	}
	switch isThisServer := response != nil && response.Header.Get(instanceHeader) == s.instance; {
	case !isThisServer && s.opts.Listen != "":
		return demes.ServerCheck{Name: "web", Detail: "The proxy at " + s.opts.Origin + " does not lead to this node", Advice: "Let it pass all paths on to " + s.opts.Listen + "."}
	case !isThisServer:
		return demes.ServerCheck{Name: "web", Detail: "Another server answers at " + s.opts.Origin, Advice: "Give the name this server's address."}
	case err != nil:
		return demes.ServerCheck{Name: "web", Detail: "WebSockets do not get through to this node", Advice: "Let the proxy pass on the headers Upgrade and Connection: see docs/server.md."}
	}
	return demes.ServerCheck{Name: "web", OK: true, Detail: s.opts.Origin + " leads to this node"}
}

// checkDatabase returns a problem if a write has lately failed.
func (s *Server) checkDatabase() []demes.ServerCheck {
	if !s.measured.Load().hasFailedWrite() {
		return nil
	}
	return []demes.ServerCheck{{Name: "database", Detail: "The server could not save something in the last minutes", Advice: "Check the disk. The server's log has the reason."}}
}

func (s *Server) checkSpace() demes.ServerCheck {
	if !s.hasRoom() {
		return demes.ServerCheck{Name: "mailbox", Detail: "The mailboxes take no messages, because the disk is nearly full", Advice: "Free some space."}
	}
	pools := s.currentPools()
	if at := slices.IndexFunc(pools, s.relay.IsOverQuota); at >= 0 {
		return demes.ServerCheck{Name: "mailbox", Detail: "The mailbox of chat " + pools[at].Chat[:8] + " is full", Advice: "It takes messages again when all members have opened DeMes, or its oldest are two weeks old."}
	}
	if at := slices.IndexFunc(pools, s.relay.IsNearQuota); at >= 0 {
		return demes.ServerCheck{Name: "mailbox", Detail: "The mailbox of chat " + pools[at].Chat[:8] + " is nearly full", Advice: "Its messages make room when all members have opened DeMes, or when they are two weeks old."}
	}
	return demes.ServerCheck{Name: "mailbox", OK: true, Detail: "No mailbox is full"}
}
