package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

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

// hasAllMarks reports whether a letter certainly names all that its sender holds, which may be less than before.
func (l *letter) hasAllMarks() bool { return l.GetResend() != 0 }

// inbox applies received letters: it passes each of their fields to the part that it concerns.
//
// Invariants:
//   - All but the events, the order and the dispatches of a letter is applied once, as soon as its sender is a member.
//   - A device has sent at most one of the expulsions.
type inbox struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	status *session.Status

	receipts    *receipts.Receipts
	keys        *keys.Keys
	membership  *membership.Membership
	proofs      *proof.Proofs
	replication *replication.Replication
	council     *mailraft.Raft
	stepEvents  func(from demes.DeviceID, m *wire.Events) error
	updatePhase func()

	numbering   *numbering
	revocations *Revocations
	rejoins     *rejoins
	boxes       *Boxes
	readers     *Readers
	backlog     *Backlog
	requester   *requester
	catchUp     *CatchUp
	joinBoxes   *joinbox.Boxes
	phases      *phases
	sides       *Sides
	copyCheck   *copyCheck
	answers     *answers
	repeater    *repeater
	writer      *Writer

	expulsions     []expulsion
	linkFirstUntil timing.Mono // see linkFirstDelay
}

// apply applies the metadata, events and committed log entries in a letter (mailbox message). It returns false if
// part of the letter depends on data that has not arrived, so that it has to be retried.
func (in *inbox) apply(l *letter) (done bool) {
	facts := in.facts
	if facts.Gone() || in.roster.IsRevoked(l.from) {
		return true
	}
	if !l.recorded {
		if facts.State().Members[l.from] == nil {
			if in.roster.HasLeftFreely(l.from) {
				in.openDispatches(l)
			}
			return facts.Knows(l.from) && in.predatesDeparture(l) // entries that have not arrived yet may add the sender
		}
		l.recorded = true
		in.recordMetadata(l)
		in.copyCheck.detectForks(l)
	}
	var fresh []*wire.Event
	for _, raw := range l.Events {
		if in.lacks(raw) {
			fresh = append(fresh, raw)
		}
	}
	if len(fresh) > 0 && in.stepEvents(l.from, &wire.Events{Events: fresh}) != nil {
		fresh = nil // a retry would fail too
	}
	isCrowd := len(facts.State().Members) > crowdSize
	if len(fresh) > 0 && (!isCrowd || slices.ContainsFunc(fresh, isNoCommit)) {
		in.writer.recordNewMessage()
	}
	if l.Order != nil && in.applyOrder(l) {
		l.Order = nil
	}
	in.openDispatches(l)
	l.Events = slices.DeleteFunc(fresh, func(raw *wire.Event) bool { return !in.lacks(raw) })
	return len(l.Events) == 0 && l.Order == nil && !in.awaitsKeys(l)
}

func isNoCommit(raw *wire.Event) bool {
	e, err := wire.ReadEvent(raw)
	return err != nil || e.Kind != demes.KindCommit
}

// recordMetadata applies the parts of a letter (mailbox message) other than events and log entries. These are the
// sender's progress and requests, and responses to earlier requests. It also records what the relays are now known
// to hold.
func (in *inbox) recordMetadata(l *letter) {
	for _, one := range l.GetEnclosures() {
		in.requester.readEnclosure(l.from, one)
	}
	if l.isAnnex() {
		return
	}
	l.expiry = in.backlog.expiryOf(l)
	if l.from == in.facts.Self() {
		in.catchUp.FoundOwn(l.GetNumber())
		in.copyCheck.checkOwnLetter(l)
		l.isPartial = l.GetMore() // it may have overtaken a repetition; Posted has moved the cursor if not
	} else {
		in.handleReceipt(l)
	}
	in.council.HandleLetter(l.from, l.GetNumber(), l.GetCouncil(), in.phases.read)
	in.repeater.recordPosted(l)
	if !l.GetMore() {
		in.catchUp.recordExpected(l)
	} else if l.from != in.facts.Self() {
		in.catchUp.recordPartialAnswer()
	}
}

// handleReceipt records which events and log entries the sender of a letter (mailbox message) holds. It also
// queues the sender's requests for a resend or for message contents.
func (in *inbox) handleReceipt(l *letter) {
	r := in.readers.recipient(l.from)
	in.membership.HandleRemovalProofs(l.GetHave().GetRemovals())
	if len(l.Events) > 0 || l.Order != nil {
		in.writer.recordReceived()
	}
	in.copyCheck.recordCopyEvidence(l)
	in.sides.recordContest(l)
	in.keys.RecordHave(l.from, l.GetHave())
	in.receipts.Collector().Record(l.from, l.GetEarly())
	if l.GetNumber() < r.Number {
		return
	}
	in.sides.recordSide(l, r)
	in.rejoins.recordKeyFrame(l)
	index := in.proofs.SharedWith(l.from, in.sharedIndex(wire.GetHead(l.GetHave().GetHead())))
	in.readers.recordHoldings(l, r)
	in.readers.recordDelivered(l)
	if l.GetNumber() == r.Number {
		return
	}
	in.proofs.HandleLetter(l.from, l.LetterBody)
	in.readers.recordNewest(l, r, index)
	in.readFarewells(l)
	if !in.roster.IsOut(l.from) {
		in.joinBoxes.MergeAccepted(l.GetAccepted())
	}
	if in.wall()-r.WroteAt > letterTTL {
		in.requester.restartAsking() // a member who is back may have it
	}
	in.readers.recordWrittenAt(l, r)
	in.boxes.confirmTime(r.WroteAt)
	in.readers.recordProtocol(l, r)
	in.peers.Attendance().RecordSeen(l.from, r.WroteAt)
	in.readers.recordOnline(l.from)
	isNewResend := in.answers.updateService(l, r)
	if isNewResend {
		in.readers.setIndex(r, index)
	}
	if isNewResend || in.readers.hasMissedOff(l.from, r) {
		in.repeater.repostFor(l.from, r)
	}
	in.answers.queueEnclosureRequest(l, r)
}

// dropOutdatedParts removes the votes and requests from another device's letter of an earlier protocol.
func (in *inbox) dropOutdatedParts(l *letter) {
	if l.from != in.facts.Self() && wire.IsOutdated(l.GetHave().GetVersion()) {
		l.Council, l.Resend, l.Ask, l.Keys = nil, 0, nil, nil
	}
}

// openDispatches decrypts the frames that a letter carries for this device.
func (in *inbox) openDispatches(l *letter) {
	group := in.keys.Group()
	if group == nil || l.from == in.facts.Self() || l.nextEpoch > group.Epoch() {
		return
	}
	// Try once per MLS epoch: the sender may have used a key that this device starts to use only with a later commit.
	l.nextEpoch = group.Epoch() + 1
	l.Dispatches = in.answers.dispatches.Open(group, l.from, l.Dispatches)
	if former := in.keys.FormerGroup(); former != nil {
		l.Dispatches = in.answers.dispatches.Open(former, l.from, l.Dispatches)
	}
}

// awaitsKeys reports whether a letter has dispatches that a commit which this device lacks may let it open.
func (in *inbox) awaitsKeys(l *letter) bool {
	head, own := l.GetHave().GetHead(), in.facts.State().Head
	isAhead := head.GetLine() == own.Line && head.GetIndex() > own.Index
	return isAhead && len(l.Dispatches) > 0 && l.from != in.facts.Self()
}

// readFarewells verifies and records the farewells that a letter passes on.
func (in *inbox) readFarewells(l *letter) {
	for _, raw := range l.GetFarewells()[:min(len(l.GetFarewells()), maxFarewells)] {
		body, from, err := wire.OpenLetter(raw, in.facts.ChatID())
		if err == nil && body.GetSlip().GetFarewell() != wire.Slip_NONE {
			in.stepSlip(from, body.GetSlip(), raw)
		}
	}
}

// stepSlip handles a slip from one of the chat's boxes. raw is its letter.
func (in *inbox) stepSlip(from demes.DeviceID, s *wire.Slip, raw []byte) {
	switch {
	case from == in.facts.Self():
	case s.GetFarewell() != wire.Slip_NONE:
		in.readers.recordFarewell(from, s, raw)
	case in.roster.IsOut(from):
	case s.GetHail():
		in.repeater.answerHail(from, s)
	case s.GetPart() != nil:
		in.answers.recordAnswer(from, s.GetPart(), min(s.GetWrittenMs(), in.wall())+letterTTL)
		in.requester.readEnclosure(from, s.GetPart())
	}
}

// retryState returns the current state of all that a waiting letter may depend on.
func (in *inbox) retryState() retryState {
	_, hosted := in.hosts.CurrentHost()
	return retryState{in.progress(), in.proofs.Version(), hosted, in.facts.IsSwitchingLine()}
}

// retryWaiting retries the waiting letters until they make no more progress, and drops those that have expired.
func (in *inbox) retryWaiting() {
	waiting := &in.catchUp.waiting
	for len(waiting.letters) > 0 && !in.facts.Gone() && waiting.triedAt != in.retryState() {
		waiting.markTried(in.retryState())
		waiting.remove(func(l *letter) bool { return in.apply(l) || in.now()-l.readAt > letterTTL })
		in.joinParts()
	}
}
