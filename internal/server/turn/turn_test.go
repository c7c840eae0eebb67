package turn

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"

	pion "github.com/pion/turn/v5"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	family, club = demes.ChatID{1}, demes.ChatID{2}
	ann, bo, cy  = demes.DeviceID{1}, demes.DeviceID{2}, demes.DeviceID{3}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type served struct {
	*Relay
	t        *testing.T
	udp, tcp string
}

// serve starts a relay on loopback, with Ann and Bo in one chat, and Ann and Cy in another.
func serve(t *testing.T) served {
	t.Parallel()
	udp, tcp := must(net.ListenPacket("udp", "127.0.0.1:0")), must(net.Listen("tcp", "127.0.0.1:0"))
	r := must(Serve(udp.(*net.UDPConn), tcp))
	t.Cleanup(func() { _ = r.Close() })
	r.SetMembers(family, map[demes.DeviceID]string{ann: "a", bo: "b"})
	r.SetMembers(club, map[demes.DeviceID]string{ann: "A", cy: "C"})
	return served{r, t, udp.LocalAddr().String(), tcp.Addr().String()}
}

func (s served) allocate(overTCP bool, chat demes.ChatID, device demes.DeviceID, password string) (net.PacketConn, error) {
	config := &pion.ClientConfig{TURNServerAddr: s.udp, Username: wire.CallUser(chat, device), Password: password}
	if overTCP {
		config.Conn, config.TURNServerAddr = pion.NewSTUNConn(must(net.Dial("tcp", s.tcp))), s.tcp
	} else {
		config.Conn = must(net.ListenPacket("udp", "127.0.0.1:0"))
	}
	client := must(pion.NewClient(config))
	s.t.Cleanup(func() { client.Close(); _ = config.Conn.Close() })
	if err := client.Listen(); err != nil {
		return nil, err
	}
	return client.Allocate()
}

// meet has each side permit the other, as ICE does.
func meet(a, b net.PacketConn) {
	_, _ = a.WriteTo(nil, b.LocalAddr())
	_, _ = b.WriteTo(nil, a.LocalAddr())
}

func next(from net.PacketConn, timeout time.Duration) (string, error) {
	_ = from.SetReadDeadline(time.Now().Add(timeout))
	for buffer := make([]byte, 100); ; {
		if n, _, err := from.ReadFrom(buffer); n > 0 || err != nil {
			return string(buffer[:n]), err
		}
	}
}

func TestTheDevicesOfAChatReachEachOtherOverUDPAndTCP(t *testing.T) {
	s := serve(t)
	a, b := must(s.allocate(false, family, ann, "a")), must(s.allocate(true, family, bo, "b"))
	meet(a, b)
	for _, way := range [][2]net.PacketConn{{a, b}, {b, a}} {
		must(way[0].WriteTo([]byte("hello"), way[1].LocalAddr()))
		if got, err := next(way[1], 10*time.Second); got != "hello" {
			t.Errorf("%q, %v", got, err)
		}
	}
}

func TestTheRelayReachesNothingElse(t *testing.T) {
	s := serve(t)
	a, b := must(s.allocate(false, family, ann, "a")), must(s.allocate(false, family, bo, "b"))
	otherChat := must(s.allocate(false, club, cy, "C"))
	outside := must(net.ListenPacket("udp", "127.0.0.1:0"))
	defer outside.Close()
	meet(a, b)
	meet(a, otherChat)
	must(a.WriteTo([]byte("secret"), otherChat.LocalAddr()))
	if _, err := a.WriteTo([]byte("secret"), outside.LocalAddr()); err == nil {
		t.Error("a real address is permitted")
	}
	must(a.WriteTo([]byte("last"), b.LocalAddr())) // the relay handles a client's packets in order
	must(next(b, 10*time.Second))
	for _, target := range []net.PacketConn{otherChat, outside} {
		if got, _ := next(target, 50*time.Millisecond); got != "" {
			t.Errorf("%s gets %q", target.LocalAddr(), got)
		}
	}
}

func TestCredentialsHoldForOneDeviceInOneChatUntilItsRemoval(t *testing.T) {
	s := serve(t)
	b := must(s.allocate(false, family, bo, "b"))
	s.SetMembers(family, map[demes.DeviceID]string{ann: "a"})
	if n, _ := s.find(wire.CallUser(family, bo)); len(n.ports) != 0 {
		t.Errorf("the removed device keeps %s", b.LocalAddr())
	}
	for name, try := range map[string]func() (net.PacketConn, error){
		"a removed device":        func() (net.PacketConn, error) { return s.allocate(false, family, bo, "b") },
		"one without a password":  func() (net.PacketConn, error) { return s.allocate(false, family, bo, "") },
		"another chat's password": func() (net.PacketConn, error) { return s.allocate(true, family, ann, "A") },
		"an unknown chat":         func() (net.PacketConn, error) { return s.allocate(false, demes.ChatID{3}, ann, "a") },
	} {
		if _, err := try(); err == nil {
			t.Errorf("%s gets an address", name)
		}
	}
}

func TestAChatKeepsToItsQuota(t *testing.T) {
	n, passwords := newNetwork(), map[demes.DeviceID]string{}
	for i := range maxPerChat/maxPerDevice + 1 {
		passwords[demes.DeviceID{byte(i)}] = "p"
	}
	n.setMembers(passwords)
	from, to := must(n.allocate(ann)), must(n.allocate(bo))
	began, passed := time.Now(), 0
	for range 5000 {
		n.send(from, make([]byte, 1000), to.address)
		for len(to.queue) > 0 {
			passed += len((<-to.queue).data)
		}
	}
	if allowed := maxBurst + int(time.Since(began).Seconds()*MaxRate/8); passed > allowed || passed < maxBurst/2 {
		t.Errorf("%d bytes have passed, and %d may", passed, allowed)
	}

	for range 2 * maxPerDevice {
		must(n.allocate(ann))
	}
	if len(n.ports) != maxPerDevice+1 || n.ports[to.address.Port] != to {
		t.Errorf("one device has taken %d addresses, or that of another", len(n.ports)-1)
	}
	var err error
	for device := range passwords {
		for range maxPerDevice {
			_, refusal := n.allocate(device)
			err = errors.Join(err, refusal)
		}
	}
	if len(n.ports) != maxPerChat || !errors.Is(err, errQuota) {
		t.Errorf("the chat has %d addresses", len(n.ports))
	}
}

func TestAProbeTellsTheRelayFromOtherPrograms(t *testing.T) {
	s := serve(t)
	if err := errors.Join(Probe(must(net.Dial("udp", s.udp))), Probe(must(net.Dial("tcp", s.tcp)))); err != nil {
		t.Error(err)
	}
	echo := must(net.ListenPacket("udp", "127.0.0.1:0"))
	defer echo.Close()
	go func() {
		buffer := make([]byte, 100)
		n, from, _ := echo.ReadFrom(buffer)
		_, _ = echo.WriteTo(buffer[:n], from)
	}()
	if err := Probe(must(net.Dial("udp", echo.LocalAddr().String()))); !errors.Is(err, errForeign) && !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("an echo gives %v", err)
	}
}
