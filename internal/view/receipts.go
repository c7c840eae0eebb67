package view

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/wire"
)

// Receipts returns how far a message has come with each person but its author.
func (m Messages) Receipts(c *chat.Chat, id demes.EventID) (demes.ReceiptsView, error) {
	out := demes.ReceiptsView{Receipts: []demes.ReceiptView{}}
	v, err := m.Lookup(c, id)
	if err != nil || v.State == demes.StateFailed {
		return out, err
	}
	audience, at := audienceOf(c, v)
	for _, p := range audience {
		state := p.StateAt(at)
		if p.HasLeft && state == demes.ReceiptJoinedLater {
			continue
		}
		hasContent := state == demes.ReceiptDelivered || state == demes.ReceiptRead
		if hasContent && !m.hasFiles(p, v.Files) {
			state = demes.ReceiptLacksFiles
		}
		out.Receipts = append(out.Receipts, demes.ReceiptView{
			Account: p.Account.String(), Name: wire.GetLine(c.Roster().Name(p.Devices[0])), State: state, Left: p.HasLeft,
			Has: state == demes.ReceiptJoinedLater && p.Has(at),
		})
	}
	slices.SortStableFunc(out.Receipts, func(a, b demes.ReceiptView) int { return cmp.Compare(a.Name, b.Name) })
	return out, nil
}

// audienceOf returns the recipients of a message, and the number by which their receipts name it.
func audienceOf(c *chat.Chat, v demes.MessageView) (receipts.Audience, uint64) {
	id := parseValidEventID(v.ID)
	if v.Position == nil {
		return c.Receipts().PendingAudience(id.Device), id.Seq
	}
	return c.Receipts().Audience(id.Device), *v.Position
}

// countFilesDelivered returns how many people in the audience of a message have all its files. It returns nil unless
// the message is the user's and has files.
func (m Messages) countFilesDelivered(c *chat.Chat, v demes.MessageView) *int {
	if !v.Mine || len(v.Files) == 0 {
		return nil
	}
	count := 0
	audience, at := audienceOf(c, v)
	for _, p := range audience {
		if p.StateAt(at) != demes.ReceiptJoinedLater && m.hasFiles(p, v.Files) {
			count++
		}
	}
	return &count
}

// hasFiles reports whether a person's devices are known to hold all these files. A photo's reduced copy counts.
func (m Messages) hasFiles(p receipts.Recipient, files []demes.FileView) bool {
	has := func(file string) bool {
		id, err := demes.ParseHash(file)
		return err == nil && m.drive != nil && m.drive.IsHeldByAny(m.chat, id, p.Devices)
	}
	return !slices.ContainsFunc(files, func(f demes.FileView) bool {
		return !has(f.ID) && (f.Reduced == nil || !has(f.Reduced.ID))
	})
}
