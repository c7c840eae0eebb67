package p2p

import (
	"context"
	"log/slog"
)

// maxPeerLogRate bounds the log lines per second that peers can cause.
const maxPeerLogRate = 10

// logPeerEvent logs an event caused by a peer at debug level, rate-limited to maxPeerLogRate lines per second.
func (t *Transport) logPeerEvent(message string, attrs ...any) {
	if !t.log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	if !t.peerLog.Allow() {
		t.unlogged.Add(1)
		return
	}
	if dropped := t.unlogged.Swap(0); dropped > 0 {
		attrs = append(attrs, "left_out", dropped)
	}
	t.log.Debug(message, attrs...)
}
