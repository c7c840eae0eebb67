package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A device that was away cannot tell who is still a member. So it only reads the box that a pointer names: a lead. It
// posts its letters there once its log has reached that box, and still has the sender (spec/members.md#the-way-back).

const (
	// linkFirstDelay is how long an expulsion waits while a member is connected, in ms. The link brings the entry of
	// the removal, which a voter has to sign before it goes.
	linkFirstDelay = 2_000
	// maxLeads bounds the leads, and the expulsions that wait to be judged.
	maxLeads = 4
	// lonelyAfter is how long the voters must have been silent before a pointer of an unknown device counts, in ms.
	lonelyAfter = wire.WeekMs
)

// lead is a box that this device's log has not reached.
type lead struct {
	box
	From    demes.DeviceID
	Line    uint64 // of its sender
	Written int64  // Unix ms, by its sender's clock

	hailed, isHailPosted bool // in this run
}

type expulsion struct {
	*wire.Expulsion
	from demes.DeviceID
}

// StepPersonal handles letters that were read from this device's personal box.
func (m *Mailbox) StepPersonal(letters [][]byte) {
	if m.phase().reads() == readsNothing || m.facts.Gone() {
		return
	}
	for _, raw := range letters {
		s, from, err := wire.OpenPersonal(m.facts.Config().Key, m.facts.ChatID(), raw)
		switch {
		case err != nil || m.isKnownOut(from):
		case s.GetPointer() != nil:
			m.addLead(from, s)
		case s.GetExpulsion() != nil:
			m.queueExpulsion(from, s)
		}
	}
	m.reviewLeads()
}

func (m *Mailbox) isKnownOut(d demes.DeviceID) bool { return m.facts.Knows(d) && m.roster.IsOut(d) }

// addLead starts reading the box that a pointer names, in place of its sender's earlier one.
func (m *Mailbox) addLead(from demes.DeviceID, s *wire.Slip) {
	k, info, isMember := &m.stored, s.GetPointer(), m.facts.Knows(from)
	if info.GetIndex() <= k.newest().Index {
		if s.GetHead().GetIndex() >= info.GetIndex() { // its sender's log has reached the box
			m.correctRelays(from, info)
		}
		missedConfirmation := isMember && s.GetWrittenMs() > int64(k.Last)
		k.OwesLetter = k.OwesLetter || missedConfirmation
		return
	}
	isOutdated := slices.ContainsFunc(k.Leads, func(l *lead) bool { return l.From == from && l.Written >= s.GetWrittenMs() })
	if !wire.ValidMailbox(info) || isOutdated || m.isShutOut(from) {
		return
	}
	if !isMember && !m.mayFollowStranger(info) {
		return
	}
	b := *m.newBox(info)
	b.deleteOldSecrets(weekOf(m.confirmedTime()))
	k.Leads = slices.DeleteFunc(k.Leads, func(l *lead) bool { return l.From == from })
	k.Leads = append(k.Leads[max(0, len(k.Leads)+1-maxLeads):], &lead{box: b, From: from, Line: s.GetHead().GetLine(), Written: s.GetWrittenMs()})
	m.leadsChanged()
}

// correctRelays takes the relays of the newest box from a pointer, if this device could not read an entry before that
// box. A renewal names no relays, so it may have kept ones that this entry had replaced.
func (m *Mailbox) correctRelays(from demes.DeviceID, info *wire.Mailbox) {
	k, b, unread := &m.stored, m.stored.newest(), m.contents.Unopened()
	mayHaveMissed := !unread.Empty() && unread.From < b.Index
	isSameBox := wire.ValidMailbox(info) && info.GetIndex() == b.Index && len(b.Relays) > 0
	namesOthers := len(info.GetRelays()) > 0 && !slices.Equal(info.GetRelays(), b.Relays)
	mayChoose := m.facts.State().IsMember(from) && m.roster.MayChooseRelays(from, 0) && m.contents.Standing(from).Allows(policy.Arrange)
	isCorrection := mayHaveMissed && isSameBox && namesOthers
	if !isCorrection || !mayChoose {
		return
	}
	before := *b
	b.Relays, b.Spares, b.Renews, b.Position = info.GetRelays(), wire.SparesOf(info), false, Position{}
	k.recordRelayChange(&before, b)
	k.Reposted, k.Asked, k.OwesLetter = 0, nil, true
	m.leadsChanged()
}

// mayFollowStranger reports whether to read a box that an unknown device names. That may be a member who joined
// later, or a former member with a new key. So it displaces no lead, and brings no new relay.
func (m *Mailbox) mayFollowStranger(info *wire.Mailbox) bool {
	k := &m.stored
	known := union(k.lastOpen().Relays, m.sparesFor(k.lastOpen()))
	isNew := func(relay string) bool { // a server's pass changes with each removal
		return !slices.ContainsFunc(known, func(old string) bool { return wire.WithoutPass(old) == wire.WithoutPass(relay) })
	}
	namesNewRelay := slices.ContainsFunc(union(info.GetRelays(), info.GetSpares()), isNew)
	return m.isLonely() && len(k.Leads) < maxLeads && !namesNewRelay
}

// isLonely reports whether nobody has written lately who would know of a later box. That takes a voter: the other
// members may be as far behind as this device. An only voter can have missed only a continuation, which anybody may know.
func (m *Mailbox) isLonely() bool {
	state := m.facts.State()
	isOnlyVoter := slices.Equal(state.Council, []demes.DeviceID{m.facts.Self()})
	since := max(m.wall()-lonelyAfter, m.stored.LostAt) // a later letter may be among those that the relays have lost
	for d, r := range m.stored.Recipients {
		wouldKnow := isOnlyVoter || state.Votes(d)
		if wouldKnow && r.WroteAt > since {
			return false
		}
	}
	return true
}

func (m *Mailbox) leadsChanged() {
	m.stored.changed, m.read = true, false
	m.planChanged()
	m.publishStatus()
}

// reviewLeads adopts the leads that the log has reached, and drops those that are of no more use.
func (m *Mailbox) reviewLeads() {
	k := &m.stored
	if len(k.Leads) == 0 || !m.facts.IsDurable() {
		return
	}
	var rest []*lead
	for _, l := range k.Leads {
		isExpired := m.wall()-l.Since > letterTTL
		switch {
		case m.isKnownOut(l.From) || l.Index <= k.newest().Index:
		case m.facts.Knows(l.From) && l.Index <= m.sharedIndex(demes.Head{Line: l.Line, Index: m.facts.State().Head.Index}):
			m.acceptBox(l.From, l.wireAt(0), m.isUnreadableAmend(l.Index))
		case !isExpired:
			rest = append(rest, l)
		}
	}
	if len(rest) < len(k.Leads) {
		k.Leads, k.Reposted, k.Asked = rest, 0, nil // nobody may have read what it posted to the old box
		m.leadsChanged()
	}
}

// hailLeads asks in each lead for the entries that lead up to it, once in a run.
func (m *Mailbox) hailLeads() {
	for _, l := range m.stored.distinctLeads(weekOf(m.wall())) {
		if !l.hailed {
			l.hailed = true
			hail := m.slipTo(&l.box, &wire.Slip{Head: wire.PutHead(m.facts.State().Head), Kind: &wire.Slip_Hail{Hail: true}})
			hail.onPosted = func() {
				l.isHailPosted = true
				m.out.Notify(session.Notice{Kind: session.NoticeMode})
			}
			m.slips[Short].add(hail)
		}
	}
}

// distinctLeads returns one lead for each box that can be read.
func (k *storedState) distinctLeads(week uint32) (out []*lead) {
	for _, l := range k.Leads {
		isSame := func(other *lead) bool {
			return other.secretIn(week) == l.secretIn(week) && slices.Equal(other.Relays, l.Relays)
		}
		if len(l.Relays) > 0 && !slices.ContainsFunc(out, isSame) {
			out = append(out, l)
		}
	}
	return out
}

// isLeftBehind reports whether a member says that the others have moved to a box that this device cannot post to yet.
func (m *Mailbox) isLeftBehind() bool {
	return slices.ContainsFunc(m.stored.Leads, func(l *lead) bool { return m.facts.Knows(l.From) })
}

// queueExpulsion retains an expulsion of this membership for judgeExpulsions.
func (m *Mailbox) queueExpulsion(from demes.DeviceID, s *wire.Slip) {
	k, in, x := &m.stored, &m.inbox, s.GetExpulsion()
	isCurrent := x.GetIndex() > m.facts.State().Head.Index && s.GetWrittenMs() > int64(k.Began)
	if wire.Device(x.GetDevice()) != m.facts.Self() || !isCurrent {
		return
	}
	in.expulsions = slices.DeleteFunc(in.expulsions, func(old expulsion) bool { return old.from == from })
	if m.facts.Knows(from) || len(in.expulsions) < maxLeads {
		in.expulsions = append(in.expulsions, expulsion{x, from})
		in.linkFirstUntil = timing.Mono(m.now() + linkFirstDelay)
	}
	if at := slices.IndexFunc(k.Leads, func(l *lead) bool { return l.From == from }); at >= 0 {
		k.Leads = slices.Delete(k.Leads, at, at+1)
		m.leadsChanged()
	}
}

// judgeExpulsions ends this membership if somebody who may remove this device says that it is over. That waits for
// the letters and leads, which may show that this somebody was removed first.
func (m *Mailbox) judgeExpulsions() {
	awaitsLink := timing.Mono(m.now()) < m.inbox.linkFirstUntil && m.peers.AnyMemberConnected()
	if len(m.inbox.expulsions) == 0 || m.isLeftBehind() || awaitsLink {
		return
	}
	members := m.facts.State().Members
	me := members[m.facts.Self()]
	for _, x := range m.inbox.expulsions {
		if m.facts.Gone() || x.GetIndex() <= m.facts.State().Head.Index {
			continue
		}
		m.membership.HandleRemovalNotes([]*wire.RemovalNote{x.GetNote()})
		isMember := !m.roster.IsOut(x.from)
		isProven := m.roster.RemovalOf(me) != nil || isMember && ledger.MayRemove(members[x.from], me)
		switch {
		case isProven && x.GetLeft():
			m.status.Dismiss()
		case isProven:
			m.status.Expel()
		case isMember && x.from != me.Device:
			m.readers.recordUnread(m.readers.recipient(x.from), true) // that one reads no letter of this device
		}
	}
	m.inbox.expulsions = nil
	m.updatePhase()
}
