package council

import "github.com/demes-chat/demes"

// stallDoubt is how long a device doubts itself after it was stopped, in ms. By then it
// has read what arrived meanwhile.
const stallDoubt = 2500

// never is a time before all others.
const never = int64(-1) << 40

// clock is the group's time, in Mono ms. It moves only with the inputs.
type clock struct {
	now         int64 // of the newest input
	beat        int64 // Config.Beat
	due         int64 // when the next input is expected at the latest; 0: any time
	doubtsUntil int64 // until when this device doubts its own judgement, because it was stopped
}

// set sets the time, which never goes back. If it comes much later than expected, this
// device was stopped for a while. Then the silence of others may be its own fault.
func (c *clock) set(now demes.Now) {
	if c.due > 0 && now.Mono > c.due+c.beat {
		c.doubtsUntil = now.Mono + stallDoubt
		c.due = 0
	}
	c.now = max(c.now, now.Mono)
}

// expect notes when the next input is due.
func (c *clock) expect(due int64) { c.due = due }

// stalled reports whether this device was stopped a moment ago.
func (c *clock) stalled() bool { return c.now < c.doubtsUntil }
