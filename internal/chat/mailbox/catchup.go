package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// minResendDelay is the initial backoff between a device's requests to resend everything, in ms.
const minResendDelay = 60_000

// resendBackoff spaces the requests to resend what is missing.
var resendBackoff = timing.Backoff[int64]{Min: minResendDelay, Max: day}

// CatchUp knows whether this device has missed letters, and requests a resend if so. It holds the letters that cannot
// be applied yet.
//
// Invariants:
//   - At most one resend request is open. A new one replaces it, and covers all letters that wait then.
//   - A suspicion that letters have expired unread (mayHaveMissed) ends only with a resend request.
//   - marks has at most session.MaxMarks authors.
type CatchUp struct {
	localLog
	roster *session.Roster

	keys    *keys.Keys
	history *history.History
	proofs  *proof.Proofs

	signals   *signals
	numbering *numbering
	rejoins   *rejoins
	boxes     *Boxes
	readers   *Readers
	requester *requester

	stored storedCatchUp

	waiting waitlist
	marks   map[demes.DeviceID]uint64 // the last event of each author that a letter names
	order   uint64                    // the highest index that a letter has an order for

	wasRead       bool   // the box was read to its end once
	lastOwn       uint64 // the number of this device's last letter that was found
	mayHaveMissed bool   // letters may have expired unread
	wasAway       bool   // that was so at some time in this run
	isBehind      bool   // see checkBehind

	resendRequestedAt int64 // Mono ms when it last requested a resend; 0: not in this run
	resendDelay       int64
}

// storedCatchUp is the part of CatchUp that survives a restart.
type storedCatchUp struct {
	ReadAt   int64  // Unix ms when the box was last read to its end; before that, of the admission
	Resend   uint64 // ID of this device's unanswered resend request; 0: none
	ResendAt int64  // Unix ms when that request was made
	LostAt   int64  `json:",omitempty"` // Unix ms when it last found that the relays had lost letters
}

// hasGap reports whether this device may have missed data that was sent through the store-and-forward relays.
func (cu *CatchUp) hasGap() bool {
	state := cu.facts.State()
	// Either received letters refer to events or entries that never arrived, or letters may have expired unread.
	for d, seq := range cu.marks {
		if member := state.Members[d]; member != nil && !member.Leaving && seq > cu.lastSeqOf(d) {
			return true
		}
	}
	lacksOrder := cu.order > state.Head.Index || cu.proofs.IsStalled() || cu.readers.lacksBox()
	return cu.mayHaveMissed || slices.ContainsFunc(cu.waiting.letters, (*letter).needsResend) || lacksOrder
}

// mayBeBehind reports whether the members may have settled entries that this device has yet to get.
func (cu *CatchUp) mayBeBehind() bool { return cu.hasGap() || cu.wasAway && cu.awaitsResend() }

// recordExpected records which events and log entries a letter (mailbox message) refers to, so that missing ones
// can be detected.
func (cu *CatchUp) recordExpected(l *letter) {
	if cu.marks == nil {
		cu.marks = map[demes.DeviceID]uint64{}
	}
	for _, raw := range l.GetHave().GetMarks() {
		if mark := wire.GetMark(raw); len(cu.marks) < session.MaxMarks || cu.marks[mark.Device] != 0 {
			cu.marks[mark.Device] = max(cu.marks[mark.Device], mark.Seq)
		}
	}
	if entries := l.GetOrder().GetEntries(); len(entries) > 0 && l.GetHave().GetHead().GetLine() == cu.facts.State().Head.Line {
		cu.order = max(cu.order, l.GetOrder().GetFrom()+uint64(len(entries))-1)
	}
	isLeader := l.GetCouncil().GetState().GetRole() == wire.VoterState_LEADER
	// A voter cannot follow without these entries. A newcomer may lack the secret of the week in which they were posted.
	isNeeded := isLeader || cu.proofs.Proven() == 0
	if head := l.GetHave().GetHead(); isNeeded && head.GetLine() == cu.facts.State().Head.Line {
		cu.order = max(cu.order, head.GetIndex())
	}
}

// wantsResend reports whether this device should ask the members to post their data to the store-and-forward
// relays again. It asks when data is missing, or when it needs a member to confirm that the local state is not an
// outdated backup.
func (cu *CatchUp) wantsResend() bool {
	facts := cu.facts
	isUnderWay := cu.stored.Resend != 0 && cu.wall()-cu.stored.ResendAt < day
	backingOff := cu.resendRequestedAt != 0 && cu.now() < cu.resendRequestedAt+cu.resendDelay
	if facts.FatalError() != nil || len(facts.State().Members) == 1 || backingOff {
		return false
	}
	mayRequest := !isUnderWay || cu.resendRequestedAt != 0
	needsConfirmation := !facts.Checked() && !isUnderWay // a request is answered once, and that answer may be lost
	return cu.hasGap() && mayRequest || needsConfirmation
}

// awaitsResend reports whether this device still repeats its own resend request.
func (cu *CatchUp) awaitsResend() bool {
	return cu.stored.Resend != 0 && cu.wall()-cu.stored.ResendAt < serviceTimeout
}

// AwaitsMember reports whether this device may not sign, has no keys, or cannot reach the newest box, until a member
// has answered a request that has left.
func (cu *CatchUp) AwaitsMember() bool {
	isPosted := cu.stored.Resend != 0 && cu.numbering.Last >= uint64(cu.stored.ResendAt)
	awaitsCheck := isPosted && !cu.facts.Checked()
	hasHailed := cu.boxes.isLeftBehind() && slices.ContainsFunc(cu.boxes.stored.Leads, func(l *lead) bool { return l.isHailPosted })
	return cu.boxes.IsOn() && (awaitsCheck || hasHailed || cu.rejoins.hasAsked())
}

// AwaitsHistoryOrKeys reports whether a relay has this device's request for either, and since when in Unix ms.
func (cu *CatchUp) AwaitsHistoryOrKeys() (since int64, isWaiting bool) {
	if cu.keys.NeedsKeys() && cu.rejoins.posted != (demes.Hash{}) {
		return cu.facts.State().LogMs, true
	}
	isPosted := cu.requester.stored.Asked != nil && cu.requester.partWait() == 0 && !cu.requester.isApplying()
	return cu.requester.stored.WantedSince, isPosted && cu.history.MissingUpTo() != 0
}

// checkBehind caches lacksNamedEvents. It runs a moment after the last letter, because the next may bring them.
func (cu *CatchUp) checkBehind() { cu.isBehind = cu.lacksNamedEvents() }

// lacksNamedEvents reports whether members' letters name events or a box that this device lacks, and may still get.
func (cu *CatchUp) lacksNamedEvents() bool {
	if cu.readers.lacksBox() {
		return true
	}
	for d, r := range cu.readers.stored.Recipients {
		if !cu.readers.WroteRecently(d) && !cu.awaitsResend() {
			continue
		}
		for author, seq := range r.Pending {
			if seq > cu.lastSeqOf(author) && !cu.roster.IsOut(author) && !cu.roster.IsOut(d) {
				return true
			}
		}
	}
	return slices.ContainsFunc(cu.waiting.letters, func(l *letter) bool { return l.recorded && !l.isRequested && len(l.Events) > 0 })
}

// FoundOwn records that the relays still hold a letter of this device from before its position.
func (cu *CatchUp) FoundOwn(number uint64) { cu.lastOwn = max(cu.lastOwn, number) }

// Recheck schedules another check for lost messages, to run when the store-and-forward relays have next been read
// to the end. Call it after the relays were unreachable, since they may have lost their data.
func (cu *CatchUp) Recheck() { cu.wasRead, cu.lastOwn = false, 0 }

// beginAbsence counts a newcomer as away since its admission, in Unix ms: letters for it begin then.
func (cu *CatchUp) beginAbsence(admittedAt int64) { cu.stored.ReadAt = min(admittedAt, cu.wall()) }

// checkAbsence records whether the last read is so long ago that letters may have expired unread.
func (cu *CatchUp) checkAbsence() {
	if cu.stored.ReadAt != 0 && cu.wall()-cu.stored.ReadAt > letterTTL-day {
		cu.mayHaveMissed, cu.wasAway = true, true
	}
}

// recordRead persists that the box is read, so that a silent chat does not look like an absence. A device that has yet
// to ask for what it has missed keeps the earlier time.
func (cu *CatchUp) recordRead() {
	isAsking := cu.mayHaveMissed || cu.stored.Resend != 0 && cu.numbering.Last < uint64(cu.stored.ResendAt)
	if isAsking || cu.wall()-cu.stored.ReadAt <= day/2 {
		return
	}
	cu.checkAbsence() // the computer may have been suspended
	if !cu.mayHaveMissed {
		cu.markRead()
	}
	cu.signals.scheduleGapCheck()
}

// lonelyAfter is how long the voters must have been silent before a pointer of an unknown device counts, in ms.
const lonelyAfter = wire.WeekMs

// isLonely reports whether nobody has written lately who would know of a later box. That takes a voter: the other
// members may be as far behind as this device. An only voter can have missed only a continuation, which anybody may know.
func (cu *CatchUp) isLonely() bool {
	state := cu.facts.State()
	isOnlyVoter := slices.Equal(state.Council, []demes.DeviceID{cu.facts.Self()})
	since := max(cu.wall()-lonelyAfter, cu.stored.LostAt) // a later letter may be among those that the relays have lost
	for d, r := range cu.readers.stored.Recipients {
		wouldKnow := isOnlyVoter || state.Votes(d)
		if wouldKnow && r.WroteAt > since {
			return false
		}
	}
	return true
}

// resetOrder replaces the highest log index that letters are known to have an order for.
func (cu *CatchUp) resetOrder(index uint64) { cu.order = index }

// requestResend begins a resend request, which this device's letters carry until it is answered.
func (cu *CatchUp) requestResend() {
	cu.stored.Resend, cu.stored.ResendAt = cu.facts.Config().Rand()>>1|1, cu.wall()
	cu.resendRequestedAt, cu.resendDelay = cu.now(), resendBackoff.Next(cu.resendDelay)
	cu.mayHaveMissed = false
	cu.waiting.markRequested()
}

// recordPartialAnswer restarts the backoff of a resend request, because a new one would restart the answer that is
// under way.
func (cu *CatchUp) recordPartialAnswer() {
	if cu.resendRequestedAt != 0 {
		cu.resendRequestedAt = cu.now()
	}
}

// repeatResend records that no member can be relied on to have the resend request.
func (cu *CatchUp) repeatResend() { cu.stored.ResendAt = 0 }

// endResend ends the resend request.
func (cu *CatchUp) endResend() {
	cu.stored.Resend = 0
	cu.signals.markChanged()
}

// recheckBehind ends isBehind as soon as the events have arrived.
func (cu *CatchUp) recheckBehind() { cu.isBehind = cu.isBehind && cu.lacksNamedEvents() }

// recordFirstRead records that the boxes are read to their end. It reports whether that is the first time since the
// start or Recheck.
func (cu *CatchUp) recordFirstRead() bool {
	if cu.wasRead {
		return false
	}
	cu.wasRead = true
	cu.checkAbsence()
	return true
}

// markRead stores that the boxes are read to their end now.
func (cu *CatchUp) markRead() {
	cu.stored.ReadAt = cu.wall()
	cu.signals.markChanged()
}

// isLastLetterLost reports whether this device's last letter was not found, although it has not expired.
func (cu *CatchUp) isLastLetterLost() bool {
	hasExpired := cu.wall()-int64(cu.numbering.Last) > newCopyLife
	return cu.lastOwn < cu.numbering.Last && !hasExpired
}

// recordLoss records that the relays have lost letters, and so the resend request and its answer.
func (cu *CatchUp) recordLoss() {
	cu.mayHaveMissed = cu.mayHaveMissed || cu.awaitsResend()
	cu.stored.LostAt = cu.wall()
	cu.repeatResend()
}

// discardFuture caps the time of the last read at now. The time of the last real one is lost.
func (cu *CatchUp) discardFuture(now int64) {
	cu.stored.ReadAt = min(cu.stored.ReadAt, now)
	cu.mayHaveMissed = true
	cu.repeatResend()
}

func (cu *CatchUp) reset() {
	cu.stored = storedCatchUp{}
	cu.waiting.clear()
	cu.marks, cu.order, cu.lastOwn = nil, 0, 0
	cu.wasRead, cu.mayHaveMissed, cu.wasAway, cu.isBehind = false, false, false, false
}
