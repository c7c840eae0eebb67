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

// legacyState has the fields that only earlier releases have stored. Each is read once, and never written.
type legacyState struct {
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

// restoreLegacy converts what an earlier release has stored in raw, which is in m.stored otherwise.
func (m *Mailbox) restoreLegacy(raw []byte) {
	k, old := &m.stored, legacyState{}
	_ = json.Unmarshal(raw, &old) // it has been parsed before
	if !k.HasInventory {
		m.restoreInventory(old.Posted)
	}
	if old.LookedAt != 0 && len(m.Relays()) == 0 {
		k.DrainsUntil, k.changed = m.wall()+letterTTL, true
	}
	if old.Interim != nil {
		m.restoreInterim(*old.Interim)
	}
	for d := range old.Untold {
		m.stragglers.mark(d)
	}
	for name, d := range old.Dispatched {
		_, topic, _ := strings.Cut(name, " ")
		key := inventory.Key{Kind: inventory.Dispatch, Reader: d.To, Topic: topic}
		k.Owed.Put(inventory.Obligation{Key: key, Version: dispatch.VersionOf(d.Version), Detail: d.Key[:], HeldUntil: timing.Wall(k.Reposted + letterTTL), Ends: d.Until})
	}
	restore := func(o inventory.Obligation, isHeld bool, until timing.Wall) {
		o.Ends = timing.Wall(m.wall() + serviceTimeout)
		if isHeld {
			o.HeldUntil = max(until, 1)
		}
		k.Owed.Put(o)
		if s := &k.Recipients[o.Reader].Service; s.Since == 0 {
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
func (m *Mailbox) restoreInterim(b box) {
	k := &m.stored
	b.Index, b.Since = k.newest().Index+1, m.wall()
	k.Leads, k.changed = append(k.Leads, &lead{box: b, From: m.facts.Self(), Line: math.MaxUint64}), true
}

// restoreInventory builds the inventory of a release without one. That had posted all up to its cursor since its last
// repetition, or had given up on the reader.
func (m *Mailbox) restoreInventory(posted map[demes.DeviceID]span) {
	k, self := &m.stored, m.facts.Self()
	if me := m.facts.State().Members[self]; me != nil && k.anyRecipient((*recipient).hasLapsed) {
		k.Inventory.AddEvents(self, inventory.Range{First: 1, Last: min(me.LastSeq, k.Marked)})
	}
	for author, s := range posted {
		k.Inventory.AddEvents(author, inventory.Range{First: s.First, Last: s.Last, Until: k.Reposted + letterTTL})
	}
	k.Inventory.Order = k.Inventory.Order.With(inventory.Range{First: 1, Last: k.Order, Until: k.Reposted + letterTTL})
}
