package join

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxContacts bounds the devices that a join remembers: those of its link, and those that it learns of.
	maxContacts = 24
	// maxContactAddresses bounds the addresses of each: those of the link, and as many new ones.
	maxContactAddresses = 8
)

// contacts are the devices that a join can ask, the one that it has known longest first. Nobody
// changes a list or its elements.
type contacts []*wire.Contact

// with returns the list with what is new in another one. New addresses come before old ones.
func (all contacts) with(news contacts) contacts {
	all = slices.Clone(all)
	for _, c := range news {
		if _, ok := wire.Bytes32(c.GetDevice()); !ok || !wire.ValidAddresses(c.GetAddresses()) {
			continue
		}
		at := all.index(wire.Device(c.GetDevice()))
		if at < 0 && len(all) == maxContacts {
			all = slices.Delete(all, maxContacts/2, maxContacts/2+1) // those of the link stay
		}
		if at < 0 {
			at, all = len(all), append(all, &wire.Contact{Device: c.GetDevice()})
		}
		all[at] = merge(all[at], c)
	}
	return all
}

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

// targets lists their addresses, at most so many: first the best one of each, then the second ones.
func (all contacts) targets(self demes.DeviceID, most int) (out []wire.Target) {
	for i, more := 0, true; more && len(out) < most; i++ {
		more = false
		for _, c := range all {
			if wire.Device(c.GetDevice()) != self && i < len(c.GetAddresses()) && len(out) < most {
				out, more = append(out, wire.Target{Address: c.GetAddresses()[i], Device: c.GetDevice()}), true
			}
		}
	}
	return out
}

// people names those of whom one has to be online; empty: no name is known.
func (all contacts) people() string {
	var names []string
	for _, c := range all {
		if c.GetName() != "" && !c.GetKeeper() && !slices.Contains(names, c.GetName()) {
			names = append(names, c.GetName())
		}
	}
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return "1 of " + strings.Join(names, ", ")
}

// known returns whom the join can ask.
func (j *join) known() contacts {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.contacts
}

// learn adds to whom the join can ask, and has it ask new devices at once.
func (j *join) learn(news contacts) {
	j.mu.Lock()
	before := j.contacts
	j.contacts = before.with(news)
	grown := len(j.contacts) > len(before) // not for each new address: whoever sends those could keep the join asking
	j.mu.Unlock()
	if grown {
		j.hurry()
	}
}
