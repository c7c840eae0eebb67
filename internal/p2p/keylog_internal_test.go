package p2p

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/wire"
)

// openLogging opens a transport with a key log, and returns what reads its lines, sorted.
func openLogging(t *testing.T) (*Transport, func() []string) {
	t.Helper()
	keyLog, err := traffic.OpenKeyLog(filepath.Join(t.TempDir(), "keys.log"), slog.Default())
	if err != nil {
		t.Fatal(err)
	}
	_, key := newKey(t)
	transport, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true, KeyLog: keyLog})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = transport.Close() })
	return transport, func() []string {
		text, _ := os.ReadFile(keyLog.Path())
		return slices.Sorted(strings.Lines(string(text)))
	}
}

func TestBothEndsLogTheSameKeysAndNothingElse(t *testing.T) {
	t.Setenv("QUIC_GO_DISABLE_GSO", "") // to have it back afterwards
	for address, want := range map[string]string{
		"/ip4/127.0.0.1/udp/%d/quic-v1": "CLIENT_HANDSHAKE_TRAFFIC_SECRET CLIENT_TRAFFIC_SECRET_0 SERVER_HANDSHAKE_TRAFFIC_SECRET SERVER_TRAFFIC_SECRET_0",
		"/ip4/127.0.0.1/tcp/%d":         "NOISE_INITIATOR_KEY NOISE_RESPONDER_KEY",
	} {
		ann, accepted := openLogging(t)
		bo, dialled := openLogging(t)
		if _, _, err := bo.Join(t.Context(), wire.Target{Device: ann.self[:], Address: fmt.Sprintf(address, ann.Port())}, []byte("ask")); err != nil {
			t.Fatal(err)
		}
		var labels []string
		for _, line := range dialled() {
			labels = append(labels, strings.Fields(line)[0])
		}
		if strings.Join(labels, " ") != want || !slices.Equal(dialled(), accepted()) {
			t.Errorf("%s: the dialler logs %q, and the other end %q", address, dialled(), accepted())
		}
	}
}
