package p2p

import (
	"time"

	"github.com/demes-chat/demes"
)

// SetTiming replaces the times of links without beats. Call it before SetPeers.
func (t *Transport) SetTiming(answer time.Duration, periods ...time.Duration) {
	t.sleep.period.mu.Lock()
	defer t.sleep.period.mu.Unlock()
	t.sleep.period.pulseTiming = pulseTiming{periods: periods, replyTimeout: answer}
}

// Period is how long this node leaves its router without a packet.
func (t *Transport) Period() time.Duration { return t.sleep.period.current() }

// IsResting reports whether this node looks for nobody.
func (t *Transport) IsResting() bool { return t.sleep.IsIdle() }

// RestsFor reports whether this node does not dial a peer.
func (t *Transport) RestsFor(d demes.DeviceID) bool { return t.pairOf(d).dialer.currentPolicy().noDial }

// ForgetSleep makes this node one of a release that knows no sleep.
func (t *Transport) ForgetSleep() { t.host.RemoveStreamHandler(sleepProtocol) }

// Naps reports whether the pause before the next dial of a device is a sleeper's longest.
func (t *Transport) Naps(device demes.DeviceID) bool {
	d := t.pairOf(device).dialer
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.backoff == maxSleepDialDelay
}

// Know gives a device's dialer addresses, and does not wake it.
func (t *Transport) Know(device demes.DeviceID, addresses []string) {
	t.pairOf(device).dialer.setKnownAddresses(addresses)
}

// CheckPipes is the check that NetworkChanged starts in a browser.
func (t *Transport) CheckPipes() { t.checkPipes() }
