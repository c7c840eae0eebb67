package mailbox

import (
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Every letter has its sender's Raft state, with which the voters decide while they have no host. Package mailraft
// decides what that state is, and when it is worth a letter.

// reviewCouncil lets this device act as a voter by mail, once it has read the other voters' letters.
func (m *Mailbox) reviewCouncil() {
	if m.read {
		m.council.Review(m.WroteRecently, m.readers.isOnline)
		m.retryWaiting() // this device may have a new leader, whose order it signs
	} else {
		m.council.Pause()
	}
}

// scheduleCouncil schedules a letter while the other voters need this device's state or ack, and makes it due.
func (m *Mailbox) scheduleCouncil() {
	s := &m.schedule
	if s.due || !m.council.IsDue() && !m.proofs.IsDue() {
		s.councilAt = 0
		return
	}
	at := m.now() + batchDelay
	if m.council.CanWait() { // for a letter that goes anyway
		at = m.now() + minReceiptDelay/2
		if s.postedAt != 0 {
			at = m.now() + mailraft.TextInterval
		}
	}
	s.councilAt = session.Earlier(s.councilAt, at)
	if s.postedAt != 0 {
		s.councilAt = max(s.councilAt, s.postedAt+postBackoff.Delay(s.failures))
	}
	if s.councilAt <= m.now() {
		s.councilAt, s.due = 0, true
	}
}

// composeCouncil returns the council's part of the next letter.
func (m *Mailbox) composeCouncil() *wire.CouncilLetter {
	m.schedule.councilAt = 0
	return m.council.Compose(m.unprovenEntries)
}

// unprovenEntries returns the settled entries that a voter lacks and no order covers, up to about
// maxLetterBytes. A voter that is lost may not have signed its last entries.
func (m *Mailbox) unprovenEntries() *wire.Settled {
	state := m.facts.State()
	from := state.Head.Index + 1
	for _, d := range state.Council {
		if r := m.stored.Recipients[d]; r != nil && m.WroteRecently(d) {
			from = min(from, r.Index+1)
		}
	}
	if m.stored.Signed.Line == state.Head.Line {
		from = max(from, m.stored.Signed.Index+1)
	}
	out, size := &wire.Settled{From: max(from, m.facts.Log().First())}, 0
	end := state.Head
	for entry := range m.entries(out.From, state.Head.Index) {
		end.Index, end.Hash = entry.Index, entry.Hash
		out.Entries = append(out.Entries, session.PutEntry(entry, false))
		size += len(entry.Record)
		if entry.Event != nil {
			size += entry.Event.Size()
		}
		if size > maxLetterBytes {
			break
		}
	}
	if len(out.Entries) == 0 {
		return nil
	}
	out.Signed = m.proofs.SignSettled(end, out.From)
	return out
}

// CanDecide reports whether a majority of the council is known to vote by mail, and this device would hear of it.
func (m *Mailbox) CanDecide() bool { return m.IsOn() && m.council.HasMajority() }
