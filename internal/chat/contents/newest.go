package contents

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A history proves itself only when its whole log has arrived, which by mail can take days. So its newest messages
// come first, signed like those of a prologue, and are set aside until then (spec/members.md#enclosures).

// newestEntries is how many entries before a member's join are searched for them.
const newestEntries = 200

// Newest returns the last messages up to an index that a member may read, oldest first, in at most maxBytes.
func (p *Prologue) Newest(to demes.DeviceID, last uint64, maxBytes int) (out []*wire.PrologueEvent) {
	first := max(p.facts.State().MayReadFrom(to), last-min(last, newestEntries)+1)
	entries, _ := p.facts.Store().From(p.facts.ChatID(), first, newestEntries) // an error ends the chat
	for _, entry := range slices.Backward(entries) {
		if entry.Index > last || !isPlainMessage(entry.Event) || !p.mayPassOn(entry) {
			continue
		}
		events := p.withLastEdit(entry.Event, last+1)
		maxBytes -= proto.Size(&wire.Prologue{Events: events})
		if maxBytes < 0 {
			break
		}
		out = append(events, out...)
	}
	return out
}

// StoreNewest sets aside the valid events of a result of Newest that this device lacks.
func (p *Prologue) StoreNewest(events []*wire.PrologueEvent) {
	if len(events) == 0 || len(events) > newestEntries || p.contents.ClearedIndex() != 0 {
		return
	}
	at := anchor{index: 1, position: p.positionAtJoin()}
	for _, one := range events {
		e := p.verify(one)
		switch {
		case e == nil || p.contents.aside.events.has(e.ID):
		case isPlainMessage(e):
			p.storeAside(e, at, one.GetExpiresMs())
		case isEdit(wire.AmendIn(e.Plain)):
			p.storeAside(e, anchor{index: max(1, min(one.GetIndex(), p.facts.Log().First()-1))}, one.GetExpiresMs())
		}
	}
}

// isPlainMessage reports whether e, which may be nil, is a message that can be shown without the log around it.
func isPlainMessage(e *demes.Event) bool {
	if e == nil || e.Kind != demes.KindMessage || wire.IsImport(e.Plain) {
		return false
	}
	content, err := wire.OpenContent(e, e.Plain)
	return err == nil && content.GetActivity() == nil
}
