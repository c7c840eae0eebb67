package imports

import (
	"cmp"
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/merge"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

// addition is what an export adds to a chat.
type addition struct {
	*parse.Export        // nil: it adds nothing
	earlier       []item // the imports that have its other messages
	overlaps      bool   // some messages may show twice
}

// additionOf compares an export with the chat's imports.
func (im *Imports) additionOf(ctx context.Context, chat demes.ChatID, export *parse.Export, all []item, share bool) (add addition, err error) {
	sources := readable(all)
	mayOverlap := slices.ContainsFunc(sources, func(one item) bool { return parse.Overlap(export.Summary, one.ImportView) })
	if len(export.Summary.Dates) > 0 { // the times are not known yet
		return addition{Export: export, overlaps: mayOverlap}, nil
	}
	if same := slices.IndexFunc(sources, func(one item) bool { return one.Mine && one.manifest.Digest == export.Digest }); same >= 0 {
		return addition{earlier: sources[same : same+1]}, nil
	}
	if len(sources) == 0 && len(im.tombstones(chat)) == 0 {
		return addition{Export: export}, nil
	}
	outline, err := export.Outline()
	if err != nil {
		return add, err
	}
	ids := &keptIDs{outline: &outline}
	result, earlier := im.compare(ctx, chat, sources, ids)
	im.reviveIDs(chat, ids)
	isUnrecognised := result.Matched == 0 && mayOverlap
	add.overlaps = result.HasConflict || isUnrecognised
	for _, one := range earlier {
		export.InheritAccounts(one.Whole.Authors)
	}
	// Sharing the export shares the earlier imports too, so one that has more than the export does not count.
	add.earlier = slices.DeleteFunc(slices.Clone(earlier), func(one item) bool {
		return share && one.Message == "" && !im.isPartOf(ctx, chat, one, outline)
	})
	if len(add.earlier) < len(earlier) {
		result, add.earlier = im.compare(ctx, chat, add.earlier, ids)
	}
	if result.Added > 0 {
		add.Export, err = export.After(result.IsAdded, outline)
	}
	return add, cmp.Or(ctx.Err(), err)
}

// compare merges an export with imports, and keeps the ids of the messages that they have. It returns those imports
// that have any.
func (im *Imports) compare(ctx context.Context, chat demes.ChatID, sources []item, ids *keptIDs) (result merge.Result, earlier []item) {
	builder, _ := im.mergeSources(ctx, chat, sources) // one that is out of reach is merged when it arrives
	rows, positions := builder.build().rows, builder.list.Positions()
	result = builder.list.Add(len(sources), ids.outline.Fingerprints, true)
	isMatched := make([]bool, len(positions))
	for i, entry := range result.Entries {
		if int(entry) < len(positions) {
			isMatched[entry] = true
			id := rows[positions[entry]].id
			ids.set(i, builder.origins.all[id.Origin], id.Number)
		}
	}
	for source, entries := range builder.entries {
		if slices.ContainsFunc(entries, func(entry int32) bool { return isMatched[entry] }) {
			earlier = append(earlier, sources[source])
		}
	}
	return result, earlier
}

// isPartOf reports whether an export has all messages and files of an import, and none of them in a newer wording.
func (im *Imports) isPartOf(ctx context.Context, chat demes.ChatID, one item, export parse.Outline) bool {
	outline, err := im.outlineOf(ctx, chat, one)
	if err != nil {
		return false
	}
	var list merge.List
	list.Add(0, export.Fingerprints, true)
	result := list.Add(1, outline.Fingerprints, true)
	return result.Added == 0 && result.Outdated == 0
}

// keptIDs fills the outline of an export with the ids that its messages have had.
type keptIDs struct {
	outline *parse.Outline
	origins originTable
}

// set gives a message an id, unless it has one.
func (k *keptIDs) set(i int, origin parse.Origin, number int32) {
	if k.outline.Was[i].Number == 0 && len(k.origins.all) < parse.MaxOrigins && origin.IsValid() {
		k.outline.Was[i] = parse.Ref{Origin: k.origins.indexOf(origin), Number: number}
		k.outline.Origins = k.origins.all
	}
}
