package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// inbox is the state of the letters received since this process started.
type inbox struct {
	waiting   waitlist
	positions map[uint64]Position // that are not stored yet, by the IDs of their boxes

	hasNewSides bool  // a member's report has changed since publishSides
	sidesDay    int64 // the day for which the reports were published; 0: none are

	expulsions     []expulsion
	linkFirstUntil timing.Mono      // see linkFirstDelay
	online         []demes.DeviceID // see DrainOnline

	marks         map[demes.DeviceID]uint64 // the last event of each author that a letter names
	order         uint64                    // the highest index that a letter has an order for
	wasRead       bool                      // the box was read to its end once
	lastOwn       uint64                    // the number of this device's last letter that was found
	mayHaveMissed bool                      // letters may have expired unread
	wasAway       bool                      // that was so at some time in this run
	isBehind      bool                      // see checkBehind
}

// letter is a received letter whose signature has been verified.
type letter struct {
	*wire.LetterBody
	from     demes.DeviceID
	size     int
	recorded bool // its sender was a member, and everything but its events and its order is processed

	readAt       int64 // Mono ms
	isRequested  bool  // a resend was requested while it waited
	isOfLeftLine bool  // its order is of another line, from which no member writes

	expiry    int64 // Unix ms until which it counts as a copy at the relays
	isPartial bool  // this device has yet to post events that its order may name

	isDoubted bool   // its order did not fit or lacked a proof, and does not count as posted
	nextEpoch uint64 // the first MLS epoch in which its dispatches were not tried yet
}

// Step verifies and applies letters (store-and-forward messages) that were read from the relays. A letter that
// depends on missing data is buffered and retried later. Letters may arrive twice, and in any order.
func (m *Mailbox) Step(letters [][]byte) {
	in := &m.inbox
	// Checked only once: after a letter that turns the mailbox off, the next may turn it on again.
	if m.phase().reads() == readsNothing {
		return
	}
	for _, raw := range letters {
		if m.facts.Gone() {
			return
		}
		body, from, err := wire.OpenLetter(raw, m.facts.ChatID())
		if err != nil || len(body.GetHave().GetMarks()) > session.MaxMarks {
			continue
		}
		if slip := body.GetSlip(); slip != nil {
			m.stepSlip(from, slip, raw)
			continue
		}
		fromEarlierMembership := from == m.facts.Self() && body.GetNumber() < m.stored.Began
		if fromEarlierMembership {
			continue
		}
		l := &letter{LetterBody: body, from: from, size: len(raw), readAt: m.now()}
		m.dropOutdatedParts(l)
		if m.apply(l) {
			continue
		}
		m.acceptStrangersEvents(l)
		if !in.waiting.hasRoomFor(l) {
			m.retryWaiting()
		}
		in.waiting.add(l)
	}
	m.retryWaiting()
	if len(letters) > 0 {
		m.reads.SaveMarks() // before the caller persists its cursors: a silent member does not repeat a receipt
	}
	m.schedule.scheduleGapCheck(m.now())
}

// apply applies the metadata, events and committed log entries in a letter (mailbox message). It returns false if
// part of the letter depends on data that has not arrived, so that it has to be retried.
func (m *Mailbox) apply(l *letter) (done bool) {
	facts := m.facts
	if facts.Gone() || m.roster.IsRevoked(l.from) {
		return true
	}
	if !l.recorded {
		if facts.State().Members[l.from] == nil {
			if m.roster.HasLeftFreely(l.from) {
				m.openDispatches(l)
			}
			return facts.Knows(l.from) && m.predatesDeparture(l) // entries that have not arrived yet may add the sender
		}
		l.recorded = true
		m.recordMetadata(l)
		m.detectForks(l)
	}
	var fresh []*wire.Event
	for _, raw := range l.Events {
		if m.lacks(raw) {
			fresh = append(fresh, raw)
		}
	}
	if len(fresh) > 0 && m.stepEvents(l.from, &wire.Events{Events: fresh}) != nil {
		fresh = nil // a retry would fail too
	}
	m.schedule.hasNewMessage = m.schedule.hasNewMessage || len(fresh) > 0
	if l.Order != nil && m.applyOrder(l) {
		l.Order = nil
	}
	m.openDispatches(l)
	l.Events = slices.DeleteFunc(fresh, func(raw *wire.Event) bool { return !m.lacks(raw) })
	return len(l.Events) == 0 && l.Order == nil && !m.awaitsKeys(l)
}

// recordMetadata applies the parts of a letter (mailbox message) other than events and log entries. These are the
// sender's progress and requests, and responses to earlier requests. It also records what the relays are now known
// to hold.
func (m *Mailbox) recordMetadata(l *letter) {
	l.expiry = m.expiryOf(l)
	if l.from == m.facts.Self() {
		m.inbox.lastOwn = max(m.inbox.lastOwn, l.GetNumber())
		m.checkOwnLetter(l)
		l.isPartial = l.GetMore() // it may have overtaken a repetition; Posted has moved the cursor if not
	} else {
		m.handleReceipt(l)
	}
	m.council.HandleLetter(l.from, l.GetNumber(), l.GetCouncil(), m.read)
	m.recordPosted(l)
	for _, one := range l.GetEnclosures() {
		m.requester.readEnclosure(l.from, one)
	}
	if !l.GetMore() {
		m.recordExpected(l)
	} else if s := &m.schedule; s.resendRequestedAt != 0 && l.from != m.facts.Self() {
		s.resendRequestedAt = m.now() // a new request would restart the answer that is under way
	}
}

// handleReceipt records which events and log entries the sender of a letter (mailbox message) holds. It also
// queues the sender's requests for a resend or for message contents.
func (m *Mailbox) handleReceipt(l *letter) {
	r, facts := m.readers.recipient(l.from), m.facts
	m.membership.HandleRemovalNotes(l.GetHave().GetRemovals())
	m.schedule.received = m.schedule.received || len(l.Events) > 0 || l.Order != nil
	m.recordCopyEvidence(l)
	m.recordContest(l)
	m.keys.RecordHave(l.from, l.GetHave())
	m.receipts.Collector().Record(l.from, l.GetEarly())
	if l.GetNumber() < r.Number {
		return
	}
	r.Spares = l.GetSpares()
	m.recordSide(l, r)
	m.rejoins.recordKeyFrame(l)
	index := m.proofs.SharedWith(l.from, m.sharedIndex(wire.GetHead(l.GetHave().GetHead())))
	r.holds, r.Pending = map[demes.DeviceID]uint64{}, map[demes.DeviceID]uint64{}
	for _, raw := range l.GetHave().GetMarks() {
		mark := wire.GetMark(raw)
		r.holds[mark.Device] = mark.Seq
		if author := facts.State().Members[mark.Device]; author != nil && mark.Seq > author.LastSeq {
			r.Pending[mark.Device] = mark.Seq
		}
	}
	m.readers.recordDelivered(l)
	if l.GetNumber() == r.Number {
		return
	}
	m.proofs.HandleLetter(l.from, l.LetterBody)
	r.Number, r.Index, r.OwedSince, m.stored.changed = l.GetNumber(), max(r.Index, index), 0, true
	r.Box, r.NamesBox = cmp.Or(l.GetBox(), r.Box), l.GetBox() != 0
	r.Revoked = l.GetRevoked()[:min(len(l.GetRevoked()), len(demes.Hash{}))]
	if r.Number > r.OffAt {
		r.OffAt, r.Farewell, r.KnowsOut = 0, nil, false
	}
	m.readFarewells(l)
	if !m.roster.IsOut(l.from) {
		m.joinBoxes.MergeAccepted(l.GetAccepted())
	}
	if m.wall()-r.WroteAt > letterTTL {
		m.stored.Wanted = nil // a member who is back may have it
	}
	r.WroteAt = int64(min(l.GetNumber(), uint64(max(m.wall(), 0))))
	m.confirmTime(r.WroteAt)
	m.recordProtocol(l, r)
	m.peers.Attendance().RecordSeen(l.from, r.WroteAt)
	m.recordOnline(l.from)
	isNewResend := m.updateService(l, r)
	if isNewResend {
		r.Index = index
	}
	if isNewResend || m.hasMissedOff(l.from, r) {
		m.repostFor(l.from, r)
	}
	m.queueEnclosureRequest(l, r)
}

// markOf returns the last event by author that the sender of a letter (mailbox message) holds, according to the
// letter's version vector. The result's Seq is 0 if the sender holds none.
func markOf(l *letter, author demes.DeviceID) demes.Mark {
	for _, raw := range l.GetHave().GetMarks() {
		if mark := wire.GetMark(raw); mark.Device == author {
			return mark
		}
	}
	return demes.Mark{Device: author}
}

// recordExpected records which events and log entries a letter (mailbox message) refers to, so that missing ones
// can be detected.
func (m *Mailbox) recordExpected(l *letter) {
	in := &m.inbox
	if in.marks == nil {
		in.marks = map[demes.DeviceID]uint64{}
	}
	for _, raw := range l.GetHave().GetMarks() {
		if mark := wire.GetMark(raw); len(in.marks) < session.MaxMarks || in.marks[mark.Device] != 0 {
			in.marks[mark.Device] = max(in.marks[mark.Device], mark.Seq)
		}
	}
	if entries := l.GetOrder().GetEntries(); len(entries) > 0 && l.GetHave().GetHead().GetLine() == m.facts.State().Head.Line {
		in.order = max(in.order, l.GetOrder().GetFrom()+uint64(len(entries))-1)
	}
	isLeader := l.GetCouncil().GetState().GetRole() == wire.VoterState_LEADER
	// A voter cannot follow without these entries. A newcomer may lack the secret of the week in which they were posted.
	isNeeded := isLeader || m.proofs.Proven() == 0
	if head := l.GetHave().GetHead(); isNeeded && head.GetLine() == m.facts.State().Head.Line {
		in.order = max(in.order, head.GetIndex())
	}
}

// hasGap reports whether this device may have missed data that was sent through the store-and-forward relays.
func (m *Mailbox) hasGap() bool {
	in, state := &m.inbox, m.facts.State()
	// Either received letters refer to events or entries that never arrived, or letters may have expired unread.
	for d, seq := range in.marks {
		if member := state.Members[d]; member != nil && !member.Leaving && seq > m.lastSeqOf(d) {
			return true
		}
	}
	lacksOrder := in.order > state.Head.Index || m.proofs.IsStalled() || m.lacksBox()
	return in.mayHaveMissed || slices.ContainsFunc(in.waiting.letters, (*letter).needsResend) || lacksOrder
}

// lacksBox reports whether a member's recent letter names a box that begins after the log here ends.
func (m *Mailbox) lacksBox() bool {
	head := m.facts.State().Head
	for d, r := range m.stored.Recipients {
		isOfLine := r.Side == nil || r.Side.Line == head.Line
		isAhead := isOfLine && r.Box > head.Index
		if isAhead && m.WroteRecently(d) && !m.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// mayBeBehind reports whether the members may have settled entries that this device has yet to get.
func (m *Mailbox) mayBeBehind() bool { return m.hasGap() || m.inbox.wasAway && m.awaitsResend() }
