package contents

import (
	"cmp"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Backup selects the contents to include in a backup (spec/formats.md#backups). A backup outlasts every timer, so
// a disappearing message and its amends are recorded as deleted from this device.
type Backup struct {
	c       *Contents
	omitted map[demes.EventID]bool
	edits   map[demes.EventID]demes.EventID // by message: its latest edit so far
}

// Backup returns a filter that selects this chat's contents for a backup and omits disappearing messages.
func (c *Contents) Backup() (*Backup, error) {
	expiring, _, err := c.facts.Store().Expiring(c.facts.ChatID(), math.MaxInt64, math.MaxInt)
	b := &Backup{c: c, omitted: map[demes.EventID]bool{}, edits: map[demes.EventID]demes.EventID{}}
	for _, id := range expiring {
		b.omitted[id] = true
	}
	return b, err
}

// Add appends the content of an entry to a backup batch, or a tombstone if the content must be omitted. It reports
// whether readable content was added.
func (b *Backup) Add(to *journal.Batch, entry journal.Entry) (readable bool) {
	e := entry.Event
	if e == nil || e.Plain == nil {
		return false
	}
	refused := len(e.Plain) > 1 && e.Kind == demes.KindMessage && b.c.Refuses(e.ID, entry.Index)
	if refused && entry.Index == 0 {
		return false // if it settles at a place where it is allowed, members supply it
	}
	content := journal.Content{Event: e.ID, Plain: e.Plain, SentMs: e.SentAt}
	if len(e.Plain) > 1 {
		content.Amends, content.Target = e.Kind == demes.KindAmend, targetOf(e)
	}
	if len(e.Plain) > 1 && b.omits(entry, content.Target) {
		b.omitted[e.ID] = true
		content = journal.Content{Event: e.ID, Plain: dropped}
	} else if refused {
		b.omitted[e.ID] = true
		content = journal.Content{Event: e.ID, Plain: discarded}
	}
	to.Contents = append(to.Contents, content)
	message := content.Target
	isSettledAmend := message != nil && entry.Index != 0
	if isSettledAmend && wire.AmendIn(e.Plain).GetEdit() != "" && b.c.IsAuthorizedEntry(entry) {
		to.Outdated = append(to.Outdated, cmp.Or(b.edits[*message], *message))
		b.edits[*message] = e.ID
	}
	return len(content.Plain) > 1
}

// omits reports whether an entry's plaintext is left out of the backup. That applies to disappearing messages,
// cleared history, and edits or reactions to an omitted message. target is the message that the entry modifies, or
// nil.
func (b *Backup) omits(entry journal.Entry, target *demes.EventID) bool {
	e := entry.Event
	if !isClearable(e) {
		return false
	}
	if b.c.timers.Disappears(e) || b.c.IsCleared(entry.Index) {
		return true
	}
	return target != nil && b.omitted[*target]
}
