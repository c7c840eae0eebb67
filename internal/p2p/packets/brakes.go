package packets

import (
	"encoding/binary"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// packetFileRate begins the one packet that is the transport's own: how fast its sender wants files, in bits per second.
	packetFileRate = 0
	// brakeFor is how long a limit holds unless it is repeated, and tellRateEvery how often a sender is told its share.
	brakeFor      = 3 * time.Second
	tellRateEvery = 200 * time.Millisecond
	// Under a limit, files move in slices of sliceFor, and of leastSlice bytes at least.
	sliceFor   = 5 * time.Millisecond
	leastSlice = 1_100
	// leastTold keeps a peer from holding a stream open for hours.
	leastTold = 20_000
)

// brakes slow files down while a call needs the bandwidth. Reading slowly is not enough: the sender would still fill
// the link with each chunk. So it is told the rate, whichever chat it is in.
type brakes struct {
	until     atomic.Int64 // Unix ns until which any limit holds
	sent, got atomic.Int64 // bytes under a limit

	mu       sync.Mutex
	up, down brake
	asked    map[demes.DeviceID]*brake    // by those who get files
	senders  map[demes.DeviceID]time.Time // when each was last told
}

// brake spreads bytes over time.
type brake struct {
	rate  int
	until time.Time
	free  time.Time // when what was taken has had its time
}

func (b *brake) holds(now time.Time) bool { return b != nil && now.Before(b.until) }

func (b *brake) slice(now time.Time, size int) int {
	if !b.holds(now) {
		return size
	}
	return min(size, max(leastSlice, b.rate/8/int(time.Second/sliceFor)))
}

// take returns how long some bytes have to wait. A late waker may catch up by one slice.
func (b *brake) take(now time.Time, size int) time.Duration {
	if !b.holds(now) {
		return 0
	}
	if earliest := now.Add(-sliceFor); b.free.Before(earliest) {
		b.free = earliest
	}
	wait := b.free.Sub(now)
	b.free = b.free.Add(time.Duration(size) * 8 * time.Second / time.Duration(b.rate))
	return wait
}

// set needs the mutex of all brakes.
func (all *brakes) set(b *brake, rate int) {
	b.rate, b.until = max(rate, leastTold), time.Now().Add(brakeFor)
	all.until.Store(b.until.UnixNano())
}

// LimitFiles slows all files to so many bits per second in each direction, for some seconds. It returns
// how many bytes of files were ever sent and got under a limit.
func (c *Carrier) LimitFiles(up, down int) (sent, got int64) {
	all := &c.brakes
	all.mu.Lock()
	defer all.mu.Unlock()
	all.set(&all.up, up)
	all.set(&all.down, down+down/2) // only for senders that do not listen
	return all.sent.Load(), all.got.Load()
}

func (all *brakes) hear(from demes.DeviceID, rate []byte) {
	if len(rate) < 4 {
		return
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.asked[from] == nil {
		now := time.Now()
		maps.DeleteFunc(all.asked, func(_ demes.DeviceID, b *brake) bool { return !b.holds(now) })
		all.asked[from] = &brake{}
	}
	all.set(all.asked[from], int(binary.BigEndian.Uint32(rate)&(1<<31-1)))
}

func (all *brakes) areOff() bool { return time.Now().UnixNano() >= all.until.Load() }

// AwaitSending waits until bytes of a file may go to a device, and returns how many.
func (c *Carrier) AwaitSending(to demes.DeviceID, size int) int {
	all, now := &c.brakes, time.Now()
	if all.areOff() {
		return size
	}
	all.mu.Lock()
	size = all.asked[to].slice(now, all.up.slice(now, size))
	wait := max(all.asked[to].take(now, size), all.up.take(now, size))
	all.mu.Unlock()
	all.sent.Add(int64(size))
	c.pause(wait)
	return size
}

// TellFileRate tells a device that is about to send a file its share, and returns how many bytes to read at once.
func (c *Carrier) TellFileRate(sender demes.DeviceID, size int) int {
	all, now := &c.brakes, time.Now()
	if all.areOff() {
		return size
	}
	all.mu.Lock()
	due := all.down.holds(now) && now.Sub(all.senders[sender]) >= tellRateEvery
	if due {
		maps.DeleteFunc(all.senders, func(_ demes.DeviceID, at time.Time) bool { return now.Sub(at) > time.Second })
		all.senders[sender] = now
	}
	share := all.down.rate / 3 * 2 / max(len(all.senders), 1)
	size = all.down.slice(now, size)
	all.mu.Unlock()
	if due {
		c.Send(sender, binary.BigEndian.AppendUint32([]byte{packetFileRate}, uint32(share)), true)
	}
	return size
}

// AwaitReading waits for the time of bytes that were read.
func (c *Carrier) AwaitReading(size int) {
	all := &c.brakes
	if all.areOff() {
		return
	}
	all.mu.Lock()
	wait := all.down.take(time.Now(), size)
	all.mu.Unlock()
	all.got.Add(int64(size))
	c.pause(wait)
}

func (c *Carrier) pause(wait time.Duration) {
	if wait > 0 {
		select {
		case <-c.ctx.Done():
		case <-time.After(wait):
		}
	}
}
