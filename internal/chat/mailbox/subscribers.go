package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/chat/session"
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
	for d, r := range m.stored.Recipients {
		isOtherMember := !m.roster.IsOut(d) && !m.roster.IsMine(d)
		if r.Wakes && isOtherMember && m.IsReadBy(d) {
			return demes.WokenByMembers
		}
	}
	return demes.WokenByNobody
}

// Subscribers implements waking.Readers.
func (k *storedState) Subscribers() map[demes.DeviceID]waking.Subscriber {
	all := map[demes.DeviceID]waking.Subscriber{}
	for d, r := range k.Recipients {
		if len(r.Subscription) > 0 {
			all[d] = waking.Subscriber{Subscription: r.Subscription, WroteAt: r.WroteAt}
		}
	}
	return all
}

// HasAcknowledged implements waking.Readers.
func (k *storedState) HasAcknowledged(d demes.DeviceID, id demes.EventID) bool {
	r := k.Recipients[d]
	if r == nil {
		return false
	}
	holdsOwn := r.HeldOwn.Device == id.Device && r.HeldOwn.Seq >= id.Seq
	return holdsOwn || r.holds[id.Device] >= id.Seq
}
