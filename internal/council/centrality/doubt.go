package centrality

// Where probes are rare, it would take most of a minute to see a marked change in their median. So one
// probe that is markedly off asks for quick ones.
const (
	// rareMs is the time between two probes from which on they are rare.
	rareMs = 5_000
	// unseenMs is how long a change is taken to have lasted when a rare probe first shows it. On
	// average it is half of the time between two of them.
	unseenMs = 2_000
	// doubtMs bounds how long the quick probes last.
	doubtMs = 2 * MarkedAfterMs
	// A path has falseAlarms doubts that come to nothing, and then one in alarmEveryMs. Otherwise a radio
	// that is slow after each pause would never rest.
	falseAlarms  = 3
	alarmEveryMs = 300_000
	// A probe that is off by less than hiccupMs causes a doubt only if no false alarm is remembered. A busy
	// computer has many of them.
	hiccupMs = 40.0
)

// doubt is a Meter's suspicion that a marked change has begun. The zero value is none.
type doubt struct {
	since   instant // when a rare probe was off; not set: there is no doubt
	probeAt instant // of the last probe
	rare    bool    // the last probe came after a long pause
	paidAt  int64   // when all false alarms are forgotten
}

// note takes a probe. offMs says by how much it is markedly off, and busy that the recent ones were.
func (d *doubt) note(nowMs int64, offMs float64, busy bool) {
	off, credit := offMs > 0, int64(falseAlarms-1)*alarmEveryMs
	if offMs < hiccupMs {
		credit = 0
	}
	gap, _ := d.probeAt.age(nowMs)
	d.probeAt.set(nowMs)
	d.rare = gap >= rareMs
	switch age, doubts := d.since.age(nowMs); {
	case doubts && (!off && !busy || age >= doubtMs):
		d.since, d.paidAt = instant{}, max(d.paidAt, nowMs)+alarmEveryMs
	case !doubts && off && d.rare && d.paidAt <= nowMs+credit:
		d.since.set(nowMs)
	}
}
