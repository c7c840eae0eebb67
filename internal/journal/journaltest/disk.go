package journaltest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// Disk is what one chat has on disk, kept in memory. Tests may look into it, and
// damage it. It is the chat's journal.Log: the chat that it is asked about is
// always its own.
//
// It shares the bytes that it is given, because nobody changes them afterwards.
// Only secrets are copied: their owner wipes its own.
type Disk struct {
	Chat     demes.ChatID // zero before the first batch
	Values   journal.Values
	Raft     []journal.RaftEntry // in index order
	Held     map[demes.EventID]*demes.Event
	Entries  []journal.Entry // the settled log, in index order
	Past     map[uint64]journal.Entry
	Outbox   map[uint64]journal.OutboxItem
	Secrets  map[string]map[string][]byte // by space and name
	Contents map[demes.EventID]journal.Content
	Outdated map[demes.EventID]bool // contents that a search does not find

	line      uint64                          // of Raft
	events    map[demes.EventID]uint64        // settled events: the index of each
	positions map[uint64]uint64               // positions that are taken: the index of each
	replies   map[demes.EventID]demes.EventID // contents that reply: the message of each
}

// NewDisk returns an empty one.
func NewDisk() *Disk {
	return &Disk{
		Values: journal.Values{}, Held: map[demes.EventID]*demes.Event{}, Past: map[uint64]journal.Entry{},
		Outbox: map[uint64]journal.OutboxItem{}, Secrets: map[string]map[string][]byte{}, Contents: map[demes.EventID]journal.Content{},
		Outdated: map[demes.EventID]bool{},
		events:   map[demes.EventID]uint64{}, positions: map[uint64]uint64{}, replies: map[demes.EventID]demes.EventID{},
	}
}

// Clone copies the disk, as a backup does.
func (d *Disk) Clone() *Disk {
	out := *d
	out.Values, out.Raft, out.Held = maps.Clone(d.Values), slices.Clone(d.Raft), maps.Clone(d.Held)
	out.Entries, out.Past, out.Outbox = slices.Clone(d.Entries), maps.Clone(d.Past), maps.Clone(d.Outbox)
	out.Secrets, out.Contents = map[string]map[string][]byte{}, maps.Clone(d.Contents)
	for space, records := range d.Secrets {
		out.Secrets[space] = maps.Clone(records)
	}
	out.Outdated, out.replies = maps.Clone(d.Outdated), maps.Clone(d.replies)
	out.events, out.positions = maps.Clone(d.events), maps.Clone(d.positions)
	return &out
}

// Apply writes a batch. It refuses one that contradicts the settled log, and may
// have written a part of it then: who goes on after an error applies batches to a
// Clone.
func (d *Disk) Apply(b *journal.Batch) error {
	if err := checkNumbers(b); err != nil {
		return err
	}
	if b.DeleteAll {
		*d = *NewDisk()
	}
	if b.DeleteContents {
		clear(d.Contents)
		clear(d.Outdated)
		clear(d.replies)
	}
	d.Chat = b.Chat
	for _, v := range b.Put {
		d.Values[v.Key] = v.Data
		if len(v.Data) == 0 {
			delete(d.Values, v.Key)
		}
	}
	d.changeRaft(b.Raft)
	for b.Unsettle != nil && len(d.Entries) > 0 && d.Entries[len(d.Entries)-1].Index > *b.Unsettle {
		if e := d.remove(len(d.Entries) - 1); e.Event != nil {
			d.Held[e.Event.ID] = e.Event
		}
	}
	for _, id := range b.Drop {
		delete(d.Held, id)
	}
	for _, e := range b.Events {
		if !d.Has(e.ID) {
			d.Held[e.ID] = sealed(e)
		}
	}
	for _, e := range b.Settled {
		if err := d.settle(e); err != nil {
			return err
		}
	}
	for len(d.Entries) > 0 && d.Entries[0].Index <= b.DropSettled {
		d.remove(0)
	}
	if err := d.changePast(b); err != nil {
		return err
	}
	for _, c := range b.Contents {
		d.Contents[c.Event] = c
		d.indexReply(c)
		delete(d.Outdated, c.Event)
	}
	for _, id := range b.Outdated {
		d.Outdated[id] = true
	}
	for _, id := range b.Forget {
		delete(d.Contents, id)
		delete(d.replies, id)
		delete(d.Outdated, id)
	}
	for _, item := range b.Outbox {
		d.Outbox[item.Seq] = item
	}
	for _, seq := range b.OutboxDone {
		delete(d.Outbox, seq)
	}
	d.changeSecrets(b.Secrets)
	return nil
}

// checkNumbers refuses numbers that a database cannot keep.
func checkNumbers(b *journal.Batch) error {
	largest := uint64(0)
	for _, e := range b.Events {
		largest = max(largest, e.ID.Seq)
	}
	for _, entries := range [][]journal.Entry{b.Settled, b.Past} {
		for _, e := range entries {
			largest = max(largest, e.Index, e.Position)
			if e.Event != nil {
				largest = max(largest, e.Event.ID.Seq)
			}
		}
	}
	for _, c := range b.Contents {
		largest = max(largest, c.Event.Seq)
	}
	for _, item := range b.Outbox {
		largest = max(largest, item.Seq)
	}
	if b.Raft != nil && len(b.Raft.Entries) > 0 {
		largest = max(largest, b.Raft.Entries[len(b.Raft.Entries)-1].Index)
	}
	if largest > math.MaxInt64 {
		return fmt.Errorf("the number %d is too large to be stored", largest)
	}
	return nil
}

func (d *Disk) changeRaft(r *journal.RaftChange) {
	if r == nil {
		return
	}
	if r.Reset || r.Line != d.line {
		d.Raft = nil
	}
	d.line = r.Line
	if len(r.Entries) > 0 {
		d.Raft = slices.DeleteFunc(d.Raft, func(e journal.RaftEntry) bool { return e.Index >= r.Entries[0].Index })
		d.Raft = append(d.Raft, r.Entries...)
	}
	d.Raft = slices.DeleteFunc(d.Raft, func(e journal.RaftEntry) bool { return e.Index <= r.CompactedTo })
}

// find returns where in Entries an index stands, or would.
func (d *Disk) find(index uint64) (at int, here bool) {
	return slices.BinarySearchFunc(d.Entries, index, func(e journal.Entry, index uint64) int { return cmp.Compare(e.Index, index) })
}

// remove takes an entry out of the settled log.
func (d *Disk) remove(at int) journal.Entry {
	e := d.Entries[at]
	d.Entries = slices.Delete(d.Entries, at, at+1)
	delete(d.positions, e.Position)
	if e.Event != nil {
		delete(d.events, e.Event.ID)
	}
	return e
}

// settle takes an entry into the settled log. It may be there already, and then
// has to be the same.
func (d *Disk) settle(e journal.Entry) error {
	at, here := d.find(e.Index)
	e.Event = sealed(e.Event)
	if here && !same(d.Entries[at], e) {
		return fmt.Errorf("entry %d is settled already and differs", e.Index)
	}
	if e.Event != nil {
		delete(d.Held, e.Event.ID)
	}
	if here {
		return nil
	}
	if _, taken := d.positions[e.Position]; taken {
		return fmt.Errorf("entry %d takes position %d, which another one has", e.Index, e.Position)
	}
	if e.Position != 0 {
		d.positions[e.Position] = e.Index
	}
	if e.Event != nil {
		if _, twice := d.events[e.Event.ID]; twice {
			return fmt.Errorf("entry %d settles event %s again", e.Index, e.Event.ID)
		}
		d.events[e.Event.ID] = e.Index
	}
	d.Entries = slices.Insert(d.Entries, at, e)
	return nil
}

// changePast stores a batch's unverified past entries apart from the settled log, and settles those that it
// adopts.
func (d *Disk) changePast(b *journal.Batch) error {
	if b.DropPast {
		clear(d.Past)
	}
	for _, e := range b.Past {
		e.Event = sealed(e.Event)
		d.Past[e.Index] = e
	}
	if b.Adopt == 0 {
		return nil
	}
	for _, index := range slices.Sorted(maps.Keys(d.Past)) {
		if index < b.Adopt {
			continue
		}
		e := d.Past[index]
		delete(d.Past, index)
		d.evictConflicts(e)
		if err := d.settle(e); err != nil {
			return err
		}
	}
	return nil
}

// evictConflicts removes the settled entries that share an index, an event or a position with e.
func (d *Disk) evictConflicts(e journal.Entry) {
	places := []uint64{e.Index, d.positions[e.Position]}
	if e.Event != nil {
		places = append(places, d.events[e.Event.ID])
	}
	for _, index := range places {
		if at, here := d.find(index); here {
			d.remove(at)
		}
	}
}

func (d *Disk) changeSecrets(changes []journal.SecretChange) {
	for _, change := range changes {
		records := d.Secrets[change.Space]
		if change.Reset || records == nil {
			records = map[string][]byte{}
		}
		for _, name := range change.Delete {
			delete(records, name)
		}
		for _, v := range change.Put {
			records[v.Name] = slices.Clone(v.Data)
		}
		d.Secrets[change.Space] = records
		if len(records) == 0 {
			delete(d.Secrets, change.Space)
		}
	}
}
