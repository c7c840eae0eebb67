package join

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxContacts limits the devices that a join tracks, from its invite link and discovered later.
	maxContacts = 24
	// maxContactAddresses limits the addresses per contact: those in the link, and as many new ones.
	maxContactAddresses = 8
)

// contacts lists the devices that a join can send requests to, in order of discovery. The list and its elements
// are immutable.
type contacts []*wire.Contact

// merged returns the union of two lists of devices to send join requests to, without modifying either. Invalid
// entries in the argument are skipped. If a device is in both lists, its new addresses are placed before its old
// ones.
func (all contacts) merged(more contacts) contacts {
	all = slices.Clone(all)
	for _, c := range more {
		if _, ok := wire.Bytes32(c.GetDevice()); !ok || !wire.ValidAddresses(c.GetAddresses()) {
			continue
		}
		at := all.index(wire.Device(c.GetDevice()))
		if at < 0 && len(all) == maxContacts {
			all = slices.Delete(all, maxContacts/2, maxContacts/2+1) // evict from the middle, to retain the link's contacts
		}
		if at < 0 {
			at, all = len(all), append(all, &wire.Contact{Device: c.GetDevice()})
		}
		all[at] = merge(all[at], c)
	}
	return all
}

// merge combines two contact records (name and addresses) of the same device. Addresses that only the newer record
// has come first.
func merge(old, now *wire.Contact) *wire.Contact {
	fresh := slices.DeleteFunc(slices.Clone(now.GetAddresses()), func(a string) bool { return slices.Contains(old.GetAddresses(), a) })
	addresses := append(fresh, old.GetAddresses()...)
	out := &wire.Contact{
		Device: old.GetDevice(), Name: old.GetName(), Keeper: old.GetKeeper() || now.GetKeeper(),
		Addresses: addresses[:min(len(addresses), maxContactAddresses)],
	}
	if wire.ValidName(now.GetName()) {
		out.Name = now.GetName()
	}
	return out
}

func (all contacts) index(d demes.DeviceID) int {
	return slices.IndexFunc(all, func(c *wire.Contact) bool { return wire.Device(c.GetDevice()) == d })
}

func (all contacts) isKeeper(target wire.Target) bool {
	at := all.index(wire.Device(target.Device))
	return at >= 0 && all[at].GetKeeper()
}

// targets returns up to limit addresses to send a join request to. It lists each device's best address first, then
// each device's second best, and so on. The device self is skipped.
func (all contacts) targets(self demes.DeviceID, limit int) (out []wire.Target) {
	for i, more := 0, true; more && len(out) < limit; i++ {
		more = false
		for _, c := range all {
			if wire.Device(c.GetDevice()) != self && i < len(c.GetAddresses()) && len(out) < limit {
				out, more = append(out, wire.Target{Address: c.GetAddresses()[i], Device: c.GetDevice()}), true
			}
		}
	}
	return out
}

// names formats the members' names to complete the UI text "Waiting for …", for example as "1 of Ann, Bo". It
// returns "" if no name is known.
func (all contacts) names() demes.Words {
	var names []string
	for _, c := range all {
		if c.GetName() != "" && !c.GetKeeper() && !slices.Contains(names, c.GetName()) {
			names = append(names, c.GetName())
		}
	}
	return session.Absent{Names: names, Needed: 1}.Words()
}

// currentContacts returns the devices that the join can send requests to.
func (j *join) currentContacts() contacts {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.contacts
}

// addContacts adds devices to which the join request can be sent, and triggers an immediate retry if the list
// grew.
func (j *join) addContacts(more contacts) {
	j.mu.Lock()
	before := j.contacts
	j.contacts = before.merged(more)
	grown := len(j.contacts) > len(before) // new addresses alone do not count: their sender could otherwise force endless retries
	j.mu.Unlock()
	if grown {
		j.retryNow()
	}
}
