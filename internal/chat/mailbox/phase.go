package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/session"
)

// phase is the state of the mailbox on this device (spec/mail.md#phases). It is derived, and never persisted.
type phase int

// The phases, in order of precedence.
const (
	phaseUnused    phase = iota // the user has not agreed, or the chat has never had relays
	phaseParting                // the user is withdrawing the consent
	phaseOn                     // the newest box has relays
	phaseClosing                // it has none, and the news of that is not posted yet
	phaseAnswering              // it is off, and a member has a request
	phaseDraining               // it is off, and the boxes may hold unread letters
	phaseOff                    // no relay is contacted
	phaseCount
)

// readScope is what a phase reads. Each value includes the ones before it.
type readScope int

const (
	readsNothing readScope = iota
	readsBoxes             // the chat's boxes, the leads and the personal box
	readsAll               // also the boxes of invites
)

// postScope is what a phase posts in letters. Each value includes the ones before it.
type postScope int

const (
	postsNothing postScope = iota
	postsAnswers           // responses to requests, without events or entries
	postsBacklog           // the log up to the amend that turned the mailbox off
	postsAll
)

// display is how a phase appears to the user and to the rest of the chat. Each value includes the ones before it.
type display int

const (
	showsOff     display = iota
	showsClosing         // a message may still get into a box
	showsOn              // the relays are in use, and events are signed for them
)

// phaseRule is one row of phaseRules.
type phaseRule struct {
	name  string
	reads readScope
	posts postScope
	shows display
	while func(situation) bool // the phase ends when this turns false, or that of an earlier row turns true
}

var phaseRules = [phaseCount]phaseRule{
	phaseUnused:    {"unused", readsNothing, postsNothing, showsOff, situation.isUnused},
	phaseParting:   {"parting", readsAll, postsNothing, showsOn, func(s situation) bool { return s.isWithdrawing }},
	phaseOn:        {"on", readsAll, postsAll, showsOn, func(s situation) bool { return s.hasRelays }},
	phaseClosing:   {"closing", readsAll, postsBacklog, showsClosing, func(s situation) bool { return s.hasBacklog }},
	phaseAnswering: {"answering", readsAll, postsAnswers, showsOff, situation.isAnswering},
	phaseDraining:  {"draining", readsBoxes, postsNothing, showsOff, situation.isDraining},
	phaseOff:       {"off", readsNothing, postsNothing, showsOff, func(situation) bool { return true }},
}

func (p phase) String() string   { return phaseRules[p].name }
func (p phase) reads() readScope { return phaseRules[p].reads }
func (p phase) posts() postScope { return phaseRules[p].posts }
func (p phase) shows() display   { return phaseRules[p].shows }

// situation is all that the phase depends on. Times are Unix ms; 0 means never.
type situation struct {
	now int64

	hasConsent    bool
	isWithdrawing bool // see SayFarewell
	hadRelays     bool // some box has relays
	hasRelays     bool // the newest box has

	// The rest matters only while the newest box has no relays.
	offSince    int64
	hasBacklog  bool // entries up to the newest box are not posted
	hasRequests bool
	drainsUntil int64 // see storedBoxes
	hasLead     bool  // a member has named a later box with relays
}

// phase returns the first phase whose condition holds.
func (s situation) phase() phase {
	p := phaseUnused
	for !phaseRules[p].while(s) {
		p++
	}
	return p
}

func (s situation) isUnused() bool {
	needsNoFarewell := s.isWithdrawing && !s.hasRelays
	return !s.hasConsent || !s.hadRelays || needsNoFarewell
}

func (s situation) isAnswering() bool { return s.hasRequests && s.now-s.offSince < letterTTL }

func (s situation) isDraining() bool { return s.now < s.drainsUntil || s.hasLead }

// phases derives the phase from the parts above it, and publishes it to the rest of the chat.
//
// Invariant: after publishStatus, planned is what the phase reads. When that changes, the boxes count as unread, no
// letter is due, and the Plan has a new version.
type phases struct {
	localLog
	status *session.Status

	signals     *signals
	obligations *obligations
	rejoins     *rejoins
	boxes       *Boxes
	readers     *Readers
	backlog     *Backlog
	joinBoxes   *joinbox.Boxes

	planned readScope // of the current Plan
	read    bool      // the boxes were read to their end
}

// phase returns the current phase.
func (ph *phases) phase() phase { return ph.situation().phase() }

// situation collects the inputs of the phase.
func (ph *phases) situation() situation {
	s := situation{
		now:           ph.wall(),
		hasConsent:    ph.boxes.enabled,
		isWithdrawing: ph.now() < ph.boxes.partingUntil,
		hadRelays:     ph.boxes.lastOpen() != nil,
		hasRelays:     len(ph.boxes.Relays()) > 0,
	}
	if s.hasRelays || !s.hadRelays {
		return s
	}
	s.offSince, s.drainsUntil = ph.boxes.newest().Since, ph.boxes.stored.DrainsUntil
	s.hasBacklog = ph.backlog.unpostedRange(ph.backlog.stored.cursor).box != nil
	s.hasRequests = ph.obligations.hasOpenRequests()
	s.hasLead = slices.ContainsFunc(ph.boxes.stored.Leads, func(l *lead) bool { return ph.facts.Knows(l.From) && len(l.Relays) > 0 })
	return s
}

// nextRange chooses which range of the log this device posts next to the store-and-forward relays, and to which
// queue. The returned parcel holds only that choice; gather adds the contents.
func (ph *phases) nextRange(after cursor) parcel {
	p := ph.backlog.unpostedRange(after)
	posts := ph.phase().posts()
	if p.box == nil && posts != postsNothing {
		p.box = ph.boxes.lastOpen()
		p.isClosed = posts == postsAnswers
	}
	return p
}

// publishStatus tells the chat's other components whether the store-and-forward relays are usable, and which of
// this device's events are stored there.
func (ph *phases) publishStatus() {
	phase := ph.phase()
	if phase.reads() != ph.planned {
		ph.planned = phase.reads()
		ph.read = false
		ph.signals.clearDue()
		ph.boxes.planChanged()
	}
	own := ph.backlog.mailedSpan()
	if enclosed := ph.backlog.stored.Enclosed; enclosed != 0 && own.First <= enclosed+1 {
		own = span{1, max(own.Last, enclosed)}
	}
	if ph.boxes.IsUnannounced() || ph.readers.isAloneOnSpares() || ph.boxes.isLeftBehind() {
		own = span{}
	}
	ph.status.SetMail(session.Mail{
		On: phase.shows() == showsOn, Open: ph.read && phase.shows() == showsOn, First: own.First, Last: own.Last,
		Rejoining: len(ph.rejoins.keyless) > 0, HasLead: len(ph.boxes.stored.Leads) > 0, HoldMs: ph.joinBoxes.Hold(),
	})
}

// leadsChanged stores the leads, and has the caller read the boxes again.
func (ph *phases) leadsChanged() {
	ph.read = false
	ph.signals.markChanged()
	ph.boxes.planChanged()
	ph.publishStatus()
}

func (ph *phases) setRead(isRead bool) { ph.read = isRead }
