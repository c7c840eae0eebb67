package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A device signs only when it knows that it is not an old copy of itself (spec/log.md#old-copies). Each device
// names its last event in a letter soon after signing it. So a box that was read to the end can replace a member's
// confirmation, if the device has used the box ever since the last confirmation.

// maxProofs bounds the events that are queued as proof for a device that has used their sequence numbers twice.
const maxProofs = 16

// copyCheck holds the evidence on whether this device, or another, is an old copy of itself.
type copyCheck struct {
	marked   uint64         // the last event of this device that a member's letter names
	answered bool           // a member has answered this device's request in this run
	proofs   []*demes.Event // events whose sequence numbers are also used by different events in letters
}

// checkCopy lets this device sign events and vote in Raft once the messages at the relays show that it is not an
// outdated copy, such as a restored backup. It does nothing until all those messages have been read.
func (m *Mailbox) checkCopy() {
	facts := m.facts
	knows := (m.stored.Vouches || m.copyCheck.answered) && m.copyCheck.marked <= m.lastSeqOf(facts.Self())
	awaitsCheck := !facts.Checked() && facts.FatalError() == nil
	if m.read && awaitsCheck && knows {
		m.status.MarkChecked()
		m.voting.Activate()
	}
}

// checkOwnLetter detects whether this device has lost state, as after a restore from a backup. It compares the
// local state with a letter (mailbox message) that the device posted earlier. On a loss, the device stops voting
// in Raft or stops the chat.
func (m *Mailbox) checkOwnLetter(l *letter) {
	facts := m.facts
	if facts.Config().Planted.Has(planted.Unread) {
		return
	}
	// Letters are posted only after a disk sync, so a letter that is ahead of the local state proves a loss.
	head := wire.GetHead(l.GetHave().GetHead())
	if !facts.Checked() && m.voting.ForgotVote(head) && !m.proofs.MayHaveAbandoned(head) {
		m.voting.GiveUpVote()
	}
	if own := markOf(l, facts.Self()); own.Seq > m.lastSeqOf(own.Device) || m.conflictingEvent(own) != nil {
		m.status.StopAsOldCopy(demes.DeviceID{}, &demes.Event{ID: demes.EventID{Device: own.Device, Seq: own.Seq}})
	}
}

// recordCopyEvidence records what another member's letter (store-and-forward message) says about this device.
// checkCopy later uses that to tell whether this device is an outdated copy, such as a restored backup.
func (m *Mailbox) recordCopyEvidence(l *letter) {
	// The evidence is the last event of this device that the member holds, and whether the letter answers this
	// device's resend request.
	m.copyCheck.marked = max(m.copyCheck.marked, markOf(l, m.facts.Self()).Seq)
	if m.stored.Resend != 0 && slices.Contains(l.GetResent(), m.stored.Resend) {
		m.stored.Resend, m.copyCheck.answered, m.stored.changed = 0, true, true
		m.stored.OwesLetter = true // it confirms the answer
	}
}

// detectForks checks a letter (mailbox message) for forks: events that have the same ID as a local event but
// differ from it. If this device's own events have forked, it stops the chat.
func (m *Mailbox) detectForks(l *letter) {
	for _, raw := range l.Events {
		id := wire.GuessID(raw.GetBody())
		mine := m.conflictingEvent(demes.Mark{Device: id.Device, Seq: id.Seq, Hash: demes.Sum(raw.GetBody())})
		if mine == nil {
			continue
		}
		e, err := wire.OpenEvent(raw)
		switch {
		case err != nil || e.ID != mine.ID || e.Chat != mine.Chat:
		case id.Device == m.facts.Self():
			// A clone of this device exists.
			m.status.StopAsOldCopy(l.from, e)
		case len(m.copyCheck.proofs) < maxProofs && l.from == id.Device:
			_ = m.stepEvents(l.from, &wire.Events{Events: []*wire.Event{raw}}) // it reports the event as a fork
			// The next letter carries the local version as proof.
			m.copyCheck.proofs = append(m.copyCheck.proofs, mine)
			m.schedule.scheduleScan(m.now(), batchDelay, allEvents)
		}
	}
}

// AwaitsMember reports whether this device may not sign, or cannot reach the newest box, until a member has answered
// a request that a relay has.
func (m *Mailbox) AwaitsMember() bool {
	isPosted := m.stored.Resend != 0 && m.stored.Last >= uint64(m.stored.ResendAt)
	awaitsCheck := isPosted && !m.facts.Checked()
	hasHailed := m.isLeftBehind() && slices.ContainsFunc(m.stored.Leads, func(l *lead) bool { return l.isHailPosted })
	return m.IsOn() && (awaitsCheck || hasHailed)
}
