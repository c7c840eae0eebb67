package mailbox

import (
	"bytes"
	"math"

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

	allEvents = math.MaxUint64
)

// schedule determines when the next letter is written. Times are Mono ms; 0 means never.
type schedule struct {
	due      bool // a letter waits for the caller
	urgent   bool // it is due because somebody lacks something
	postedAt int64
	failures int // in a row

	scanAt int64  // when to scan for events that a member lacks
	upTo   uint64 // the Lamport clock of the newest event whose delay has passed by then
	seen   progress
	proven uint64 // the index up to which the log was proven at the last review
	own    uint64 // this device's last sequence number then

	yield      yielding
	reviewedAt timing.Wall // of the last reviewObligations
	backlog    backlog     // by the last survey
	surveyAt   int64       // Unix ms of the next one; 0: at once

	received      bool   // a letter has brought data since this device last posted
	hasNewMessage bool   // that includes an event, whose author waits for a tick
	lastHave      []byte // the encoded version vector in this device's last letter
	receiptAt     int64
	receiptedAt   int64
	receiptDelay  int64

	dispatchAt int64 // when a frame for one device has to be posted
	partAt     int64 // until when no part of a history is posted
	councilAt  int64 // when this device's Raft state has to be posted

	gapCheckAt        int64 // when to check for data that this device lacks
	resendRequestedAt int64 // when it last requested a full resend
	resendDelay       int64
}

// earliest returns the monotonic time of the next timer, or 0 if none is set. The timers are for posting events,
// posting an acknowledgement, and checking for missing data.
func (s *schedule) earliest() int64 {
	postAt := session.Earlier(session.Earlier(s.scanAt, s.partAt), session.Earlier(s.dispatchAt, s.councilAt))
	return session.Earlier(postAt, session.Earlier(s.receiptAt, s.gapCheckAt))
}

// begin schedules the first check for events to post to the store-and-forward relays, and the first check for
// missing data. It is called once the relays have been read to the end.
func (s *schedule) begin(now int64) {
	s.surveyAt, s.reviewedAt = 0, 0
	s.scheduleScan(now, batchDelay, allEvents)
	s.scheduleGapCheck(now)
}

// scheduleGapCheck schedules a check for data that this device lacks, gapDelay from now, unless one is scheduled
// sooner.
func (s *schedule) scheduleGapCheck(now int64) {
	s.gapCheckAt = session.Earlier(s.gapCheckAt, now+gapDelay)
}

// postBackoff spaces letters while posting fails.
var postBackoff = timing.Backoff[int64]{Min: minLetterInterval, Max: 32 * minLetterInterval}

// scheduleScan schedules a scan for events to post to the relays in waitMs milliseconds, unless a scan is due
// sooner. Only events with a Lamport time of at most upTo will trigger a post.
func (s *schedule) scheduleScan(now, waitMs int64, upTo uint64) {
	at := now + waitMs
	// The backoff since the last post may delay the scan further.
	if s.postedAt != 0 {
		at = max(at, s.postedAt+postBackoff.Delay(s.failures))
	}
	if s.scanAt == 0 || at < s.scanAt {
		s.scanAt, s.upTo = at, upTo
	}
}

// IsDue reports whether the caller should compose a letter (store-and-forward message) and post it to the relays.
func (m *Mailbox) IsDue() bool { return m.read && m.schedule.due && m.phase().posts() != postsNothing }

// Flush makes everything that waits to be posted to the relays due at once. Call it before this device goes
// offline.
func (m *Mailbox) Flush() {
	s := &m.schedule
	s.scanAt, s.upTo, s.gapCheckAt, s.receiptedAt = m.now(), allEvents, m.now(), 0
	s.receiptAt, s.yield.until = 0, 0
	if !m.read {
		return
	}
	isScheduled := s.dispatchAt != 0 || s.councilAt != 0
	if s.due || isScheduled || m.needsReceipt() {
		s.due, s.urgent = true, true
	}
}

// scheduleLetter marks a letter (store-and-forward message) as due if there are events, requests or an
// acknowledgement to post. It runs only the checks whose timers have expired.
func (m *Mailbox) scheduleLetter() {
	s, now := &m.schedule, m.now()
	m.checkCopy()
	if s.seen != m.progress() {
		m.scheduleScanForNew()
		s.scheduleGapCheck(now)
		m.inbox.isBehind = m.inbox.isBehind && m.lacksNamedEvents()
		m.scheduleDispatches() // a recipient may have replaced its key
	}
	if s.due {
		return
	}
	if !m.facts.IsDurable() {
		return // the next output follows at once
	}
	m.repeatIfDue()
	m.stragglers.queueSlips()
	m.queuePart()
	if s.scanAt != 0 && s.scanAt <= now {
		m.scan()
	}
	if s.gapCheckAt != 0 && s.gapCheckAt <= now {
		s.gapCheckAt = 0
		m.checkBehind()
		if !m.peers.AnyMemberConnected() {
			m.contents.Fetcher().SkipUnneeded()
		}
		wantsEnclosure := m.requester.wantsEnclosure() && !m.nextRange(m.stored.cursor).isOld
		s.due = s.due || wantsEnclosure || m.wantsResend()
		m.hailLeads()
		if s.resendRequestedAt != 0 && m.hasGap() {
			s.gapCheckAt = max(s.resendRequestedAt+s.resendDelay, now+gapDelay)
		}
	}
	if s.dispatchAt != 0 && s.dispatchAt <= now {
		s.dispatchAt = 0
		s.due = true
	}
	m.scheduleCouncil()
	m.scheduleReceipt()
}

// scheduleScanForNew schedules a check for new events to post to the relays. To avoid duplicate posts, the delay
// is shortest for an event's author, longer for the Raft leader, and longest for other members.
func (m *Mailbox) scheduleScanForNew() {
	s, facts := &m.schedule, m.facts
	own, wait := m.lastSeqOf(facts.Self()), int64(0)
	switch {
	case own > s.own:
		wait = authorDelay
	case facts.State().Host == facts.Self():
		wait = hostDelay
	default:
		wait = othersDelay + m.jitter(2*othersDelay)
	}
	if wait < othersDelay && len(m.peers.ConnectedMembers()) == 0 {
		wait = batchDelay
	}
	s.seen, s.own = m.progress(), own
	s.scheduleScan(m.now(), wait, max(facts.State().Lamport, facts.Pending().Lamport))
}

// scan marks a post to the store-and-forward relays as due, if some member lacks an event or has an unanswered
// request.
func (m *Mailbox) scan() {
	s := &m.schedule
	s.scanAt = 0
	m.readers.updateRecipients()
	p := m.gather()
	// An event triggers a post only after a delay, during which it may still be delivered directly.
	hasOverdueEvent := p.oldest != 0 && p.oldest <= s.upTo
	owesAnswer := m.stored.hasOpenRequests() || len(m.copyCheck.proofs) > 0
	switch {
	case p.box == nil:
	case p.isAhead && p.oldest == 0: // it yields
		s.scheduleScan(m.now(), int64(s.yield.until)-m.now(), allEvents)
	case hasOverdueEvent || owesAnswer:
		s.due, s.urgent = true, true
	case m.stored.OwesLetter && len(m.stored.Recipients) > 0:
		s.due, s.urgent = true, true
	case p.oldest != 0:
		s.own = min(s.own, p.firstOwn-1) // one of these is new
		m.scheduleScanForNew()
	default:
		m.markCleared(p)
	}
	if p.box == nil || p.oldest == 0 && !p.more {
		m.endRefill()
	}
	m.publishStatus()
}

// needsReceipt reports whether this device should post its version vector to the relays as an acknowledgement,
// even though no member lacks an event.
func (m *Mailbox) needsReceipt() bool {
	facts := m.facts
	if len(facts.State().Members) == 1 || facts.FatalError() != nil {
		return false
	}
	orderUnposted := m.stored.Order < m.stored.provenIndex() && m.stored.Order+1 >= facts.Log().First()
	isIdleHost := m.schedule.scanAt == 0 && m.isLastHost()
	hasRecords := isIdleHost && orderUnposted && m.areRecordsNews()
	neverPosted := m.stored.Last == 0
	if neverPosted || m.hasUnannouncedEvent() || hasRecords {
		return true
	}
	if m.stored.OwesLetter {
		return true
	}
	if m.stored.OnSpares && m.schedule.postedAt == 0 { // each run tries whether the other relays work again
		return true
	}
	if m.currentSideNews().adds(m.stored.SidePosted) || m.rejoins.keyFrameToPost(false) != nil {
		return true
	}
	return m.hasUnpostedRead() || m.schedule.received && !bytes.Equal(m.schedule.lastHave, wire.Marshal(m.have()))
}

// areRecordsNews reports whether a host's unposted records are worth a letter. A single voter writes some at each
// start, which can wait for the next event unless they change the council or a link has carried them.
func (m *Mailbox) areRecordsNews() bool {
	for _, r := range m.stored.Recipients {
		if r.Index > m.stored.Order {
			return true
		}
	}
	isLineNew := m.wall()-m.stored.LineAt < letterTTL // the members may still be comparing sides
	return isLineNew || len(m.peers.ConnectedPeers()) > 0 || m.stored.CouncilPosted != m.councilHash()
}

// hasUnannouncedEvent reports whether this device has signed an event that none of its posts to the relays
// mentions yet.
func (m *Mailbox) hasUnannouncedEvent() bool {
	return m.lastSeqOf(m.facts.Self()) > m.stored.Marked && !m.facts.Config().Planted.Has(planted.Unmarked)
}

// receiptBackoff spaces the letters that hold only a receipt.
var receiptBackoff = timing.Backoff[int64]{Min: minReceiptDelay, Max: maxReceiptDelay}

// scheduleReceipt schedules a post to the relays that only acknowledges what this device holds, if one is needed.
// The post becomes due once its backoff has passed.
func (m *Mailbox) scheduleReceipt() {
	s, now := &m.schedule, m.now()
	isAwaited := s.hasNewMessage || m.hasUnpostedRead()
	mayHurry := isAwaited || m.hasUnannouncedEvent()
	if s.due || s.receiptAt > now && !mayHurry {
		return
	}
	if !m.needsReceipt() {
		s.receiptAt, s.received, s.hasNewMessage = 0, false, false
		return
	}
	pause := s.receiptDelay
	if m.hasUnannouncedEvent() {
		pause = min(pause, maxMarkDelay)
	}
	spread := int64(len(m.facts.State().Members)) * tickDelayPerMember
	if isAwaited {
		pause = min(pause, max(maxTickDelay, spread))
	}
	at := s.receiptedAt + pause
	if s.received && !m.peers.AnyMemberConnected() { // the last letter of a conversation follows it soon
		at = min(at, s.postedAt+max(maxOrderDelay, spread))
	}
	s.receiptAt = session.Earlier(s.receiptAt, max(now+minReceiptDelay/2, at, s.postedAt+postBackoff.Delay(s.failures)))
	if s.receiptAt > now {
		return
	}
	s.receiptDelay = receiptBackoff.Next(s.receiptDelay)
	if s.receiptedAt == 0 || now-s.receiptedAt > 2*maxReceiptDelay {
		s.receiptDelay = minReceiptDelay
	}
	s.due, s.receiptAt, s.receiptedAt = true, 0, now
}
