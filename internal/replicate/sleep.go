package replicate

import (
	"context"

	"github.com/demes-chat/demes"
)

// SetAsleep sets whether this device sleeps (is suspended). While asleep, it cancels and starts no background
// fetch of a file above Limits.Asleep.
func (d *Drive) SetAsleep(asleep bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if asleep == d.isAsleep() {
		return
	}
	if asleep {
		d.fallAsleep()
	} else {
		d.awake, d.fallAsleep = context.WithCancel(d.ctx)
	}
	d.notifyWatchers()
}

// isAsleep reports whether this device sleeps (is suspended). d.mu must be held.
func (d *Drive) isAsleep() bool { return d.awake.Err() != nil }

// waitsForWaking reports whether this device sleeps and f is too large for a background fetch until it wakes. d.mu
// must be held.
func (d *Drive) waitsForWaking(f *file) bool { return d.isAsleep() && f.size > d.Limits.Asleep }

// prefetchContext returns the context for a background fetch of f. For a file above Limits.Asleep, it is cancelled
// when this device falls asleep.
func (d *Drive) prefetchContext(f *file) context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f.size > d.Limits.Asleep {
		return d.awake
	}
	return d.ctx
}

// sourceFilter returns a predicate for the devices of a chat from which f may be requested. If either side sleeps,
// only known holders qualify, because requests are repeated for as long as nobody has the file. d.mu must be held.
func (d *Drive) sourceFilter(chat demes.ChatID, f *file) func(demes.DeviceID) bool {
	sleepers := d.Network.Sleepers(chat)
	return func(device demes.DeviceID) bool {
		return !d.isAsleep() && !sleepers[device] || d.holds(source{device, chat}, f.id)
	}
}

// recordMissing handles a peer's response that it lacks f. If either side sleeps, f is not requested from the peer
// again until the peer announces it.
func (d *Drive) recordMissing(from source, f *file) {
	sleepers := d.Network.Sleepers(from.chat)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isAsleep() || sleepers[from.device] {
		h := d.holdingOf(from)
		h.held.set(f.id, unlisted)
		delete(h.assumed, f.id)
	}
}

// dialSleepingSenders requests a connection to the sender of a large file if it sleeps: in a large chat it has
// links to few members, who may not be next in line to copy the file.
func (d *Drive) dialSleepingSenders(f *file) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for m := range f.sent {
		sender := m.Event.Device
		holdsLargeFile := f.size > d.Limits.Small && d.holds(source{sender, m.Chat}, f.id)
		if holdsLargeFile && !d.Network.IsUp(sender) && d.Network.Sleepers(m.Chat)[sender] {
			d.Network.Want(sender)
		}
	}
}
