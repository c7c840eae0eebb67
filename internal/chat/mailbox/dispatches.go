package mailbox

import "github.com/demes-chat/demes/internal/chat/mailbox/dispatch"

// Dispatches returns the queue of frames for single devices.
func (m *Mailbox) Dispatches() *dispatch.Queue { return m.dispatches }

// scheduleDispatches sets the timer for the first queued frame that has to be posted.
func (m *Mailbox) scheduleDispatches() {
	s := &m.schedule
	s.dispatchAt = 0
	if !m.IsOn() || m.nextRange(m.stored.cursor).isOld { // only the newest box gets dispatches
		return
	}
	s.dispatchAt = m.dispatches.DueAt()
	if s.dispatchAt != 0 && s.postedAt != 0 {
		s.dispatchAt = max(s.dispatchAt, s.postedAt+postBackoff.Delay(s.failures))
	}
}

// openDispatches decrypts the frames that a letter carries for this device.
func (m *Mailbox) openDispatches(l *letter) {
	group := m.keys.Group()
	if group == nil || l.from == m.facts.Self() || l.nextEpoch > group.Epoch() {
		return
	}
	// Try once per MLS epoch: the sender may have used a key that this device starts to use only with a later commit.
	l.nextEpoch = group.Epoch() + 1
	l.Dispatches = m.dispatches.Open(group, l.from, l.Dispatches)
	if former := m.keys.FormerGroup(); former != nil {
		l.Dispatches = m.dispatches.Open(former, l.from, l.Dispatches)
	}
}

// MayDispatchSoon reports whether a queued frame may yet be posted without any news from a member.
func (m *Mailbox) MayDispatchSoon() bool {
	s := &m.schedule
	isScheduled := s.due || s.dispatchAt != 0 || s.scanAt != 0
	return !m.read || isScheduled
}

// HasPostedAll reports whether the relays hold all that this device has for its readers, welcomes and histories too.
func (m *Mailbox) HasPostedAll() bool {
	hasSlips := !m.slips[Responses].isEmpty() || !m.slips[Bulk].isEmpty()
	owesLetter := m.HasUnposted() || hasSlips || m.joinBoxes.OwesWelcome()
	return !m.MayDispatchSoon() && !owesLetter
}
