package mailbox

import "github.com/demes-chat/demes"

const (
	// lookInterval is the time between two looks into a mailbox that is off, in ms: daily, with some slack.
	lookInterval = 20 * hour
	// reopenTimeout is how long a member's claim that it is turning the mailbox on counts, in ms. The user sees the
	// mailbox as off meanwhile, so a member who never returns must not keep it in use.
	reopenTimeout = absenceTimeout
)

// phase is the state of the mailbox on this device (spec/members.md#phases). It is derived, and never persisted.
type phase int

// The phases, in order of precedence.
const (
	phaseUnused    phase = iota // the user has not agreed, or the chat has never had relays
	phaseParting                // the user is withdrawing the consent
	phaseOn                     // the newest box has relays
	phaseReopening              // it has none, and a change that names some is pending
	phaseClosing                // the news that the mailbox is off is not posted yet
	phaseAnswering              // it is off, and a member has a request
	phaseLooking                // it is off, and this device checks whether it is on again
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
	showsOpen            // the relays are in use, and events are signed for them
	showsOn              // with the state of the exchange, and who reads the mailbox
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
	phaseReopening: {"reopening", readsAll, postsAll, showsOpen, situation.isReopening},
	phaseClosing:   {"closing", readsAll, postsBacklog, showsClosing, func(s situation) bool { return s.hasBacklog }},
	phaseAnswering: {"answering", readsAll, postsAnswers, showsOff, func(s situation) bool { return s.hasRequests }},
	phaseLooking:   {"looking", readsBoxes, postsNothing, showsOff, situation.isLookDue},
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
	hasPendingRelays bool  // this device has a pending change that names some
	reopenClaimedAt  int64 // when a member last wrote that it has one
	hasBacklog       bool  // entries up to the newest box are not posted
	hasRequests      bool
	isIsolated       bool  // there are other members, and none is connected
	alwaysListens    bool  // this device is a browser, or has a lead
	listensUntil     int64 // until when news is expected
	lookedAt         int64 // when the boxes were last read in this run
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

func (s situation) isReopening() bool {
	isClaimed := s.reopenClaimedAt != 0 && s.now-s.reopenClaimedAt < reopenTimeout
	return s.hasPendingRelays || isClaimed
}

func (s situation) isLookDue() bool {
	expectsNews := s.alwaysListens || s.now < s.listensUntil
	hasLookedLately := s.lookedAt != 0 && s.lookedAt <= s.now && s.now-s.lookedAt < lookInterval
	return s.isIsolated && (expectsNews || !hasLookedLately)
}

// phase returns the current phase.
func (m *Mailbox) phase() phase { return m.situation().phase() }

// situation collects the inputs of the phase.
func (m *Mailbox) situation() situation {
	k := &m.stored
	s := situation{
		now:           m.wall(),
		hasConsent:    m.enabled,
		isWithdrawing: m.now() < m.partingUntil,
		hadRelays:     k.lastOpen() != nil,
		hasRelays:     len(m.Relays()) > 0,
	}
	if s.hasRelays || !s.hadRelays {
		return s
	}
	members := m.facts.State().Members
	me := members[m.facts.Self()]
	s.hasPendingRelays = len(m.choice.relays) > 0
	s.reopenClaimedAt = m.reopenClaimedAt()
	s.hasBacklog = m.unpostedRange(k.cursor).box != nil
	s.hasRequests = k.hasOpenRequests()
	s.isIsolated = len(members) > 1 && !m.peers.AnyMemberConnected()
	s.alwaysListens = len(k.Leads) > 0 || me != nil && me.IsBrowser()
	s.listensUntil = k.ListensUntil
	if m.hasLooked {
		s.lookedAt = k.LookedAt
	}
	return s
}

// reopenClaimedAt returns when a member who may choose relays last wrote that it is turning the mailbox on, or 0.
// This device may lack the keys or earlier events to read that change, and can request them only in an open mailbox.
func (m *Mailbox) reopenClaimedAt() (at int64) {
	for d, r := range m.stored.Recipients {
		isCurrent := r.Reopens && r.reads(m.stored.newest())
		if isCurrent && m.mayReopen(d) {
			at = max(at, r.WroteAt)
		}
	}
	return at
}

func (m *Mailbox) mayReopen(d demes.DeviceID) bool {
	return !m.roster.IsOut(d) && !m.isShutOut(d) && m.roster.MayChooseRelays(d, 0)
}
