//go:build !js

package p2p

import (
	"context"
	"net"
	"sync"

	"github.com/quic-go/quic-go"

	"github.com/demes-chat/demes/internal/p2p/lifeline"
)

// lifelineLabel derives a lifeline's secret from the TLS session of its link.
const lifelineLabel = "EXPORTER-demes-lifeline"

// prepareLifeline lets a direct QUIC link have a lifeline until ctx ends. The returned function dials it, once, if
// this side has dialled the link.
func (l *link) prepareLifeline(ctx context.Context) (dial func()) {
	var conn *quic.Conn
	if l.relayed || !l.conn.As(&conn) {
		return func() {}
	}
	session := conn.ConnectionState().TLS
	secret, err := session.ExportKeyingMaterial(lifelineLabel, nil, lifeline.SecretSize)
	if err != nil {
		return func() {}
	}
	t := l.pair.t
	if !l.dialled {
		t.lifelines.Expect(ctx, lifeline.Secret(secret), func(line net.Conn) {
			go l.monitorLifeline(ctx, line, conn) // ends with ctx; a closing transport would spawn nothing to close line
		})
		return func() {}
	}
	return sync.OnceFunc(func() {
		t.spawn(func() {
			// Behind a firewall, or with an older release, heartbeats alone monitor the link.
			if line, err := lifeline.Dial(ctx, conn.RemoteAddr().String(), lifeline.Secret(secret)); err == nil {
				l.monitorLifeline(ctx, line, conn)
			}
		})
	})
}

// monitorLifeline closes the link if its lifeline breaks and the peer then fails a probe.
func (l *link) monitorLifeline(ctx context.Context, line net.Conn, conn *quic.Conn) {
	if !lifeline.Await(ctx, line) {
		return
	}
	if l.inSleepMode() { // a sleeper needs seconds to respond
		l.sleepStream.requestLivenessCheck()
		return
	}
	stats := conn.ConnectionStats()
	probe := lifeline.Probe{
		RTT: stats.SmoothedRTT + stats.MeanDeviation, Send: l.beats.trigger,
		Received: func() uint64 { return conn.ConnectionStats().PacketsReceived },
	}
	if probe.ConfirmsDeath(ctx) {
		l.close("its process has ended")
	}
}
