package replication

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// ValueCarried is the storage key of the carried events that pending events depend on.
var ValueCarried = storekey.NewChat("carried", storekey.OfDevice, storekey.KeptOnRejoin)

// maxCarriedBytes limits the carried events to one frame. They are persisted as one value.
const maxCarriedBytes = wire.MaxBatch

// carried holds the events of authors whose admission this device has not seen. It neither shows nor acknowledges
// them. But it accepts events that depend on them, and a peer that knows the author accepts those only together with
// their dependencies (spec/log.md#holding).
type carried struct {
	facts *session.Facts
	peers *session.Peers
	out   *session.Turn

	events   []*demes.Event
	size     int
	needed   []*demes.Event // those that pending events depend on, in causal order; only these are persisted and sent
	reviewed carriedInputs
}

// carriedInputs changes whenever ReviewCarried may have another result.
type carriedInputs struct {
	head                       demes.Head
	pendingBytes, carriedBytes int
}

// Carry retains an event that Pending has rejected, if its author is unknown. It need not be a dependency yet: the
// event that names it usually follows. If there is no room, the events that nothing depends on are evicted.
func (c *carried) Carry(e *demes.Event) {
	isHeld := slices.ContainsFunc(c.events, func(held *demes.Event) bool { return held.ID == e.ID })
	if isHeld || e.Chat != c.facts.ChatID() || c.facts.Knows(e.ID.Device) {
		return
	}
	if c.size+e.Size() > maxCarriedBytes {
		c.setEvents(slices.Clone(c.needed))
	}
	if c.size+e.Size() <= maxCarriedBytes {
		c.events = append(c.events, e)
		c.size += e.Size()
	}
}

func (c *carried) setEvents(events []*demes.Event) {
	c.events, c.size, c.reviewed = events, 0, carriedInputs{}
	for _, e := range events {
		c.size += e.Size()
	}
}

// ReviewCarried persists the carried events that pending events depend on. It removes those whose authors have
// become known, and returns them in causal order for the caller to accept.
func (c *carried) ReviewCarried() (known []*demes.Event) {
	inputs := carriedInputs{c.facts.State().Head, c.facts.Pending().Size, c.size}
	if len(c.events)+len(c.needed) == 0 || inputs == c.reviewed {
		return nil
	}
	var unknown []*demes.Event
	for _, e := range c.events {
		if c.facts.Knows(e.ID.Device) {
			known = append(known, e)
		} else {
			unknown = append(unknown, e)
		}
	}
	c.setEvents(unknown)
	c.reviewed = inputs
	ledger.SortEvents(known)
	c.saveNeeded(c.dependencies(known...))
	return known
}

// dependencies returns the carried events on which the pending events or the given ones depend, directly or not, in
// causal order.
func (c *carried) dependencies(also ...*demes.Event) (needed []*demes.Event) {
	upTo := map[demes.DeviceID]uint64{}
	require := func(events ...*demes.Event) {
		for _, e := range events {
			for _, m := range e.After {
				upTo[m.Device] = max(upTo[m.Device], m.Seq)
			}
		}
	}
	require(also...)
	for _, log := range c.facts.Pending().Logs {
		require(log...)
	}
	ledger.SortEvents(c.events)
	for _, e := range slices.Backward(c.events) {
		if e.ID.Seq <= upTo[e.ID.Device] {
			needed = append(needed, e)
			require(e)
		}
	}
	slices.Reverse(needed)
	return needed
}

func (c *carried) saveNeeded(needed []*demes.Event) {
	if slices.Equal(needed, c.needed) {
		return
	}
	c.needed = needed
	stored := &wire.Events{}
	for _, e := range needed {
		stored.Events = append(stored.Events, wire.PutEvent(e))
	}
	c.out.Put(ValueCarried, wire.Marshal(stored))
}

// RestoreCarried loads the carried events from a chat's stored values.
func (c *carried) RestoreCarried(values journal.Values) error {
	stored := &wire.Events{}
	if err := wire.Unmarshal(values[ValueCarried], stored); err != nil {
		return fmt.Errorf("read carried events: %w", err)
	}
	for _, raw := range stored.GetEvents() {
		e, err := wire.ReadEvent(raw)
		if err != nil {
			return fmt.Errorf("read carried events: %w", err)
		}
		c.needed = append(c.needed, e)
	}
	c.setEvents(slices.Clone(c.needed))
	return nil
}

// sendCarried sends a device the carried dependencies that its version vector does not name.
func (c *carried) sendCarried(to demes.DeviceID, theirs map[demes.DeviceID]uint64) {
	c.peers.SendEvents(to, slices.DeleteFunc(slices.Clone(c.needed), func(e *demes.Event) bool { return e.ID.Seq <= theirs[e.ID.Device] }))
}
