package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// A straggler is a device that has not confirmed that it reads the newest box, or that it is out of the chat. With
// each repetition, the members tell it in its personal box (spec/mail.md#the-way-back). pointers.go has its side.

const (
	// maxStragglers bounds the devices that are owed a slip unasked. The others follow as those confirm, or in turns.
	maxStragglers = 16
	// expulsionTimeout is how long a removed device is told, in ms.
	expulsionTimeout = 90 * day
	// cutOffTimeout is how long a silent member is told whose requests might reach nobody, in ms.
	cutOffTimeout = 730 * day
	// maxFormerRelays bounds the relays that the chat has left and stragglers may still read.
	maxFormerRelays = 4 * demes.MaxRelays
)

// stragglers decides whom to tell, and queues the slips. Its state is the obligations of the kind Pointer.
//
// Invariant: a device that is out gets no pointer, and a member none with a secret from before it joined.
type stragglers struct {
	localLog
	roster *session.Roster
	hosts  *session.Hosts

	signals     *signals
	numbering   *numbering
	obligations *obligations
	revocations *Revocations
	boxes       *Boxes
	readers     *Readers
	joinBoxes   *joinbox.Boxes
	slips       *slips
}

// markAll owes a slip to the stragglers. In a large chat, only the council does.
func (st *stragglers) markAll() {
	st.readers.expireExpelled()
	if !st.joinBoxes.ReadsAll() {
		return
	}
	all := st.readers.everybody()
	due := slices.DeleteFunc(demes.SortedDevices(all), func(d demes.DeviceID) bool { return !st.isStraggler(d, all[d]) })
	if len(due) > maxStragglers {
		st.forget()
		first := st.jitter(uint64(len(due)))
		due = slices.Concat(due[first:], due[:first])[:maxStragglers]
	}
	for _, d := range due {
		// Without a pointer, an expected device cannot use the repetition. So that has to last as long.
		o := st.obligations.owed(inventory.Pointer, d)
		if o == nil || o.HeldUntil <= timing.Wall(st.wall()+newCopyLife) && st.readers.isExpected(d, all[d]) {
			st.mark(d)
		}
	}
}

// forget deletes the obligations whose slips are posted, so that the next markAll begins anew.
func (st *stragglers) forget() {
	st.obligations.Owed.DeleteFunc(func(o *inventory.Obligation) bool { return o.Kind == inventory.Pointer && o.HeldUntil != 0 })
}

// mark schedules a slip for one device.
func (st *stragglers) mark(d demes.DeviceID) {
	st.obligations.Owed.Put(inventory.Obligation{Key: inventory.Key{Kind: inventory.Pointer, Reader: d}, Ends: timing.Wall(st.wall() + cutOffTimeout)})
	st.signals.markChanged()
}

func (st *stragglers) isStraggler(d demes.DeviceID, r *recipient) bool {
	if st.readers.isExpelled(d) {
		isOverdue := r.OwedSince != 0 && st.wall()-r.OwedSince > expulsionTimeout
		return r.hasUsedMail() && !r.KnowsOut && !isOverdue
	}
	mayLackBox := !r.reads(st.boxes.newest())
	isAbsent := !st.roster.IsOut(d) && !st.hosts.Online(d)
	return isAbsent && mayLackBox && !st.isGivenUp(r)
}

// isGivenUp reports whether a member has been silent for so long that it gets a pointer only if it asks.
func (st *stragglers) isGivenUp(r *recipient) bool {
	timeout := int64(cutOffTimeout)
	if canAsk := r.reads(st.boxes.stored.Boxes[0]) && r.Box >= st.boxes.stored.RelaysAt; canAsk {
		timeout = serviceTimeout
	}
	return r.hasLapsed() && st.wall()-r.OwedSince > timeout
}

// queueSlips queues the slips that are scheduled, once the earlier ones are posted.
func (st *stragglers) queueSlips() {
	due := st.obligations.Owed.Due(inventory.Pointer)
	if len(due) == 0 || !st.slips.lanes[Short].isEmpty() || st.facts.Config().Planted.Has(planted.Untold) {
		return
	}
	all, newest := st.readers.everybody(), st.boxes.newest()
	for _, o := range due {
		r := all[o.Reader]
		s := st.slipFor(o.Reader, r)
		if s == nil {
			st.obligations.Owed.Delete(o.Key)
			continue
		}
		st.slips.lanes[Short].Post(s, func() {
			if st.boxes.newest() != newest { // the slip is outdated already
				return
			}
			st.obligations.Owed.Put(*o).Hold(timing.Wall(st.wall() + letterTTL))
			st.readers.owe(r)
			st.signals.markChanged()
		})
	}
}

// slipFor returns a pointer or an expulsion for the personal box of a device, or nil if it must get neither.
func (st *stragglers) slipFor(d demes.DeviceID, r *recipient) *Slip {
	facts, news := st.facts, &wire.Slip{}
	switch {
	case r == nil:
		return nil
	case st.readers.isExpelled(d):
		news.Kind = &wire.Slip_Expulsion{Expulsion: st.expulsionOf(d)}
	case st.roster.IsOut(d):
		return nil
	default:
		b := st.boxes.lastOpen()
		if r.reads(b) {
			b = st.boxes.newest()
		}
		pointer := b.wireAt(min(facts.State().Members[d].SinceMs, st.wall())) // no secret from before it joined
		news.Kind, news.Head = &wire.Slip_Pointer{Pointer: pointer}, wire.PutHead(facts.State().Head)
	}
	raw, err := wire.SealPersonal(st.newSecret(), facts.ChatID(), d, st.signSlip(news, st.numbering.Number), st.revocations.of(d))
	if err != nil { // its key is invalid
		return nil
	}
	relays := st.boxes.lastOpen().Relays
	if r.Box < st.boxes.stored.RelaysAt {
		relays = union(relays, st.boxes.stored.FormerRelays)
	}
	return &Slip{Relays: relays, Spares: st.boxes.lastOpen().Spares, Secret: st.personalSecrets(d)[0], Raw: raw}
}

func (st *stragglers) expulsionOf(d demes.DeviceID) *wire.Expulsion {
	out := &wire.Expulsion{Device: d[:], Index: st.facts.State().Gone[d].Index, Left: st.roster.Departed(d)}
	for _, removal := range st.roster.Excluded().GetRemovals() {
		if wire.Device(removal.GetDevice()) == d {
			out.Proof = removal.GetProof()
		}
	}
	return out
}
