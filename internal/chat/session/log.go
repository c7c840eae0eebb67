package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// PutEntry converts a committed log entry to its wire form. If bare is set, the entry's event is replaced by its
// ID and hash, for a receiver that already has the event.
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

// EntryOf returns the storage form of a log entry that was just applied to state. void is the reason why the entry
// had no effect, if any.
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

// LetterTTL is how long relays are asked to store a letter, in ms.
const LetterTTL = 14 * dayMs

// These bound every exchange by mail (spec/mail.md#answers).
const (
	// ServiceTimeout is how long a request and its answer are repeated, in ms.
	ServiceTimeout = 183 * dayMs
	// ServiceBudget is how many bytes all members together repeat after a device's request.
	ServiceBudget = 64 << 20
)

// CheckpointInterval is the number of entries by which the Raft log grows before its applied entries may be
// compacted.
const CheckpointInterval = 512

// InLog is a decoded entry of the council's Raft log, cached so that it is decoded only once.
type InLog struct {
	Index uint64
	Term  uint64
	Entry *wire.Entry
	Event *demes.Event // nil for a record
}

// AsEntry returns the entry as the ledger of a line applies it.
func (in InLog) AsEntry(line uint64) ledger.Entry {
	return ledger.Entry{
		Line: line, Term: in.Term, Slot: in.Index, LogMs: in.Entry.GetLogMs(), Event: in.Event, Record: in.Entry.GetRecord(),
	}
}

// IsCoveredBy reports whether the state has got the entry outside Raft. No proof covers slots, so a false one must not
// hide the record of a later leader.
func (in InLog) IsCoveredBy(state *ledger.State) bool {
	opensTerm := in.Entry.GetRecord() != nil && in.Term > state.Term
	return in.Index <= state.Slot && !opensTerm
}

// Log describes which range of the settled (committed) log this device has, and how much of it is durable.
type Log struct {
	first   uint64     // index of the first local entry; a device that joined later lacks earlier ones
	base    demes.Head // head at which this device joined, if the local log begins after it
	movedAt int64      // Mono ms when the last entry settled
	durable uint64     // entries up to this index have been written to the store
	safe    demes.Head // the head at index durable
	synced  demes.Head // newest head that survives a power failure; zero if not yet known

	recent [recentHeads]demes.Head // ring buffer, indexed by log index modulo recentHeads
}

// recentHeads is how many of the newest heads are cached in memory. The host references one with every entry that
// it sends, and voters reference one that is a second old.
const recentHeads = 64

// remember caches the index and running hash of a newly committed log entry.
func (l *Log) remember(head demes.Head) { l.recent[head.Index%recentHeads] = head }

// HashAt returns the log's running hash at index. The bool is false if the local log lacks that entry.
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

// IsDurable reports whether the whole committed log has been written to the store.
func (fs *Facts) IsDurable() bool { return fs.log.durable == fs.state.Head.Index }

// First returns the index of the first entry in the local log.
func (l *Log) First() uint64 { return l.first }

// Base returns the log position at which this device joined the chat, if it lacks the earlier entries. The local
// log starts right after that position.
func (l *Log) Base() demes.Head { return l.base }

// LastCommitAt returns the time at which the last log entry was committed, in monotonic ms.
func (l *Log) LastCommitAt() int64 { return l.movedAt }

// Durable returns the highest index that has been written to the store.
func (l *Log) Durable() uint64 { return l.durable }

// Safe returns the position (index and running hash) of the last log entry written to the store.
func (l *Log) Safe() demes.Head { return l.safe }

// Synced returns the position of the last log entry that is synced to disk and so survives a power failure. It
// returns zero if that is not yet known.
func (l *Log) Synced() demes.Head { return l.synced }
