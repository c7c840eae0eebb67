package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// maxUnpostedScan limits how many of this device's newest events HasUnposted reads in search of a message.
const maxUnpostedScan = 32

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
	case !m.IsOn() || m.planned != readsAll || m.read:
		return ""
	case m.exchange.unreachable:
		return demes.MailUnreachable
	}
	return demes.MailUpdating
}

// Behind returns whether this device lacks messages although it has read the mailbox, and has to wait for a member.
func (m *Mailbox) Behind() demes.Behind {
	if !m.read || !m.IsOn() || m.peers.AnyMemberConnected() {
		return ""
	}
	hasWritten := func(r *recipient) bool { return m.wall()-r.WroteAt < letterTTL }
	isUnanswered := m.inbox.wasAway && m.awaitsResend()
	switch {
	case m.inbox.isBehind || m.isLeftBehind():
		return demes.BehindKnown
	case isUnanswered && !m.stored.anyRecipient(hasWritten):
		return demes.BehindPossible
	}
	return ""
}

// checkBehind caches lacksNamedEvents. It runs a moment after the last letter, because the next may bring them.
func (m *Mailbox) checkBehind() { m.inbox.isBehind = m.lacksNamedEvents() }

// lacksNamedEvents reports whether members' letters name events or a box that this device lacks, and may still get.
func (m *Mailbox) lacksNamedEvents() bool {
	if m.lacksBox() {
		return true
	}
	for d, r := range m.stored.Recipients {
		if !m.WroteRecently(d) && !m.awaitsResend() {
			continue
		}
		for author, seq := range r.Pending {
			if seq > m.lastSeqOf(author) && !m.roster.IsOut(author) && !m.roster.IsOut(d) {
				return true
			}
		}
	}
	return slices.ContainsFunc(m.inbox.waiting.letters, func(l *letter) bool { return l.recorded && !l.isRequested && len(l.Events) > 0 })
}

// HasUnposted reports whether an offline member who reads the mailbox lacks a message, an amend, a removal or the
// leave of this device, and cannot get it at a relay yet, with all that it depends on.
func (m *Mailbox) HasUnposted() bool {
	return m.hasUnposted(func(id demes.EventID, index uint64) bool {
		return m.stored.Refilling || m.stored.Inventory.Event(id).Until == 0 && m.readers.isNeeded(id, index)
	})
}

// HasUnpostedNews is HasUnposted without what was posted before. The next letter has that news, and should go before
// those of other chats.
func (m *Mailbox) HasUnpostedNews() bool {
	return m.hasUnposted(func(id demes.EventID, index uint64) bool {
		return m.stored.Inventory.IsNew(id) && m.readers.isNeeded(id, index)
	})
}

func (m *Mailbox) hasUnposted(waits func(id demes.EventID, index uint64) bool) bool {
	if !m.IsOn() {
		return false
	}
	waitsForRelays := m.HasUnsignedChange() && m.hasOfflineReader() && !m.AwaitsMember()
	if m.hasUnpostedRemoval() || waitsForRelays {
		return true
	}
	id := demes.EventID{Device: m.facts.Self(), Seq: m.lastSeqOf(m.facts.Self())}
	for range min(id.Seq, maxUnpostedScan) {
		entry := journal.Entry{Event: m.facts.Pending().Get(id)}
		if entry.Event == nil {
			entry, _, _ = m.facts.Store().Event(m.facts.ChatID(), id) // an error ends the chat
		}
		if entry.Event == nil || !waits(id, entry.Index) {
			return false
		}
		if entry.Event.Kind == demes.KindMessage || isAwaitedChange(entry.Event.Kind, entry.Event.Plain) {
			return m.isAwaitedByMail(entry)
		}
		id.Seq--
	}
	return false
}

// isAwaitedChange reports whether an event is an amend or a leave for which its user has to stay.
func isAwaitedChange(kind demes.Kind, plain []byte) bool {
	return kind == demes.KindLeave || kind == demes.KindAmend && wire.IsUsersAmend(plain)
}

// HasUnsignedChange reports whether the mailbox is on, and such an event is not signed yet.
func (m *Mailbox) HasUnsignedChange() bool {
	unsigned := m.outbox.Unsigned()
	isAwaited := func(item journal.OutboxItem) bool { return isAwaitedChange(item.Kind, item.Payload) }
	return m.IsOn() && slices.ContainsFunc(unsigned[max(0, len(unsigned)-maxUnpostedScan):], isAwaited)
}

// isAwaitedByMail reports whether an offline member who reads the mailbox lacks a message. It also goes by the
// delivery receipts, because the recipients are updated only while the box is read.
func (m *Mailbox) isAwaitedByMail(message journal.Entry) bool {
	for d, member := range m.facts.State().Members {
		if m.peers.IsConnected(d) || !m.IsReadBy(d) {
			continue
		}
		joinedLater := message.Index != 0 && member.SinceIndex >= message.Index
		isDelivered := message.Position != 0 && m.reads.HeldBy(d) >= message.Position
		if !joinedLater && !isDelivered && !m.readers.holds(d, m.stored.Recipients[d], message.Event.ID, message.Index) {
			return true
		}
	}
	return false
}

// notifyExchange has the view rebuilt if State, HasUnposted or the acting voters may have changed.
func (m *Mailbox) notifyExchange() {
	self, now := m.facts.Self(), exchange{unreachable: m.exchange.unreachable}
	if m.IsOn() {
		now.state, now.own, now.posted = m.State(), span{m.lastSeqOf(self), m.outbox.LastOwn()}, m.mailedSpan()
		now.behind, now.isRefilling = m.Behind(), m.stored.Refilling
		now.removalFrom = m.stored.RemovalFrom
		now.isChangingVoters = !slices.Equal(m.hosts.Deciders(), m.facts.State().Council)
	}
	if now != m.exchange {
		m.exchange = now
		m.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}
