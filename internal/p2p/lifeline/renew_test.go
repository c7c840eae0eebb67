package lifeline

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// fakeLine is a connection that has only its keep-alive option.
type fakeLine struct {
	net.Conn
	keepAlive net.KeepAliveConfig
}

func (l *fakeLine) SetKeepAliveConfig(c net.KeepAliveConfig) error {
	l.keepAlive = c
	return nil
}

func TestRedialsEndOrBecomeRare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for successes, want := range map[uint32]int{0: 1, 1: 1 + maxRedials, 1000: 58} {
			r, dials := &Renewer{}, 0
			dial := func(attempt uint32) (net.Conn, error) {
				dials++
				if attempt >= successes {
					return nil, io.EOF
				}
				return &fakeLine{}, nil
			}
			for range 24 * 360 {
				if r.Claim(dials == 0) {
					r.Run(dial, func(net.Conn) {})
				}
				time.Sleep(10 * time.Second)
			}
			if dials != want {
				t.Errorf("if %d lifelines break at once, a day has %d dials, want %d", successes, dials, want)
			}
		}
	})
}

func TestOnlyAnAwakeLinkHasKeepAlivesAndDials(t *testing.T) {
	r, line := &Renewer{}, &fakeLine{}
	r.SetPaused(true)
	if r.Claim(true) {
		t.Error("a sleeping link dials")
	}
	r.SetPaused(false)
	r.Claim(true)
	r.Run(func(uint32) (net.Conn, error) { return line, nil }, func(net.Conn) {
		for _, isPaused := range []bool{false, true, false} {
			r.SetPaused(isPaused)
			if line.keepAlive.Enable == isPaused {
				t.Errorf("paused: %t, and the keep-alive is %+v", isPaused, line.keepAlive)
			}
		}
	})
}

func TestALaterLifelineReplacesTheEarlierOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, secrets := &Acceptor{}, func(attempt uint32) Secret { return Secret{byte(attempt)} }
		var monitors []context.Context
		a.Serve(t.Context(), secrets, func(ctx context.Context, _ net.Conn) { monitors = append(monitors, ctx) })
		for _, attempt := range []uint32{0, 0, 2, 1, 3} { // a replay, and a late one
			if found, ok := a.expected.LoadAndDelete(secrets(attempt).request()); ok {
				found.(*expectation).accept(&fakeLine{})
			}
			synctest.Wait()
		}
		if len(monitors) != 3 {
			t.Fatalf("%d lifelines were admitted, want 3", len(monitors))
		}
		for i, ctx := range monitors {
			if isOpen := ctx.Err() == nil; isOpen != (i == 2) {
				t.Errorf("lifeline %d is open: %t", i, isOpen)
			}
		}
	})
}
