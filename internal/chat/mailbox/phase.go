package mailbox

import "slices"

// phase is the state of the mailbox on this device (spec/members.md#phases). It is derived, and never persisted.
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
	drainsUntil int64 // see storedState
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
	s.offSince, s.drainsUntil = k.newest().Since, k.DrainsUntil
	s.hasBacklog = m.unpostedRange(k.cursor).box != nil
	s.hasRequests = k.hasOpenRequests()
	s.hasLead = slices.ContainsFunc(k.Leads, func(l *lead) bool { return m.facts.Knows(l.From) && len(l.Relays) > 0 })
	return s
}

// endDrain records that a mailbox that is off was read to its end.
func (m *Mailbox) endDrain() {
	if m.stored.DrainsUntil != 0 {
		m.stored.DrainsUntil, m.stored.changed = 0, true
	}
	m.hailLeads()
	m.judgeExpulsions()
}
