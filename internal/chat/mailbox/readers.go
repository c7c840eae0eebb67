package mailbox

import (
	"cmp"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// readers tracks what each other device has, and whether it still reads the mailbox.
type readers struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	reads  *session.Reads
	out    *session.Turn
	stored *storedState

	recent   recentMessages
	restored bool // restoreDelivered has run
	hasOlder bool // see hearsOlderMember
}

// recipient returns the record of what a member device has received and requested, creating it if needed.
func (rs *readers) recipient(d demes.DeviceID) *recipient {
	if rs.stored.Recipients == nil {
		rs.stored.Recipients = map[demes.DeviceID]*recipient{}
	}
	if rs.stored.Recipients[d] == nil {
		since := rs.facts.State().Members[d].SinceIndex
		rs.stored.Recipients[d], rs.stored.changed = &recipient{Index: since, Box: since}, true
	}
	return rs.stored.Recipients[d]
}

// updateRecipients refreshes the records of what each member device has received. It uses the member list and the
// progress that members have reported over links.
func (rs *readers) updateRecipients() {
	state := rs.facts.State()
	maps.DeleteFunc(rs.stored.Recipients, func(d demes.DeviceID, r *recipient) bool {
		gone, was := state.Gone[d]
		if state.Members[d] != nil {
			return false
		}
		if !was || r.Index >= gone.Index || r.KnowsOut {
			return true
		}
		isPosted := rs.stored.Order >= gone.Index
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
			index = max(index, rs.peers.SettledBy(d))
			if head := wire.GetHead(rs.peers.Peer(d).Hosting().GetHead()); head.Line == state.Head.Line {
				index = max(index, head.Index)
			}
		}
		if rs.hosts.Online(d) {
			index = max(index, rs.recent.indexOf(rs.reads.HeldBy(d)))
		}
		index = min(index, state.Head.Index)
		if index > r.Index {
			r.Index, r.OwedSince, rs.stored.changed = index, 0, true
			r.Box = max(r.Box, index) // a base or a link has brought it the box too
		}
	}
	rs.hasOlder = rs.hearsOlderMember()
	if all := rs.minRecipientIndex(); all > rs.stored.Order {
		rs.stored.Order, rs.stored.Settled, rs.stored.changed = all, max(all, rs.stored.Settled), true
	}
}

// awaitFarewell keeps what is needed to tell a former member that it is out.
func (rs *readers) awaitFarewell(d demes.DeviceID, r *recipient) {
	k := rs.stored
	if k.Expelled == nil {
		k.Expelled = map[demes.DeviceID]*recipient{}
	}
	k.Expelled[d], k.changed = &recipient{Number: r.Number, Welcomed: r.Welcomed, Box: r.Box, OwedSince: rs.wall(), OwedUntil: rs.wall()}, true
}

// minRecipientIndex returns the highest log index that every member device has reached,
// capped at the local durable index.
func (rs *readers) minRecipientIndex() uint64 {
	index := rs.facts.Log().Durable()
	for _, r := range rs.stored.Recipients {
		index = min(index, r.Index)
	}
	return index
}

// isNeeded reports whether an event has to be posted to the relays: a member lacks it, and they hold no fresh copy.
// index is the event's log index, or 0 if it is pending.
func (rs *readers) isNeeded(id demes.EventID, index uint64) bool {
	inv := &rs.stored.Inventory
	if inv.Event(id).IsFresh() || index != 0 && index <= rs.stored.Settled {
		return false
	}
	isNew := inv.IsNew(id)
	return rs.isLacked(id, index, func(d demes.DeviceID, r *recipient) bool { return isNew || rs.isServed(d, r) })
}

// isLacked reports whether one of the devices that count is not known to have an event.
func (rs *readers) isLacked(id demes.EventID, index uint64, counts func(demes.DeviceID, *recipient) bool) bool {
	for d, r := range rs.stored.Recipients {
		isOwed := index != 0 || rs.facts.State().IsMember(d)
		if isOwed && !rs.holds(d, r, id, index) && counts(d, r) {
			return true
		}
	}
	return false
}

// holds reports whether a device is known to have an event. index is the event's log index, or 0 if it is pending.
func (rs *readers) holds(d demes.DeviceID, r *recipient, id demes.EventID, index uint64) bool {
	hasSettled := index != 0 && r.Index >= index
	hasOwn := d == id.Device && !rs.stored.isDue(inventory.Resent, d)
	knownByLetter := hasSettled || r.holds[id.Device] >= id.Seq || hasOwn
	return knownByLetter || rs.peers.IsConnected(d) && rs.peers.Peer(d).Holds()[id.Device] >= id.Seq
}

// hasArrived reports whether a member has written a letter, or has got an entry, since it was added.
func (rs *readers) hasArrived(d demes.DeviceID) bool {
	r, member := rs.stored.Recipients[d], rs.facts.State().Members[d]
	if r == nil {
		return false
	}
	hasEntry := member != nil && r.Index > member.SinceIndex
	return r.Number != 0 || hasEntry
}

// knowsSelf reports whether a reader has the entry that added this device. Otherwise it may ignore its pointers.
func (rs *readers) knowsSelf(r *recipient) bool {
	me := rs.facts.State().Members[rs.facts.Self()]
	return me == nil || r.Index >= me.SinceIndex
}

// isOnline reports whether a device's last letter is younger than onlineWindow.
func (rs *readers) isOnline(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	return r != nil && rs.wall()-r.WroteAt < onlineWindow
}

// nextPartRecipient returns the member without a link that waits for a part, and has got the fewest.
func (rs *readers) nextPartRecipient() (to demes.DeviceID, next *recipient) {
	for d, r := range rs.stored.Recipients {
		if r.Rest == nil {
			continue
		}
		hasLink := rs.peers.IsConnected(d) && rs.hasArrived(d) // a guest's device can be connected before it has joined
		if hasLink || !rs.isExpected(d, r) || rs.stored.owed(inventory.Enclosure, d) == nil {
			r.Rest, rs.stored.changed = nil, true // it asks again if it has to
			continue
		}
		if next == nil || cmp.Or(cmp.Compare(r.Parts, next.Parts), d.Compare(to)) < 0 {
			to, next = d, r
		}
	}
	return to, next
}

// isExpected reports whether letters are repeated for a member.
func (rs *readers) isExpected(d demes.DeviceID, r *recipient) bool {
	isOwed := !r.hasLapsed() && !rs.isLeftToOlder(d, r)
	hasAsked := r.Service.isActive(rs.wall()) && !rs.facts.Config().Planted.Has(planted.Curt)
	isAwaited := isOwed || hasAsked
	return isAwaited && r.OffAt == 0 && !rs.isExpelled(d)
}

// isServed is isExpected, and also true for a former member until its removal has been posted.
func (rs *readers) isServed(d demes.DeviceID, r *recipient) bool {
	return rs.isExpected(d, r) || rs.facts.State().Members[d] == nil && !r.hasLapsed()
}

// lacksPending reports whether a device has not acknowledged some pending event.
func (rs *readers) lacksPending(d demes.DeviceID, r *recipient) bool {
	for author, log := range rs.facts.Pending().Logs {
		if len(log) > 0 && !rs.holds(d, r, log[len(log)-1].ID, 0) && author != d {
			return true
		}
	}
	return false
}

// acknowledgedIndex returns the log index up to which nothing has to be repeated. A device that has never used the
// mailbox gets nothing from before the oldest box, or before this device joined.
func (rs *readers) acknowledgedIndex() uint64 {
	index, begin := rs.facts.Log().Durable(), rs.stored.Boxes[0].Index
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
func (rs *readers) isCutOff(d demes.DeviceID) bool {
	r := rs.stored.Recipients[d]
	if r == nil {
		return false
	}
	hasMissedMove := rs.stored.looksElsewhere(r) && !rs.facts.State().LinksBrowsers()
	return hasMissedMove || r.OffAt != 0
}

// isExpelled reports whether a device is out of the settled log, or revoked.
func (rs *readers) isExpelled(d demes.DeviceID) bool {
	return rs.facts.State().Members[d] == nil || rs.roster.IsRevoked(d)
}
