package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
)

// Waking returns the schedule of Web Push messages.
func (m *Mailbox) Waking() *waking.Schedule { return m.waking }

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
