// Package mailbox lets members chat who are not online together. It writes letters (encrypted messages) to a box
// that relays store, and reads the letters of the other members (spec/members.md#mailboxes).
//
// A letter contains what a keeper may send, and is verified in the same way. So a box is trusted with nothing. This
// package only tracks what some member lacks and the box does not hold.
//
//	stored.go      what survives a restart
//	phase.go       whether the mailbox is on, and what it reads, posts and shows
//	boxes.go       where letters go: the relays, and the rotating secrets
//	clock.go       a wrong date, and the confirmed time
//	spares.go      spare relays, and who reads the relays in use
//	server.go      a mailbox at the chat's own server
//	read.go        applying received letters; waiting.go has those that cannot be applied yet
//	positions.go   how far the next run need not read
//	write.go       composing the next letter; parcel.go selects its part of the log, due.go schedules it
//	recipients.go  the progress of the other devices; readers.go tracks it
//	inventory/     what the relays hold, and until when; posted.go fills it
//	repeat.go      posting the backlog again; service.go says for how long
//	yield.go       leaving a repetition to another member
//	obligations.go what is owed to single readers; legacy.go converts the records of earlier releases
//	slips.go       letters outside the numbering; farewell.go has a device's last one
//	stragglers.go  telling a device of the newest box, or of its removal; leads.go has its side
//	detours.go     changing a mailbox whose relays are dead, and following an invite link
//	revocations.go passing on revocations; removals.go announces a removal
//	copies.go      detecting that this device is an old copy
//	receipts.go    delivery and read receipts
//	exchange.go    what the user sees of reading and posting
//	dispatch/      frames for one device
//	enclosures.go  contents for one device; requester.go asks, responder.go answers, history_parts.go paces a history
//	council.go     the part of a letter with which voters run Raft
//	sides.go       following members into another line
//	rejoin.go      regaining lost keys
//	parts/         files in letters; file_origins.go tells it of their messages
//	joinbox/       joining by mail
//
// The caller reads the boxes of the Plan, and passes their letters to Step. When it has read them to the end, it
// calls SetRead and SetPositions. While IsDue, it posts what Compose returns, and calls Posted or Failed. Beside that it posts the
// Slips.
package mailbox

import (
	"encoding/json"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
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
// are offline.
type Mailbox struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	status *session.Status
	out    *session.Turn

	outbox      *outbox.Outbox
	receipts    *receipts.Receipts
	keys        *keys.Keys
	contents    *contents.Contents
	history     *history.History
	membership  *membership.Membership
	voting      *voting.Voting
	recovery    *recovery.Recovery
	proofs      *proof.Proofs
	replication *replication.Replication
	council     *mailraft.Raft
	stepEvents  func(from demes.DeviceID, m *wire.Events) error // handles events as if they had arrived in a frame
	handleJoin  func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer
	updatePhase func()

	stored storedState

	enabled bool      // the user allows contacting relays
	planned readScope // of the current Plan
	read    bool      // the boxes were read to their end
	version uint64    // counts the changes of the Plan
	week    uint32    // for which the Plan was made
	expired uint32    // the confirmed week of the last deleteExpired
	renewAt int64     // Mono ms when this device rotates the secret; 0: no rotation is needed
	boxSent session.PerPeer[int64]

	partingUntil  int64 // Mono ms; see SayFarewell
	skipsOldBoxes bool  // entries from before the newest box go there too

	inbox       inbox
	schedule    schedule
	copyCheck   copyCheck
	revocations revocations
	choice      choice
	exchange    exchange
	slips       [Lanes]SlipQueue

	servers Servers

	readers    *readers
	stragglers *stragglers
	requester  *requester
	responder  *responder
	rejoins    *rejoins
	dispatches *dispatch.Queue
	joinBoxes  *joinbox.Boxes
}

// Components are the other parts of a chat that its Mailbox uses.
type Components struct {
	Outbox      *outbox.Outbox
	Receipts    *receipts.Receipts
	Keys        *keys.Keys
	Contents    *contents.Contents
	History     *history.History
	Membership  *membership.Membership
	Voting      *voting.Voting
	Recovery    *recovery.Recovery
	Proofs      *proof.Proofs
	Replication *replication.Replication
	Council     *mailraft.Raft
	// StepEvents applies the events of a letter, as if its sender had sent them in a frame.
	StepEvents func(from demes.DeviceID, m *wire.Events) error
	// HandleJoin returns the reply to a join request by mail, and leaves the commit to the end of the turn.
	HandleJoin func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer
	// UpdatePhase is called when this device may have learned that it is out.
	UpdatePhase func()
}

// New returns a chat's Mailbox, which exchanges messages with offline members through store-and-forward relays. No
// relays are set yet.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, reads *session.Reads, status *session.Status, out *session.Turn,
	c Components,
) *Mailbox {
	m := &Mailbox{
		boxSent:  session.NewPerPeer[int64](peers),
		localLog: localLog{facts, &clock{}}, roster: roster, peers: peers, hosts: hosts, reads: reads, status: status, out: out,
		outbox: c.Outbox, keys: c.Keys, contents: c.Contents, history: c.History, membership: c.Membership, voting: c.Voting, receipts: c.Receipts,
		proofs: c.Proofs, replication: c.Replication, council: c.Council, recovery: c.Recovery, stepEvents: c.StepEvents, updatePhase: c.UpdatePhase,
		handleJoin: c.HandleJoin,
	}
	m.initParts()
	c.Contents.Metadata().OnMailboxChange(m.boxSettled)
	return m
}

// initParts creates the parts of the mailbox. Each gets only what it needs.
func (m *Mailbox) initParts() {
	k := &m.stored
	m.readers = &readers{localLog: m.localLog, roster: m.roster, peers: m.peers, hosts: m.hosts, reads: m.reads, out: m.out, stored: k}
	m.dispatches = dispatch.NewQueue(m.facts, m.roster, &k.Owed, dispatch.Owner{Persist: m.persist, Reschedule: m.scheduleDispatches, IsCutOff: m.readers.isCutOff})
	m.joinBoxes = joinbox.New(m.facts, m.roster, m.peers, m.hosts, m.membership, &k.storedJoinBoxes, &k.Owed, joinbox.Owner{
		Persist: m.persist, Replan: m.planChanged, HasArrived: m.readers.hasArrived, Announce: m.announce, MayServe: m.mayServe,
		HandleJoin: m.handleJoin, MayBeBehind: m.mayBeBehind, Welcomed: m.welcomed,
		Relays: m.Relays, Post: m.postResponse,
	})
	m.stragglers = &stragglers{
		localLog: m.localLog, roster: m.roster, hosts: m.hosts, stored: k, readers: m.readers, joinBoxes: m.joinBoxes, revocations: &m.revocations, slips: &m.slips[Short],
	}
	m.requester = &requester{localLog: m.localLog, peers: m.peers, contents: m.contents, history: m.history, stored: k, schedule: &m.schedule}
	m.responder = &responder{localLog: m.localLog, roster: m.roster, contents: m.contents, history: m.history, stored: k}
	m.rejoins = &rejoins{facts: m.facts, roster: m.roster, peers: m.peers, keys: m.keys, membership: m.membership}
}

// persist makes the next Save store the state. A chat without a mailbox stores none.
func (m *Mailbox) persist() { m.stored.changed = m.stored.changed || m.stored.hasAnyBox() }

// announce makes a letter due at once.
func (m *Mailbox) announce() {
	m.stored.OwesLetter, m.stored.changed = true, true
	m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
}

// JoinBoxes returns the boxes in which this device looks for join requests.
func (m *Mailbox) JoinBoxes() *joinbox.Boxes { return m.joinBoxes }

// HasBoxes reports whether the chat has a mailbox, or has had one.
func (m *Mailbox) HasBoxes() bool { return m.stored.hasAnyBox() }

// IsEnabled returns what SetEnabled has set.
func (m *Mailbox) IsEnabled() bool { return m.enabled }

// IsOn reports whether the chat has relays and the user allows this device to contact them.
func (m *Mailbox) IsOn() bool { return m.phase().shows() == showsOn }

// Restore loads the persisted state of the mailbox after a restart.
func (m *Mailbox) Restore(values journal.Values) error {
	if len(values[Value]) == 0 {
		return nil
	}
	m.stored.Line = m.facts.State().Head.Line // the fourth release stored none
	if err := json.Unmarshal(values[Value], &m.stored); err != nil {
		return fmt.Errorf("read the mailbox: %w", err)
	}
	for d, r := range m.stored.Recipients {
		r.holds = r.Pending
		m.publishProtocol(d, r)
	}
	m.restoreLegacy(values[Value])
	m.version++
	m.publishStatus()
	return nil
}

// SetEnabled sets whether this device may contact the chat's store-and-forward relays.
//
// copyID signals that the device's data directory is a copy and may be outdated. Pass a new, non-empty value after
// each copy; otherwise pass "" or the previous value.
func (m *Mailbox) SetEnabled(enabled bool, copyID string) {
	// After a copy, the mailbox alone cannot confirm that the local state is current. That decision is persisted
	// together with copyID, so a crash cannot undo it.
	isNewCopy := copyID != "" && copyID != m.stored.CopyID
	if isNewCopy {
		m.stored.CopyID = copyID
		m.stored.changed = m.stored.changed || len(m.stored.Boxes) > 0
	}
	mustReset := !enabled || isNewCopy
	if mustReset && (m.stored.Vouches || m.stored.Resend != 0) {
		m.stored.Vouches, m.stored.Resend, m.stored.changed = false, 0, true
	}
	if !enabled && m.stored.Last != 0 && !m.stored.OwesLetter {
		m.stored.OwesLetter, m.stored.changed = true, true
	}
	if m.enabled == enabled {
		return
	}
	m.enabled, m.partingUntil, m.slips = enabled, 0, [Lanes]SlipQueue{}
	m.publishStatus()
	for _, d := range m.peers.ConnectedMembers() {
		*m.boxSent.Of(d) = 0
		m.SendBox(d)
	}
}

// Version returns a counter that increases whenever the set of store-and-forward queues to read from the relays
// changes; see Plan. The counter is 0 if the chat has never had such a queue.
func (m *Mailbox) Version() uint64 { return m.version }

// planChanged increments the Version counter, to signal that the set of store-and-forward queues to read from the
// relays has changed. It does nothing if the chat has never had such a queue.
func (m *Mailbox) planChanged() {
	if len(m.stored.Boxes) > 0 || m.version > 0 {
		m.version++
	}
	m.inbox.positions = nil
}

// SetRead records whether the caller has read all of the chat's queues at the store-and-forward relays to the end,
// and can post to each. This device posts nothing while that is false.
//
// The version identifies the list of queues that was read; see Plan.
func (m *Mailbox) SetRead(version uint64, caughtUp bool) {
	// Having read an outdated list of queues does not count.
	caughtUp = caughtUp && version == m.version
	if caughtUp && m.planned != readsNothing && len(m.Relays()) == 0 {
		m.endDrain()
	}
	caughtUp = caughtUp && m.phase().reads() == readsAll
	if caughtUp == m.read {
		return
	}
	m.read = caughtUp
	if caughtUp {
		m.checkLastLetter()
		m.checkCopy()
		m.checkBehind()
		m.schedule.begin(m.now())
		m.joinBoxes.Pause() // the chat may have ignored the last submission
		m.scheduleDispatches()
	}
	m.publishSides()
	m.publishStatus()
}

// IsRead reports whether the boxes are read to their end.
func (m *Mailbox) IsRead() bool { return m.read }

// PostsMessages reports whether a new message can still get into a box. After the mailbox was turned off, it can until
// that change has been posted.
func (m *Mailbox) PostsMessages() bool { return m.phase().shows() >= showsClosing }

// publishStatus tells the chat's other components whether the store-and-forward relays are usable, and which of
// this device's events are stored there.
func (m *Mailbox) publishStatus() {
	phase := m.phase()
	if phase.reads() != m.planned {
		m.planned = phase.reads()
		m.read, m.schedule.due = false, false
		m.planChanged()
	}
	own := m.mailedSpan()
	if enclosed := m.stored.Enclosed; enclosed != 0 && own.First <= enclosed+1 {
		own = span{1, max(own.Last, enclosed)}
	}
	if m.IsUnannounced() || m.stored.isAloneOnSpares() || m.isLeftBehind() {
		own = span{}
	}
	m.status.SetMail(session.Mail{
		On: phase.shows() == showsOn, Open: m.read && phase.shows() == showsOn, First: own.First, Last: own.Last,
		Rejoining: len(m.rejoins.keyless) > 0, HasLead: len(m.stored.Leads) > 0, HoldMs: m.joinBoxes.Hold(),
	})
}

// Review does the periodic work for messaging through store-and-forward relays: it rotates secrets, refreshes the
// list of invites, and retries received data that could not be applied yet.
//
// Call it whenever the chat processes a frame, command or timer, before new events are signed.
func (m *Mailbox) Review() {
	m.applyDeferredBox()
	if len(m.stored.Boxes) == 0 {
		return
	}
	m.readers.restoreDelivered()
	m.followLine()
	m.reviewClock()
	m.expireWeekly()
	m.rotateSecret()
	m.checkAnnounced()
	defer m.publishSides() // also once the user has withdrawn the consent
	if !m.enabled {
		return
	}
	m.retryWaiting()
	if m.read {
		m.reviewObligations()
	}
	m.joinBoxes.Update(m.outbox.LastOwn())
	if m.read {
		m.joinBoxes.Answer()
	} else {
		m.joinBoxes.Pause()
	}
	m.reviewLeads()
	m.reviewChoice()
	m.publishStatus()
	if vouches := m.planned == readsAll && (m.stored.Vouches || m.facts.Checked()); vouches != m.stored.Vouches {
		m.stored.Vouches, m.stored.changed = vouches, true
	}
	m.reviewRevocations()
	m.requester.applyEnclosure()
	if m.read {
		m.rejoins.stepKeyFrames()
	}
	m.reviewCouncil()
	m.reviewProofs()
	if m.read {
		m.recordRead()
		m.judgeExpulsions()
	}
}

// Save persists the state of the mailbox if it has changed, and schedules the next post to the relays. Call it
// after the chat has processed a frame, command or timer.
func (m *Mailbox) Save() {
	if m.stored.hasAnyBox() && m.hasEnded() {
		m.queueFarewell(wire.Slip_OUT)
		m.stored, m.inbox = storedState{changed: true}, inbox{}
		m.initParts()
		m.planChanged()
		m.publishStatus()
	}
	for lane := range m.slips {
		m.slips[lane].tick(m.now())
	}
	if m.read && m.phase().posts() != postsNothing {
		m.scheduleLetter()
		m.storePositions()
	}
	m.notifyExchange()
	if !m.stored.changed {
		return
	}
	var value []byte
	m.stored.changed = false
	if m.stored.hasAnyBox() {
		m.stored.HasInventory = true
		value, _ = json.Marshal(m.stored) // never fails
	}
	m.out.Put(Value, value)
}

// hasEnded reports whether this device is done with the chat's store-and-forward relays, because it has left the
// chat or was removed.
func (m *Mailbox) hasEnded() bool {
	me := m.facts.State().Members[m.facts.Self()]
	hasLeft := me != nil && me.Leaving
	nothingToPost := !m.enabled || m.stored.Order >= m.facts.State().Head.Index
	// A device that has announced its departure does not wait for its removal, because a departing Raft voter may
	// never be removed.
	return m.facts.Gone() || hasLeft && nothingToPost
}

// Deadline returns the time at which Review and Save must next be called, in monotonic ms, or 0 if the chat has no
// mailbox.
func (m *Mailbox) Deadline() int64 {
	var at int64
	for _, lane := range m.slips {
		at = session.Earlier(at, lane.retryAt)
	}
	if m.now() < m.partingUntil {
		return session.Earlier(at, m.partingUntil)
	}
	if len(m.stored.Boxes) == 0 {
		return at
	}
	at = session.Earlier(at, m.renewAt)
	if until := int64(m.inbox.linkFirstUntil); until > m.now() {
		at = session.Earlier(at, until)
	}
	at = session.Earlier(at, m.now()-m.now()%hour+hour) // the wall clock may jump into another week
	if m.read && !m.schedule.due {
		at = session.Earlier(at, m.schedule.earliest())
		if wait := m.schedule.surveyAt - m.wall(); wait > 0 {
			at = session.Earlier(at, m.now()+wait)
		}
	}
	if m.read {
		at = session.Earlier(at, m.joinBoxes.Deadline())
	}
	return at
}
