package mailbox

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
)

// Readers tracks what each other device has, and whether it still reads the mailbox.
//
// Invariants:
//   - After updateRecipients, every other member has a record. A former one keeps it until it has its removal, or that
//     is posted.
//   - A record's Number never decreases, and an older letter does not change its progress.
//   - Its Index decreases only by a rollback, a change of the line, a dispute, or that device's resend request or hail.
//   - Its Rest, Parts, OwnBefore and Service belong to answers, and its Side to Sides.
type Readers struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	out    *session.Turn

	signals     *signals
	obligations *obligations
	revocations *Revocations
	boxes       *Boxes

	stored storedReaders

	recent   recentMessages
	restored bool             // restoreDelivered has run
	hasOlder bool             // see hearsOlderMember
	online   []demes.DeviceID // see DrainOnline
}

// storedReaders is the part of Readers that survives a restart.
type storedReaders struct {
	Recipients map[demes.DeviceID]*recipient
	Expelled   map[demes.DeviceID]*recipient `json:",omitempty"` // former members that may not know it
}

// recipient returns the record of what a member device has received and requested, creating it if needed.
func (rs *Readers) recipient(d demes.DeviceID) *recipient {
	if rs.stored.Recipients == nil {
		rs.stored.Recipients = map[demes.DeviceID]*recipient{}
	}
	if rs.stored.Recipients[d] == nil {
		since := rs.facts.State().Members[d].SinceIndex
		rs.stored.Recipients[d] = &recipient{Index: since, Box: since}
		rs.signals.markChanged()
	}
	return rs.stored.Recipients[d]
}

// updateRecipients refreshes the records of what each member device has received. It uses the member list and the
// progress that members have reported over links. The order is posted up to postedIndex.
func (rs *Readers) updateRecipients(postedIndex uint64) {
	state := rs.facts.State()
	maps.DeleteFunc(rs.stored.Recipients, func(d demes.DeviceID, r *recipient) bool {
		gone, was := state.Gone[d]
		if state.Members[d] != nil {
			return false
		}
		if !was || r.Index >= gone.Index || r.KnowsOut {
			return true
		}
		isPosted := postedIndex >= gone.Index
		if isPosted && r.hasUsedMail() {
			rs.awaitFarewell(d, r)
		}
		return isPosted
	})
	for d, member := range state.Members {
		if d == rs.facts.Self() {
			continue
		}
		r, index := rs.recipient(d), member.SinceIndex
		if rs.peers.IsConnected(d) {
			index = max(index, rs.peers.ReportedBy(d))
		}
		if rs.hosts.Online(d) {
			index = max(index, rs.recent.indexOf(rs.reads.HeldBy(d)))
		}
		index = min(index, state.Head.Index)
		if index > r.Index {
			r.Index, r.OwedSince = index, 0
			rs.signals.markChanged()
			r.Box = max(r.Box, index) // a base or a link has brought it the box too
		}
	}
	rs.hasOlder = rs.hearsOlderMember()
}

// awaitFarewell keeps what is needed to tell a former member that it is out.
func (rs *Readers) awaitFarewell(d demes.DeviceID, r *recipient) {
	if rs.stored.Expelled == nil {
		rs.stored.Expelled = map[demes.DeviceID]*recipient{}
	}
	rs.stored.Expelled[d] = &recipient{Number: r.Number, Welcomed: r.Welcomed, Box: r.Box, OwedSince: rs.wall(), OwedUntil: rs.wall()}
	rs.signals.markChanged()
}

// minRecipientIndex returns the highest log index that every member device has reached,
// capped at the local durable index.
func (rs *Readers) minRecipientIndex() uint64 {
	index := rs.facts.Log().Durable()
	for _, r := range rs.stored.Recipients {
		index = min(index, r.Index)
	}
	return index
}

// isLacked reports whether one of the devices that count is not known to have an event.
func (rs *Readers) isLacked(id demes.EventID, index uint64, counts func(demes.DeviceID, *recipient) bool) bool {
	for d, r := range rs.stored.Recipients {
		isOwed := index != 0 || rs.facts.State().IsMember(d)
		if isOwed && !rs.holds(d, r, id, index) && counts(d, r) {
			return true
		}
	}
	return false
}

// holds reports whether a device is known to have an event. index is the event's log index, or 0 if it is pending.
func (rs *Readers) holds(d demes.DeviceID, r *recipient, id demes.EventID, index uint64) bool {
	hasSettled := index != 0 && r.Index >= index
	hasOwn := d == id.Device && !rs.obligations.isDue(inventory.Resent, d)
	knownByLetter := hasSettled || r.holds[id.Device] >= id.Seq || hasOwn
	return knownByLetter || rs.peers.IsConnected(d) && rs.peers.Peer(d).Holds()[id.Device] >= id.Seq
}

// awaitsWitness reports whether no remaining member has this device's last event, and one may still read it. An only
// voter settles its leave on its own word, and then nobody else can repeat it.
func (rs *Readers) awaitsWitness() (awaits bool) {
	last := demes.EventID{Device: rs.facts.Self(), Seq: rs.lastSeqOf(rs.facts.Self())}
	entry, isStored, _ := rs.facts.Store().Event(rs.facts.ChatID(), last) // an error ends the chat
	if !isStored {
		return false
	}
	for d, r := range rs.stored.Recipients {
		if rs.roster.IsOut(d) {
			continue
		}
		if rs.holds(d, r, last, entry.Index) {
			return false
		}
		awaits = awaits || rs.isExpected(d, r)
	}
	return awaits
}

// hasArrived reports whether a member has written a letter, or has got an entry, since it was added.
func (rs *Readers) hasArrived(d demes.DeviceID) bool {
	r, member := rs.stored.Recipients[d], rs.facts.State().Members[d]
	if r == nil {
		return false
	}
	hasEntry := member != nil && r.Index > member.SinceIndex
	return r.Number != 0 || hasEntry
}

// knowsSelf reports whether a reader has the entry that added this device. Otherwise it may ignore its pointers.
func (rs *Readers) knowsSelf(r *recipient) bool {
	me := rs.facts.State().Members[rs.facts.Self()]
	return me == nil || r.Index >= me.SinceIndex
}

// isOnline reports whether a device's last letter is younger than onlineWindow.
func (rs *Readers) isOnline(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	return r != nil && rs.wall()-r.WroteAt < onlineWindow
}

// isExpected reports whether letters are repeated for a member.
func (rs *Readers) isExpected(d demes.DeviceID, r *recipient) bool {
	isOwed := !r.hasLapsed() && !rs.isLeftToOlder(d, r)
	hasAsked := r.Service.isActive(rs.wall()) && !rs.facts.Config().Planted.Has(planted.Curt)
	isAwaited := isOwed || hasAsked
	return isAwaited && r.OffAt == 0 && !rs.isExpelled(d)
}

// isServed is isExpected, and also true for a former member until its removal has been posted.
func (rs *Readers) isServed(d demes.DeviceID, r *recipient) bool {
	return rs.isExpected(d, r) || rs.facts.State().Members[d] == nil && !r.hasLapsed()
}

// lacksPending reports whether a device has not acknowledged some pending event.
func (rs *Readers) lacksPending(d demes.DeviceID, r *recipient) bool {
	for author, log := range rs.facts.Pending().Logs {
		if len(log) > 0 && !rs.holds(d, r, log[len(log)-1].ID, 0) && author != d {
			return true
		}
	}
	return false
}

// acknowledgedIndex returns the log index up to which nothing has to be repeated. A device that has never used the
// mailbox gets nothing from before the oldest box, or before this device joined.
func (rs *Readers) acknowledgedIndex() uint64 {
	index, begin := rs.facts.Log().Durable(), rs.boxes.stored.Boxes[0].Index
	if me := rs.facts.State().Members[rs.facts.Self()]; me != nil {
		begin = max(begin, me.SinceIndex)
	}
	for d, r := range rs.stored.Recipients {
		switch {
		case !rs.isServed(d, r):
		case r.hasUsedMail() || r.HailedAt != 0:
			index = min(index, r.Index)
		default:
			index = min(index, max(r.Index, begin))
		}
	}
	return index
}

// isCutOff reports whether a device is a member that is not known to read the relays in use. A server tells its
// members of a change of those.
func (rs *Readers) isCutOff(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	if r == nil {
		return false
	}
	hasMissedBox := rs.looksElsewhere(r) && !rs.facts.State().LinksBrowsers()
	return hasMissedBox || r.OffAt != 0
}

// isExpelled reports whether a device is out of the settled log, or revoked.
func (rs *Readers) isExpelled(d demes.DeviceID) bool {
	return rs.facts.State().Members[d] == nil || rs.roster.IsRevoked(d)
}

// restore rebuilds what the stored records imply, after a restart.
func (rs *Readers) restore() {
	for d, r := range rs.stored.Recipients {
		r.holds = r.Pending
		rs.publishProtocol(d, r)
	}
}

// recordSettled caches the log index of a message, because members report their progress by its position.
func (rs *Readers) recordSettled(entry journal.Entry) {
	if entry.Position != 0 {
		at := &rs.recent[entry.Position%uint64(len(rs.recent))]
		at.position, at.index = entry.Position, entry.Index
	}
}

// setIndex replaces how far a device has the log, also by a lower index.
func (rs *Readers) setIndex(r *recipient, index uint64) { r.Index = index }

// unsettle caps the log indexes after a rollback.
func (rs *Readers) unsettle(to uint64) {
	for _, r := range rs.stored.Recipients {
		r.Index, r.Box = min(r.Index, to), min(r.Box, to)
	}
	rs.recent = recentMessages{}
}

// enterLine caps the log indexes at the last one that a new line shares with the old, except for the members who
// have written from the new line. It returns the highest index that those have reported.
func (rs *Readers) enterLine(line, shared uint64) (reported uint64) {
	for _, r := range rs.stored.Recipients {
		r.Index = min(r.Index, shared)
		if r.Side != nil && r.Side.Line == line {
			r.Index = r.Side.Index
			reported = max(reported, r.Side.Index)
		}
	}
	return reported
}

// expireExpelled deletes the records of the former members that are told no more.
func (rs *Readers) expireExpelled() {
	maps.DeleteFunc(rs.stored.Expelled, func(d demes.DeviceID, r *recipient) bool {
		isOverdue := rs.wall()-r.OwedSince > expulsionTimeout
		isBack := rs.facts.State().Members[d] != nil
		return r.KnowsOut || isOverdue || isBack
	})
}

// discardFuture caps the stored times at now.
func (rs *Readers) discardFuture(now int64) {
	for _, r := range rs.everybody() {
		r.WroteAt = min(r.WroteAt, now)
		r.OwedSince, r.OwedUntil = min(r.OwedSince, now), min(r.OwedUntil, now)
	}
}

func (rs *Readers) reset() {
	rs.stored = storedReaders{}
	rs.recent, rs.online = recentMessages{}, nil
	rs.restored, rs.hasOlder = false, false
}
