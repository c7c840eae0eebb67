// Package mailbox lets members chat who are not online together. It writes letters (encrypted messages) to a box
// that relays store, and reads the letters of the other members (spec/mail.md#mailboxes).
//
// A letter contains what a keeper may send, and is verified in the same way. So a box is trusted with nothing. This
// package only tracks what some member lacks and the box does not hold.
//
// The caller reads the boxes of the Plan, and passes their letters to Step. When it has read them to the end, it
// calls SetRead and Boxes.SetPositions. While Writer.IsDue, it posts what Writer.Compose returns, and calls Posted or
// Failed. Beside that it posts the Slips.
//
// # Parts
//
// The state is divided among parts. Each assigns only its own fields, and uses only the parts above it in this list.
// A part's type is in the first of its files.
//
//	signals      signals.go      requests to store the state, to write a letter, or to look for gaps
//	numbering    numbering.go    the numbers of this device's letters
//	obligations  obligations.go  the table of what is owed to single readers
//	Revocations  revocations.go  the revocations that letters pass on
//	rejoins      rejoin.go       regaining lost keys
//	Boxes        boxes.go        where letters go, and the user's consent
//	             relays.go       choosing relays; spares.go has the spare ones, server.go the chat's own server
//	             secrets.go      rotating and deleting secrets; clock.go has the confirmed time
//	             leads.go        boxes that the log has not reached; blocked.go has one that a block defers
//	             detours.go      relays to which the chat may be moving
//	             positions.go    how far the next run need not read
//	Readers      readers.go      what the other devices have; recipients.go has the record of each
//	             receipts.go     what their letters acknowledge; versions.go has their protocols
//	             absence.go      how long they have been silent; farewell.go has those that stopped reading
//	Backlog      backlog.go      how far the log is posted; parcel.go selects the next range
//	             posted.go       what the relays hold, and until when
//	requester    requester.go    asking for contents and the history
//	CatchUp      catchup.go      gaps, and resend requests; waiting.go has the letters that cannot be applied yet
//	phases       phase.go        whether the mailbox is on, and what it reads, posts and shows
//	Sides        sides.go        members in another line
//	copyCheck    copies.go       detecting that this device is an old copy
//	slips        slips.go        letters outside the numbering
//	stragglers   stragglers.go   telling a device of the newest box, or of its removal
//	responder    responder.go    building an enclosure; annexes.go addresses it to its reader
//	answers      answers.go      serving single readers; service.go says for how long
//	             enclosures.go   their requests for contents; history_parts.go paces a history
//	repeater     repeat.go       posting the backlog again; yield.go leaves that to another member
//	Writer       write.go        composing the next letter; due.go schedules it
//	             council.go      its part with which voters run Raft; removals.go announces a removal
//	             unposted.go     what the user has to stay for
//	inbox        read.go         applying a letter; orders.go applies its order
//	             expulsions.go   learning of this device's removal
//
// Mailbox is below them all, and handles what concerns several:
//
//	mailbox.go       reading and saving; review.go has the work of each turn
//	components.go    creating the parts, and handing them out
//	stored.go        what survives a restart; legacy.go converts the records of earlier releases
//	plan.go          what the caller reads
//	consent.go       the user's consent
//	switching.go     changing to a new box; pointers.go follows the members to one
//	dates.go         recovering from a wrong date
//	welcome.go       what a guest gets
//	exchange.go      what the user sees of reading and posting
//	file_origins.go  the messages of files, for package parts
//
// The packages in its folders are inventory (copies at the relays), dispatch (frames for one device), joinbox
// (joining by mail) and parts (files in letters).
package mailbox

import (
	"encoding/json"
	"fmt"

	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Value is the key under which the mailbox's state is stored, as JSON.
var Value = storekey.NewChat("mailbox", storekey.OfDevice, storekey.KeptOnRejoin)

const (
	hour = 3_600_000
	day  = 24 * hour
)

// Mailbox is one device's end of a chat's store-and-forward queue, which third-party relays hold for members who
// are offline. It routes the inputs that concern several parts, and stores their state.
//
// Invariants:
//   - A field of a part is assigned only by that part's methods.
//   - A part refers only to those that are listed above it here, and never to the Mailbox. Package joinbox is the
//     exception: it calls welcomed and postResponse through its Owner.
type Mailbox struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	out    *session.Turn

	outbox   *outbox.Outbox
	receipts *receipts.Receipts
	keys     *keys.Keys
	contents *contents.Contents
	history  *history.History
	council  *mailraft.Raft

	signals     *signals
	numbering   *numbering
	obligations *obligations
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
	slips       *slips
	stragglers  *stragglers
	responder   *responder
	answers     *answers
	repeater    *repeater
	writer      *Writer
	inbox       *inbox

	storedJoinBoxes joinbox.Stored // package joinbox assigns it
	exchange        exchange
}

// Restore loads the persisted state of the mailbox after a restart.
func (m *Mailbox) Restore(values journal.Values) error {
	if len(values[Value]) == 0 {
		return nil
	}
	m.backlog.enterLine(m.facts.State().Head.Line) // the fourth release stored none
	if err := json.Unmarshal(values[Value], m.state()); err != nil {
		return fmt.Errorf("read the mailbox: %w", err)
	}
	m.readers.restore()
	m.restoreLegacy(values[Value])
	m.boxes.markRestored()
	m.phases.publishStatus()
	return nil
}

// Step verifies and applies letters (store-and-forward messages) that were read from the relays. A letter that
// depends on missing data is buffered and retried later. Letters may arrive twice, and in any order.
func (m *Mailbox) Step(letters [][]byte) {
	// Checked only once: after a letter that turns the mailbox off, the next may turn it on again.
	if m.phases.phase().reads() == readsNothing {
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
			m.inbox.stepSlip(from, slip, raw)
			continue
		}
		fromEarlierMembership := from == m.facts.Self() && body.GetNumber() < m.numbering.Began
		if fromEarlierMembership {
			continue
		}
		l := &letter{LetterBody: body, from: from, size: len(raw), readAt: m.now()}
		m.inbox.dropOutdatedParts(l)
		if m.inbox.apply(l) {
			continue
		}
		m.inbox.acceptStrangersEvents(l)
		if !m.catchUp.waiting.hasRoomFor(l) {
			m.inbox.retryWaiting()
		}
		m.catchUp.waiting.add(l)
	}
	m.inbox.retryWaiting()
	if len(letters) > 0 {
		m.reads.SaveMarks() // before the caller persists its cursors: a silent member does not repeat a receipt
	}
	m.signals.scheduleGapCheck()
}

// SetRead records whether the caller has read all of the chat's queues at the store-and-forward relays to the end,
// and can post to each. This device posts nothing while that is false.
//
// The version identifies the list of queues that was read; see Plan.
func (m *Mailbox) SetRead(version uint64, caughtUp bool) {
	// Having read an outdated list of queues does not count.
	caughtUp = caughtUp && version == m.boxes.version
	if caughtUp && m.phases.planned != readsNothing && len(m.boxes.Relays()) == 0 {
		m.boxes.endDrain()
		m.slips.hailLeads()
		m.inbox.judgeExpulsions()
	}
	caughtUp = caughtUp && m.phases.phase().reads() == readsAll
	if caughtUp == m.phases.read {
		return
	}
	m.phases.setRead(caughtUp)
	if caughtUp {
		m.checkLastLetter()
		m.copyCheck.checkCopy()
		m.catchUp.checkBehind()
		m.repeater.surveyAtOnce()
		m.answers.reviewAtOnce()
		m.signals.scheduleScan(batchDelay, allEvents)
		m.signals.scheduleGapCheck()
		m.joinBoxes.Pause() // the chat may have ignored the last submission
		m.answers.scheduleDispatches()
	}
	m.sides.publishSides()
	m.phases.publishStatus()
}

// IsRead reports whether the boxes are read to their end.
func (m *Mailbox) IsRead() bool { return m.phases.read }

// Save persists the state of the mailbox if it has changed, and schedules the next post to the relays. Call it
// after the chat has processed a frame, command or timer.
func (m *Mailbox) Save() {
	if m.boxes.HasAny() && m.hasEnded() {
		m.slips.queueFarewell(wire.Slip_OUT)
		m.reset()
		m.boxes.planChanged()
		m.phases.publishStatus()
	}
	for lane := range m.slips.lanes {
		m.slips.lanes[lane].tick(m.now())
	}
	if m.phases.read && m.phases.phase().posts() != postsNothing {
		m.writer.scheduleLetter()
		m.storePositions()
	}
	m.notifyExchange()
	if !m.signals.takeChanged() {
		return
	}
	var value []byte
	if m.boxes.HasAny() {
		value, _ = json.Marshal(m.state()) // never fails
	}
	m.out.Put(Value, value)
}

// hasEnded reports whether this device is done with the chat's store-and-forward relays, because it has left the
// chat or was removed.
func (m *Mailbox) hasEnded() bool {
	if m.facts.Gone() {
		return true
	}
	me := m.facts.State().Members[m.facts.Self()]
	if me == nil || !me.Leaving {
		return false
	}
	// A device that has announced its departure does not wait for its removal, because a departing Raft voter may
	// never be removed.
	isPosted := m.backlog.stored.Order >= m.facts.State().Head.Index
	return !m.boxes.enabled || isPosted && !m.readers.awaitsWitness()
}

// Deadline returns the time at which Review and Save must next be called, in monotonic ms, or 0 if the chat has no
// mailbox.
func (m *Mailbox) Deadline() int64 {
	var at int64
	for _, lane := range m.slips.lanes {
		at = session.Earlier(at, lane.retryAt)
	}
	if m.now() < m.boxes.partingUntil {
		return session.Earlier(at, m.boxes.partingUntil)
	}
	if len(m.boxes.stored.Boxes) == 0 {
		return at
	}
	at = session.Earlier(at, m.boxes.renewAt)
	if until := int64(m.inbox.linkFirstUntil); until > m.now() {
		at = session.Earlier(at, until)
	}
	at = session.Earlier(at, m.now()-m.now()%hour+hour) // the wall clock may jump into another week
	if m.phases.read && !m.signals.due {
		at = session.Earlier(at, m.writer.earliest())
		if wait := m.repeater.surveyAt - m.wall(); wait > 0 {
			at = session.Earlier(at, m.now()+wait)
		}
	}
	if m.phases.read {
		at = session.Earlier(at, m.joinBoxes.Deadline())
	}
	return at
}
