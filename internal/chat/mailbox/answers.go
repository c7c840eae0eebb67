package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// answers serves single readers: their requests for a resend or an enclosure, and the frames that are queued for them.
//
// Invariants:
//   - Only requests are stored. Each answer is sealed anew from what may be revealed then.
//   - A reader has at most one open request of each kind. A new one restarts its service.
//   - At most one part of a history is queued, and at most dailyParts a day go to public relays.
type answers struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	out    *session.Turn

	signals     *signals
	obligations *obligations
	rejoins     *rejoins
	boxes       *Boxes
	readers     *Readers
	backlog     *Backlog
	joinBoxes   *joinbox.Boxes
	phases      *phases
	slips       *slips
	stragglers  *stragglers
	responder   *responder

	stored storedAnswers

	dispatches *dispatch.Queue
	dispatchAt int64       // Mono ms when a frame for one device has to be posted; 0: none has
	partAt     int64       // Mono ms until which no part of a history is posted
	reviewedAt timing.Wall // of the last reviewObligations
}

// storedAnswers is the part of answers that survives a restart.
type storedAnswers struct {
	Parts partBudget `json:",omitzero"`
}

// isOver has a row for each kind of obligation: when one is deleted, although its reader has not confirmed it
// (spec/mail.md#obligations).
var isOver = map[inventory.Kind]func(an *answers, o *inventory.Obligation) bool{
	inventory.Resent: isUnserved,
	inventory.Enclosure: func(an *answers, o *inventory.Obligation) bool {
		return isUnserved(an, o) && (an.readers.stored.Recipients[o.Reader] == nil || an.readers.stored.Recipients[o.Reader].Rest == nil)
	},
	inventory.Pointer: func(an *answers, o *inventory.Obligation) bool {
		r := an.readers.everybody()[o.Reader]
		return r == nil || !an.stragglers.isStraggler(o.Reader, r) && o.HeldUntil != 0
	},
	inventory.Welcome: func(an *answers, o *inventory.Obligation) bool { return an.joinBoxes.RequestedAt(o.Reader) == 0 },
	// One that has ended stays as a tombstone, or its sender would post it anew.
	inventory.Dispatch: func(an *answers, o *inventory.Obligation) bool { return !an.facts.State().IsMember(o.Reader) },
}

func isUnserved(an *answers, o *inventory.Obligation) bool {
	r := an.readers.stored.Recipients[o.Reader]
	return r == nil || !r.Service.isActive(an.wall()) || !an.readers.mayServe(o.Reader)
}

// reviewObligations deletes the obligations that are over, and schedules those whose copies are running out. It does so
// hourly, and when the box has been read. A mailbox that is off repeats nothing.
func (an *answers) reviewObligations() {
	now := timing.Wall(an.wall())
	if now/hour == an.reviewedAt/hour {
		return
	}
	an.reviewedAt = now
	an.obligations.Owed.SetHorizon(0)
	if an.boxes.IsOn() {
		an.obligations.Owed.SetHorizon(inventory.Horizon(an.facts.Self(), now))
	}
	an.endServices()
	if an.obligations.Owed.DeleteFunc(func(o *inventory.Obligation) bool { return isOver[o.Kind](an, o) }) {
		an.signals.markChanged()
	}
	an.scheduleDispatches()
	an.joinBoxes.RenewWelcomes()
	if an.obligations.hasOpenRequests() {
		an.signals.scheduleScan(batchDelay, allEvents)
	}
}

// scheduleDispatches sets the timer for the first queued frame that has to be posted.
func (an *answers) scheduleDispatches() {
	an.dispatchAt = 0
	if !an.boxes.IsOn() || an.backlog.unpostedRange(an.backlog.stored.cursor).isOld { // only the newest box gets dispatches
		return
	}
	an.dispatchAt = an.dispatches.DueAt()
	if an.dispatchAt != 0 {
		an.dispatchAt = an.signals.afterBackoff(an.dispatchAt)
	}
}

// reviewAtOnce makes the next reviewObligations run, whatever the hour.
func (an *answers) reviewAtOnce() { an.reviewedAt = 0 }

// recordLetter records the answers in a letter at the relays, and charges the services for the bytes that it repeats.
func (an *answers) recordLetter(l *letter, repeated int) {
	for _, r := range an.readers.stored.Recipients {
		r.Service.charge(repeated)
	}
	for _, o := range an.obligations.Owed.Of(inventory.Resent) {
		if slices.Contains(l.GetResent(), o.Version) {
			o.Hold(timing.Wall(l.expiry))
		}
	}
	for _, one := range l.GetEnclosures() {
		an.recordAnswer(l.from, one, l.expiry)
	}
}

// takeDueDispatch reports whether the timer of scheduleDispatches has expired, and then clears it.
func (an *answers) takeDueDispatch() bool {
	isDue := an.dispatchAt != 0 && an.dispatchAt <= an.now()
	if isDue {
		an.dispatchAt = 0
	}
	return isDue
}

// initDispatches creates an empty queue of frames.
func (an *answers) initDispatches() {
	owner := dispatch.Owner{Persist: an.boxes.persist, Reschedule: an.scheduleDispatches, IsCutOff: an.readers.isCutOff}
	an.dispatches = dispatch.NewQueue(an.facts, an.roster, &an.obligations.Owed, owner)
}

func (an *answers) reset() {
	an.stored = storedAnswers{}
	an.initDispatches()
}
