package server

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pion "github.com/pion/turn/v5"
	"golang.org/x/crypto/acme"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/server/turn"
	"github.com/demes-chat/demes/internal/wire"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// tlsServer is a server with a certificate of the fake authority.
type tlsServer struct {
	*Server
	t     *testing.T
	port  net.Listener
	roots *x509.CertPool
}

func serveTLS(t *testing.T, opts Options, port net.Listener) tlsServer {
	opts.Origin, opts.Loopback = "https://"+testName, true
	s := tlsServer{must(Open(t.TempDir(), opts, slog.New(slog.DiscardHandler))), t, port, x509.NewCertPool()}
	t.Cleanup(func() { must(0, s.Close()) })
	new(fakeAuthority).serve(s.certificates)
	must(0, s.certificates.obtain(t.Context(), challengeTLS))
	s.roots.AddCert(s.certificates.current.Load().Leaf)
	must(0, s.ListenWith(func(address string) (net.Listener, error) {
		if !strings.HasSuffix(address, ":443") {
			return nil, errors.ErrUnsupported
		}
		return port, nil
	}, http.NotFoundHandler()))
	return s
}

func loopbackPort() net.Listener { return must(net.Listen("tcp", "127.0.0.1:0")) }

func (s tlsServer) connect(protocols ...string) *tls.Conn {
	conn := must(tls.Dial("tcp", s.port.Addr().String(), &tls.Config{ServerName: testName, RootCAs: s.roots, NextProtos: protocols}))
	s.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func get(conn net.Conn) error {
	if _, err := io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err == nil && response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return err
}

func TestOnePortServesTheWebAndCalls(t *testing.T) {
	s := serveTLS(t, Options{RelaysCalls: true}, loopbackPort())
	s.connect() // a silent client delays nobody
	for _, protocols := range [][]string{nil, {"h2", "http/1.1"}} {
		if err := get(s.connect(protocols...)); err != nil {
			t.Errorf("HTTP with the protocols %q: %v", protocols, err)
		}
	}
	for _, protocols := range [][]string{nil, {turnProtocol}} {
		if err := turn.Probe(s.connect(protocols...)); err != nil {
			t.Errorf("TURN with the protocols %q: %v", protocols, err)
		}
	}
}

func TestCallsUseTLSWhenTheirPortIsTaken(t *testing.T) {
	taken := loopbackPort()
	defer taken.Close()
	s := serveTLS(t, Options{RelaysCalls: true, CallPort: taken.Addr().(*net.TCPAddr).Port}, loopbackPort())
	if offer := s.Offer().Calls; !offer.IsClosed || !offer.OverTLS {
		t.Errorf("the offer is %+v", offer)
	}
	if got := s.checkCallRelay(t.Context(), false); len(got) != 1 || !strings.Contains(got[0].Advice, "calls use port 443") {
		t.Errorf("the doctor says %+v", got)
	}
	chat, device := demes.ChatID{1}, demes.DeviceID{1}
	s.SetCallers(chat, map[demes.DeviceID]string{device: "secret"})
	allocate := func() net.PacketConn {
		client := must(pion.NewClient(&pion.ClientConfig{
			TURNServerAddr: s.port.Addr().String(), Conn: pion.NewSTUNConn(s.connect()), Username: wire.CallUser(chat, device), Password: "secret",
		}))
		t.Cleanup(client.Close)
		must(0, client.Listen())
		return must(client.Allocate())
	}
	a, b := allocate(), allocate()
	must(b.WriteTo([]byte("dropped"), a.LocalAddr())) // permits a
	must(a.WriteTo([]byte("hello"), b.LocalAddr()))
	_ = b.SetReadDeadline(time.Now().Add(10 * time.Second))
	buffer := make([]byte, 10)
	if n, _, err := b.ReadFrom(buffer); string(buffer[:n]) != "hello" {
		t.Errorf("the other side gets %q, %v", buffer[:n], err)
	}
}

func TestAServerBehindAProxyOffersNoCallsOverTLS(t *testing.T) {
	opts := Options{Origin: "https://" + testName, Listen: "127.0.0.1:0", Loopback: true, RelaysCalls: true}
	s := must(Open(t.TempDir(), opts, slog.New(slog.DiscardHandler)))
	defer s.Close()
	if offer := s.Offer().Calls; offer.OverTLS || offer.IsClosed {
		t.Errorf("the offer is %+v", offer)
	}
}

func TestCallsLeaveTheWebItsConnections(t *testing.T) {
	s := serveTLS(t, Options{RelaysCalls: true}, limitListener(loopbackPort(), 1))
	for range 3 {
		must(0, turn.Probe(s.connect()))
	}
	if err := get(s.connect()); err != nil {
		t.Error(err)
	}
}

func TestTheAuthorityValidatesAtTheSharedPort(t *testing.T) {
	s := serveTLS(t, Options{RelaysCalls: true}, loopbackPort())
	bundle := must(new(fakeAuthority).order(t.Context(), ""))
	challenge := must(tls.X509KeyPair(bundle, bundle))
	s.roots.AddCert(challenge.Leaf)
	s.certificates.authority.pending.Store(&challengeResponse{certificate: challenge})
	state := s.connect(acme.ALPNProto).ConnectionState()
	if state.NegotiatedProtocol != acme.ALPNProto || !state.PeerCertificates[0].Equal(challenge.Leaf) {
		t.Errorf("the protocol is %q, or the certificate is not the challenge's", state.NegotiatedProtocol)
	}
}

func TestASilentClientIsDisconnected(t *testing.T) {
	for _, shakesHands := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			port := newConnQueue()
			s := serveTLS(t, Options{}, port)
			client, accepted := net.Pipe()
			port.put(accepted)
			if shakesHands {
				client = tls.Client(client, &tls.Config{ServerName: testName, RootCAs: s.roots})
			}
			began := time.Now()
			_ = client.SetDeadline(began.Add(time.Hour))
			_, _ = io.Copy(io.Discard, client)
			if waited := time.Since(began); waited != requestTimeout {
				t.Errorf("with a handshake: %v; the connection lasts %v, want %v", shakesHands, waited, requestTimeout)
			}
		})
	}
}

func TestTheDoctorAsksAnOwnAddressFromTheOthers(t *testing.T) {
	parse := func(list string) (all []netip.Addr) {
		for word := range strings.FieldsSeq(list) {
			address, _ := netip.ParseAddr(word) // "any" is the zero address
			all = append(all, address)
		}
		return all
	}
	own := parse("127.0.0.1 192.0.2.1 192.0.2.77 fe80::1 2001:db8::1 2001:db8::77")
	for target, want := range map[string]string{"192.0.2.77": "any 192.0.2.1", "2001:db8::77": "any 2001:db8::1", "203.0.113.7": "any", "127.0.0.1": "127.0.0.1"} {
		if got := probeSources(netip.MustParseAddr(target), own); !slices.Equal(got, parse(want)) {
			t.Errorf("%s is asked from %v, want %s", target, got, want)
		}
	}
}
