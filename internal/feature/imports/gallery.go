package imports

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
)

// PastCursor is set in a gallery's cursor once that has reached the imports. The other bits are the key of a row,
// or 0 for the newest.
const PastCursor = 1 << 52

// PastGallery returns the files or links of up to limit imported messages, newest first. cursor is PastCursor, or
// the Next of the previous page.
func (im *Imports) PastGallery(ctx context.Context, chat demes.ChatID, kind demes.GalleryKind, cursor uint64, limit int) (demes.GalleryPage, error) {
	p, err := im.pastOf(ctx, chat)
	if err != nil {
		return demes.GalleryPage{}, err
	}
	ask := journal.ImportQuery{Tags: [][]string{{galleryTag(kind)}}, To: math.MaxInt64, Limit: limit + 1}
	if cursor > PastCursor {
		ask.To = int64(cursor-PastCursor) - 1
	}
	type found struct {
		journal.ImportRow
		source int
	}
	var all []found
	isIndexing := false
	deadline := time.Now().Add(shortIndexWait)
	for source, one := range p.sources {
		// Other errors leave out the older messages of that import. The search reports them.
		incomplete := im.awaitIndex(ctx, chat, one, deadline)
		isIndexing = isIndexing || errors.Is(incomplete, &demes.Error{Code: demes.CodeIndexing})
		rows, err := im.store.SearchImport(chat, one.ID, ask)
		if err != nil {
			return demes.GalleryPage{}, err
		}
		for _, row := range rows {
			all = append(all, found{row, source})
		}
	}
	slices.SortFunc(all, func(a, b found) int { return newestFirst(a.ImportRow, b.ImportRow) })
	page := demes.GalleryPage{Items: []demes.GalleryItem{}}
	taken := min(len(all), limit)
	for taken > 0 && taken < len(all) && all[taken].Key == all[taken-1].Key { // a cursor cannot part equal keys
		taken++
	}
	for _, row := range all[:taken] {
		if v, isShown := p.viewRow(row.source, row.ImportRow); isShown {
			page.Items = append(page.Items, view.GalleryItems(v, kind)...)
		}
		cursor = PastCursor + uint64(row.Key)
	}
	if len(all) > taken || isIndexing {
		page.Next = cursor
	}
	return page, ctx.Err()
}
