package contents

import (
	"cmp"
	"math"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// searchBytes is how much of the log one step of the search for an epoch's end reads.
const searchBytes = 8 << 10

// Undecryptable returns the plaintexts of those among the given events for which the members may have no keys. Those
// are encrypted for nobody (spec/members.md#who-is-out), or had not settled when their epoch ended. Of pending events,
// it returns only this device's.
//
// oldest is the lowest log index among them, or the maximum uint64 if all are pending.
func (fr *Fetcher) Undecryptable(events []*wire.Event) (out []*wire.Content, oldest uint64) {
	oldest = math.MaxUint64
	searched := map[uint64]uint64{}
	for _, raw := range events {
		header, err := mls.Inspect(raw.GetPayload())
		if err != nil || header.Epoch != 0 && header.Epoch >= fr.facts.State().Epoch {
			continue
		}
		id := wire.GuessID(raw.GetBody())
		entry := fr.contents.findEvent(id)
		mayReveal := entry.Index != 0 || id.Device == fr.facts.Self()
		hasContent := entry.Event != nil && entry.Event.Kind.HasContent() && entry.Void == ""
		if !hasContent || !mayReveal {
			continue
		}
		if header.Epoch != 0 && entry.Index != 0 && !fr.hasSettledLate(entry, header.Epoch, searched) {
			continue
		}
		if plain := fr.contents.timers.unexpiredContent(entry.Event); len(plain) > 1 {
			out = append(out, &wire.Content{Device: id.Device[:], Seq: id.Seq, Plain: plain})
			oldest = min(oldest, cmp.Or(entry.Index, math.MaxUint64))
		}
	}
	return out, oldest
}

// hasSettledLate reports whether an event of an epoch follows a commit that its author had not seen. searched has, by
// epoch, the index that earlier calls have reached, so that they read the log only once.
func (fr *Fetcher) hasSettledLate(entry journal.Entry, epoch uint64, searched map[uint64]uint64) bool {
	next := max(entry.Event.Seen.Index+1, searched[epoch])
	for next < entry.Index {
		part, _ := fr.facts.Store().Settled(fr.facts.ChatID(), next, searchBytes) // an error ends the chat
		if len(part) == 0 {
			return false
		}
		for _, one := range part {
			searched[epoch], next = one.Index, one.Index+1
			if one.EndsEpoch() {
				return one.Index < entry.Index
			}
		}
	}
	return false
}
