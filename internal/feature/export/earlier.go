package export

import (
	"cmp"
	"context"
	"slices"

	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// withEarlier adds the messages that the chat shows before an extent. One chain of proofs cannot cross a gap in the log,
// such as a device has after it has left and returned.
func (x *extent) withEarlier(ctx context.Context, others []unproven) ([]unproven, error) {
	var pages [][]unproven
	for before := x.firstPosition; before != 1; {
		entries, err := x.cfg.Store.Messages(x.id, 0, before, wire.MaxBatch)
		if err != nil {
			return nil, err
		}
		if len(entries) == 0 {
			break
		}
		x.matchHidden(entries)
		page, err := x.show(ctx, entries)
		if err != nil {
			return nil, err
		}
		pages, before = append(pages, page), entries[0].Position
	}
	isListed := map[string]bool{} // it has settled since the log was read
	for _, v := range others {
		isListed[v.ID] = true
	}
	earlier := slices.DeleteFunc(slices.Concat(pages...), func(v unproven) bool { return isListed[v.ID] })
	if len(earlier) == 0 {
		return others, nil
	}
	// The stable sort leaves a set-aside message before the one that follows its position.
	all := slices.Concat(others, earlier)
	slices.SortStableFunc(all, func(a, b unproven) int { return cmp.Compare(a.after, b.after) })
	if x.firstPosition == 0 { // the transcript has no position, and its changes are later than all of these
		for i := range all {
			all[i].after = 0
		}
	}
	return all, nil
}

// show returns settled messages as the chat shows them, without those that are blacked out.
func (x *extent) show(ctx context.Context, entries []journal.Entry) ([]unproven, error) {
	return view.Query(ctx, x.cfg.Chats, x.id, func(c *chat.Chat, _ *view.Feed) (shown []unproven, _ error) {
		for _, entry := range entries {
			if !isBlackedOut(c, entry, x.part.Hide) {
				shown = append(shown, unproven{c.Views().Message(entry), transcript.KindAside, entry.Position - 1})
			}
		}
		return shown, nil
	})
}

func isWhole(part transcript.Part) bool { return part.From == 0 && part.To == 0 }
