package p2p_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/p2p/lifeline"
	"github.com/demes-chat/demes/internal/wire"
)

// openBoth returns the QUIC address of a device behind the router, and a TCP listener with the same port number.
func (r *router) openBoth(t *testing.T, to *device) (string, *net.TCPListener) {
	for range 16 {
		address := r.openUDP(t, to)
		if listener, err := net.Listen("tcp4", "127.0.0.1:"+strings.Split(address, "/")[4]); err == nil {
			t.Cleanup(func() { _ = listener.Close() })
			return address, listener.(*net.TCPListener)
		}
	}
	t.Fatal("no port is free for both UDP and TCP")
	return "", nil
}

// forwardLifeline passes on the handshake of one lifeline, and returns a function that breaks it.
func forwardLifeline(t *testing.T, listener *net.TCPListener, to *device) (cut func()) {
	const token, greeting = 17, 20 // bytes
	_ = listener.SetDeadline(time.Now().Add(time.Minute))
	inside, err := listener.Accept()
	if err != nil {
		t.Fatal("no lifeline was dialled:", err)
	}
	outside, err := net.Dial("tcp4", fmt.Sprint("127.0.0.1:", to.Port()))
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.CopyN(outside, inside, token)
	if _, err := io.CopyN(inside, outside, greeting+token); err != nil {
		t.Fatal("the lifeline was refused:", err)
	}
	return func() { _, _ = inside.Close(), outside.Close() }
}

// The link has no heartbeats in the end, so nothing but its lifeline can close it.
func TestADeadProcessIsNoticedWithoutHeartbeats(t *testing.T) {
	a, b, r := newDevice(t, false), newDevice(t, false), &router{}
	if a.id.Compare(b.id) > 0 {
		a, b = b, a // the smaller id dials at once
	}
	address, listener := r.openBoth(t, b)
	a.SetBeatInterval(b.id, wire.ActiveBeat)
	b.SetBeatInterval(a.id, wire.NoBeat)
	b.SetPeers(map[demes.DeviceID][]string{a.id: nil})
	a.SetPeers(map[demes.DeviceID][]string{b.id: {address}})
	cut := forwardLifeline(t, listener, b)
	a.SetBeatInterval(b.id, wire.NoBeat)
	hasNoBeats := func(h transporttest.Observed) bool { return h.IntervalMs == wire.NoBeat }
	a.Await(t, b.id, "no heartbeats", hasNoBeats)
	b.Await(t, a.id, "no heartbeats", hasNoBeats)
	r.set(func() { r.dead = true })
	cut()
	ended := func(h transporttest.Observed) bool { return !h.Connected || h.Connects > 1 }
	a.Await(t, b.id, "the end of the dialler's link", ended)
	b.Await(t, a.id, "the end of the listener's link", ended)
}

func TestALifelineNeedsTheSecretOfALink(t *testing.T) {
	d := newDevice(t, false)
	if line, err := lifeline.Dial(t.Context(), fmt.Sprint("127.0.0.1:", d.Port()), lifeline.Secret{1}); err == nil {
		_ = line.Close()
		t.Error("a lifeline without a link was accepted")
	}
}

func TestABrokenLifelineAloneEndsNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for lost, wantDead := range []bool{false, false, false, true} {
			sent := 0
			probe := lifeline.Probe{RTT: time.Second, Send: func() { sent++ }, Received: func() uint64 { return uint64(max(0, sent-lost)) }}
			if dead := probe.ConfirmsDeath(context.Background()); dead != wantDead {
				t.Errorf("after %d lost packets, dead is %v", lost, dead)
			}
		}
	})
}

func TestALifelineIsRenewedAfterAReset(t *testing.T) {
	longtest.OrRace(t)
	a, b, r := newDevice(t, false), newDevice(t, false), &router{}
	if a.id.Compare(b.id) > 0 {
		a, b = b, a
	}
	address, listener := r.openBoth(t, b)
	a.SetBeatInterval(b.id, wire.ActiveBeat)
	b.SetPeers(map[demes.DeviceID][]string{a.id: nil})
	a.SetPeers(map[demes.DeviceID][]string{b.id: {address}})
	for range 2 {
		cut := forwardLifeline(t, listener, b)
		cut()
	}
}
