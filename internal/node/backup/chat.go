package backup

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
)

// A chat that an account's new device cannot enter moves as its part of a backup: unencrypted, and without files.

// WriteChat writes one chat for RestoreChat. It uses the Store and Begin of the source.
func WriteChat(ctx context.Context, to io.Writer, from Source, id demes.ChatID) error {
	from.Files = nil
	w := &writer{Source: from, archive: tar.NewWriter(to), files: map[demes.Hash]bool{}, report: func(demes.Progress) {}}
	if err := w.writeChat(ctx, id, false); err != nil {
		return err
	}
	return w.archive.Close()
}

// RestoreChat stores a chat that the profile lacks. from must fail, and not just end, if it is truncated. After an
// error or a crash, DropUnfinished deletes what remains of the chat.
func RestoreChat(ctx context.Context, from io.Reader, store journal.Store, id demes.ChatID) error {
	r := &restorer{Reader: &Reader{archive: tar.NewReader(from)}, store: store}
	if err := r.restoreChat(ctx, id); err != nil {
		return errors.Join(err, DropUnfinished(store))
	}
	return store.SetValue(valueRestoring, nil)
}

func (r *restorer) restoreChat(ctx context.Context, id demes.ChatID) error {
	for ctx.Err() == nil {
		header, err := r.archive.Next()
		switch {
		case err == io.EOF && len(r.chats) > 0:
			return nil
		case err != nil:
			return err
		case !strings.HasPrefix(header.Name, chatPrefix+id.String()+"/"):
			return errors.New("an entry of something else")
		}
		if err := r.restorePart(header); err != nil {
			return err
		}
	}
	return ctx.Err()
}
