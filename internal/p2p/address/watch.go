package address

import (
	"context"
	"time"

	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// WatchInterval is how often this machine's addresses are polled for changes.
	WatchInterval = 2 * time.Second
	// suspendThreshold is the gap between two polls that indicates a system suspend. Routers expire a UDP mapping
	// after half a minute.
	suspendThreshold = 30 * time.Second
)

// Watch calls onChange whenever this machine changes networks or resumes from system sleep, until ctx ends. Sleep
// counts because port mappings and DHT records expire during it. Watch detects a change by polling the fingerprint
// function, which summarizes the machine's addresses.
//
// The caller may also signal network changes on the given channel. Each signal calls onChange, and the first one
// ends the polling.
func Watch(ctx context.Context, now func() time.Time, fingerprint func() string, changed <-chan struct{}, onChange func()) {
	wall := func() time.Time { return now().Round(0) } // without the monotonic clock
	lastNetwork, lastLook := fingerprint(), wall()
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			followNotifications(ctx, changed, onChange)
			return
		case <-time.After(timing.Until(WatchInterval)):
		}
		if here := fingerprint(); here != lastNetwork || wall().Sub(lastLook) > suspendThreshold {
			lastNetwork = here
			onChange()
		}
		lastLook = wall()
	}
}

// followNotifications reports network changes by calling onChange: once immediately, and again for each signal on
// the channel, until ctx ends.
func followNotifications(ctx context.Context, changed <-chan struct{}, onChange func()) {
	for {
		onChange()
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
