package turn

import (
	"net"
	"net/netip"
	"sync"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// maxClients bounds each of the two generations of a sourceTable. Forged senders can evict a client, but only until its
// next packet.
const maxClients = 1 << 14

// replyConn sends to each client from the address to which that client last wrote. A socket on all addresses would
// otherwise use the one that the system prefers, and routers and browsers drop such an answer. It has one reader.
type replyConn struct {
	*net.UDPConn
	control []byte // the reader's buffer
	sources sourceTable
}

// withReplySource returns conn as a replyConn, or unchanged if the system does not report where a packet has arrived.
func withReplySource(conn *net.UDPConn) net.PacketConn {
	// A socket of one family refuses the option of the other.
	err4 := ipv4.NewPacketConn(conn).SetControlMessage(ipv4.FlagDst, true)
	err6 := ipv6.NewPacketConn(conn).SetControlMessage(ipv6.FlagDst, true)
	if err4 != nil && err6 != nil {
		return conn
	}
	size := len(ipv4.NewControlMessage(ipv4.FlagDst)) + len(ipv6.NewControlMessage(ipv6.FlagDst))
	return &replyConn{UDPConn: conn, control: make([]byte, size)}
}

func (c *replyConn) ReadFrom(p []byte) (int, net.Addr, error) {
	n, controlLength, _, from, err := c.ReadMsgUDP(p, c.control)
	if err != nil {
		return 0, nil, err
	}
	if local, ok := destinationIn(c.control[:controlLength]); ok {
		c.sources.set(from.AddrPort(), local)
	}
	return n, from, nil
}

func (c *replyConn) WriteTo(p []byte, to net.Addr) (int, error) {
	if client, is := to.(*net.UDPAddr); is {
		n, _, err := c.WriteMsgUDP(p, sourceMessage(c.sources.get(client.AddrPort())), client)
		if err == nil {
			return n, nil
		}
	}
	return c.UDPConn.WriteTo(p, to) // not every system takes an IPv4 source on a socket of both families
}

// destinationIn returns the local address in the control messages of a packet.
func destinationIn(control []byte) (netip.Addr, bool) {
	var v6 ipv6.ControlMessage
	if v6.Parse(control) == nil && v6.Dst != nil {
		return netip.AddrFromSlice(v6.Dst)
	}
	var v4 ipv4.ControlMessage
	_ = v4.Parse(control) // then it has no address
	return netip.AddrFromSlice(v4.Dst)
}

// sourceMessage returns the control message that sets a packet's source, or nil for the zero address.
func sourceMessage(source netip.Addr) []byte {
	if source.Unmap().Is4() {
		return (&ipv4.ControlMessage{Src: source.AsSlice()}).Marshal()
	}
	return (&ipv6.ControlMessage{Src: source.AsSlice()}).Marshal()
}

// sourceTable maps at least the latest maxClients clients to a local address. The zero value is empty.
type sourceTable struct {
	mu            sync.Mutex
	recent, older map[netip.AddrPort]netip.Addr
}

func (t *sourceTable) set(client netip.AddrPort, local netip.Addr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.recent == nil || len(t.recent) >= maxClients {
		t.recent, t.older = map[netip.AddrPort]netip.Addr{}, t.recent
	}
	t.recent[client] = local
}

// get returns the zero address for an unknown client.
func (t *sourceTable) get(client netip.AddrPort) netip.Addr {
	t.mu.Lock()
	defer t.mu.Unlock()
	if local, isRecent := t.recent[client]; isRecent {
		return local
	}
	return t.older[client]
}
