package mailbox

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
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

// reads reports whether the device has confirmed that it knows a box or a later one. Until a letter of it names
// its box, its log stands for that.
func (r *recipient) reads(b *box) bool {
	return r.Box >= b.Index || !r.NamesBox && r.Index >= b.Index
}

// everybody returns the records of the members and of the removed devices that may not know it.
func (rs *Readers) everybody() map[demes.DeviceID]*recipient {
	all := map[demes.DeviceID]*recipient{}
	maps.Copy(all, rs.stored.Expelled)
	maps.Copy(all, rs.stored.Recipients)
	return all
}

// anyRecipient reports whether some other device matches.
func (rs *Readers) anyRecipient(matches func(*recipient) bool) bool {
	for _, r := range rs.stored.Recipients {
		if matches(r) {
			return true
		}
	}
	return false
}

// WroteRecently reports whether a device has posted to the chat's mailbox within the last two weeks.
func (rs *Readers) WroteRecently(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	isReader := r != nil && r.Number != 0 && r.OffAt == 0
	return isReader && rs.wall()-r.WroteAt < letterTTL
}

// recordOnline lists a member for DrainOnline if its last letter is new.
func (rs *Readers) recordOnline(d demes.DeviceID) {
	if rs.isOnline(d) && !rs.roster.IsOut(d) && !slices.Contains(rs.online, d) {
		rs.online = append(rs.online, d)
	}
}

// DrainOnline returns the members whose letters, read since the last call, are so new that they are probably online.
func (rs *Readers) DrainOnline() []demes.DeviceID {
	online := rs.online
	rs.online = nil
	return online
}

// IsReadBy reports whether a device is known to read the chat's mailbox: it has posted there or has joined
// through it, has not stopped, and knows the relays in use.
func (rs *Readers) IsReadBy(d demes.DeviceID) bool { return rs.isUsedBy(d) && !rs.IsLongAway(d) }

// IsLongAway reports whether a device uses the mailbox, but has been silent for so long that nothing is repeated for it
// until it asks.
func (rs *Readers) IsLongAway(d demes.DeviceID) bool {
	return rs.isUsedBy(d) && !rs.isExpected(d, rs.stored.Recipients[d])
}

func (rs *Readers) isUsedBy(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	isReader := r != nil && r.hasUsedMail() && r.OffAt == 0
	return isReader && !rs.isExpelled(d) && !rs.looksElsewhere(r)
}

// hasOfflineReader reports whether a member who stays reads the mailbox, and is not connected.
func (rs *Readers) hasOfflineReader() bool {
	for d := range rs.stored.Recipients {
		if !rs.roster.IsOut(d) && !rs.peers.IsConnected(d) && rs.IsReadBy(d) {
			return true
		}
	}
	return false
}

// looksElsewhere reports whether a member is not known to read the relays at which this device's letters are now.
func (rs *Readers) looksElsewhere(r *recipient) bool {
	missesSpares := rs.boxes.stored.OnSpares && r.Spares < max(rs.boxes.stored.SparesAt, 1)
	return r.Index < rs.boxes.stored.RelaysAt || missesSpares
}

// isAloneOnSpares reports whether this device posts to spare relays that no other member is known to read.
func (rs *Readers) isAloneOnSpares() bool {
	for _, r := range rs.stored.Recipients {
		if !rs.looksElsewhere(r) {
			return false
		}
	}
	return rs.boxes.stored.OnSpares && len(rs.stored.Recipients) > 0
}

// hasReadersBefore reports whether some device may still post to a box before b.
func (rs *Readers) hasReadersBefore(b *box) bool {
	for _, r := range rs.everybody() {
		if !r.reads(b) && !r.KnowsOut {
			return true
		}
	}
	return false
}

// hasMissedOff reports whether a member does not know that the mailbox is off. Nothing is repeated while it is, so
// each letter of such a member counts as a request for that news.
func (rs *Readers) hasMissedOff(d demes.DeviceID, r *recipient) bool {
	return !rs.boxes.IsOn() && !rs.roster.IsOut(d) && !r.reads(rs.boxes.newest())
}

// lacksBox reports whether a member's recent letter names a box that begins after the log here ends.
func (rs *Readers) lacksBox() bool {
	head := rs.facts.State().Head
	for d, r := range rs.stored.Recipients {
		isOfLine := r.Side == nil || r.Side.Line == head.Line
		isAhead := isOfLine && r.Box > head.Index
		if isAhead && rs.WroteRecently(d) && !rs.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// isAwaitedByMail reports whether an offline member who reads the mailbox lacks a message. It also goes by the
// delivery receipts, because the recipients are updated only while the box is read.
func (rs *Readers) isAwaitedByMail(message journal.Entry) bool {
	for d, member := range rs.facts.State().Members {
		if rs.peers.IsConnected(d) || !rs.IsReadBy(d) {
			continue
		}
		joinedLater := message.Index != 0 && member.SinceIndex >= message.Index
		isDelivered := message.Position != 0 && rs.reads.HeldBy(d) >= message.Position
		if !joinedLater && !isDelivered && !rs.holds(d, rs.stored.Recipients[d], message.Event.ID, message.Index) {
			return true
		}
	}
	return false
}

// unconfirmedRevocations returns the revocations for the next letter.
func (rs *Readers) unconfirmedRevocations() []*wire.Revocation {
	if rs.facts.Config().Planted.Has(planted.Discreet) {
		return nil
	}
	for _, r := range rs.stored.Recipients {
		if !r.KnowsOut && rs.revocations.areUnconfirmedBy(r) {
			return rs.revocations.relevant
		}
	}
	return nil
}
