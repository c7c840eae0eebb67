package contents

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
)

var (
	// scheduleValue is the storage key of the timer schedule.
	scheduleValue = storekey.NewChat("timers", storekey.OfChat, storekey.KeptOnRejoin)
)

// BeginSchedule persists the disappearing-message timer that is in effect when this device joins the chat.
func (ts *Timers) BeginSchedule() { ts.saveSchedule() }

// RecordTimer records a change of the chat's disappearing-message timer at a log index. after is the new duration
// in ms. The index may be in the committed log or in the history that is being fetched.
func (ts *Timers) RecordTimer(index uint64, after int64) {
	if was, known := ts.schedule.At(index); known && was == after {
		return
	}
	ts.schedule = ts.schedule.With(session.Period{From: index, Value: after})
	ts.saveSchedule()
}

// DiscardTimersBefore forgets the changes of the disappearing-message timer that were recorded below a log index.
// Call it when a history fetch is discarded, since those changes came from the fetched entries.
func (ts *Timers) DiscardTimersBefore(index uint64) {
	ts.schedule = slices.DeleteFunc(ts.schedule, func(p session.Period) bool { return p.From < index })
	ts.saveSchedule()
}

// truncateSchedule deletes the recorded changes of the disappearing-message timer above the given index, after the log
// was rolled back to it.
func (ts *Timers) truncateSchedule(to uint64) {
	ts.schedule = slices.DeleteFunc(ts.schedule, func(p session.Period) bool { return p.From > to })
	ts.RecordTimer(to, ts.facts.State().Settings.DisappearAfter)
	ts.saveSchedule()
}

// saveSchedule persists the history of the chat's disappearing-message timer.
func (ts *Timers) saveSchedule() { ts.out.Put(scheduleValue, ts.schedule.Bytes()) }

// restoreSchedule loads the history of the chat's disappearing-message timer. If none is stored, only the current
// timer is known.
func (ts *Timers) restoreSchedule(value []byte) {
	ts.schedule = session.ReadSchedule(value)
	if len(ts.schedule) == 0 {
		ts.schedule = session.Schedule{{From: ts.facts.State().Head.Index, Value: ts.facts.State().Settings.DisappearAfter}}
	}
}
