package chat

import (
	"crypto/ed25519"
	"errors"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// A backup holds a chat in the form that an earlier membership leaves behind: the log, the contents and the
// display state. It has no keys, no vote and nothing to send; unsigned messages are set aside. A new device can
// read it, and calls Inherit once a member admits it (spec/formats.md#backups).

// backupPageSize is the number of entries read at a time.
const backupPageSize = 256

// ErrMoved is returned if the log was rolled back while a backup was reading it. The caller restarts the backup of
// that chat.
var ErrMoved = errors.New("the log has changed while it was read")

// Backup reads a stored chat as a series of batches that write it into another profile. The chat may keep running:
// entries that settle later are not included, and contents deleted meanwhile may be missing.
type Backup struct {
	copy     *Chat // as the new device will open it; it never runs
	values   journal.Values
	held     []*demes.Event
	contents *contents.Backup
	next     uint64     // index of the next entry to read
	last     demes.Head // of the last entry that was read

	Messages int // readable messages so far
}

// BeginBackup starts a backup of a chat. saved is the chat's persisted state, and must not change in the store
// until BeginBackup returns. phase tells whether this device is still in the chat.
func BeginBackup(cfg session.Config, now demes.Now, saved *journal.Saved, phase demes.Phase) (*Backup, error) {
	values := maps.Clone(saved.Values)
	maps.DeleteFunc(values, func(key storekey.Chat, _ []byte) bool { return !key.IsInBackup() })
	switch {
	case len(saved.Values[session.ValueRestored]) > 0 || phase == demes.PhaseLive || phase == demes.PhaseLobby:
		values[session.ValueRestored] = []byte{1}
	case phase == demes.PhaseLeft:
		values[session.ValueDismissed] = []byte{1}
	}
	self := demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey))
	cfg.Key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) // a key that belongs to no member
	c, err := Open(cfg, now, &journal.Saved{Chat: saved.Chat, Values: maps.Clone(values), Tail: saved.Tail})
	if err != nil {
		return nil, err
	}
	unsent, err := c.contents.Aside().SetAsideUnsent(self, saved.Outbox, values)
	if err != nil {
		return nil, err
	}
	chosen, err := c.contents.Backup()
	return &Backup{copy: c, values: values, held: slices.Concat(saved.Tail, unsent), contents: chosen, next: 1}, err
}

// shownSelf returns the device that the UI shows as "me", which is normally this device.
func (c *Chat) shownSelf() demes.DeviceID {
	// After a restore from a backup, this device is not a member yet. Use another of the user's devices, or the user
	// would be listed among the other people.
	if why := c.facts.FatalError(); why != nil && why.Code == demes.CodeRestored {
		if m := c.facts.State().FirstDeviceOf(c.roster.PersonOf(c.facts.Self())); m != nil {
			return m.Device
		}
	}
	return c.facts.Self()
}

// Values returns the chat's persisted key-value pairs that belong in the backup.
func (b *Backup) Values() journal.Values { return b.values }

// Entries returns the approximate number of log entries in the backup.
func (b *Backup) Entries() uint64 { return b.copy.facts.State().Head.Index }

// Next returns the next batch of data to back up, or nil when the backup is complete. The committed log entries
// and their contents come first, followed by the uncommitted events.
func (b *Backup) Next() (*journal.Batch, error) {
	entries, err := b.readLog()
	if err != nil {
		return nil, err
	}
	batch := &journal.Batch{Chat: b.copy.facts.ChatID(), Settled: entries}
	if len(entries) == 0 {
		n := min(len(b.held), backupPageSize)
		batch.Events, b.held = b.held[:n], b.held[n:]
		if n == 0 {
			return nil, nil
		}
		for _, e := range batch.Events {
			entries = append(entries, journal.Entry{Event: e})
		}
	}
	for _, entry := range entries {
		if b.contents.Add(batch, entry) && entry.Event.Kind == demes.KindMessage && entry.Void == "" {
			b.Messages++
		}
	}
	return batch, b.copy.facts.Err()
}

// readLog returns the next page of log entries to back up, stopping where the log ended when the backup began. It
// returns ErrMoved if the log was rolled back meanwhile.
func (b *Backup) readLog() ([]journal.Entry, error) {
	head := b.copy.facts.State().Head
	if b.next > head.Index {
		return nil, nil
	}
	// Reread the previous page's last entry: its running hash shows whether anything before it has changed.
	entries, err := b.copy.facts.Store().From(b.copy.facts.ChatID(), max(b.last.Index, 1), backupPageSize)
	if err != nil {
		return nil, err
	}
	if b.last.Index != 0 {
		if len(entries) == 0 || entries[0].Index != b.last.Index || entries[0].Hash != b.last.Hash {
			return nil, ErrMoved
		}
		entries = entries[1:]
	}
	entries = slices.DeleteFunc(entries, func(e journal.Entry) bool { return e.Index > head.Index })
	if len(entries) == 0 {
		b.next = head.Index + 1
		if b.copy.facts.Log().First() <= head.Index { // otherwise the local log begins after the head
			return nil, ErrMoved
		}
		return nil, nil
	}
	end := entries[len(entries)-1]
	if end.Index == head.Index && end.Line == head.Line && end.Hash != head.Hash {
		return nil, ErrMoved
	}
	b.last, b.next = demes.Head{Index: end.Index, Hash: end.Hash}, end.Index+1
	return entries, nil
}
