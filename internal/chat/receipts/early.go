package receipts

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// maxEarly is how many sequence numbers a person's early receipts span for one author. Each costs a lookup in the store
// once it has settled.
const maxEarly = 1024

var earlyValue = storekey.NewChat("receipts.early", storekey.OfChat, storekey.DeletedOnRejoin)

// Collector stores the early receipts for the user's messages, until receipts by position say the same.
type Collector struct {
	facts  *session.Facts
	roster *session.Roster
	reads  *session.Reads
	out    *session.Turn

	all       []*collected
	positions map[demes.EventID]uint64 // cache of positionOf
}

// collected is the sum of one person's early receipts for one device of the user.
type collected struct {
	reader demes.AccountID
	author demes.DeviceID
	seqs   session.PositionSet
	read   uint64
}

// newCollector returns the collector of a chat.
func newCollector(facts *session.Facts, roster *session.Roster, reads *session.Reads, out *session.Turn) *Collector {
	return &Collector{facts: facts, roster: roster, reads: reads, out: out, positions: map[demes.EventID]uint64{}}
}

// Step records the receipts that a member in the given line has sent over a link. m may be nil.
func (c *Collector) Step(from demes.DeviceID, line uint64, m *wire.DirectReceipts) {
	if m == nil || !c.accepts(from) {
		return
	}
	if line == c.facts.State().Head.Line {
		c.reads.RecordMarks(from, m.GetHeld(), m.GetRead(), session.ReadLacks(m.GetLacks()))
	}
	c.Record(from, m.GetEarly())
	c.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

func (c *Collector) accepts(from demes.DeviceID) bool {
	return !c.facts.IsKeeper() && c.facts.State().IsMember(from) && !c.roster.IsMine(from)
}

// Record stores a member's early receipts, as far as they name events of the user that this device holds.
func (c *Collector) Record(from demes.DeviceID, receipts []*wire.EarlyReceipt) {
	changed := false
	for _, one := range GetEarly(receipts) {
		end, _ := c.facts.Pending().End(c.facts.State(), one.Author)
		one.Seqs.To = min(one.Seqs.To, end)
		if c.accepts(from) && c.roster.IsMine(one.Author) {
			changed = c.add(c.roster.PersonOf(from), one) || changed
		}
	}
	if changed {
		c.save()
		c.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// add merges a receipt into those of its reader, and reports whether it says anything new.
func (c *Collector) add(reader demes.AccountID, e Early) bool {
	if e.Seqs.To < max(e.Seqs.From, 1) {
		return false
	}
	at := slices.IndexFunc(c.all, func(one *collected) bool { return one.reader == reader && one.author == e.Author })
	if at < 0 {
		at = len(c.all)
		c.all = append(c.all, &collected{reader: reader, author: e.Author})
	}
	sum, before := c.all[at], *c.all[at]
	seqs := sum.seqs.With(e.Seqs)
	last := seqs[len(seqs)-1].To
	sum.seqs = seqs.Within(last-min(last, maxEarly)+1, last)
	sum.read = max(sum.read, min(e.Read, e.Seqs.To))
	return sum.read != before.read || !slices.Equal(sum.seqs, before.seqs)
}

// Prune deletes the oldest early receipts while they are redundant.
func (c *Collector) Prune() {
	if !c.facts.IsDurable() || c.facts.IsSwitchingLine() {
		return
	}
	for _, one := range c.all {
		for len(one.seqs) > 0 && c.isRedundant(one, one.seqs[0].From) {
			delete(c.positions, demes.EventID{Device: one.author, Seq: one.seqs[0].From})
			one.seqs = one.seqs.Within(one.seqs[0].From+1, math.MaxUint64)
		}
	}
	before := len(c.all)
	c.all = slices.DeleteFunc(c.all, func(one *collected) bool { return len(one.seqs) == 0 })
	if len(c.all) < before {
		c.reads.SaveMarks() // they replace what is deleted
		c.save()
	}
}

func (c *Collector) isRedundant(one *collected, seq uint64) bool {
	id := demes.EventID{Device: one.author, Seq: seq}
	position := c.positionOf(id)
	if position == 0 {
		return c.facts.Pending().Get(id) == nil
	}
	isReadKnown := seq > one.read || position <= c.reads.ReadByPerson(one.reader)
	return isReadKnown && c.reads.DeliveredTo(one.reader).Has(position)
}

// positionOf returns the position of an event, or 0 unless it is a settled message.
func (c *Collector) positionOf(id demes.EventID) uint64 {
	if position, isCached := c.positions[id]; isCached || c.facts.Pending().Get(id) != nil {
		return position
	}
	entry, _, _ := c.facts.Store().Event(c.facts.ChatID(), id) // an error ends the chat
	if entry.Index != 0 && c.facts.IsDurable() {
		c.positions[id] = entry.Position
	}
	return entry.Position
}

// byPosition returns each person's early receipts for the messages that have settled since, and whether they say read.
func (c *Collector) byPosition() map[demes.AccountID]map[uint64]bool {
	people := map[demes.AccountID]map[uint64]bool{}
	for _, one := range c.all {
		if people[one.reader] == nil {
			people[one.reader] = map[uint64]bool{}
		}
		for _, part := range one.seqs {
			for seq := part.From; seq <= part.To; seq++ {
				if position := c.positionOf(demes.EventID{Device: one.author, Seq: seq}); position != 0 {
					people[one.reader][position] = seq <= one.read
				}
			}
		}
	}
	return people
}

func (c *Collector) save() { c.out.Put(earlyValue, wire.Marshal(c.Known())) }

// Known returns the early receipts as they are persisted.
func (c *Collector) Known() *wire.KnownEarlyReceipts {
	known := &wire.KnownEarlyReceipts{}
	for _, one := range c.all {
		for _, part := range one.seqs {
			known.Receipts = append(known.Receipts, &wire.EarlyReceipt{Reader: one.reader[:], Author: one.author[:], Seqs: part.Wire(), Read: one.read})
		}
	}
	return known
}

// Inherit adds the early receipts that another device of the user has collected.
func (c *Collector) Inherit(known *wire.KnownEarlyReceipts) {
	c.addAll(known)
	c.save()
	c.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// Restore loads the early receipts after a restart.
func (c *Collector) Restore(values journal.Values) error {
	known := &wire.KnownEarlyReceipts{}
	if err := wire.Unmarshal(values[earlyValue], known); err != nil {
		return err
	}
	c.addAll(known)
	return nil
}

func (c *Collector) addAll(known *wire.KnownEarlyReceipts) {
	for _, one := range known.GetReceipts() {
		c.add(demes.AccountID(wire.HashOf(one.GetReader())), getEarly(one))
	}
}
