package mailbox

import (
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// signals holds what any part may ask of the end of the turn: to store the state, to write a letter, or to look for
// one that is needed. Times are Mono ms; 0 means never.
//
// Invariants:
//   - Raising a signal twice is the same as raising it once.
//   - OwesLetter ends only with a posted letter, and changed only with Save.
//   - scheduleScan and scheduleGapCheck only move their timers earlier.
//   - scheduleScan never undercuts the backoff since postedAt.
type signals struct {
	localLog

	stored storedSignals

	changed bool // the stored state has changed since the last Save

	due      bool // a letter waits for the caller
	urgent   bool // it is due because somebody lacks something
	postedAt int64
	failures int // in a row

	scanAt     int64  // when to scan for events that a member lacks
	upTo       uint64 // the Lamport clock of the newest event whose delay has passed by then
	gapCheckAt int64  // when to check for data that this device lacks
}

// storedSignals is the part of signals that survives a restart.
type storedSignals struct {
	OwesLetter bool `json:",omitempty"` // the others lack this device's word on its box, revocations or consent
}

// announce makes a letter due at once.
func (sg *signals) announce() {
	sg.stored.OwesLetter = true
	sg.markChanged()
	sg.scheduleScan(batchDelay, allEvents)
}

// scheduleScan schedules a scan for events to post to the relays in waitMs milliseconds, unless a scan is due
// sooner. Only events with a Lamport time of at most upTo will trigger a post.
func (sg *signals) scheduleScan(waitMs int64, upTo uint64) {
	at := sg.afterBackoff(sg.now() + waitMs)
	if sg.scanAt == 0 || at < sg.scanAt {
		sg.scanAt, sg.upTo = at, upTo
	}
}

// scheduleGapCheck schedules a check for data that this device lacks, gapDelay from now, unless one is scheduled
// sooner.
func (sg *signals) scheduleGapCheck() { sg.scheduleGapCheckAt(sg.now() + gapDelay) }

// postBackoff spaces letters while posting fails.
var postBackoff = timing.Backoff[int64]{Min: minLetterInterval, Max: 32 * minLetterInterval}

// markChanged makes the next Save store the state.
func (sg *signals) markChanged() { sg.changed = true }

// takeChanged reports whether the state has changed since the last call.
func (sg *signals) takeChanged() bool {
	changed := sg.changed
	sg.changed = false
	return changed
}

// oweLetter records that the others need a letter of this device, even if they lack no event.
func (sg *signals) oweLetter() { sg.stored.OwesLetter = true }

// clearOwedLetter records that a posted letter has said all that was owed.
func (sg *signals) clearOwedLetter() { sg.stored.OwesLetter = false }

// markDue lets the caller compose a letter.
func (sg *signals) markDue() { sg.due = true }

// markUrgent is markDue for a letter that somebody waits for.
func (sg *signals) markUrgent() { sg.due, sg.urgent = true, true }

func (sg *signals) clearDue() { sg.due = false }

func (sg *signals) clearUrgent() { sg.urgent = false }

// scanAtOnce schedules a scan for all events now, despite the backoff.
func (sg *signals) scanAtOnce() { sg.scanAt, sg.upTo = sg.now(), allEvents }

func (sg *signals) cancelScan() { sg.scanAt = 0 }

// scheduleGapCheckAt schedules a check for data that this device lacks, unless one is scheduled sooner.
func (sg *signals) scheduleGapCheckAt(at int64) { sg.gapCheckAt = session.Earlier(sg.gapCheckAt, at) }

// setGapCheck replaces the time of that check. 0 cancels it.
func (sg *signals) setGapCheck(at int64) { sg.gapCheckAt = at }

// afterBackoff returns the first time from at on at which the backoff since the last post allows another.
func (sg *signals) afterBackoff(at int64) int64 {
	if sg.postedAt == 0 {
		return at
	}
	return max(at, sg.postedAt+postBackoff.Delay(sg.failures))
}

// recordPost records that a relay has accepted the letter that was due.
func (sg *signals) recordPost() { sg.due, sg.postedAt, sg.failures = false, sg.now(), 0 }

// recordFailure records that none has, and lengthens the backoff.
func (sg *signals) recordFailure() {
	sg.due, sg.urgent = false, false
	sg.postedAt, sg.scanAt = sg.now(), 0
	sg.failures++
}

func (sg *signals) resetBackoff() { sg.failures = 0 }

func (sg *signals) reset() { sg.stored, sg.changed = storedSignals{}, true }
