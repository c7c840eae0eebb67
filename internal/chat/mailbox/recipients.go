package mailbox

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// A letter is written for the devices that lack something. That is decided by their acknowledgements, not by
// connections: a device that was killed appears connected for seconds.

// recipient is the known progress of another member device, and its open requests.
type recipient struct {
	Index   uint64 // it has the settled log up to here
	Number  uint64 // of its last letter; 0: none has arrived
	WroteAt int64  // Unix ms of that letter, at most that of its arrival

	Resend    uint64 // ID of its last resend request
	Answered  bool   // a letter has answered that request
	Ask       []byte // its encoded EnclosureAsk that has no response yet
	Rest      []byte `json:",omitempty"` // the same for the next part of its history
	Parts     int    `json:",omitempty"` // how many this device has posted for it
	OwnBefore uint64 `json:",omitempty"` // this device's last settled event when it welcomed that one

	Welcomed bool       `json:",omitempty"` // this device has let it in by mail
	HeldOwn  demes.Mark `json:",omitzero"`  // the last event of this device that its last letter acknowledged

	Spares uint64           `json:",omitempty"` // index of the box whose spare relays it reads, by its last letter
	Side   *recovery.Report `json:",omitempty"` // in its last letter; nil: that had none

	Subscription []byte `json:",omitempty"` // the encoded push subscription in its last letter

	Box       uint64 `json:",omitempty"` // it knows the boxes up to this log index
	NamesBox  bool   `json:",omitempty"` // its release says so in letters, and follows pointers
	Revoked   []byte `json:",omitempty"` // the hash of the revocations in its last letter
	OwedSince int64  `json:",omitempty"` // Unix ms of the first post that it has not answered; 0: none
	OwedUntil int64  `json:",omitempty"` // and of the last one
	ToldAt    int64  `json:",omitempty"` // Unix ms of the last slip in its personal box
	HailedAt  int64  `json:",omitempty"` // Unix ms of its last hail, by its clock

	OffAt    uint64 `json:",omitempty"` // it reads no letters, until it writes one with a higher number; 0: it does
	Farewell []byte `json:",omitempty"` // the letter that said so
	KnowsOut bool   `json:",omitempty"` // it has confirmed that it is out of the chat

	Pending map[demes.DeviceID]uint64 `json:",omitempty"` // the part of holds that had not settled here
	holds   map[demes.DeviceID]uint64 // the version vector in its last letter
}

const (
	// absenceTimeout is how long a device may owe an answer and still have letters reposted for it without a request, in
	// ms.
	absenceTimeout = 30 * day
	// letterTTL is how long relays are asked to store a letter, in ms.
	letterTTL = 14 * day
	// onlineWindow is the age up to which a letter suggests that its sender is online, in ms.
	onlineWindow = 60_000
)

// recipient returns the record of what a member device has received and requested, creating it if needed.
func (m *Mailbox) recipient(d demes.DeviceID) *recipient {
	if m.stored.Recipients == nil {
		m.stored.Recipients = map[demes.DeviceID]*recipient{}
	}
	if m.stored.Recipients[d] == nil {
		since := m.facts.State().Members[d].SinceIndex
		m.stored.Recipients[d], m.changed = &recipient{Index: since, Box: since}, true
	}
	return m.stored.Recipients[d]
}

// updateRecipients refreshes the records of what each member device has received. It uses the member list and the
// progress that members have reported over links.
func (m *Mailbox) updateRecipients() {
	state := m.facts.State()
	maps.DeleteFunc(m.stored.Recipients, func(d demes.DeviceID, r *recipient) bool {
		gone, was := state.Gone[d]
		if state.Members[d] != nil {
			return false
		}
		if !was || r.Index >= gone.Index || r.KnowsOut {
			return true
		}
		isPosted := m.stored.Order >= gone.Index
		if isPosted && r.hasUsedMail() {
			m.awaitFarewell(d, r)
		}
		return isPosted
	})
	for d, member := range state.Members {
		if d == m.facts.Self() {
			continue
		}
		r, index := m.recipient(d), member.SinceIndex
		if m.peers.IsConnected(d) {
			index = max(index, m.peers.SettledBy(d))
			if head := wire.GetHead(m.peers.Peer(d).Hosting().GetHead()); head.Line == state.Head.Line {
				index = max(index, head.Index)
			}
		}
		if m.hosts.Online(d) {
			index = max(index, m.recent.indexOf(m.reads.HeldBy(d)))
		}
		index = min(index, state.Head.Index)
		if index > r.Index {
			r.Index, r.OwedSince, m.changed = index, 0, true
			r.Box = max(r.Box, index) // a base or a link has brought it the box too
		}
	}
	if all := m.minRecipientIndex(); all > m.stored.Order {
		m.stored.Order, m.stored.Settled, m.changed = all, max(all, m.stored.Settled), true
	}
}

// awaitFarewell keeps what is needed to tell a former member that it is out.
func (m *Mailbox) awaitFarewell(d demes.DeviceID, r *recipient) {
	k := &m.stored
	if k.Expelled == nil {
		k.Expelled = map[demes.DeviceID]*recipient{}
	}
	k.Expelled[d], m.changed = &recipient{Number: r.Number, Welcomed: r.Welcomed, Box: r.Box, OwedSince: m.wall(), OwedUntil: m.wall()}, true
}

func (r *recipient) hasUsedMail() bool { return r.Number != 0 || r.Welcomed }

// sharedIndex returns how much of the log up to another device's head is in this device's line.
func (m *Mailbox) sharedIndex(head demes.Head) uint64 {
	return min(head.Index, m.facts.Lines().SharedUpTo(head.Line, m.facts.State().Head.Line))
}

// minRecipientIndex returns the highest log index that every member device has reached,
// capped at the local durable index.
func (m *Mailbox) minRecipientIndex() uint64 {
	index := m.facts.Log().Durable()
	for _, r := range m.stored.Recipients {
		index = min(index, r.Index)
	}
	return index
}

// isNeeded reports whether an event has to be posted to the relays: a member lacks it, and the relays do not hold
// it. index is the event's log index, or 0 if it is pending.
func (m *Mailbox) isNeeded(id demes.EventID, index uint64) bool {
	if m.stored.Posted[id.Device].has(id.Seq) || index != 0 && index <= m.stored.Settled {
		return false
	}
	for d, r := range m.stored.Recipients {
		if !m.holds(d, r, id, index) && (index != 0 || m.facts.State().IsMember(d)) {
			return true
		}
	}
	return false
}

// holds reports whether a device is known to have an event. index is the event's log index, or 0 if it is pending.
func (m *Mailbox) holds(d demes.DeviceID, r *recipient, id demes.EventID, index uint64) bool {
	hasSettled := index != 0 && r.Index >= index
	hasOwn := d == id.Device && (r.Resend == 0 || r.Answered)
	knownByLetter := hasSettled || r.holds[id.Device] >= id.Seq || hasOwn
	return knownByLetter || m.peers.IsConnected(d) && m.peers.Peer(d).Holds()[id.Device] >= id.Seq
}

// checkLastLetter checks whether the relays still hold this device's last letter (mailbox message). If not, it
// schedules all unacknowledged data for reposting. It runs once, after the relays have been read to the end.
func (m *Mailbox) checkLastLetter() {
	if m.inbox.wasRead {
		return
	}
	m.inbox.wasRead = true
	if m.inbox.lastOwn < m.stored.Last {
		m.repostUnacknowledged()
	}
	// If the previous read was long ago, other members' letters may have expired unread.
	m.inbox.mayHaveMissed = m.stored.ReadAt != 0 && m.wall()-m.stored.ReadAt > letterTTL-day
}

// recordRead persists that the box is read, so that a silent chat does not look like an absence. A device that still
// waits for what it has missed keeps the earlier time, and so asks again.
func (m *Mailbox) recordRead() {
	k := &m.stored
	awaitsResend := m.inbox.mayHaveMissed || k.Resend != 0
	if !awaitsResend && m.wall()-k.ReadAt > day/2 {
		m.inbox.mayHaveMissed = k.ReadAt != 0 && m.wall()-k.ReadAt > letterTTL-day // the computer was suspended
		k.ReadAt, m.changed = m.wall(), true
		m.schedule.scheduleGapCheck(m.now())
	}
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

// hasArrived reports whether a member has written a letter, or has got an entry, since it was added.
func (m *Mailbox) hasArrived(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	return r != nil && (r.Number != 0 || r.Index > m.facts.State().Members[d].SinceIndex)
}

// isOnline reports whether a device's last letter is younger than onlineWindow.
func (m *Mailbox) isOnline(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	return r != nil && m.wall()-r.WroteAt < onlineWindow
}

// recordOnline lists a member for DrainOnline if its last letter is new.
func (m *Mailbox) recordOnline(d demes.DeviceID) {
	if m.isOnline(d) && !m.roster.IsOut(d) && !slices.Contains(m.inbox.online, d) {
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
func (m *Mailbox) IsReadBy(d demes.DeviceID) bool {
	r := m.stored.Recipients[d]
	isReader := r != nil && r.hasUsedMail() && m.isExpected(d, r)
	return isReader && !m.stored.looksElsewhere(r)
}

// span is a range of sequence numbers. The zero value is empty.
type span struct{ First, Last uint64 }

func (s span) has(seq uint64) bool { return s.First <= seq && seq <= s.Last }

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
	}
	if at := &m.recent[entry.Position%uint64(len(m.recent))]; entry.Position != 0 {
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
		m.stored.Unheard, m.changed = 0, true
		m.publishStatus()
		m.out.Notify(session.Notice{Kind: session.NoticeMode}) // messages are shown as mailed now
	}
}
