package nostr

import "time"

const (
	minIdleLimit  = 20 * time.Second // a connection that ends after less silence has another fault
	idleTolerance = 3 * time.Second  // between two measurements of one limit
	idleLimitTTL  = 6 * time.Hour    // the path may change, and learning it again takes only two connections
)

// An idleLimit learns after how much silence a proxy or NAT drops the connection to a relay. One loss may be chance,
// so it takes two in a row after the same silence.
type idleLimit struct {
	suspected time.Duration
	limit     time.Duration
	learnedAt time.Time
}

// shorten returns a ping interval that is at most the given one, and safely below the limit.
func (l *idleLimit) shorten(interval time.Duration) time.Duration {
	if time.Since(l.learnedAt) >= idleLimitTTL {
		return interval
	}
	return min(interval, l.limit*3/4)
}

// recordLoss records that a connection was lost after some silence.
func (l *idleLimit) recordLoss(silence time.Duration) {
	if silence < minIdleLimit {
		return
	}
	if (silence - l.suspected).Abs() <= idleTolerance {
		l.limit, l.learnedAt = silence, time.Now()
	}
	l.suspected = silence
}

// recordPong records that a connection has survived some silence.
func (l *idleLimit) recordPong(silence time.Duration) {
	if silence >= l.suspected-idleTolerance {
		l.suspected = 0
	}
}
