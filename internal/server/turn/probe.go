package turn

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/pion/stun/v4"
)

const (
	probeTimeout = 700 * time.Millisecond
	// probeTries allows for lost datagrams.
	probeTries = 3
)

var errForeign = errors.New("another program answers")

// SourceError says that a relay has answered from another address than it was asked at.
type SourceError struct{ Asked, Source netip.AddrPort }

func (e *SourceError) Error() string {
	return fmt.Sprintf("asked at %s, the relay answers from %s", e.Asked, e.Source)
}

// ProbeUDP returns nil if a relay of this package answers from the target. It sends from a local address, or for the
// zero address from any.
func ProbeUDP(from netip.Addr, target netip.AddrPort) error {
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: from.AsSlice()})
	if err != nil {
		return err
	}
	defer socket.Close()
	conn := &unconnected{UDPConn: socket, target: target}
	if err := Probe(conn); err != nil {
		return err
	}
	if conn.source != target {
		return &SourceError{Asked: target, Source: conn.source}
	}
	return nil
}

// unconnected writes to one address, and reads from any. A connected socket would drop the answer of another.
type unconnected struct {
	*net.UDPConn
	target netip.AddrPort
	source netip.AddrPort // of the last packet
}

func (c *unconnected) Write(p []byte) (int, error) { return c.WriteToUDPAddrPort(p, c.target) }

func (c *unconnected) Read(p []byte) (int, error) {
	n, from, err := c.ReadFromUDPAddrPort(p)
	c.source = netip.AddrPortFrom(from.Addr().Unmap(), from.Port())
	return n, err
}

// Probe returns nil if a relay of this package answers on a connection.
func Probe(conn net.Conn) (err error) {
	for range probeTries {
		err = probeOnce(conn)
		if timeout, is := errors.AsType[net.Error](err); !is || !timeout.Timeout() {
			break
		}
	}
	return err
}

// probeOnce requests an allocation without credentials. The refusal names the realm.
func probeOnce(conn net.Conn) error {
	request, err := stun.Build(stun.TransactionID, stun.NewType(stun.MethodAllocate, stun.ClassRequest))
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(probeTimeout)) // the write fails too
	if _, err := conn.Write(request.Raw); err != nil {
		return err
	}
	raw := make([]byte, 1500)
	n, err := conn.Read(raw)
	if err != nil {
		return err
	}
	var response stun.Message
	var named stun.Realm
	if stun.Decode(raw[:n], &response) != nil || named.GetFrom(&response) != nil || named.String() != realm {
		return errForeign
	}
	return nil
}
