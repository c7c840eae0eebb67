package contents

import (
	"cmp"
	"math"

	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Undecryptable returns the plaintexts of those among the given events that are encrypted for nobody
// (spec/members.md#who-is-out). Of pending events, it returns only this device's.
//
// oldest is the lowest log index among them, or the maximum uint64 if all are pending.
func (fr *Fetcher) Undecryptable(events []*wire.Event) (out []*wire.Content, oldest uint64) {
	oldest = math.MaxUint64
	for _, raw := range events {
		header, err := mls.Inspect(raw.GetPayload())
		if err != nil || header.Epoch != 0 {
			continue
		}
		id := wire.GuessID(raw.GetBody())
		entry := fr.contents.findEvent(id)
		mayReveal := entry.Index != 0 || id.Device == fr.facts.Self()
		hasContent := entry.Event != nil && entry.Event.Kind.HasContent() && entry.Void == ""
		if !hasContent || !mayReveal {
			continue
		}
		if plain := fr.contents.timers.unexpiredContent(entry.Event); len(plain) > 1 {
			out = append(out, &wire.Content{Device: id.Device[:], Seq: id.Seq, Plain: plain})
			oldest = min(oldest, cmp.Or(entry.Index, math.MaxUint64))
		}
	}
	return out, oldest
}
