package server

import (
	"errors"
	"net"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/server/turn"
)

// DefaultCallPort is TURN's registered port.
const DefaultCallPort = 3478

// callRelay is the server's relay for calls. The zero value is none.
type callRelay struct {
	relay   *turn.Relay // nil if it has no port at all
	port    int         // for UDP and TCP
	err     error       // why that port could not be opened
	overTLS *connQueue  // the connections from the origin's port; nil unless the server terminates TLS
}

// openCallRelay starts the relay. If its port cannot be opened, the server runs without that, and tells its members so.
func (s *Server) openCallRelay() error {
	s.calls.port = s.opts.CallPort
	var listeners []net.Listener
	udp, tcp, err := s.listenForCalls()
	if err == nil {
		s.calls.port = udp.LocalAddr().(*net.UDPAddr).Port
		listeners = append(listeners, limitListener(tcp, maxPerNetwork))
	} else {
		s.calls.err = err
		s.log.Warn("the port for calls could not be opened; free it and restart, or choose another with --web-call-port", "port", s.calls.port, "err", err)
	}
	if s.certificates != nil {
		s.calls.overTLS = newConnQueue()
		listeners = append(listeners, limitListener(s.calls.overTLS, maxPerNetwork))
	}
	if len(listeners) == 0 {
		return nil
	}
	s.calls.relay, err = turn.Serve(udp, listeners...)
	return err
}

func (s *Server) listenForCalls() (*net.UDPConn, net.Listener, error) {
	tcp, err := net.Listen("tcp", s.addressAt(strconv.Itoa(s.opts.CallPort)))
	if err != nil {
		return nil, nil, err
	}
	udp, err := net.ListenPacket("udp", s.addressAt(strconv.Itoa(tcp.Addr().(*net.TCPAddr).Port)))
	if err != nil {
		return nil, nil, errors.Join(err, tcp.Close())
	}
	return udp.(*net.UDPConn), tcp, nil
}

func (c callRelay) offer() session.CallRelay {
	return session.CallRelay{Port: c.port, IsClosed: c.err != nil, OverTLS: c.overTLS != nil}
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
