package turn

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	pion "github.com/pion/turn/v5"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Linux has all of 127.0.0.0/8, and prefers the first address.
var preferred, second = netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")

// listenOnAllOfLoopback returns a socket on the wildcard address that only the loopback interface reaches.
func listenOnAllOfLoopback(t *testing.T, network string) (*net.UDPConn, uint16) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		_ = raw.Control(func(fd uintptr) { err = syscall.BindToDevice(int(fd), "lo") })
		return err
	}}
	conn, err := config.ListenPacket(t.Context(), network, ":0")
	if err != nil {
		t.Skip("no socket can be bound to the loopback interface:", err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn.(*net.UDPConn), conn.LocalAddr().(*net.UDPAddr).AddrPort().Port()
}

func TestTheRelayAnswersFromTheAddressThatWasAsked(t *testing.T) {
	for _, network := range []string{"udp", "udp4"} {
		t.Run(network, func(t *testing.T) {
			udp, port := listenOnAllOfLoopback(t, network)
			r := must(Serve(udp))
			defer r.Close()
			for _, asked := range []netip.Addr{second, preferred} {
				if err := ProbeUDP(preferred, netip.AddrPortFrom(asked, port)); err != nil {
					t.Fatal(err)
				}
			}

			r.SetMembers(family, map[demes.DeviceID]string{ann: "a"})
			a, b := allocateAt(t, netip.AddrPortFrom(second, port)), allocateAt(t, netip.AddrPortFrom(preferred, port))
			meet(a, b)
			must(b.WriteTo([]byte("hello"), a.LocalAddr()))
			if got, err := next(a, 10*time.Second); got != "hello" {
				t.Errorf("the client of the second address gets %q, %v", got, err)
			}
		})
	}
}

// connected takes packets only from its peer, as a router does.
type connected struct{ *net.UDPConn }

func (c connected) WriteTo(p []byte, _ net.Addr) (int, error) { return c.Write(p) }

func allocateAt(t *testing.T, relay netip.AddrPort) net.PacketConn {
	conn := must(net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(relay)))
	client := must(pion.NewClient(&pion.ClientConfig{TURNServerAddr: relay.String(), Conn: connected{conn}, Username: wire.CallUser(family, ann), Password: "a"}))
	t.Cleanup(func() { client.Close(); _ = conn.Close() })
	must(0, client.Listen())
	return must(client.Allocate())
}

func TestAProbeNamesAWrongSource(t *testing.T) {
	udp, port := listenOnAllOfLoopback(t, "udp")
	plain := must(pion.NewServer(pion.ServerConfig{Realm: realm, PacketConnConfigs: []pion.PacketConnConfig{{PacketConn: udp, RelayAddressGenerator: allocator{}}}}))
	defer plain.Close()
	err := ProbeUDP(preferred, netip.AddrPortFrom(second, port))
	if wrong, is := errors.AsType[*SourceError](err); !is || wrong.Source.Addr() != preferred {
		t.Errorf("a relay that answers from %s gives %v", preferred, err)
	}
}

func TestAnIPv6AnswerNamesItsSource(t *testing.T) {
	udp, port := listenOnAllOfLoopback(t, "udp")
	conn := withReplySource(udp).(*replyConn)
	client, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: net.IPv6loopback, Port: int(port)})
	if err != nil {
		t.Skip("there is no IPv6:", err)
	}
	defer client.Close()
	must(client.Write([]byte("hello")))
	_, from, err := conn.ReadFrom(make([]byte, 10))
	must(0, err)
	source := conn.sources.get(from.(*net.UDPAddr).AddrPort())
	if named, _ := destinationIn(sourceMessage(source)); named != netip.IPv6Loopback() {
		t.Errorf("the answer is sent from %s", named)
	}
}

func TestForgedSendersFillNoMemoryAndEvictNoActiveClient(t *testing.T) {
	var table sourceTable
	active := netip.AddrPortFrom(preferred, 1)
	for i := range 3 * maxClients {
		if i%(maxClients/2) == 0 {
			table.set(active, second)
		}
		table.set(netip.AddrPortFrom(second, uint16(i)), preferred)
		if table.get(active) != second {
			t.Fatalf("the client is evicted after %d others", i)
		}
	}
	if size := len(table.recent) + len(table.older); size > 2*maxClients {
		t.Errorf("the table has %d entries", size)
	}
}
