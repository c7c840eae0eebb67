package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/server/turn"
	"github.com/demes-chat/demes/internal/platform/publicnet"
)

// DefaultCallPort is TURN's registered port.
const DefaultCallPort = 3478

// callRelay is the server's relay for calls. The zero value is none.
type callRelay struct {
	relay *turn.Relay // nil if the port could not be opened
	port  int
	err   error
}

// openCallRelay starts the relay. If that fails, the server runs without it, and tells its members so.
func (s *Server) openCallRelay() {
	s.calls.port = s.opts.CallPort
	udp, tcp, err := s.listenForCalls()
	if err == nil {
		s.calls.port = udp.LocalAddr().(*net.UDPAddr).Port
		s.calls.relay, err = turn.Serve(udp, tcp)
	}
	s.calls.err = err
	if err != nil {
		s.log.Warn("browsers cannot call through this server; free the port and restart, or choose another with --web-call-port", "port", s.calls.port, "err", err)
	}
}

func (s *Server) listenForCalls() (net.PacketConn, net.Listener, error) {
	tcp, err := net.Listen("tcp", s.addressAt(strconv.Itoa(s.opts.CallPort)))
	if err != nil {
		return nil, nil, err
	}
	udp, err := net.ListenPacket("udp", s.addressAt(strconv.Itoa(tcp.Addr().(*net.TCPAddr).Port)))
	if err != nil {
		return nil, nil, errors.Join(err, tcp.Close())
	}
	return udp, limitListener(tcp, maxPerNetwork), nil
}

func (c callRelay) offer() session.CallRelay {
	return session.CallRelay{Port: c.port, IsClosed: c.err != nil}
}

func (c callRelay) close() error {
	if c.relay == nil {
		return nil
	}
	return c.relay.Close()
}

// SetCallers sets the password of each device that may use the relay for a chat's calls.
func (s *Server) SetCallers(chat demes.ChatID, passwords map[demes.DeviceID]string) {
	if s.calls.relay != nil {
		s.calls.relay.SetMembers(chat, passwords)
	}
}

// checkCallRelay reports a port that could not be opened. If the name leads here, it also tests the port at that name.
func (s *Server) checkCallRelay(ctx context.Context, leadsHere bool) []demes.ServerCheck {
	port := strconv.Itoa(s.calls.port)
	if s.calls.err != nil {
		return []demes.ServerCheck{{Name: "calls", Detail: fmt.Sprintf("Port %s for calls could not be opened: %v", port, s.calls.err),
			Advice: "Free that port and restart, or choose another with --web-call-port. Until then, browsers can call only those whom they reach directly."}}
	}
	if s.calls.relay == nil || !leadsHere {
		return nil
	}
	for _, protocol := range [][2]string{{"udp", "UDP"}, {"tcp", "TCP"}} {
		if err := s.probeCallRelay(ctx, protocol[0], port); err != nil {
			return []demes.ServerCheck{{Name: "calls", Detail: protocol[1] + " port " + port + " for calls does not answer at that name, as seen from this machine",
				Advice: "Open it for UDP and TCP in this server's firewall and the provider's, or forward it in your router. A web proxy does not pass it on."}}
		}
	}
	return []demes.ServerCheck{{Name: "calls", OK: true, Detail: "Port " + port + " for calls answers over UDP and TCP, as seen from this machine"}}
}

func (s *Server) probeCallRelay(ctx context.Context, network, port string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	dialer := publicnet.Dialer{Private: true, LoopbackOnly: s.opts.Loopback}
	conn, err := dialer.DialContext(ctx, network, net.JoinHostPort(s.callHost(), port))
	if err != nil {
		return err
	}
	defer conn.Close()
	return turn.Probe(conn)
}

// callHost returns where to test the port. A trial listens only on IPv4, and UDP cannot try one address after another.
func (s *Server) callHost() string {
	if s.origin.Hostname() == "localhost" {
		return "127.0.0.1"
	}
	return s.origin.Hostname()
}
