package ops

import (
	"context"
	"io"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/node/thumbnail"
	"github.com/demes-chat/demes/internal/wire"
)

// maxUploads limits the files that await their message: enough for a few albums. A further upload evicts the
// oldest.
const maxUploads = 100

// storedFile is the descriptor of a file that the user has stored for a message.
type storedFile struct {
	*wire.File
	app   string      // the mini app's name, if the file is one
	place demes.Place // empty for an original

	previews picture.Previews // to choose from, if it is a photo that came without one
}

// uploads holds files that are stored, but whose message is not sent yet. Their keys are only in memory: after a
// restart they are lost, and the files are deleted.
type uploads struct {
	mu      sync.Mutex
	waiting []storedFile // the oldest first
}

// add holds an uploaded file until it is attached to a message. If maxUploads files are already waiting, it evicts
// and returns the oldest. Otherwise it returns the zero value.
func (u *uploads) add(f storedFile) (dropped storedFile) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.waiting) == maxUploads {
		dropped, u.waiting = u.waiting[0], u.waiting[1:]
	}
	u.waiting = append(u.waiting, f)
	return dropped
}

// claim removes the uploads with the given ids and returns them in that order, so that no other message can use
// them. If one is missing, it removes none and returns an error.
func (u *uploads) claim(ids []demes.Hash) (files []storedFile, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	rest := slices.Clone(u.waiting)
	for _, id := range ids {
		i := slices.IndexFunc(rest, func(f storedFile) bool { return wire.HashOf(f.GetId()) == id })
		if i < 0 {
			return nil, demes.Problem(demes.CodeUnknownFile, "A file of this message is not here any more", "Choose the files again.")
		}
		files, rest = append(files, rest[i]), slices.Delete(rest, i, i+1)
	}
	u.waiting = rest
	return files, nil
}

// Upload encrypts and stores a file, to be sent later with SendFiles. size is -1 if unknown.
func (o *FileOps) Upload(_ context.Context, file demes.NewFile, size int64, body io.Reader) (demes.FileView, error) {
	stored, err := o.storeFile(file, size, body)
	if err != nil {
		return demes.FileView{}, err
	}
	if old := o.uploads.add(stored); old.File != nil {
		o.removeIfUnused(old)
	}
	view := contents.FileView(stored.File)
	view.Here, view.Copies, view.Place = true, 1, stored.place
	return view, nil
}

// SendFiles sends a message with files that were uploaded before. The text may be empty.
func (o *FileOps) SendFiles(ctx context.Context, id demes.ChatID, files []demes.Hash, text string, replyTo *demes.EventID, key string, options ...outbox.Option) (demes.MessageView, error) {
	return o.cfg.Chats.Send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		taken, err := o.uploads.claim(files)
		if err != nil {
			return demes.EventID{}, err
		}
		sent, err := sendStored(c, now, taken, text, replyTo, key, options...)
		if err != nil {
			for _, f := range taken {
				o.uploads.add(f) // there is room: it was there before
			}
		}
		return sent, err
	})
}

// sendStored queues a message in the chat's outbox, attaching files that are already stored. If the only
// attachment is a mini app, recipients can launch the app from the message.
func sendStored(c *chat.Chat, now demes.Now, files []storedFile, text string, replyTo *demes.EventID, key string, options ...outbox.Option) (demes.EventID, error) {
	app, list, made := "", make([]*wire.File, len(files)), make([]picture.Previews, len(files))
	if len(files) == 1 {
		app = files[0].app
	}
	for i, f := range files {
		list[i], made[i] = f.File, f.previews
	}
	return c.At(now).Outbox().SendFiles(thumbnail.Fill(text, list, made), app, text, replyTo, key, options...)
}
