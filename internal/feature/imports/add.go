package imports

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
)

var errDoesNotFit = demes.Problem(demes.CodeFileTooLarge, "This export is too large", "Export the chat without media.")

// storeExport saves an export unless the chat's imports have all of it, and returns the summary of what it adds. If
// how.Share is set, it also sends the export's messages to the members. If how.DryRun is set, it saves and sends nothing.
func (im *Imports) storeExport(ctx context.Context, chat demes.ChatID, export *parse.Export, how demes.NewImport) (v demes.ImportView, err error) {
	if len(export.Summary.Dates) > 0 && !how.DryRun {
		return v, parse.Ambiguous(export.Summary.Dates)
	}
	all, err := im.list(ctx, chat)
	if err != nil {
		return v, err
	}
	add, err := im.additionOf(ctx, chat, export, all, how.Share)
	if err != nil {
		return v, err
	}
	isKnown := add.Export == nil
	switch {
	case how.DryRun && isKnown:
		v = export.Summary
		v.Size = sizeOf(export)
	case how.DryRun:
		v = add.Summary
		v.Size = sizeOf(add.Export)
	case isKnown:
		v, err = im.shareAll(ctx, chat, add.earlier, how.Share)
	case len(slices.DeleteFunc(all, func(one item) bool { return one.own == nil })) >= MaxImports:
		return v, errTooMany
	default:
		v, err = im.storeAddition(ctx, chat, add, how)
	}
	if how.DryRun {
		v.Whole = new(export.Extent())
	}
	v.Existing, v.Overlaps, v.OverLimit = isKnown, add.overlaps, export.Summary.OverLimit
	v.Unused = export.Summary.Unused
	return v, err
}

// sizeOf returns the size that an export would have as an import, or one byte more than travels by mail.
func sizeOf(export *parse.Export) int64 {
	counted, _ := pipeBundle(export, func(bundle io.Reader) (f file, err error) { // the import itself reports an error
		f.Size, err = io.CopyN(io.Discard, bundle, demes.MaxMailedInParts+1)
		return f, err
	})
	return counted.Size
}

// shareAll sends the members the imports that have the messages of an export, if share is true. It returns the last.
func (im *Imports) shareAll(ctx context.Context, chat demes.ChatID, imports []item, share bool) (last demes.ImportView, err error) {
	isUnsure := false
	for _, one := range imports {
		last = one.ImportView
		if share {
			last, err = im.ShareImport(ctx, chat, one.ID)
		}
		if err != nil {
			return last, err
		}
		isUnsure = isUnsure || last.Place == demes.PlaceUnsure
	}
	if isUnsure {
		last.Place = demes.PlaceUnsure
	}
	return last, nil
}

// pipeBundle passes the bundle of an export to store, as a stream.
func pipeBundle(export *parse.Export, store func(bundle io.Reader) (file, error)) (file, error) {
	from, to := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { to.CloseWithError(export.Write(to)) })
	f, err := store(from)
	_ = from.Close()
	writer.Wait()
	return f, err
}

// storeBundle stores an export as a temporary file.
func (im *Imports) storeBundle(export *parse.Export, isResumable bool) (file, error) {
	if isResumable {
		return im.resumeBundle(export)
	}
	return pipeBundle(export, func(bundle io.Reader) (file, error) { return im.local.add(bundle, parse.MaxSize) })
}

// storeAddition saves an export as an import, and shares it if how.Share is set. After an error, that import does
// not exist, unless its sharing is paused.
func (im *Imports) storeAddition(ctx context.Context, chat demes.ChatID, add addition, how demes.NewImport) (v demes.ImportView, err error) {
	kept, err := im.storeBundle(add.Export, how.Resumable)
	if errors.Is(err, blob.ErrTooLarge) {
		return v, errDoesNotFit
	} else if err != nil {
		return v, err
	}
	defer im.local.removeUnregistered(kept)
	if err := cmp.Or(ctx.Err(), im.local.register(ctx, chat, kept)); err != nil {
		return v, err
	}
	stored, err := im.find(ctx, chat, kept.ID.String())
	all := append(add.earlier, stored)
	canPause := how.Resumable && how.Share
	if err == nil && canPause {
		err = im.awaitSharing(all, kept.ID)
	}
	if err == nil {
		v, err = im.shareAll(ctx, chat, all, how.Share)
		if canPause && isInterruption(ctx, err) {
			return v, err
		}
	}
	if err != nil {
		return v, errors.Join(err, im.local.remove(chat, func(f file) bool { return f.ID == kept.ID }))
	}
	v.LeftOut, v.Known = add.Summary.LeftOut, add.Summary.Known
	_, _ = im.ListImports(ctx, chat) // starts the indexing
	return v, nil
}
