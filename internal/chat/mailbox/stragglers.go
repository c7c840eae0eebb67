package mailbox

import (
	"maps"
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
// each repetition, the members tell it in its personal box (spec/members.md#the-way-back). leads.go has its side.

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

// stragglers decides whom to tell, and queues the slips.
type stragglers struct {
	localLog
	roster      *session.Roster
	hosts       *session.Hosts
	stored      *storedState
	readers     *readers
	joinBoxes   *joinbox.Boxes
	revocations *revocations
	slips       *SlipQueue
}

// reads reports whether the device has confirmed that it knows a box or a later one. Until a letter of it names
// its box, its log stands for that.
func (r *recipient) reads(b *box) bool {
	return r.Box >= b.Index || !r.NamesBox && r.Index >= b.Index
}

// markAll owes a slip to the stragglers. In a large chat, only the council does.
func (st *stragglers) markAll() {
	k := st.stored
	maps.DeleteFunc(k.Expelled, func(d demes.DeviceID, r *recipient) bool {
		return r.KnowsOut || st.wall()-r.OwedSince > expulsionTimeout || st.facts.State().Members[d] != nil
	})
	if !st.joinBoxes.ReadsAll() {
		return
	}
	all := k.everybody()
	due := slices.DeleteFunc(demes.SortedDevices(all), func(d demes.DeviceID) bool { return !st.isStraggler(d, all[d]) })
	if len(due) > maxStragglers {
		st.forget()
		first := st.jitter(uint64(len(due)))
		due = slices.Concat(due[first:], due[:first])[:maxStragglers]
	}
	for _, d := range due {
		// Without a pointer, an expected device cannot use the repetition. So that has to last as long.
		o := k.owed(inventory.Pointer, d)
		if o == nil || o.HeldUntil <= timing.Wall(st.wall()+newCopyLife) && st.readers.isExpected(d, all[d]) {
			st.mark(d)
		}
	}
}

// forget deletes the obligations whose slips are posted, so that the next markAll begins anew.
func (st *stragglers) forget() {
	st.stored.Owed.DeleteFunc(func(o *inventory.Obligation) bool { return o.Kind == inventory.Pointer && o.HeldUntil != 0 })
}

// mark schedules a slip for one device.
func (st *stragglers) mark(d demes.DeviceID) {
	st.stored.Owed.Put(inventory.Obligation{Key: inventory.Key{Kind: inventory.Pointer, Reader: d}, Ends: timing.Wall(st.wall() + cutOffTimeout)})
	st.stored.changed = true
}

// everybody returns the records of the members and of the removed devices that may not know it.
func (k *storedState) everybody() map[demes.DeviceID]*recipient {
	all := map[demes.DeviceID]*recipient{}
	maps.Copy(all, k.Expelled)
	maps.Copy(all, k.Recipients)
	return all
}

func (st *stragglers) isStraggler(d demes.DeviceID, r *recipient) bool {
	if st.readers.isExpelled(d) {
		isOverdue := r.OwedSince != 0 && st.wall()-r.OwedSince > expulsionTimeout
		return r.hasUsedMail() && !r.KnowsOut && !isOverdue
	}
	mayLackBox := !r.reads(st.stored.newest())
	isAbsent := !st.roster.IsOut(d) && !st.hosts.Online(d)
	return isAbsent && mayLackBox && !st.isGivenUp(r)
}

// isGivenUp reports whether a member has been silent for so long that it gets a pointer only if it asks.
func (st *stragglers) isGivenUp(r *recipient) bool {
	timeout := int64(cutOffTimeout)
	if canAsk := r.reads(st.stored.Boxes[0]) && r.Box >= st.stored.RelaysAt; canAsk {
		timeout = serviceTimeout
	}
	return r.hasLapsed() && st.wall()-r.OwedSince > timeout
}

// queueSlips queues the slips that are scheduled, once the earlier ones are posted.
func (st *stragglers) queueSlips() {
	k := st.stored
	due := k.Owed.Due(inventory.Pointer)
	if len(due) == 0 || !st.slips.isEmpty() || st.facts.Config().Planted.Has(planted.Untold) {
		return
	}
	all, newest := k.everybody(), k.newest()
	for _, o := range due {
		r := all[o.Reader]
		s := st.slipFor(o.Reader, r)
		if s == nil {
			k.Owed.Delete(o.Key)
			continue
		}
		s.onPosted = func() {
			if k.newest() != newest { // the slip is outdated already
				return
			}
			k.Owed.Put(*o).Hold(timing.Wall(st.wall() + letterTTL))
			r.owe(st.wall())
			k.changed = true
		}
		st.slips.add(s)
	}
}

// slipFor returns a pointer or an expulsion for the personal box of a device, or nil if it must get neither.
func (st *stragglers) slipFor(d demes.DeviceID, r *recipient) *Slip {
	k, facts, news := st.stored, st.facts, &wire.Slip{}
	switch {
	case r == nil:
		return nil
	case st.readers.isExpelled(d):
		news.Kind = &wire.Slip_Expulsion{Expulsion: st.expulsionOf(d)}
	case st.roster.IsOut(d):
		return nil
	default:
		b := k.lastOpen()
		if r.reads(b) {
			b = k.newest()
		}
		pointer := b.wireAt(min(facts.State().Members[d].SinceMs, st.wall())) // no secret from before it joined
		news.Kind, news.Head = &wire.Slip_Pointer{Pointer: pointer}, wire.PutHead(facts.State().Head)
	}
	raw, err := wire.SealPersonal(st.newSecret(), facts.ChatID(), d, st.signSlip(news, k.Number), st.revocations.of(d))
	if err != nil { // its key is invalid
		return nil
	}
	relays := k.lastOpen().Relays
	if r.Box < k.RelaysAt {
		relays = union(relays, k.FormerRelays)
	}
	return &Slip{Relays: relays, Spares: k.lastOpen().Spares, Secret: st.personalSecrets(d)[0], Raw: raw}
}

func (st *stragglers) expulsionOf(d demes.DeviceID) *wire.Expulsion {
	out := &wire.Expulsion{Device: d[:], Index: st.facts.State().Gone[d].Index, Left: st.roster.Departed(d)}
	for _, removal := range st.roster.Excluded().GetRemovals() {
		if wire.Device(removal.GetDevice()) == d {
			out.Note = removal.GetNote()
		}
	}
	return out
}

// answerHail posts what a straggler lacks, who reads the newest box by a pointer.
func (m *Mailbox) answerHail(from demes.DeviceID, s *wire.Slip) {
	r := m.readers.recipient(from)
	if s.GetWrittenMs() <= r.HailedAt || uint64(s.GetWrittenMs()) < r.Number && r.reads(m.stored.newest()) {
		return
	}
	r.HailedAt, r.NamesBox, r.OwedSince = s.GetWrittenMs(), true, 0
	r.Index, r.holds = m.sharedIndex(wire.GetHead(s.GetHead())), nil
	r.Service.begin(min(s.GetWrittenMs(), m.wall()), m.facts.State().Head.Index)
	m.repostFor(from, r)
}

// union returns the URLs of all lists, each once.
func union(lists ...[]string) (all []string) {
	for _, url := range slices.Concat(lists...) {
		if !slices.Contains(all, url) {
			all = append(all, url)
		}
	}
	return all
}
