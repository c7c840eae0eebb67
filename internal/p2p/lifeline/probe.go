package lifeline

import (
	"context"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// drainTime is how long the last packets of a dead process may trail the end of its lifeline.
	drainTime = 15 * time.Millisecond
	// ackDelay exceeds the 25 ms for which QUIC may hold back an acknowledgement.
	ackDelay = 30 * time.Millisecond
	// attempts is how many packets must go unacknowledged, so that two losses kill no connection.
	attempts = 3
)

// Probe checks the QUIC connection of a lifeline that has broken.
type Probe struct {
	RTT      time.Duration
	Send     func()        // sends a packet that the peer must acknowledge
	Received func() uint64 // counts the peer's packets
}

// ConfirmsDeath reports whether the peer responds to none of several packets. It returns false if ctx ends first.
func (p Probe) ConfirmsDeath(ctx context.Context) bool {
	timing.Sleep(ctx, drainTime)
	before := p.Received()
	for range attempts {
		p.Send()
		if !timing.Sleep(ctx, p.RTT+ackDelay) || p.Received() != before {
			return false
		}
	}
	return true
}
