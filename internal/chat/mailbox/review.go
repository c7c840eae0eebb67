package mailbox

import (
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
)

// Review does the periodic work for messaging through store-and-forward relays: it rotates secrets, refreshes the
// list of invites, and retries received data that could not be applied yet.
//
// Call it whenever the chat processes a frame, command or timer, before new events are signed.
func (m *Mailbox) Review() {
	m.applyDeferredBox()
	if len(m.boxes.stored.Boxes) == 0 {
		return
	}
	m.readers.restoreDelivered()
	m.followLine()
	m.reviewClock()
	changesPlan := m.boxes.expireWeekly(m.readers.hasReadersBefore)
	if changesPlan {
		m.phases.publishStatus()
	}
	m.boxes.rotateSecret()
	m.checkAnnounced()
	defer m.sides.publishSides() // also once the user has withdrawn the consent
	if !m.boxes.enabled {
		return
	}
	m.inbox.retryWaiting()
	if m.phases.read {
		m.answers.reviewObligations()
	}
	m.joinBoxes.Update(m.outbox.LastOwn())
	if m.phases.read {
		m.joinBoxes.Answer()
	} else {
		m.joinBoxes.Pause()
	}
	m.reviewLeads()
	m.boxes.reviewChoice()
	m.phases.publishStatus()
	m.copyCheck.reviewVouching()
	m.writer.reviewRevocations()
	m.requester.applyEnclosure()
	if m.phases.read {
		m.rejoins.stepKeyFrames()
	}
	m.reviewCouncil()
	m.writer.reviewProofs()
	if m.phases.read {
		m.catchUp.recordRead()
		m.inbox.judgeExpulsions()
	}
}

// reviewCouncil lets this device act as a voter by mail, once it has read the other voters' letters.
func (m *Mailbox) reviewCouncil() {
	if m.phases.read {
		m.council.Review(m.readers.WroteRecently, m.readers.isOnline)
		m.inbox.retryWaiting() // this device may have a new leader, whose order it signs
	} else {
		m.council.Pause()
	}
}

// Settled is called for each settled (committed) log entry. If the entry is a chat message, it caches the mapping
// from message number to log index, because members report their progress by message number.
func (m *Mailbox) Settled(entry journal.Entry) {
	if len(m.boxes.stored.Boxes) > 0 {
		m.joinBoxes.Settled(entry)
		if e := entry.Event; e != nil && e.ID.Device != m.facts.Self() {
			m.boxes.confirmTime(e.SentAt)
		}
	}
	m.readers.recordSettled(entry)
}

// Unsettle handles a rollback of the chat's log, by lowering every log index that the Mailbox has stored to at
// most the given index.
func (m *Mailbox) Unsettle(to uint64) {
	m.boxes.unsettle(to)
	m.readers.unsettle(to)
	m.backlog.unsettle(to)
	m.catchUp.resetOrder(0)
}

// followLine adjusts the records of what the box and the members have, after this device has entered another line.
// Beyond the entries that both lines share, they describe the wrong one.
func (m *Mailbox) followLine() {
	line := m.facts.State().Head.Line
	if m.backlog.stored.Line == line {
		return
	}
	shared := max(m.facts.Lines().SharedUpTo(m.backlog.stored.Line, line)+1, m.facts.Log().First()) - 1
	m.backlog.enterLine(line)
	m.backlog.unmarkOrder(shared)
	m.sides.enterLine()
	m.requester.askAgain() // members answer only requests from their own line
	reported := m.readers.enterLine(line, shared)
	m.catchUp.resetOrder(reported) // the letters that report it may be behind the position
}

// checkAnnounced checks whether another member has learned that the chat uses store-and-forward relays, and if so
// records that.
func (m *Mailbox) checkAnnounced() {
	state, at := m.facts.State(), m.boxes.stored.Unheard
	if at == 0 {
		return
	}
	heard := state.Host != m.facts.Self() || len(state.Members) == 1
	// A member knows once it has received the log entry that enabled the relays, or if it joined after that entry.
	for d, member := range state.Members {
		r := m.readers.stored.Recipients[d]
		if heard || d == m.facts.Self() {
			continue
		}
		acknowledged := r != nil && r.Index >= at
		heard = member.SinceIndex >= at || acknowledged || m.peers.SettledBy(d) >= at
	}
	if heard {
		m.boxes.markAnnounced()
		m.phases.publishStatus()
		m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed now
	}
}

// checkLastLetter checks whether the relays still hold this device's last letter (mailbox message). If not, it
// schedules all unacknowledged data for reposting. It runs once, after the relays have been read to the end.
func (m *Mailbox) checkLastLetter() {
	m.keys.DropFormerGroup()
	isFirst := m.catchUp.recordFirstRead()
	if !isFirst {
		return
	}
	if m.catchUp.mayHaveMissed {
		m.readers.presumeReceipts(m.backlog.firstCopy())
	}
	m.repeater.yield.awaitTurn(m.localLog)
	m.repeatAfterUpdate()
	if m.catchUp.isLastLetterLost() {
		m.catchUp.recordLoss()
		m.requester.askAgain() // its requests are gone too
		m.repeater.repostUnacknowledged()
	}
}

// repeatAfterUpdate posts this device's votes and requests again if its last letter is of an earlier protocol. The
// new letter also tells the others that it has updated.
func (m *Mailbox) repeatAfterUpdate() {
	if !m.numbering.isLastOutdated() {
		return
	}
	m.catchUp.repeatResend()
	m.requester.askAgain()
	m.council.Repost()
	m.signals.announce()
}
