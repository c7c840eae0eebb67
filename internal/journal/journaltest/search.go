package journaltest

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/tokenize"
	"github.com/demes-chat/demes/internal/wire"
)

// IndexQueued implements journal.Store. A MemoryStore has no index.
func (m *MemoryStore) IndexQueued() (left int, err error) { return 0, nil }

// Search implements journal.Store.
func (m *MemoryStore) Search(q journal.Query) (hits []journal.Hit, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	type found struct {
		journal.Hit
		order int64
	}
	var all []found
	for _, d := range m.disks {
		for id, c := range d.Contents {
			if !d.matches(q, c) {
				continue
			}
			hit := journal.Hit{Chat: d.Chat, Event: id, Target: c.Target}
			if q.Below == 0 {
				all = append(all, found{hit, d.shownMs(c)})
			} else if e, _, _ := d.Event(d.Chat, hit.Message()); e.Position != 0 && e.Position < q.Below {
				all = append(all, found{hit, int64(e.Position)})
			}
		}
	}
	slices.SortFunc(all, func(a, b found) int { return cmp.Or(cmp.Compare(b.order, a.order), b.Event.Compare(a.Event)) })
	if q.Below != 0 {
		all = slices.CompactFunc(all, func(a, b found) bool { return a.order == b.order })
	}
	for _, hit := range all[:min(len(all), q.Limit)] {
		hits = append(hits, hit.Hit)
	}
	return hits, m.usable()
}

func (d *Disk) matches(q journal.Query, c journal.Content) bool {
	text, files, options := wire.SearchableIn(c.Plain)
	kinds := wire.FileKindsIn(c.Plain)
	if c.Target != nil && text != "" {
		files, kinds = wire.NamesIn(d.Contents[*c.Target].Plain), wire.FileKindsIn(d.Contents[*c.Target].Plain)
	}
	if tokenize.MayLink(text) {
		kinds = append(kinds, demes.GalleryLinks)
	}
	if q.Kind != "" && !slices.Contains(kinds, q.Kind) {
		return false
	}
	has := tokenize.Of(text + "\n" + files + "\n" + options)
	for _, term := range q.Terms {
		if !tokenize.Has(has, term) {
			return false
		}
	}
	indexed := (len(has) > 0 || files != "") && !d.Outdated[c.Event]
	filesMatch := files != "" || !q.Files
	if !indexed || !filesMatch {
		return false
	}
	inChat := q.Chat == demes.ChatID{} || q.Chat == d.Chat
	byAuthor := len(q.Authors) == 0 || slices.Contains(q.Authors, c.Event.Device)
	shownMs := d.shownMs(c)
	inPeriod := shownMs >= q.FromMs && (q.ToMs == 0 || shownMs < q.ToMs)
	return inChat && byAuthor && inPeriod
}

// shownMs returns the time of the message that a content is or edits.
func (d *Disk) shownMs(c journal.Content) int64 {
	if c.Target == nil {
		return c.SentMs
	}
	if edited, isHere, _ := d.Event(d.Chat, *c.Target); isHere {
		return max(edited.Event.SentAt, 0)
	}
	return c.SentMs
}
