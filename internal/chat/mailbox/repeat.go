package mailbox

import (
	"cmp"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Relays lose letters, and let them expire. So whatever a device has not confirmed is repeated, by whoever finds in
// its inventory that the copy at the relays is running out (spec/mail.md#repetition).

const (
	// minLifeLeft is the time before its expiry at which a copy is replaced, in ms.
	minLifeLeft = inventory.MinLifeLeft
	// newCopyLife is the time to live above which a copy is too new to be replaced, in ms.
	newCopyLife = letterTTL - day
	// smallBacklog is the size up to which the backlog goes along with each day's first event, in bytes.
	smallBacklog = 32 << 10
)

// backlog describes what has been posted, and an expected device has not confirmed.
type survey struct {
	size         int
	until        int64  // Unix ms when the first of its copies expires; 0: one is gone
	newest       int64  // and the last
	firstOld     uint64 // the index of the first entry without a new copy
	firstExpires uint64 // the same for a copy that is running out
}

// repeater decides when the Backlog is posted again.
//
// Invariants:
//   - It posts nothing itself: it rewinds the Backlog, and schedules a scan.
//   - After repeatIfDue, Reposted is not 0.
type repeater struct {
	localLog
	roster *session.Roster
	out    *session.Turn

	council *mailraft.Raft

	signals     *signals
	numbering   *numbering
	obligations *obligations
	revocations *Revocations
	boxes       *Boxes
	readers     *Readers
	backlog     *Backlog
	catchUp     *CatchUp
	joinBoxes   *joinbox.Boxes
	phases      *phases
	stragglers  *stragglers
	answers     *answers

	stored storedRepeater

	survey   survey // the last one
	surveyAt int64  // Unix ms of the next one; 0: at once
	yield    yielding
}

// storedRepeater is the part of repeater that survives a restart.
type storedRepeater struct {
	Reposted int64 // Unix ms of the last repeatOwn; 0: no copy at the relays can be relied on
}

// surveyBacklog looks the backlog up in the inventory. The copies that expire up to horizon are running out.
func (rt *repeater) surveyBacklog(horizon int64) survey {
	now := rt.wall()
	b := survey{until: now + letterTTL, firstOld: math.MaxUint64, firstExpires: math.MaxUint64}
	add := func(until int64, index uint64, size int) {
		b.size += size
		b.until, b.newest = min(b.until, until), max(b.newest, until)
		if until <= now+newCopyLife {
			b.firstOld = min(b.firstOld, index)
		}
		if until <= horizon {
			b.firstExpires = min(b.firstExpires, index)
		}
	}
	addEvent := func(e *demes.Event, index uint64) {
		isPostable := e != nil && (index == 0 || !wire.IsDropped(e))
		if isPostable && rt.readers.isLacked(e.ID, index, rt.readers.isServed) {
			add(rt.backlog.stored.Inventory.Event(e.ID).Until, cmp.Or(index, math.MaxUint64), e.Size())
		}
	}
	first := max(rt.readers.acknowledgedIndex()+1, rt.facts.Log().First())
	for entry := range rt.entries(first, rt.backlog.stored.Settled) {
		if entry.Index <= rt.backlog.stored.Order {
			add(rt.backlog.stored.Inventory.Order.Find(entry.Index).Until, entry.Index, markBytes)
		}
		addEvent(entry.Event, entry.Index)
	}
	// Events that were posted while pending can have settled just now, so that the cursor has not reached them.
	firstUnposted := max(first, rt.backlog.stored.Settled+1, rt.backlog.stored.Inventory.Order.Last()+1)
	for entry := range rt.entries(firstUnposted, rt.facts.State().Head.Index) {
		if entry.Event != nil && !rt.backlog.stored.Inventory.IsNew(entry.Event.ID) {
			addEvent(entry.Event, entry.Index)
		}
	}
	for _, e := range rt.facts.Pending().InOrder() {
		if !rt.backlog.stored.Inventory.IsNew(e.ID) {
			addEvent(e, 0)
		}
	}
	return b
}

// repeatIfDue schedules new copies of what is running out at the relays. It looks when the box has been read, when a
// copy is due, and daily.
func (rt *repeater) repeatIfDue() {
	now := rt.wall()
	if rt.stored.Reposted == 0 {
		rt.repostUnacknowledged()
	}
	// A new event is of no use once those before it have expired.
	hasNewEvent := rt.lastSeqOf(rt.facts.Self()) > rt.numbering.Marked
	goesAlong := func(b survey) bool { return hasNewEvent && b.size <= smallBacklog && b.until <= now+newCopyLife }
	if isEarly := now < rt.surveyAt && rt.surveyAt < now+2*day; isEarly && !goesAlong(rt.survey) {
		return
	}
	rt.backlog.updateReaders()
	rt.backlog.dropExpiredCopies()
	horizon := int64(inventory.Horizon(rt.facts.Self(), timing.Wall(now)))
	b := rt.surveyBacklog(horizon)
	rt.readers.recordOwedSince(b.newest-letterTTL, rt.backlog.stored.Settled)
	switch {
	case goesAlong(b):
		rt.renewFrom(b.firstOld, &b)
	case b.until <= horizon:
		rt.renewFrom(b.firstExpires, &b)
	case now-rt.stored.Reposted >= letterTTL-minLifeLeft || now < rt.stored.Reposted-day:
		rt.repeatOwn()
	}
	rt.survey, rt.surveyAt = b, min(now+day, now+b.until-horizon, rt.stored.Reposted+letterTTL-minLifeLeft)
}

// renewFrom schedules new copies of the backlog from a log index on. It takes along all but the newest, so that the
// order is posted once a week, and not daily.
func (rt *repeater) renewFrom(index uint64, b *survey) {
	rt.backlog.markOldStale(b.until == 0)
	b.until = rt.wall() + letterTTL
	rt.repeatOwn()
	rt.postAfter(index - 1)
}

// repeatOwn schedules what no other member can repeat: this device's pointers, revocations, Raft state and request,
// and its expired dispatches for those who wait for a resend.
func (rt *repeater) repeatOwn() {
	rt.stored.Reposted = rt.wall()
	rt.signals.markChanged()
	for _, o := range rt.obligations.Owed.Of(inventory.Resent) {
		rt.answers.dispatches.Renew(o.Reader)
	}
	rt.stragglers.markAll()
	skipsOldBoxes := true
	for d, r := range rt.readers.stored.Recipients {
		if !rt.readers.isServed(d, r) {
			continue
		}
		getsPointer := r.NamesBox && rt.joinBoxes.ReadsAll() && !rt.roster.IsOut(d)
		followsPointer := getsPointer && rt.readers.knowsSelf(r)
		skipsOldBoxes = skipsOldBoxes && (followsPointer || r.reads(rt.boxes.newest()))
		if r.NamesBox && rt.revocations.areUnconfirmedBy(r) {
			rt.signals.oweLetter()
		}
	}
	rt.backlog.setSkipsOldBoxes(skipsOldBoxes)
	if rt.readers.anyRecipient(func(r *recipient) bool { return rt.wall()-r.WroteAt < serviceTimeout || !r.hasLapsed() }) {
		rt.council.Repost()
	}
	if rt.catchUp.awaitsResend() && rt.wall()-rt.catchUp.stored.ResendAt > day {
		rt.signals.oweLetter()
	}
	rt.signals.scheduleScan(batchDelay, allEvents)
}

// repostUnacknowledged records that no copy at the relays can be relied on, and schedules the whole backlog.
func (rt *repeater) repostUnacknowledged() {
	rt.backlog.updateReaders()
	rt.backlog.markLost()
	rt.stragglers.forget()
	rt.obligations.Owed.MarkLost()
	rt.answers.scheduleDispatches()
	rt.repeatOwn()
	rt.repostAfter(rt.readers.acknowledgedIndex())
}

// repostFor schedules everything that one device lacks to be posted again, at its request.
func (rt *repeater) repostFor(d demes.DeviceID, r *recipient) {
	rt.backlog.setSkipsOldBoxes(r.NamesBox)
	if !r.reads(rt.boxes.newest()) {
		rt.stragglers.mark(d)
	}
	rt.repostAfter(r.Index)
	rt.answers.dispatches.Renew(d)
}

// repostAfter schedules everything beyond a log index, for a reader who cannot use the copies at the relays.
func (rt *repeater) repostAfter(after uint64) {
	rt.backlog.markAllStale()
	rt.council.Repost()
	rt.postAfter(after)
}

// postAfter schedules what lacks a fresh copy, beyond a log index.
func (rt *repeater) postAfter(after uint64) {
	rt.backlog.rewind(max(after+1, rt.facts.Log().First()) - 1)
	rt.signals.markChanged()
	rt.phases.publishStatus()
	rt.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages may no longer be shown as mailed
	rt.signals.scheduleScan(batchDelay, allEvents)
}

// answerHail posts what a straggler lacks, who reads the newest box by a pointer.
func (rt *repeater) answerHail(from demes.DeviceID, s *wire.Slip) {
	r := rt.readers.recipient(from)
	if s.GetWrittenMs() <= r.HailedAt || uint64(s.GetWrittenMs()) < r.Number && r.reads(rt.boxes.newest()) {
		return
	}
	rt.readers.recordHail(r, s)
	rt.answers.beginService(r, min(s.GetWrittenMs(), rt.wall()))
	rt.repostFor(from, r)
}

// recordPosted records that the relays hold the events, the order and the answers in a letter until l.expiry.
func (rt *repeater) recordPosted(l *letter) {
	isIgnored := l.from != rt.facts.Self() && rt.facts.Config().Planted.Has(planted.Echoing)
	if l.expiry <= rt.wall() || isIgnored {
		return
	}
	repeated := rt.backlog.recordEventsPosted(l)
	rt.backlog.recordOrderPosted(l)
	if repeated > 0 && l.GetMore() && l.expiry > rt.wall()+letterTTL-yieldDelay {
		rt.yield.recordRepeater(rt.localLog, l.from)
	}
	rt.answers.recordLetter(l, repeated)
	rt.signals.markChanged()
	rt.phases.publishStatus()
}

// begin records that nothing has to be repeated yet.
func (rt *repeater) begin() { rt.stored.Reposted = rt.wall() }

// repostAll makes the next repeatIfDue post the whole backlog again.
func (rt *repeater) repostAll() { rt.stored.Reposted = 0 }

// surveyAtOnce makes the next repeatIfDue look at the backlog.
func (rt *repeater) surveyAtOnce() { rt.surveyAt = 0 }

func (rt *repeater) reset() { rt.stored = storedRepeater{} }
