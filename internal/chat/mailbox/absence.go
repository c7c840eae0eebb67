package mailbox

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// absenceTimeout is how long a device may owe an answer and still have letters repeated without a request, in ms.
const absenceTimeout = 30 * day

func (r *recipient) hasLapsed() bool {
	return r.OwedSince != 0 && r.OwedUntil-r.OwedSince >= absenceTimeout
}

// recordOwed starts the absenceTimeout of each device that has to acknowledge a letter that this one has posted.
func (rs *Readers) recordOwed(l *wire.LetterBody) {
	for d, r := range rs.stored.Recipients {
		lacksRevocation := r.NamesBox && rs.revocations.areUnconfirmedBy(r)
		lacksOrder := l.GetOrder() != nil && r.Index < rs.facts.State().Head.Index
		if lacksRevocation || lacksOrder || rs.lacksPending(d, r) {
			rs.owe(r)
		}
	}
}

// recordOwedSince does the same for the backlog, which some member last posted at a Unix time in ms. It has the
// events that have settled up to an index.
func (rs *Readers) recordOwedSince(postedAt int64, settled uint64) {
	for d, r := range rs.stored.Recipients {
		isUnanswered := postedAt > max(r.OwedUntil, r.WroteAt)
		if isUnanswered && (r.Index < settled || rs.lacksPending(d, r)) {
			r.OwedSince, r.OwedUntil = cmp.Or(r.OwedSince, postedAt), postedAt
			rs.signals.markChanged()
		}
	}
}

// presumeReceipts raises the progress of the readers whose receipts have expired while this device was away. A member
// who has written within a week has left copies of all that they lack, if its log reaches back so far. A reader that
// lacks more asks for it. firstCopy is the first log index whose order the relays hold.
func (rs *Readers) presumeReceipts(firstCopy uint64) {
	now, members := rs.wall(), rs.facts.State().Members
	confirmedAfter := func(index uint64) (confirmed uint64) {
		for d, r := range rs.stored.Recipients {
			if now-r.WroteAt < minLifeLeft && !rs.roster.IsOut(d) && members[d].SinceIndex <= index {
				confirmed = max(confirmed, r.Index)
			}
		}
		return confirmed
	}
	for _, r := range rs.stored.Recipients {
		if r.Number != 0 && now-r.WroteAt > newCopyLife && !rs.looksElsewhere(r) {
			r.Index = max(r.Index, min(confirmedAfter(r.Index), firstCopy-1))
		}
	}
}

// hearsOlderMember reports whether a member who joined before this device has written within a week.
func (rs *Readers) hearsOlderMember() bool {
	members := rs.facts.State().Members
	me := members[rs.facts.Self()]
	for d, r := range rs.stored.Recipients {
		isOlder := me != nil && members[d] != nil && members[d].SinceIndex < me.SinceIndex
		if isOlder && rs.wall()-r.WroteAt < minLifeLeft && !rs.roster.IsOut(d) {
			return true
		}
	}
	return false
}

// isLeftToOlder reports whether this device leaves a member whom it has never heard to the older ones. Only they know
// for how long that member has been silent.
func (rs *Readers) isLeftToOlder(d demes.DeviceID, r *recipient) bool {
	members := rs.facts.State().Members
	member, me := members[d], members[rs.facts.Self()]
	if !rs.hasOlder || member == nil || me == nil {
		return false
	}
	return me.SinceMs-member.SinceMs > absenceTimeout && !r.hasUsedMail() && !rs.hasArrived(d)
}

// owe records a post that a device has to answer. Only time in which it was repeated counts as its absence.
func (rs *Readers) owe(r *recipient) {
	now := rs.wall()
	if pause := now - r.OwedUntil; r.OwedSince != 0 && pause > letterTTL && !r.hasLapsed() {
		r.OwedSince += pause - letterTTL
	}
	r.OwedSince, r.OwedUntil = cmp.Or(r.OwedSince, now), now
}
