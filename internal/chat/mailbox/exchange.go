package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
)

// exchange is what the user sees of this device's exchange with the relays.
type exchange struct {
	unreachable bool // no relay of the newest box answers

	// What the view was last notified of.
	state            demes.MailState
	behind           demes.Behind
	isRefilling      bool
	own              span // from its last signed event to its last queued one
	posted           span
	removalFrom      uint64
	isChangingVoters bool
}

// SetUnreachable records whether all relays of the newest box have failed.
func (m *Mailbox) SetUnreachable(unreachable bool) { m.exchange.unreachable = unreachable }

// State returns why this device may lack what the members have posted, or "" if it has read it all or uses no mailbox.
func (m *Mailbox) State() demes.MailState {
	switch {
	case !m.boxes.IsOn() || m.phases.planned != readsAll || m.phases.read:
		return ""
	case m.exchange.unreachable:
		return demes.MailUnreachable
	}
	return demes.MailUpdating
}

// Behind returns whether this device lacks messages although it has read the mailbox, and has to wait for a member.
func (m *Mailbox) Behind() demes.Behind {
	if !m.phases.read || !m.boxes.IsOn() || m.peers.AnyMemberConnected() {
		return ""
	}
	hasWritten := func(r *recipient) bool { return m.wall()-r.WroteAt < letterTTL }
	isUnanswered := m.catchUp.wasAway && m.catchUp.awaitsResend()
	switch {
	case m.catchUp.isBehind || m.boxes.isLeftBehind():
		return demes.BehindKnown
	case isUnanswered && !m.readers.anyRecipient(hasWritten):
		return demes.BehindPossible
	}
	return ""
}

// PostsMessages reports whether a new message can still get into a box. After the mailbox was turned off, it can until
// that change has been posted.
func (m *Mailbox) PostsMessages() bool { return m.phases.phase().shows() >= showsClosing }

// CanDecide reports whether a majority of the council is known to vote by mail, and this device would hear of it.
func (m *Mailbox) CanDecide() bool { return m.boxes.IsOn() && m.council.HasMajority() }

// notifyExchange has the view rebuilt if State, HasUnposted or the acting voters may have changed.
func (m *Mailbox) notifyExchange() {
	self, now := m.facts.Self(), exchange{unreachable: m.exchange.unreachable}
	if m.boxes.IsOn() {
		now.state, now.own, now.posted = m.State(), span{m.lastSeqOf(self), m.outbox.LastOwn()}, m.backlog.mailedSpan()
		now.behind, now.isRefilling = m.Behind(), m.backlog.stored.Refilling
		now.removalFrom = m.writer.stored.RemovalFrom
		now.isChangingVoters = !slices.Equal(m.hosts.Deciders(), m.facts.State().Council)
	}
	if now != m.exchange {
		m.exchange = now
		m.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}
