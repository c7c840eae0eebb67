package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// PutEntry returns a settled entry as it is sent. If bare, it only names its event, because
// the receiver has it.
func PutEntry(entry journal.Entry, bare bool) *wire.SettledEntry {
	out := &wire.SettledEntry{Term: entry.Term, LogMs: entry.LogMs, Line: entry.Line, Slot: entry.Slot}
	switch {
	case entry.Event == nil:
		record := &wire.Record{}
		if wire.Unmarshal(entry.Record, record) == nil {
			out.What = &wire.SettledEntry_Record{Record: record}
		}
	case bare:
		out.What = &wire.SettledEntry_Held{Held: wire.PutMark(demes.Mark{Device: entry.Event.ID.Device, Seq: entry.Event.ID.Seq, Hash: entry.Event.Hash})}
	default:
		out.What = &wire.SettledEntry_Event{Event: wire.PutEvent(entry.Event)}
	}
	return out
}

// EntryOf returns what is stored of an entry that the state has just consumed.
func EntryOf(state *ledger.State, entry ledger.Entry, void string) journal.Entry {
	out := journal.Entry{
		Index: state.Head.Index, Line: entry.Line, Term: entry.Term, Slot: entry.Slot, LogMs: state.LogMs, Hash: state.Head.Hash, Void: void, Event: entry.Event,
	}
	if entry.Record != nil {
		out.Record = wire.Marshal(entry.Record)
	} else if entry.Event.Kind == demes.KindMessage && void == "" {
		out.Position = state.Position
	}
	return out
}

// CheckpointEvery is how many entries the council's log grows before those that were
// applied may be deleted.
const CheckpointEvery = 512

// InLog is an entry of the council's log, decoded once.
type InLog struct {
	Index uint64
	Entry *wire.Entry
	Event *demes.Event // nil for a record
}

// Log says which part of the settled log this device has.
type Log struct {
	first   uint64     // index of the first entry here; a device that joined later has no earlier ones
	base    demes.Head // with which this device joined, if the log here begins after it
	movedAt int64      // Mono ms when the last entry settled
	durable uint64     // entries up to this index are stored: the store has them
	safe    demes.Head // the head at Durable
	synced  demes.Head // a head that no power cut takes back; zero: not known yet

	recent [recentHeads]demes.Head // each at its index modulo recentHeads
}

// recentHeads is how many of the newest heads are kept in memory. The host names one with every
// entry that it sends, and voters name one that is a second old.
const recentHeads = 64

// remember notes the head after an entry that has just settled.
func (l *Log) remember(head demes.Head) { l.recent[head.Index%recentHeads] = head }

// HashAt returns the running hash at an index, if the log has it here.
func (fs *Facts) HashAt(index uint64) (demes.Hash, bool) {
	if index == fs.state.Head.Index {
		return fs.state.Head.Hash, true
	}
	if index > fs.log.durable || index < fs.log.first {
		return demes.Hash{}, false
	}
	if head := fs.log.recent[index%recentHeads]; head.Index == index && index != 0 {
		return head.Hash, true
	}
	entries, err := fs.Store().Settled(fs.chatID, index, 1)
	if err != nil || len(entries) == 0 {
		return demes.Hash{}, false
	}
	return entries[0].Hash, true
}

// IsDurable reports whether the whole settled log is stored.
func (fs *Facts) IsDurable() bool { return fs.log.durable == fs.state.Head.Index }

// First returns the index of the first entry here.
func (l *Log) First() uint64 { return l.first }

// Base returns the head with which this device joined, if the log here begins after it.
func (l *Log) Base() demes.Head { return l.base }

// MovedAt returns when the last entry settled, in Mono ms.
func (l *Log) MovedAt() int64 { return l.movedAt }

// Durable returns the index up to which the entries are stored.
func (l *Log) Durable() uint64 { return l.durable }

// Safe returns the head at Durable.
func (l *Log) Safe() demes.Head { return l.safe }

// Synced returns a head that no power cut takes back; zero: not known yet.
func (l *Log) Synced() demes.Head { return l.synced }
