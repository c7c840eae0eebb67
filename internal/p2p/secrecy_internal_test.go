package p2p

import (
	"bytes"
	"crypto/ed25519"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"testing"

	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/quic-go/quic-go"

	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/wire"
)

// openEchoing opens a transport on this machine that answers each question with itself.
func openEchoing(t *testing.T) *Transport {
	t.Helper()
	_, key := newKey(t)
	transport, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = transport.Close() })
	return transport
}

// TestQUICIsPostQuantumAndTCPIsNot holds docs/security.md to the key exchanges that are used.
func TestQUICIsPostQuantumAndTCPIsNot(t *testing.T) {
	ann := openEchoing(t)
	for _, address := range []string{"/ip4/127.0.0.1/udp/%d/quic-v1", "/ip4/127.0.0.1/tcp/%d"} {
		bo := openEchoing(t)
		if _, _, err := bo.Join(t.Context(), wire.Target{Device: ann.self[:], Address: fmt.Sprintf(address, ann.Port())}, []byte("ask")); err != nil {
			t.Fatal(err)
		}
		conn := bo.swarm.ConnsToPeer(ann.host.ID())[0]
		var overQUIC *quic.Conn
		if conn.As(&overQUIC) {
			if got := overQUIC.ConnectionState().TLS.CurveID; got != tls.X25519MLKEM768 {
				t.Errorf("%s exchanges keys with %v", conn.RemoteMultiaddr(), got)
			}
		} else if state := conn.ConnState(); state.Transport != "tcp" || state.Security != noise.ID {
			t.Errorf("%s is %+v, want Noise over TCP", conn.RemoteMultiaddr(), state)
		}
	}
}

func TestTheWireShowsNeitherContentsNorDevices(t *testing.T) {
	ann, bo := openEchoing(t), openEchoing(t)
	between, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var up, down bytes.Buffer
	var copying sync.WaitGroup
	port := ann.Port()
	copying.Go(func() {
		near, err := between.Accept()
		if err != nil {
			return
		}
		defer func() { _ = near.Close() }()
		far, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			return
		}
		defer func() { _ = far.Close() }()
		copying.Go(func() { _, _ = io.Copy(near, io.TeeReader(far, &down)) })
		_, _ = io.Copy(far, io.TeeReader(near, &up))
	})
	text := []byte("the canary sings")
	address := fmt.Sprint("/ip4/127.0.0.1/tcp/", between.Addr().(*net.TCPAddr).Port)
	answer, _, err := bo.Join(t.Context(), wire.Target{Device: ann.self[:], Address: address}, text)
	_, _ = bo.Close(), between.Close()
	copying.Wait()
	if err != nil || !bytes.Equal(answer, text) || up.Len() == 0 || down.Len() == 0 {
		t.Fatalf("the answer is %q after %d and %d bytes: %v", answer, up.Len(), down.Len(), err)
	}
	for what, secret := range map[string][]byte{"the text": text, "Ann's device": ann.self[:], "Bo's device": bo.self[:]} {
		if bytes.Contains(up.Bytes(), secret) || bytes.Contains(down.Bytes(), secret) {
			t.Errorf("the wire shows %s", what)
		}
	}
}

func newKey(t *testing.T) (ed25519.PublicKey, ed25519.PrivateKey) {
	t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return public, key
}
