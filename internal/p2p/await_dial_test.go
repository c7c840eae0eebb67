package p2p_test

import (
	"context"
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// dialGate is a handler that blocks all dials until open is closed.
type dialGate struct {
	*transporttest.Recorder
	waiting, open chan struct{}
}

func (g dialGate) AwaitDial(ctx context.Context, _ demes.DeviceID) error {
	timing.Wake(g.waiting)
	select {
	case <-g.open:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestADialWaitsForTheHandler(t *testing.T) {
	t.Parallel()
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	gate := dialGate{transporttest.NewRecorder(), make(chan struct{}, 1), make(chan struct{})}
	dialling, other := openLoopback(t, key, gate), newDevice(t, false)
	defer dialling.Close()
	other.SetPeers(map[demes.DeviceID][]string{demes.DeviceID(public): nil})
	dialling.SetPeers(map[demes.DeviceID][]string{other.id: other.Addresses()})

	await(t, "a dial waits", func() bool { return len(gate.waiting) > 0 })
	if gate.Of(other.id).Reached {
		t.Error("the device was dialled before the handler allowed it")
	}
	close(gate.open)
	gate.Await(t, other.id, "connected", connected)
}
