package call

import "slices"

const (
	initialFileRate = 300_000
	minFileRate     = 100_000
	maxFileRate     = 200_000_000
	// maxFileQueueDelay is less than fullQueue, so that file transfers back off before video does.
	maxFileQueueDelay  = 10
	minFileCutInterval = 400
	// fileYieldPeriod is how long the file rate does not rise after a cut, which leaves the freed bandwidth to video.
	fileYieldPeriod = 4_000
)

// fileRate is the rate limit of all file transfers of the node in one direction.
type fileRate struct {
	allowed int
	moved   meter
	total   int64
	cutAt   int64 // 0: never
}

// limitFiles adapts the file rate limits to the bandwidth that the call leaves. All file transfers share the
// connection with the call, whichever peer they are with. span is the time since the last update.
func (c *Call) limitFiles(span int64) {
	if c.countIn() == 0 {
		return
	}
	var out, in int64
	for _, p := range c.peers {
		if p.alive && p.isBusy(c.now) {
			out, in = max(out, p.out.queue), max(in, p.in.queue)
		}
	}
	up, down := &c.files.up, &c.files.down
	if slices.ContainsFunc(c.peers, c.isPairedWith) {
		up.allowed, down.allowed = min(up.allowed, pairFileRate), min(down.allowed, pairFileRate)
	}
	sent, got := c.world.LimitFiles(up.get(), down.get())
	up.adapt(c.now, span, out, sent)
	down.adapt(c.now, span, in, got)
}

func (f *fileRate) get() int {
	if f.allowed == 0 {
		return initialFileRate
	}
	return f.allowed
}

func (f *fileRate) adapt(now, span, queue, total int64) {
	if f.allowed != 0 {
		f.moved.bytes = int(total - f.total)
		f.moved.sample(span)
	}
	f.allowed, f.total = f.get(), total
	switch {
	case queue > maxFileQueueDelay && now >= f.cutAt+minFileCutInterval:
		f.allowed, f.cutAt = f.allowed*7/10, now
	case queue > maxFileQueueDelay/2 || f.moved.rate < f.allowed/2:
	case f.cutAt == 0:
		f.allowed += f.allowed * 3 / 100
	case now >= f.cutAt+fileYieldPeriod:
		f.allowed += f.allowed / 100
	}
	f.allowed = min(max(f.allowed, minFileRate), maxFileRate)
}
