package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Waking returns the schedule of Web Push messages.
func (m *Mailbox) Waking() *waking.Schedule { return m.waking }

// wakingChanged persists the schedule of pushes, on which the sign for closing DeMes depends.
func (m *Mailbox) wakingChanged() {
	m.persist()
	m.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMode})
}

// WakeState returns whether this device is woken for new messages.
func (m *Mailbox) WakeState() demes.WakeState {
	if !m.waking.IsSubscribed() {
		return ""
	}
	if m.waking.IsServed() {
		return demes.WokenByServer
	}
	for d, r := range m.stored.Recipients {
		isOtherMember := !m.roster.IsOut(d) && !m.roster.IsMine(d)
		if r.Wakes && isOtherMember && m.IsReadBy(d) {
			return demes.WokenByMembers
		}
	}
	return demes.WokenByNobody
}

// eventsToPush returns the events of a letter that may need a push. fresh are those that it has brought. A linked
// browser's letter brings nothing new to the host, which still has to wake the other browsers.
func (m *Mailbox) eventsToPush(l *letter, fresh []*wire.Event) []*wire.Event {
	state := m.facts.State()
	if !state.Members[l.from].IsBrowser() || !state.LinksBrowsers() {
		return fresh
	}
	return slices.DeleteFunc(slices.Clone(l.Events), m.lacks)
}

// Subscribers implements waking.Readers. A linked browser counts as one that has just written.
func (rs *readers) Subscribers() map[demes.DeviceID]waking.Subscriber {
	all := map[demes.DeviceID]waking.Subscriber{}
	for d, r := range rs.stored.Recipients {
		if len(r.Subscription) == 0 {
			continue
		}
		one := waking.Subscriber{Subscription: r.Subscription, WroteAt: r.WroteAt}
		if rs.peers.IsConnected(d) {
			one.WroteAt = rs.wall()
		}
		all[d] = one
	}
	return all
}

// HasAcknowledged implements waking.Readers.
func (rs *readers) HasAcknowledged(d demes.DeviceID, id demes.EventID) bool {
	r := rs.stored.Recipients[d]
	if r == nil {
		return false
	}
	holdsOwn := r.HeldOwn.Device == id.Device && r.HeldOwn.Seq >= id.Seq
	byLetter := holdsOwn || r.holds[id.Device] >= id.Seq
	if byLetter || rs.facts.State().IsMailOnly(d) {
		return byLetter
	}
	entry, _, _ := rs.facts.Store().Event(rs.facts.ChatID(), id) // an error ends the chat
	return rs.holds(d, r, id, entry.Index)
}
