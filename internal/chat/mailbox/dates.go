package mailbox

// SetRelayTime records the latest time that the relays of the newest box tell, in Unix ms. Call it before SetRead.
func (m *Mailbox) SetRelayTime(at int64) {
	if len(m.boxes.stored.Boxes) == 0 {
		return
	}
	m.boxes.correctClock(at)
	m.reviewClock()
}

// reviewClock adds the running time to the confirmed time, and handles a clock that was set back.
func (m *Mailbox) reviewClock() {
	m.boxes.confirmRunningTime()
	now := max(m.wall(), m.boxes.stored.ConfirmedAt) // a date that is behind must not age what is stored
	hasFutureState := max(m.catchUp.stored.ReadAt, m.repeater.stored.Reposted) > now+maxClockError
	if hasFutureState {
		m.discardFuture(now)
	}
	if hasFutureState || weekOf(m.wall()) < m.clock.week {
		m.reopenBoxes()
	}
	m.boxes.markClockReviewed()
}

// discardFuture takes back what this device has stored while its date was ahead. It has then read and posted under
// secrets that nobody else uses yet.
func (m *Mailbox) discardFuture(now int64) {
	m.boxes.discardFuture(now)
	m.readers.discardFuture(now)
	m.backlog.discardFuture(now)
	m.requester.discardFuture(now)
	m.catchUp.discardFuture(now)
	m.sides.discardFuture(now)
	m.answers.discardFuture(now)
	m.repeater.repostAll()
	m.signals.oweLetter()
	m.signals.markChanged()
}

// reopenBoxes has the caller read from the stored cursors again, because its own have passed letters under secrets that
// were not in the Plan.
func (m *Mailbox) reopenBoxes() {
	for _, b := range m.boxes.allBoxes() {
		former := b.ID
		m.boxes.renewID(b)
		m.backlog.followBox(former, b.ID)
	}
	m.phases.setRead(false)
	m.signals.clearDue()
	m.boxes.planChanged()
	m.phases.publishStatus()
}
