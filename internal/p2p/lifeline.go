//go:build !js

package p2p

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"net"

	"github.com/quic-go/quic-go"

	"github.com/demes-chat/demes/internal/p2p/lifeline"
)

// lifelineLabel derives a lifeline's secret from the TLS session of its link.
const lifelineLabel = "EXPORTER-demes-lifeline"

// prepareLifeline lets a direct QUIC link have a lifeline until ctx ends. If this side has dialled the link, the
// returned function replaces a broken lifeline, and dials the first one if isWanted.
func (l *link) prepareLifeline(ctx context.Context) (dial func(isWanted bool)) {
	var conn *quic.Conn
	if l.relayed || !l.conn.As(&conn) {
		return func(bool) {}
	}
	t, secrets := l.pair.t, lifelineSecrets(conn.ConnectionState().TLS)
	if !l.dialled {
		t.lifelines.Serve(ctx, secrets, func(ctx context.Context, line net.Conn) { l.monitorLifeline(ctx, line, conn) })
		return func(bool) {}
	}
	// Behind a firewall, this fails, and heartbeats alone monitor the link.
	connect := func(attempt uint32) (net.Conn, error) {
		return lifeline.Dial(ctx, conn.RemoteAddr().String(), secrets(attempt))
	}
	monitor := func(line net.Conn) { l.monitorLifeline(ctx, line, conn) }
	return func(isWanted bool) {
		if l.lifeline.Claim(isWanted) {
			t.spawn(func() { l.lifeline.Run(connect, monitor) })
		}
	}
}

// lifelineSecrets derives the secrets of a link's lifelines. If the session exports none, they match no peer's.
func lifelineSecrets(session tls.ConnectionState) lifeline.Secrets {
	return func(attempt uint32) (secret lifeline.Secret) {
		var number []byte
		if attempt > 0 {
			number = binary.BigEndian.AppendUint32(nil, attempt)
		}
		exported, err := session.ExportKeyingMaterial(lifelineLabel, number, lifeline.SecretSize)
		if err != nil {
			_, _ = rand.Read(secret[:]) // never fails
			return secret
		}
		return lifeline.Secret(exported)
	}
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
