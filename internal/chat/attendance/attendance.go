// Package attendance records on which days the devices of a chat were seen (spec/log.md#attendance).
//
// Only active days count: those on which this device could tell who came. So neither a silent chat nor this device's
// own absence lowers anybody's attendance.
package attendance

import (
	"maps"
	"math/bits"
	"slices"

	"github.com/demes-chat/demes"
)

// Day is a number of days since 1970, in UTC.
type Day int64

// DayMs is the length of a day.
const DayMs = 24 * 3_600_000

// DayOf returns the day of a time in Unix ms.
func DayOf(ms int64) Day { return Day(ms / DayMs) }

const (
	// Window is how many active days are retained. A daily member becomes a visitor after missing 14 of them.
	Window = 21
	// MinProvenDays is on how many days a device must have been seen before its attendance earns it a vote.
	MinProvenDays = 7
	// regularShare: a regular comes more than a third as often as the most frequent device.
	regularShare = 3
)

// Record is one device's record of a chat. It is stored as JSON under its field names. The zero value is empty.
type Record struct {
	Days []Day                     `json:",omitempty"` // the active days, newest first
	Seen map[demes.DeviceID]uint32 `json:",omitempty"` // bit i: the device was seen on Days[i]
	Own  []Day                     `json:",omitempty"` // the last days on which this device ran, newest first
}

func newestFirst(a, b Day) int { return int(b - a) }

// Begin records that this device, self, runs today, and reports whether that is new. It drops later days, which come
// from a wrong date.
func (r *Record) Begin(self demes.DeviceID, today Day) (changed bool) {
	if len(r.Own) > 0 && r.Own[0] == today {
		return false
	}
	r.Own = slices.DeleteFunc(r.Own, func(day Day) bool { return day >= today })
	r.Own = slices.Insert(r.Own[:min(len(r.Own), Window-1)], 0, today)
	future, isActive := slices.BinarySearchFunc(r.Days, today, newestFirst)
	r.Days = r.Days[future:]
	for d := range r.Seen {
		r.Seen[d] >>= future
	}
	if isActive {
		r.Add(self, self, today)
	}
	return true
}

// Add records that this device, self, has seen d on a day, which makes the day active. It reports whether that is new.
func (r *Record) Add(self, d demes.DeviceID, day Day) (changed bool) {
	at, isActive := slices.BinarySearchFunc(r.Days, day, newestFirst)
	bit := uint32(1) << at
	if at >= Window || isActive && r.Seen[d]&bit != 0 {
		return false
	}
	if r.Seen == nil {
		r.Seen = map[demes.DeviceID]uint32{}
	}
	if !isActive {
		r.insertDay(at, day)
	}
	r.Seen[d] |= bit
	if slices.Contains(r.Own, day) {
		r.Seen[self] |= bit
	}
	return true
}

// insertDay inserts an active day on which nobody was seen yet, and evicts what falls out of the window.
func (r *Record) insertDay(at int, day Day) {
	r.Days = slices.Insert(r.Days[:min(len(r.Days), Window-1)], at, day)
	for d, seen := range r.Seen {
		newer := seen & (1<<at - 1)
		r.Seen[d] = (newer | (seen-newer)<<1) & (1<<Window - 1)
	}
	maps.DeleteFunc(r.Seen, func(_ demes.DeviceID, seen uint32) bool { return seen == 0 })
}

// Count returns on how many of the active days d was seen.
func (r *Record) Count(d demes.DeviceID) int { return bits.OnesCount32(r.Seen[d]) }

// SeenSince reports whether d was seen on the given day or later.
func (r *Record) SeenSince(d demes.DeviceID, day Day) bool {
	newest := bits.TrailingZeros32(r.Seen[d])
	return newest < len(r.Days) && r.Days[newest] >= day
}

// IsEstablished reports whether the record is long enough to tell regulars from visitors.
func (r *Record) IsEstablished() bool { return r.anyReaches(regularShare) }

// IsRegular reports whether d comes regularly. Every device does until the record is established.
func (r *Record) IsRegular(d demes.DeviceID) bool {
	return !r.anyReaches(regularShare * max(r.Count(d), 1))
}

// anyReaches reports whether some device was seen on at least n days.
func (r *Record) anyReaches(n int) bool {
	if n > len(r.Days) {
		return false
	}
	for _, seen := range r.Seen {
		if bits.OnesCount32(seen) >= n {
			return true
		}
	}
	return false
}
