package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
)

// A letter is written for the devices that lack something. That is decided by their acknowledgements, not by
// connections: a device that was killed appears connected for seconds.

// recipient is the known progress of another member device, and its open requests.
type recipient struct {
	Index   uint64 // it has the settled log up to here
	Number  uint64 // of its last letter; 0: none has arrived
	WroteAt int64  // Unix ms of that letter, at most that of its arrival

	Outdated bool `json:",omitempty"` // that letter is of an earlier protocol

	Rest      []byte `json:",omitempty"` // the encoded EnclosureAsk for the next part of its history
	Parts     int    `json:",omitempty"` // how many this device has posted for it
	OwnBefore uint64 `json:",omitempty"` // this device's last settled event when it welcomed that one

	Service service `json:",omitzero"`

	Welcomed bool       `json:",omitempty"` // this device has let it in by mail
	HeldOwn  demes.Mark `json:",omitzero"`  // the last event of this device that its last letter acknowledged

	Spares uint64           `json:",omitempty"` // index of the box whose spare relays it reads, by its last letter
	Side   *recovery.Report `json:",omitempty"` // in its last letter; nil: that had none

	Box       uint64 `json:",omitempty"` // it knows the boxes up to this log index
	NamesBox  bool   `json:",omitempty"` // a letter of it has named its box
	Revoked   []byte `json:",omitempty"` // the hash of the revocations in its last letter
	OwedSince int64  `json:",omitempty"` // Unix ms of the first post that it has not answered; 0: none
	OwedUntil int64  `json:",omitempty"` // and of the last one
	HailedAt  int64  `json:",omitempty"` // Unix ms of its last hail, by its clock

	OffAt    uint64 `json:",omitempty"` // it reads no letters, until it writes one with a higher number; 0: it does
	Farewell []byte `json:",omitempty"` // the letter that said so
	KnowsOut bool   `json:",omitempty"` // it has confirmed that it is out of the chat

	Pending map[demes.DeviceID]uint64 `json:",omitempty"` // the part of holds that had not settled here
	holds   map[demes.DeviceID]uint64 // the version vector in its last letter
}

const (
	letterTTL = session.LetterTTL
	// onlineWindow is the age up to which a letter suggests that its sender is online, in ms.
	onlineWindow = 60_000
)

func (r *recipient) hasUsedMail() bool { return r.Number != 0 || r.Welcomed }

// checkLastLetter checks whether the relays still hold this device's last letter (mailbox message). If not, it
// schedules all unacknowledged data for reposting. It runs once, after the relays have been read to the end.
func (m *Mailbox) checkLastLetter() {
	m.keys.DropFormerGroup()
	if m.inbox.wasRead {
		return
	}
	m.inbox.wasRead = true
	m.checkAbsence()
	if m.inbox.mayHaveMissed {
		m.readers.presumeReceipts()
	}
	m.schedule.yield.awaitTurn(m.localLog)
	m.repeatAfterUpdate()
	hasExpired := m.wall()-int64(m.stored.Last) > newCopyLife
	if m.inbox.lastOwn < m.stored.Last && !hasExpired {
		m.inbox.mayHaveMissed = m.inbox.mayHaveMissed || m.awaitsResend()
		m.stored.ResendAt, m.stored.Asked = 0, nil // its requests are gone too
		m.stored.LostAt = m.wall()
		m.repostUnacknowledged()
	}
}

// checkAbsence records whether the last read is so long ago that letters may have expired unread.
func (m *Mailbox) checkAbsence() {
	if k := &m.stored; k.ReadAt != 0 && m.wall()-k.ReadAt > letterTTL-day {
		m.inbox.mayHaveMissed, m.inbox.wasAway = true, true
	}
}

// recordRead persists that the box is read, so that a silent chat does not look like an absence. A device that has yet
// to ask for what it has missed keeps the earlier time.
func (m *Mailbox) recordRead() {
	k := &m.stored
	isAsking := m.inbox.mayHaveMissed || k.Resend != 0 && k.Last < uint64(k.ResendAt)
	if isAsking || m.wall()-k.ReadAt <= day/2 {
		return
	}
	m.checkAbsence() // the computer may have been suspended
	if !m.inbox.mayHaveMissed {
		k.ReadAt, k.changed = m.wall(), true
	}
	m.schedule.scheduleGapCheck(m.now())
}

// Recheck schedules another check for lost messages, to run when the store-and-forward relays have next been read
// to the end. Call it after the relays were unreachable, since they may have lost their data.
func (m *Mailbox) Recheck() { m.inbox.wasRead, m.inbox.lastOwn = false, 0 }

// WroteRecently reports whether a device has posted to the chat's mailbox within the last two weeks.
func (m *Mailbox) WroteRecently(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	isReader := r != nil && r.Number != 0 && r.OffAt == 0
	return isReader && m.wall()-r.WroteAt < letterTTL
}

// recordOnline lists a member for DrainOnline if its last letter is new.
func (m *Mailbox) recordOnline(d demes.DeviceID) {
	if m.readers.isOnline(d) && !m.roster.IsOut(d) && !slices.Contains(m.inbox.online, d) {
		m.inbox.online = append(m.inbox.online, d)
	}
}

// DrainOnline returns the members whose letters, read since the last call, are so new that they are probably online.
func (m *Mailbox) DrainOnline() []demes.DeviceID {
	online := m.inbox.online
	m.inbox.online = nil
	return online
}

// IsReadBy reports whether a device is known to read the chat's mailbox: it has posted there or has joined
// through it, has not stopped, and knows the relays in use.
func (m *Mailbox) IsReadBy(d demes.DeviceID) bool { return m.isUsedBy(d) && !m.IsLongAway(d) }

// IsLongAway reports whether a device uses the mailbox, but has been silent for so long that nothing is repeated for it
// until it asks.
func (m *Mailbox) IsLongAway(d demes.DeviceID) bool {
	return m.isUsedBy(d) && !m.readers.isExpected(d, m.stored.Recipients[d])
}

func (m *Mailbox) isUsedBy(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	isReader := r != nil && r.hasUsedMail() && r.OffAt == 0
	return isReader && !m.readers.isExpelled(d) && !m.stored.looksElsewhere(r)
}

// anyRecipient reports whether some other device matches.
func (k *storedState) anyRecipient(matches func(*recipient) bool) bool {
	for _, r := range k.Recipients {
		if matches(r) {
			return true
		}
	}
	return false
}

// span is a range of sequence numbers. The zero value is empty.
type span struct{ First, Last uint64 }

// recentMessages is a ring buffer that maps the positions of the newest messages to log indexes. The host reports
// a member's progress as a message position.
type recentMessages [256]struct{ position, index uint64 }

// indexOf returns the log index of the chat message with the given ordinal number, or 0 if that message is no
// longer cached.
func (r *recentMessages) indexOf(position uint64) uint64 {
	if at := r[position%uint64(len(r))]; at.position == position {
		return at.index
	}
	return 0
}

// Settled is called for each settled (committed) log entry. If the entry is a chat message, it caches the mapping
// from message number to log index, because members report their progress by message number.
func (m *Mailbox) Settled(entry journal.Entry) {
	if len(m.stored.Boxes) > 0 {
		m.joinBoxes.Settled(entry)
		if e := entry.Event; e != nil && e.ID.Device != m.facts.Self() {
			m.confirmTime(e.SentAt)
		}
	}
	if at := &m.readers.recent[entry.Position%uint64(len(m.readers.recent))]; entry.Position != 0 {
		at.position, at.index = entry.Position, entry.Index
	}
}

// IsUnannounced reports whether no other member knows yet that the chat uses store-and-forward relays, so that
// nobody would read a post there.
func (m *Mailbox) IsUnannounced() bool { return m.stored.Unheard != 0 }

// checkAnnounced checks whether another member has learned that the chat uses store-and-forward relays, and if so
// records that.
func (m *Mailbox) checkAnnounced() {
	state, at := m.facts.State(), m.stored.Unheard
	if at == 0 {
		return
	}
	heard := state.Host != m.facts.Self() || len(state.Members) == 1
	// A member knows once it has received the log entry that enabled the relays, or if it joined after that entry.
	for d, member := range state.Members {
		r := m.stored.Recipients[d]
		if heard || d == m.facts.Self() {
			continue
		}
		acknowledged := r != nil && r.Index >= at
		heard = member.SinceIndex >= at || acknowledged || m.peers.SettledBy(d) >= at
	}
	if heard {
		m.stored.Unheard, m.stored.changed = 0, true
		m.publishStatus()
		m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed now
	}
}
