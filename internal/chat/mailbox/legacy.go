package mailbox

import (
	"encoding/json"
	"math"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// legacyState has the fields that tell what an earlier release has stored. Each is read once.
type legacyState struct {
	HasInventory bool // false: its release had no inventory

	Posted map[demes.DeviceID]span // up to 0.0.6: the posted events, by author

	// Up to 0.0.8, a mailbox that was off was still read, and could be turned on again by mail.
	LookedAt int64
	Interim  *box // held the letters meanwhile

	Untold     map[demes.DeviceID]bool
	Dispatched map[string]struct { // by device and topic, with a space between
		To           demes.DeviceID
		Version, Key demes.Hash
		Until        timing.Wall
	}
	Recipients map[demes.DeviceID]struct {
		Resend   uint64
		Answered bool
		Ask      []byte
		Service  struct {
			AwaitsResent               bool
			Ask                        []byte
			ResentUntil, EnclosedUntil timing.Wall
		}
	}
}

// restoreLegacy converts what an earlier release has stored in raw, which the parts have loaded otherwise.
func (m *Mailbox) restoreLegacy(raw []byte) {
	old := legacyState{}
	_ = json.Unmarshal(raw, &old) // it has been parsed before
	if !old.HasInventory {
		m.backlog.restoreInventory(old.Posted, m.repeater.stored.Reposted+letterTTL)
	}
	if old.LookedAt != 0 && len(m.boxes.Relays()) == 0 {
		m.boxes.beginDrain()
	}
	if old.Interim != nil {
		m.boxes.restoreInterim(*old.Interim)
	}
	for d := range old.Untold {
		m.stragglers.mark(d)
	}
	heldUntil := timing.Wall(m.repeater.stored.Reposted + letterTTL)
	for name, d := range old.Dispatched {
		_, topic, _ := strings.Cut(name, " ")
		key := inventory.Key{Kind: inventory.Dispatch, Reader: d.To, Topic: topic}
		m.obligations.Owed.Put(inventory.Obligation{Key: key, Version: dispatch.VersionOf(d.Version), Detail: d.Key[:], HeldUntil: heldUntil, Ends: d.Until})
	}
	restore := func(o inventory.Obligation, isHeld bool, until timing.Wall) {
		o.Ends = timing.Wall(m.wall() + serviceTimeout)
		if isHeld {
			o.HeldUntil = max(until, 1)
		}
		m.obligations.Owed.Put(o)
		if s := &m.readers.stored.Recipients[o.Reader].Service; s.Since == 0 {
			s.begin(m.wall(), m.facts.State().Head.Index)
		}
	}
	for d, r := range old.Recipients {
		if r.Service.AwaitsResent || r.Resend != 0 && !r.Answered {
			restore(inventory.Obligation{Key: inventory.Key{Kind: inventory.Resent, Reader: d}, Version: r.Resend}, r.Answered, r.Service.ResentUntil)
		}
		if r.Ask != nil {
			r.Service.Ask = r.Ask
		}
		if r.Service.Ask != nil {
			restore(inventory.Obligation{Key: inventory.Key{Kind: inventory.Enclosure, Reader: d}, Detail: r.Service.Ask}, r.Ask == nil, r.Service.EnclosedUntil)
		}
	}
}

// restoreInterim makes an interim box a lead, which is read until its letters have expired. No log reaches its line.
func (bs *Boxes) restoreInterim(b box) {
	b.Index, b.Since = bs.newest().Index+1, bs.wall()
	bs.stored.Leads = append(bs.stored.Leads, &lead{box: b, From: bs.facts.Self(), Line: math.MaxUint64})
	bs.signals.markChanged()
}

// restoreInventory builds the inventory of a release without one. That had posted all up to its cursor since its last
// repetition, or had given up on the reader. Its copies expire at until, in Unix ms.
func (bl *Backlog) restoreInventory(posted map[demes.DeviceID]span, until int64) {
	self := bl.facts.Self()
	if me := bl.facts.State().Members[self]; me != nil && bl.readers.anyRecipient((*recipient).hasLapsed) {
		bl.stored.Inventory.AddEvents(self, inventory.Range{First: 1, Last: min(me.LastSeq, bl.numbering.Marked)})
	}
	for author, s := range posted {
		bl.stored.Inventory.AddEvents(author, inventory.Range{First: s.First, Last: s.Last, Until: until})
	}
	bl.stored.Inventory.Order = bl.stored.Inventory.Order.With(inventory.Range{First: 1, Last: bl.stored.Order, Until: until})
}
