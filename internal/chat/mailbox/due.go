package mailbox

import (
	"bytes"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Delays before a letter is written, in ms. They give members that received an event over a link the time to
// acknowledge it, and let the device that is responsible for it post first.
const (
	batchDelay        = 200    // if nobody is connected: actions in quick succession go into one letter
	authorDelay       = 2_000  // for this device's events
	hostDelay         = 3_000  // for the host's order
	othersDelay       = 10_000 // for anything else, plus a random delay of up to twice as long
	minLetterInterval = 2_000  // from one letter to the next
	gapDelay          = 2_000  // from the last letter received to requesting what no letter has brought

	// Letters that only acknowledge what this device holds are spaced with exponential backoff.
	minReceiptDelay    = 2_000
	maxReceiptDelay    = 600_000
	maxMarkDelay       = 60_000 // if it names a new event of this device
	maxOrderDelay      = 30_000 // from the last letter, if the device has no link and acknowledges only the order
	maxTickDelay       = 4_000  // if it acknowledges an event or says that the user has read one,
	tickDelayPerMember = 500    // or this much for each member, because all of them answer

	// In a chat of more devices than crowdSize, a receipt that nobody waits for follows the last one by crowdDelay for each
	// member. Otherwise every join would cost a letter of each open device.
	crowdSize  = 16
	crowdDelay = 4_000

	allEvents = math.MaxUint64
)

// earliest returns the monotonic time of the next timer, or 0 if none is set. The timers are for posting events,
// posting an acknowledgement, and checking for missing data.
func (w *Writer) earliest() int64 {
	postAt := session.Earlier(session.Earlier(w.signals.scanAt, w.answers.partAt), session.Earlier(w.answers.dispatchAt, w.councilAt))
	return session.Earlier(postAt, session.Earlier(w.receiptAt, w.signals.gapCheckAt))
}

// IsDue reports whether the caller should compose a letter (store-and-forward message) and post it to the relays.
func (w *Writer) IsDue() bool {
	return w.phases.read && w.signals.due && w.phases.phase().posts() != postsNothing
}

// Flush makes everything that waits to be posted to the relays due at once. Call it before this device goes
// offline.
func (w *Writer) Flush() {
	w.signals.scanAtOnce()
	w.signals.setGapCheck(w.now())
	w.receiptAt, w.receiptedAt = 0, 0
	w.repeater.yield.stop()
	if !w.phases.read {
		return
	}
	isScheduled := w.answers.dispatchAt != 0 || w.councilAt != 0
	if w.signals.due || isScheduled || w.needsReceipt() {
		w.signals.markUrgent()
	}
}

// scheduleLetter marks a letter (store-and-forward message) as due if there are events, requests or an
// acknowledgement to post. It runs only the checks whose timers have expired.
func (w *Writer) scheduleLetter() {
	now := w.now()
	w.copyCheck.checkCopy()
	if w.seen != w.progress() {
		w.scheduleScanForNew()
		w.signals.scheduleGapCheck()
		w.catchUp.recheckBehind()
		w.answers.scheduleDispatches() // a recipient may have replaced its key
	}
	if w.signals.due {
		return
	}
	if !w.facts.IsDurable() {
		return // the next output follows at once
	}
	w.repeater.repeatIfDue()
	w.stragglers.queueSlips()
	w.answers.queuePart()
	if w.signals.scanAt != 0 && w.signals.scanAt <= now {
		w.scan()
	}
	if w.signals.gapCheckAt != 0 && w.signals.gapCheckAt <= now {
		w.checkGaps()
	}
	if w.answers.takeDueDispatch() {
		w.signals.markDue()
	}
	w.scheduleCouncil()
	w.scheduleReceipt()
}

// scheduleScanForNew schedules a check for new events to post to the relays. To avoid duplicate posts, the delay
// is shortest for an event's author, longer for the Raft leader, and longest for other members.
func (w *Writer) scheduleScanForNew() {
	facts := w.facts
	own, wait := w.lastSeqOf(facts.Self()), int64(0)
	switch {
	case own > w.own:
		wait = authorDelay
	case facts.State().Host == facts.Self():
		wait = hostDelay
	default:
		wait = othersDelay + w.jitter(2*othersDelay)
	}
	if wait < othersDelay && len(w.peers.ConnectedMembers()) == 0 {
		wait = batchDelay
	}
	w.seen, w.own = w.progress(), own
	w.signals.scheduleScan(wait, max(facts.State().Lamport, facts.Pending().Lamport))
}

// scan marks a post to the store-and-forward relays as due, if some member lacks an event or has an unanswered
// request.
func (w *Writer) scan() {
	w.signals.cancelScan()
	w.backlog.updateReaders()
	p := w.gather()
	// An event triggers a post only after a delay, during which it may still be delivered directly.
	hasOverdueEvent := p.oldest != 0 && p.oldest <= w.signals.upTo
	owesAnswer := w.obligations.hasOpenRequests() || len(w.copyCheck.forks) > 0
	switch {
	case p.box == nil:
	case p.isAhead && p.oldest == 0: // it yields
		w.signals.scheduleScan(int64(w.repeater.yield.until)-w.now(), allEvents)
	case hasOverdueEvent || owesAnswer:
		w.signals.markUrgent()
	case w.signals.stored.OwesLetter && len(w.readers.stored.Recipients) > 0:
		w.signals.markUrgent()
	case p.oldest != 0:
		w.own = min(w.own, p.firstOwn-1) // one of these is new
		w.scheduleScanForNew()
	default:
		w.backlog.markCleared(p)
	}
	if p.box == nil || p.oldest == 0 && !p.more {
		w.backlog.endRefill()
	}
	w.phases.publishStatus()
}

// needsReceipt reports whether this device should post its version vector to the relays as an acknowledgement,
// even though no member lacks an event.
func (w *Writer) needsReceipt() bool {
	facts := w.facts
	if len(facts.State().Members) == 1 || facts.FatalError() != nil {
		return false
	}
	return w.hasOwnNews() || w.received && !bytes.Equal(w.lastHave, wire.Marshal(w.have()))
}

// hasOwnNews reports whether a receipt would say more than what this device has got.
func (w *Writer) hasOwnNews() bool {
	facts := w.facts
	orderUnposted := w.backlog.stored.Order < w.backlog.provenIndex() && w.backlog.stored.Order+1 >= facts.Log().First()
	isIdleHost := w.signals.scanAt == 0 && w.isLastHost()
	hasRecords := isIdleHost && orderUnposted && w.areRecordsNews()
	neverPosted := w.numbering.Last == 0
	if neverPosted || w.hasUnannouncedEvent() || hasRecords {
		return true
	}
	if w.signals.stored.OwesLetter {
		return true
	}
	if w.boxes.stored.OnSpares && w.signals.postedAt == 0 { // each run tries whether the other relays work again
		return true
	}
	if w.sides.currentSideNews().adds(w.stored.SidePosted) || w.rejoins.keyFrameToPost(false) != nil {
		return true
	}
	return w.hasUnpostedRead()
}

// areRecordsNews reports whether a host's unposted records are worth a letter. A single voter writes some at each
// start, which can wait for the next event unless they change the council or a link has carried them.
func (w *Writer) areRecordsNews() bool {
	for _, r := range w.readers.stored.Recipients {
		if r.Index > w.backlog.stored.Order {
			return true
		}
	}
	isLineNew := w.wall()-w.sides.stored.LineAt < letterTTL // the members may still be comparing sides
	return isLineNew || len(w.peers.ConnectedPeers()) > 0 || w.stored.CouncilPosted != w.councilHash()
}

// hasUnannouncedEvent reports whether this device has signed an event that none of its posts to the relays
// mentions yet.
func (w *Writer) hasUnannouncedEvent() bool {
	return w.lastSeqOf(w.facts.Self()) > w.numbering.Marked && !w.facts.Config().Planted.Has(planted.Unmarked)
}

// receiptBackoff spaces the letters that hold only a receipt.
var receiptBackoff = timing.Backoff[int64]{Min: minReceiptDelay, Max: maxReceiptDelay}

// scheduleReceipt schedules a post to the relays that only acknowledges what this device holds, if one is needed.
// The post becomes due once its backoff has passed.
func (w *Writer) scheduleReceipt() {
	now := w.now()
	isAwaited := w.hasNewMessage || w.hasUnpostedRead()
	members := int64(len(w.facts.State().Members))
	isInCrowd := members > crowdSize && !w.facts.State().Votes(w.facts.Self())
	endsCrowdDelay := isInCrowd && w.hasOwnNews()
	mayHurry := isAwaited || w.hasUnannouncedEvent() || endsCrowdDelay
	if w.signals.due || w.receiptAt > now && !mayHurry {
		return
	}
	if !w.needsReceipt() {
		w.receiptAt, w.received, w.hasNewMessage = 0, false, false
		return
	}
	pause := w.receiptDelay
	if w.hasUnannouncedEvent() {
		pause = min(pause, maxMarkDelay)
	}
	spread := members * tickDelayPerMember
	if isAwaited {
		pause = min(pause, max(maxTickDelay, spread))
	}
	at := w.receiptedAt + pause
	if w.received && !w.peers.AnyMemberConnected() { // the last letter of a conversation follows it soon
		at = min(at, w.signals.postedAt+max(maxOrderDelay, spread))
	}
	if isInCrowd && !mayHurry && w.signals.postedAt != 0 {
		at = max(at, w.signals.postedAt+members*crowdDelay)
	}
	w.receiptAt = session.Earlier(w.receiptAt, max(now+minReceiptDelay/2, at, w.signals.postedAt+postBackoff.Delay(w.signals.failures)))
	if w.receiptAt > now {
		return
	}
	w.receiptDelay = receiptBackoff.Next(w.receiptDelay)
	if w.receiptedAt == 0 || now-w.receiptedAt > 2*maxReceiptDelay {
		w.receiptDelay = minReceiptDelay
	}
	w.receiptAt, w.receiptedAt = 0, now
	w.signals.markDue()
}

// hasUnpostedRead reports whether the user has a new receipt to post to the store-and-forward relays: a read
// position, an early receipt, or contents that the last letter named as missing.
func (w *Writer) hasUnpostedRead() bool {
	if w.hasUnpostedEarly() {
		return true
	}
	gotContents := w.reads.OwnLacks().HasShrunkSince(w.stored.LacksPosted)
	if w.outbox.ReadMarks().Receipt() <= w.stored.ReadPosted && !gotContents {
		return false
	}
	// Only offline members who use the relays need it. Members who are online get read receipts over links.
	for d := range w.readers.stored.Recipients {
		if w.readers.WroteRecently(d) && !w.hosts.Online(d) {
			return true
		}
	}
	return false
}

// hasUnpostedEarly reports whether an author without a link lacks an early receipt. With a host, the message settles
// before a letter would arrive.
func (w *Writer) hasUnpostedEarly() bool {
	if w.facts.Mode() != demes.ModeProvisional {
		return false
	}
	for _, one := range w.receipts.Reporter().Early() {
		needsLetter := w.readers.WroteRecently(one.Author) && !w.peers.IsConnected(one.Author)
		if needsLetter && !slices.ContainsFunc(w.stored.EarlyPosted, one.IsCoveredBy) {
			return true
		}
	}
	return false
}

// reviewRevocations makes a letter due at once if there is a new revocation. Readers will ignore the revoked device's
// letters, so what these carried is posted again.
func (w *Writer) reviewRevocations() {
	w.revocations.update(w.facts.State())
	if w.phases.read && !bytes.Equal(w.stored.Revoked, w.revocations.hash) {
		w.stored.Revoked = w.revocations.hash
		w.signals.oweLetter()
		w.repeater.repostUnacknowledged()
	}
}

// checkGaps makes a letter due if this device has to request something.
func (w *Writer) checkGaps() {
	w.signals.setGapCheck(0)
	w.catchUp.checkBehind()
	if !w.peers.AnyMemberConnected() {
		w.contents.Fetcher().SkipUnneeded()
	}
	wantsEnclosure := w.requester.wantsEnclosure() && !w.phases.nextRange(w.backlog.stored.cursor).isOld
	if wantsEnclosure || w.catchUp.wantsResend() {
		w.signals.markDue()
	}
	w.slips.hailLeads()
	if w.catchUp.resendRequestedAt != 0 && w.catchUp.hasGap() {
		w.signals.setGapCheck(max(w.catchUp.resendRequestedAt+w.catchUp.resendDelay, w.now()+gapDelay))
	}
}

// recordReceived records that a letter has brought data, which calls for a receipt.
func (w *Writer) recordReceived() { w.received = true }

// recordNewMessage records that one has brought a new event, whose author waits for that receipt.
func (w *Writer) recordNewMessage() { w.hasNewMessage = true }
