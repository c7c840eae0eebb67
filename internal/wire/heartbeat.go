package wire

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
)

// Heartbeat intervals in ms (spec/log.md#beats).
const (
	FastBeat    = 100 // in the council while somebody waits for the host
	ActiveBeat  = 150 // between the host and the council of a chat that was busy a moment ago
	WatchedBeat = 600 // between the host and a device whose user looks at the chat
	SlowBeat    = 2000
	// QuietBeat is for a chat in which nobody has written for a while. Some routers forget a
	// connection after 20 s.
	QuietBeat = 12_000
	// RareBeat is for two members of a large chat that are both not on its council. They
	// are also the last to connect.
	RareBeat = 15_000
	// NoBeat is for a link of which one end sleeps. It is an interval like the others, of 49 days.
	NoBeat = math.MaxUint32
)

// BeatSchedule is the heartbeat intervals that a chat needs for its links, in ms.
type BeatSchedule struct {
	Interval uint32 // between the beats of the devices in With
	With     []demes.DeviceID
	Urgent   bool             // Interval also applies to links that sleep
	Others   uint32           // between the beats of all others
	Asleep   []demes.DeviceID // the connected devices whose link sleeps, sorted
}

// Of returns the heartbeat interval for a device, in ms. sleeps is whether its link sleeps.
func (p BeatSchedule) Of(d demes.DeviceID, sleeps bool) uint32 {
	switch {
	case (p.Urgent || !sleeps) && slices.Contains(p.With, d):
		return p.Interval
	case sleeps:
		return NoBeat
	}
	return p.Others
}

// Equal reports whether two schedules are the same.
func (p BeatSchedule) Equal(q BeatSchedule) bool {
	sameIntervals := p.Interval == q.Interval && p.Urgent == q.Urgent && p.Others == q.Others
	return sameIntervals && slices.Equal(p.With, q.With) && slices.Equal(p.Asleep, q.Asleep)
}
