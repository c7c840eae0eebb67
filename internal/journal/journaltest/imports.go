package journaltest

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// importKey identifies the index of an import.
type importKey struct {
	chat demes.ChatID
	id   string
}

// importIndex is the index of an import in a MemoryStore.
type importIndex struct {
	journal.ImportIndex
	rows []journal.ImportRow
}

// ImportIndexes implements journal.ImportIndexes.
func (m *MemoryStore) ImportIndexes(chat demes.ChatID) (all []journal.ImportIndex, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, x := range m.imports {
		if key.chat == chat {
			all = append(all, x.ImportIndex)
		}
	}
	slices.SortFunc(all, func(a, b journal.ImportIndex) int { return cmp.Compare(a.Import, b.Import) })
	return all, m.usable()
}

// CreateImportIndex implements journal.ImportIndexes.
func (m *MemoryStore) CreateImportIndex(chat demes.ChatID, id string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := cmp.Or(m.usable(), m.failure)
	if key := (importKey{chat, id}); err == nil && m.imports[key] == nil {
		m.imports[key] = &importIndex{ImportIndex: journal.ImportIndex{Import: id}}
	}
	return err
}

// IndexImportPage implements journal.ImportIndexes.
func (m *MemoryStore) IndexImportPage(chat demes.ChatID, id string, rows []journal.ImportRow) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(m.usable(), m.failure); err != nil {
		return err
	}
	x := m.imports[importKey{chat, id}]
	if x == nil {
		return journal.ErrUnknownImport
	}
	x.Pages++
	x.rows = append(x.rows, rows...)
	for _, r := range rows {
		x.Bytes += int64(len(r.Data))
	}
	return nil
}

// SearchImport implements journal.ImportIndexes.
func (m *MemoryStore) SearchImport(chat demes.ChatID, id string, q journal.ImportQuery) (rows []journal.ImportRow, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	x := m.imports[importKey{chat, id}]
	if x == nil {
		return nil, m.usable()
	}
	for _, r := range x.rows {
		if matchesImportRow(q, r) {
			rows = append(rows, journal.ImportRow{Key: r.Key, Data: r.Data})
		}
	}
	slices.SortFunc(rows, func(a, b journal.ImportRow) int { return cmp.Compare(b.Key, a.Key) })
	return rows[:min(len(rows), q.Limit)], m.usable()
}

func matchesImportRow(q journal.ImportQuery, r journal.ImportRow) bool {
	lacksTerm := func(term string) bool { return !tokenize.Has(r.Terms, term) }
	hasTag := func(tag string) bool { return slices.Contains(r.Terms, tag) }
	lacksTags := func(tags []string) bool { return !slices.ContainsFunc(tags, hasTag) }
	inRange := r.Key >= q.From && r.Key <= q.To
	return inRange && !slices.ContainsFunc(q.Terms, lacksTerm) && !slices.ContainsFunc(q.Tags, lacksTags)
}

// DeleteImportIndex implements journal.ImportIndexes.
func (m *MemoryStore) DeleteImportIndex(chat demes.ChatID, id string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := cmp.Or(m.usable(), m.failure)
	if err == nil {
		delete(m.imports, importKey{chat, id})
	}
	return err
}
