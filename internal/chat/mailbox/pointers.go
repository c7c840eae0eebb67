package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/wire"
)

// StepPersonal handles letters that were read from this device's personal box.
func (m *Mailbox) StepPersonal(letters [][]byte) {
	if m.phases.phase().reads() == readsNothing || m.facts.Gone() {
		return
	}
	for _, raw := range letters {
		s, from, err := wire.OpenPersonal(m.facts.Config().Key, m.facts.ChatID(), raw)
		switch {
		case err != nil || m.isKnownOut(from):
		case s.GetPointer() != nil:
			m.addLead(from, s)
		case s.GetExpulsion() != nil:
			m.inbox.queueExpulsion(from, s)
		}
	}
	m.reviewLeads()
}

func (m *Mailbox) isKnownOut(d demes.DeviceID) bool { return m.facts.Knows(d) && m.roster.IsOut(d) }

// addLead starts reading the box that a pointer names, in place of its sender's earlier one.
func (m *Mailbox) addLead(from demes.DeviceID, s *wire.Slip) {
	info, isMember := s.GetPointer(), m.facts.Knows(from)
	if info.GetIndex() <= m.boxes.newest().Index {
		if s.GetHead().GetIndex() >= info.GetIndex() { // its sender's log has reached the box
			m.correctRelays(from, info)
		}
		missedConfirmation := isMember && s.GetWrittenMs() > int64(m.numbering.Last)
		if missedConfirmation {
			m.signals.oweLetter()
		}
		return
	}
	isOutdated := slices.ContainsFunc(m.boxes.stored.Leads, func(l *lead) bool { return l.From == from && l.Written >= s.GetWrittenMs() })
	if !wire.ValidMailbox(info) || isOutdated || m.boxes.isShutOut(from) {
		return
	}
	mayFollow := isMember || m.catchUp.isLonely() && m.boxes.mayFollowStranger(info)
	if !mayFollow {
		return
	}
	m.boxes.putLead(from, s)
	m.phases.leadsChanged()
}

// correctRelays takes the relays of the newest box from a pointer, if this device could not read an entry before that
// box. A renewal names no relays, so it may have kept ones that this entry had replaced.
func (m *Mailbox) correctRelays(from demes.DeviceID, info *wire.Mailbox) {
	b, unread := m.boxes.newest(), m.contents.Unopened()
	mayHaveMissed := !unread.Empty() && unread.From < b.Index
	isSameBox := wire.ValidMailbox(info) && info.GetIndex() == b.Index && len(b.Relays) > 0
	namesOthers := len(info.GetRelays()) > 0 && !slices.Equal(info.GetRelays(), b.Relays)
	mayChoose := m.facts.State().IsMember(from) && m.roster.MayChooseRelays(from, 0) && m.contents.Standing(from).Allows(policy.Arrange)
	isCorrection := mayHaveMissed && isSameBox && namesOthers
	if !isCorrection || !mayChoose {
		return
	}
	m.boxes.replaceRelays(info)
	m.repeater.repostAll()
	m.requester.askAgain()
	m.signals.oweLetter()
	m.phases.leadsChanged()
}

// reviewLeads adopts the leads that the log has reached, and drops those that are of no more use.
func (m *Mailbox) reviewLeads() {
	if len(m.boxes.stored.Leads) == 0 || !m.facts.IsDurable() {
		return
	}
	var rest []*lead
	for _, l := range m.boxes.stored.Leads {
		isExpired := m.wall()-l.Since > letterTTL
		switch {
		case m.isKnownOut(l.From) || l.Index <= m.boxes.newest().Index:
		case m.facts.Knows(l.From) && l.Index <= m.sharedIndex(demes.Head{Line: l.Line, Index: m.facts.State().Head.Index}):
			m.acceptBox(l.From, l.wireAt(0), m.isUnreadableAmend(l.Index))
		case !isExpired:
			rest = append(rest, l)
		}
	}
	if len(rest) < len(m.boxes.stored.Leads) {
		m.boxes.keepLeads(rest)
		m.repeater.repostAll() // nobody may have read what it posted to the old box
		m.requester.askAgain()
		m.phases.leadsChanged()
	}
}
