package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// clockReportTimeout is how long a host waits for a member to report its clock, in ms.
const clockReportTimeout = 2_000

// Stamp returns the timestamp for a new log entry. It is this device's wall clock, corrected if that is far from
// the connected members' clocks.
//
// The correction guards against clock jumps, which would distort every timeout that is measured by log timestamps
// (spec/log.md#log-time).
func (sq *Sequencer) Stamp() int64 {
	// While waiting for the first member to report its clock, reuse the previous entry's timestamp. Only control
	// entries get this placeholder: see AwaitClock.
	if sq.clockWaitLeft() > 0 {
		return sq.facts.State().LogMs
	}
	return sq.clockStamp()
}

// clockStamp returns a timestamp from the clocks that are known now, without waiting for a report.
func (sq *Sequencer) clockStamp() int64 {
	clocks := []int64{sq.facts.Now().Wall}
	for _, d := range sq.peers.ConnectedMembers() {
		if at := sq.links.Get(d).clock; at != 0 {
			clocks = append(clocks, sq.facts.Now().Mono+at)
		}
	}
	// Clamp the local clock to within MaxAheadMs of the lower median of all clocks.
	slices.Sort(clocks)
	median := clocks[(len(clocks)-1)/2]
	stamp := min(max(sq.facts.Now().Wall, median-MaxAheadMs), median+MaxAheadMs)
	return ledger.NextLogMs(sq.facts.State().LogMs, sq.holdForGuests(stamp))
}

// holdForGuests lowers a stamp to the expiry of an invite whose guest was accepted in time. Timers run from the log
// time, so it does not while a message with a timer is pending (spec/mail.md#joining-by-mail).
func (sq *Sequencer) holdForGuests(stamp int64) int64 {
	hold := sq.facts.Mail().HoldMs
	isInRange := hold >= max(sq.facts.State().LogMs, 1) && hold < stamp
	if !isInRange || stamp-hold > wire.InviteBoxMs || sq.hasTimedMessage() {
		return stamp
	}
	return hold
}

// hasTimedMessage reports whether a pending message may get a timer when it settles: its own, the chat's, or one that
// a pending change of settings sets.
func (sq *Sequencer) hasTimedMessage() bool {
	hasMessage, hasTimer := false, sq.facts.State().Settings.DisappearAfter > 0
	for _, log := range sq.facts.Pending().Logs {
		for _, e := range log {
			hasMessage = hasMessage || e.Kind == demes.KindMessage
			hasTimer = hasTimer || timerOf(e) > 0
		}
	}
	return hasMessage && hasTimer
}

// wouldExpireEarly reports whether the host has lost its majority while a message with a timer is pending. Its entry
// would settle when the voters are back, with the stamp of now.
func (sq *Sequencer) wouldExpireEarly() bool {
	return !sq.hosting.voters.hasMajority(sq.hosts.Raft().Group().Voters()) && sq.hasTimedMessage()
}

// timerOf returns the timer that a message names or that a change of settings sets, in ms, or 0.
func timerOf(e *demes.Event) (after int64) {
	settings := &wire.Settings{}
	switch {
	case e.Kind == demes.KindMessage:
		after, _ = wire.TimerIn(e.Plain)
	case e.Kind == demes.KindSettings && wire.Unmarshal(e.Payload, settings) == nil:
		after = settings.GetDisappearAfterMs()
	}
	return after
}

// AwaitClock returns for how many more ms events must be held back, because Stamp would give them a stale
// timestamp. The caller has events to order; its first call starts the timeout.
func (sq *Sequencer) AwaitClock() int64 {
	left, now := sq.clockWaitLeft(), sq.facts.Now().Mono
	if left > 0 && !sq.hasClockDeadline() {
		sq.clockDeadline = now + clockReportTimeout
	}
	return left
}

// hasClockDeadline reports whether events are being held back, or were a moment ago. A deadline outlasts its wait,
// so that those events are ordered before the next wait begins.
func (sq *Sequencer) hasClockDeadline() bool {
	return sq.clockDeadline != 0 && sq.facts.Now().Mono < sq.clockDeadline+clockReportTimeout
}

// clockWaitLeft returns how many more ms the Raft leader waits for a connected member to report its wall clock. It
// returns 0 if the leader's clock is close to the log time, or the leader has a report, is alone, or has timed out.
func (sq *Sequencer) clockWaitLeft() (left int64) {
	if gap := sq.facts.Now().Wall - sq.facts.State().LogMs; max(gap, -gap) <= MaxAheadMs {
		return 0
	}
	for d, p := range sq.peers.All() {
		if !p.Connected() || !sq.facts.State().IsMember(d) {
			continue
		}
		if sq.links.Get(d).clock != 0 {
			return 0
		}
		left = max(left, max(p.Since(), sq.hosting.hostSince)+clockReportTimeout-sq.facts.Now().Mono)
	}
	if sq.hasClockDeadline() { // new connections do not prolong the wait
		return min(left, max(sq.clockDeadline-sq.facts.Now().Mono, 0))
	}
	return left
}
