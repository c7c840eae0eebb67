package session

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/attendance"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueAttendance is the key of the attendance.Record.
var valueAttendance = storekey.NewChat("attendance", storekey.OfDevice, storekey.DeletedOnRejoin)

const (
	// newcomerPeriod is how long a chat is new, and how long a device that joins it later is, in ms.
	newcomerPeriod = 7 * dayMs
	// A record of more than maxEagerDevices is written at most once in attendanceSaveInterval ms.
	maxEagerDevices        = 16
	attendanceSaveInterval = 60_000
)

// Attendance tells the members who come regularly from visitors (spec/log.md#attendance). It is never sent or shown.
type Attendance struct {
	facts *Facts
	out   *Turn

	record  attendance.Record
	changed bool  // since the record was last persisted
	saveAt  int64 // Mono ms before which it is not persisted again
}

// Attendance returns the members' attendance.
func (ps *Peers) Attendance() *Attendance { return &ps.attendance }

// TrackAttendance counts this device and the members that are online, once on each day. Call it in each turn.
func (hs *Hosts) TrackAttendance() {
	a, now := hs.peers.Attendance(), hs.facts.now.Wall
	if !a.record.Begin(hs.facts.self, attendance.DayOf(now)) {
		return
	}
	a.changed = true
	for d := range hs.facts.state.Members {
		if d != hs.facts.self && hs.Online(d) {
			a.RecordSeen(d, now)
		}
	}
	if a.record.IsEstablished() && hs.Raft().IsHost() {
		hs.ScheduleDuties(0)
	}
}

// RecordSeen records that a member was online at a time in Unix ms, which must not be in the future.
func (a *Attendance) RecordSeen(d demes.DeviceID, at int64) {
	state := a.facts.state
	isRecent := a.facts.now.Wall-at < attendance.Window*dayMs
	hasCompany := len(state.Members) > 1 && state.IsMember(a.facts.self)
	if isRecent && hasCompany && state.IsMember(d) {
		a.changed = a.record.Add(a.facts.self, d, attendance.DayOf(at)) || a.changed
	}
}

// Days returns on how many of the chat's last active days d was seen.
func (a *Attendance) Days(d demes.DeviceID) int { return a.record.Count(d) }

// SeenSince reports whether d is this device, or was seen on the day of a time in Unix ms or later.
func (a *Attendance) SeenSince(d demes.DeviceID, at int64) bool {
	return d == a.facts.self || a.record.SeenSince(d, attendance.DayOf(at))
}

// RanBetween reports whether this device ran on a day from that of one time in Unix ms to that of another.
func (a *Attendance) RanBetween(from, to int64) bool {
	return slices.ContainsFunc(a.record.Own, func(day attendance.Day) bool { return attendance.DayOf(from) <= day && day <= attendance.DayOf(to) })
}

// IsRegular reports whether d comes regularly.
func (a *Attendance) IsRegular(d demes.DeviceID) bool {
	if a.record.IsEstablished() {
		return a.record.IsRegular(d)
	}
	return !a.isNewcomer(d)
}

// isNewcomer reports whether d has just joined a chat that two other people have shared for long. The log tells that
// also to a device without a record, such as the newcomer itself.
func (a *Attendance) isNewcomer(d demes.DeviceID) bool {
	m := a.facts.state.Members[d]
	if m == nil || a.facts.now.Wall-m.SinceMs >= newcomerPeriod {
		return false
	}
	seniors := map[demes.AccountID]bool{}
	for _, other := range a.facts.state.Members {
		if m.SinceMs-other.SinceMs >= newcomerPeriod {
			seniors[other.Account] = true
		}
	}
	return len(seniors) >= 2 && !seniors[m.Account]
}

// RegularsFirst returns the regulars among devices, and then the visitors, each in their order.
func (a *Attendance) RegularsFirst(devices []demes.DeviceID) []demes.DeviceID {
	var regulars, visitors []demes.DeviceID
	for _, d := range devices {
		if a.IsRegular(d) {
			regulars = append(regulars, d)
		} else {
			visitors = append(visitors, d)
		}
	}
	return append(regulars, visitors...)
}

// Candidate describes a member for a choice of voters that this device leads.
func (a *Attendance) Candidate(d demes.DeviceID, isPresent bool) council.Candidate {
	state, isSelf := a.facts.state, d == a.facts.self
	isServedBrowser := state.Members[a.facts.self].IsBrowser() && state.LinksBrowsers()
	return council.Candidate{
		Account: state.AccountOf(d), IsRegular: a.IsRegular(d), IsBrowser: state.Members[d].IsBrowser(),
		IsSeldom:  isServedBrowser && a.Days(d) < max(a.Days(a.facts.self), attendance.MinProvenDays),
		IsPresent: isPresent || isSelf, IsPinned: isSelf,
	}
}

// Restore loads the record after a restart.
func (a *Attendance) Restore(values journal.Values) error {
	if len(values[valueAttendance]) == 0 {
		return nil
	}
	if err := json.Unmarshal(values[valueAttendance], &a.record); err != nil {
		return fmt.Errorf("read the attendance: %w", err)
	}
	return nil
}

// Save adds a changed record to this turn's write, if there is one. An idle chat so never wakes the disk.
func (a *Attendance) Save() {
	isDue := a.changed && a.facts.now.Mono >= a.saveAt
	if !isDue || a.out.BatchSoFar() == nil || a.facts.Gone() {
		return
	}
	value, _ := json.Marshal(a.record) // never fails
	a.out.Put(valueAttendance, value)
	a.changed = false
	if len(a.record.Seen) > maxEagerDevices {
		a.saveAt = a.facts.now.Mono + attendanceSaveInterval
	}
}
