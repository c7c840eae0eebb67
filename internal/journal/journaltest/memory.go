package journaltest

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// MemoryStore is a journal.Store with a Disk for each chat. Close and Reopen play a
// restart.
type MemoryStore struct {
	mu      sync.Mutex // guards what follows
	disks   []*Disk    // oldest first; a commit replaces disks and changes none
	synced  []*Disk    // what a power cut leaves
	values  map[storekey.Profile][]byte
	imports map[importKey]*importIndex
	closed  bool
	failure error // what every Commit and SetValue answers, when not nil
}

var _ journal.Store = (*MemoryStore)(nil)

// NewMemoryStore returns an empty one.
func NewMemoryStore() *MemoryStore {
	return &MemoryStore{values: map[storekey.Profile][]byte{}, imports: map[importKey]*importIndex{}}
}

// Fail makes every Commit and SetValue from now on fail with the error and do
// nothing; nil ends that.
func (m *MemoryStore) Fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
}

// PowerCut takes back the relaxed batches since the last commit that was not relaxed.
func (m *MemoryStore) PowerCut() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.disks = m.synced
}

// Reopen makes a closed store usable again, as a restart would.
func (m *MemoryStore) Reopen() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = false
}

// Close implements journal.Store.
func (m *MemoryStore) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	return nil
}

// usable is called with mu held.
func (m *MemoryStore) usable() error {
	if m.closed {
		return demes.Problem(demes.CodeShuttingDown, "The profile is closed", "Start DeMes again.")
	}
	return nil
}

// Commit implements journal.Store. It writes to copies of the disks, which take
// their places when all went well.
func (m *MemoryStore) Commit(batches []*journal.Batch) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(m.usable(), m.failure); err != nil {
		return err
	}
	disks, relaxed := slices.Clone(m.disks), true
	for _, b := range batches {
		if b == nil {
			continue
		}
		relaxed = relaxed && b.Relaxed
		i := slices.IndexFunc(disks, func(d *Disk) bool { return d.Chat == b.Chat })
		if i < 0 {
			i, disks = len(disks), append(disks, NewDisk())
		} else if i < len(m.disks) && disks[i] == m.disks[i] {
			disks[i] = disks[i].Clone()
		}
		if err := disks[i].Apply(b); err != nil {
			return err
		}
	}
	m.disks = disks
	if !relaxed {
		m.synced = disks
	}
	for _, b := range batches {
		if b != nil && (b.DeleteContents || b.DeleteAll) {
			maps.DeleteFunc(m.values, func(name storekey.Profile, _ []byte) bool { return strings.Contains(name.String(), b.Chat.String()) })
			maps.DeleteFunc(m.imports, func(key importKey, _ *importIndex) bool { return key.chat == b.Chat })
		}
	}
	return nil
}

// disk returns the disk of a chat, which no later commit changes; an empty one when
// there is none.
func (m *MemoryStore) disk(id demes.ChatID) (*Disk, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.disks {
		if d.Chat == id {
			return d, m.usable()
		}
	}
	return &Disk{}, m.usable()
}

// Chats implements journal.Store.
func (m *MemoryStore) Chats() (ids []demes.ChatID, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.disks {
		ids = append(ids, d.Chat)
	}
	return ids, m.usable()
}

// Load implements journal.Store.
func (m *MemoryStore) Load(id demes.ChatID) (*journal.Saved, error) {
	d, err := m.disk(id)
	if err == nil && d.Chat != id {
		err = demes.Problem(demes.CodeUnknownChat, "There is no such chat in this profile", "")
	}
	if err != nil {
		return nil, err
	}
	return d.Load(), nil
}

// Settled implements journal.Log.
func (m *MemoryStore) Settled(id demes.ChatID, from uint64, maxBytes int) ([]journal.Entry, error) {
	d, err := m.disk(id)
	if err != nil {
		return nil, err
	}
	return d.Settled(id, from, maxBytes)
}

// Expiring implements journal.Log.
func (m *MemoryStore) Expiring(id demes.ChatID, untilMs int64, limit int) ([]demes.EventID, int64, error) {
	d, err := m.disk(id)
	if err != nil {
		return nil, 0, err
	}
	return d.Expiring(id, untilMs, limit)
}

// From implements journal.Log.
func (m *MemoryStore) From(id demes.ChatID, from uint64, limit int) ([]journal.Entry, error) {
	d, err := m.disk(id)
	if err != nil {
		return nil, err
	}
	return d.From(id, from, limit)
}

// Amends implements journal.Log.
func (m *MemoryStore) Amends(id demes.ChatID, targets []demes.EventID) ([]journal.Entry, error) {
	d, err := m.disk(id)
	if err != nil {
		return nil, err
	}
	return d.Amends(id, targets)
}

// Messages implements journal.Store.
func (m *MemoryStore) Messages(id demes.ChatID, after, before uint64, limit int) ([]journal.Entry, error) {
	d, err := m.disk(id)
	if err != nil {
		return nil, err
	}
	return d.messages(after, before, limit), nil
}

// Event implements journal.Store.
func (m *MemoryStore) Event(id demes.ChatID, event demes.EventID) (entry journal.Entry, ok bool, err error) {
	d, err := m.disk(id)
	if err != nil {
		return entry, false, err
	}
	return d.Event(id, event)
}

// Erase implements journal.Store: a map keeps nothing of what was deleted.
func (m *MemoryStore) Erase() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.usable()
}

// Value implements journal.Store.
func (m *MemoryStore) Value(name storekey.Profile) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.values[name]), m.usable()
}

// ValueNames implements journal.Store.
func (m *MemoryStore) ValueNames() ([]storekey.Profile, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Keys(m.values), storekey.Profile.Compare), m.usable()
}

// SetValue implements journal.Store.
func (m *MemoryStore) SetValue(name storekey.Profile, data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(m.usable(), m.failure); err != nil {
		return err
	}
	if len(data) == 0 {
		delete(m.values, name)
	} else {
		m.values[name] = slices.Clone(data)
	}
	return nil
}
