package export

import (
	"cmp"
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// extent determines the range of the log that an export covers, and which of its contents are visible.
type extent struct {
	*Exports
	id   demes.ChatID
	part transcript.Part
	base demes.Head // the head after which the local log starts

	after                       demes.HeadView // the entry before the first
	end                         uint64         // index of the last entry; 0: none was read
	firstPosition, lastPosition uint64
	shown                       selection
	unmatched                   []uint64 // the positions to black out that no message read so far has
}

// TooMany returns the user-facing error for an export with too many messages for one file.
func TooMany() error {
	return demes.Problem(demes.CodeTooMany, "These are too many messages for one file", "Choose a part of the chat with --from and --to.")
}

// read scans the log to find the bounds and the visible messages of an export. It reads in batches, from index
// first to the last requested message.
func (x *extent) read(ctx context.Context, first uint64) error {
	x.end, x.shown = 0, selection{messages: map[demes.EventID]bool{}, amends: map[demes.EventID]uint64{}}
	for from := first; ; from = x.end + 1 {
		more, err := x.cfg.Store.Settled(x.id, from, wire.MaxBatch)
		last := slices.IndexFunc(more, func(e journal.Entry) bool { return x.part.To != 0 && e.Position >= x.part.To })
		switch {
		case err != nil:
			return err
		case len(more) == 0 && x.end != 0:
			return x.checkGap(ctx)
		case len(more) == 0, last >= 0 && more[last].Position > x.part.To: // this device has only later ones
			return noSuchMessages()
		case last >= 0:
			return x.addEntries(ctx, more[:last+1])
		}
		if err := x.addEntries(ctx, more); err != nil {
			return err
		}
	}
}

// addEntries adds the next batch of log entries to an export, and selects the displayable messages among them.
func (x *extent) addEntries(ctx context.Context, entries []journal.Entry) error {
	isFirst, first := x.end == 0, entries[0]
	x.end = entries[len(entries)-1].Index
	followsBase := first.Index == x.base.Index+1 && x.base.Hash != (demes.Hash{})
	isMessageInPart := first.Position != 0 && first.Position >= x.part.From
	// The first batch sets x.after, the entry from which the export's hash chain starts.
	switch {
	case !isFirst:
	case followsBase && isMessageInPart:
		x.after = demes.HeadView{Generation: x.base.Line, Index: x.base.Index, Hash: x.base.Hash.String()} // the log begins with a message
	case first.Index > 1: // the first entry only anchors the hash chain
		x.after = demes.HeadView{Generation: first.Line, Index: first.Index, Hash: first.Hash.String()}
		x.lastPosition, entries = first.Position, entries[1:]
	default:
		x.after = demes.HeadView{Hash: demes.Hash{}.String()}
	}
	if x.end-x.after.Index > transcript.MaxEntries {
		return TooMany()
	}
	for _, entry := range entries {
		x.firstPosition, x.lastPosition = cmp.Or(x.firstPosition, entry.Position), max(x.lastPosition, entry.Position)
	}
	x.matchHidden(entries)
	_, err := view.Query(ctx, x.cfg.Chats, x.id, func(c *chat.Chat, _ *view.Feed) (struct{}, error) {
		x.shown.add(c, entries, x.part.Hide)
		return struct{}{}, nil
	})
	return err
}

// matchHidden removes the positions of the given entries from x.unmatched.
func (x *extent) matchHidden(entries []journal.Entry) {
	x.unmatched = slices.DeleteFunc(x.unmatched, func(position uint64) bool {
		return position != 0 && slices.ContainsFunc(entries, func(e journal.Entry) bool { return e.Position == position })
	})
}

// checkHidden refuses an export that lacks a message to black out: the number may be mistyped, and the message
// that was meant would then be readable.
func (x *extent) checkHidden() error {
	if len(x.unmatched) == 0 {
		return nil
	}
	return demes.ProblemOf(demes.CodeBadInput, demes.Wordsf("There is no message %d to black out", x.unmatched[0]), "See their numbers with: demes tail.")
}

// checkGap handles a possible gap in this device's log when an export's scan runs out of entries. It returns a
// user-facing error if the requested messages lie on both sides of a gap. If none precedes the gap, it restarts
// the scan after it.
func (x *extent) checkGap(ctx context.Context) error {
	next, err := x.cfg.Store.From(x.id, x.end+1, 1)
	if err != nil || len(next) == 0 || next[0].Index == x.end+1 { // no gap: that entry settled after the log was read
		return err
	}
	if x.lastPosition == 0 {
		return x.read(ctx, next[0].Index)
	}
	later, err := x.cfg.Store.Messages(x.id, x.lastPosition, 0, 1)
	if err != nil || len(later) == 0 {
		return err
	}
	endsBeforeGap := x.part.To != 0 && later[0].Position > x.part.To
	if endsBeforeGap {
		return nil
	}
	return demes.ProblemOf(demes.CodeBadInput, "This device was out of the chat between these messages",
		demes.Wordsf("One file cannot prove both parts. Export one with --to %d, and one with --from %d.", x.lastPosition, later[0].Position))
}
