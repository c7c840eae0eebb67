package council

import "github.com/demes-chat/demes"

// stallGrace is how long, in ms, a device distrusts its failure detector after its process was stalled. By then it
// has read the messages that arrived during the stall.
const stallGrace = 2500

// never is a timestamp earlier than all others.
const never = int64(-1) << 40

// clock is the group's time, in monotonic ms unless noted. It advances only with the inputs.
type clock struct {
	now          int64 // of the newest input
	wall         int64 // Unix ms of the last input
	beat         int64 // Config.Beat
	due          int64 // when the next input is expected at the latest; 0: any time
	stalledUntil int64 // end of the grace period after a stall of this process
}

// set advances the clock to now, never backwards. If the call is more than one heartbeat interval later than
// expected, set records that this process was stalled, so that peers are not blamed for the silence.
func (c *clock) set(now demes.Now) {
	if c.due > 0 && now.Mono > c.due+c.beat {
		c.stalledUntil = now.Mono + stallGrace
		c.due = 0
	}
	c.now, c.wall = max(c.now, now.Mono), now.Wall
}

// mailTerm returns the highest term that letters can have brought a voter to by now.
func (c *clock) mailTerm() uint64 { return termAt(c.wall) }

// termAt returns the highest term that a letter can name at a time in Unix ms.
func termAt(wall int64) uint64 { return uint64(max(wall, 0)) / 1000 }

// setNextDue records the time by which the clock should next be advanced, in monotonic ms. A much later advance
// shows that this process was stalled.
func (c *clock) setNextDue(due int64) { c.due = due }

// stalled reports whether this process was recently paused, for example by system sleep or a lack of CPU time. The
// result stays true for stallGrace ms after the pause.
func (c *clock) stalled() bool { return c.now < c.stalledUntil }
