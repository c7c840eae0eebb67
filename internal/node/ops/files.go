package ops

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/files/filetype"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/thumbnail"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// FileOpsConfig holds the dependencies of a FileOps.
type FileOpsConfig struct {
	Chats *runner.Set
	Mail  *courier.Mailboxes
	Drive *replicate.Drive // nil: the node has no file store
}

// FileOps stores, sends and opens files.
type FileOps struct {
	cfg     FileOpsConfig
	uploads uploads
}

// NewFileOps returns a FileOps with the given dependencies.
func NewFileOps(cfg FileOpsConfig) *FileOps { return &FileOps{cfg: cfg} }

// ErrNoFiles is returned by file operations on a node that has no file store.
var ErrNoFiles = demes.Problem(demes.CodeNotAllowed, "This node stores no files", "Use a node with a data folder.")

// SendFile encrypts and stores a file, and sends it to a chat in a message. size is -1 if unknown. A repeated call
// with the same idempotency key returns the first call's message.
//
// Location metadata, such as GPS tags, is stripped from the file. If some may remain, SendFile fails.
func (o *FileOps) SendFile(ctx context.Context, id demes.ChatID, file demes.NewFile, size int64, body io.Reader, key string) (demes.MessageView, error) {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return demes.MessageView{}, err
	}
	stored, err := o.storeFile(file, size, body)
	if err != nil {
		return demes.MessageView{}, err
	}
	if file.Type == demes.ImportType && ctx.Err() != nil { // examining its photos takes long, and the user can cancel
		o.removeIfUnused(stored)
		return demes.MessageView{}, ctx.Err()
	}
	ctx = context.WithoutCancel(ctx) // send the file even if the caller disconnects now
	sent, err := o.cfg.Chats.Send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return sendStored(c, now, []storedFile{stored}, file.Caption, file.ReplyTo, key)
	})
	if !journal.IsStorageError(err) { // otherwise the message is persisted later
		o.removeIfUnused(stored) // deletes the file if it was not sent, or an earlier call sent the message
	}
	if len(sent.Files) == 1 {
		sent.Files = slices.Clone(sent.Files) // live events may share them
		sent.Files[0].Place = stored.place
	}
	return sent, err
}

var errFileTooLarge = demes.Problem(demes.CodeFileTooLarge, "This file is too large", "A file can have up to 2 GB. Send the file in parts.")

// storeFile encrypts and stores an attachment, and detects its media type. It strips location metadata, unless
// file.Original is set. Every file that leaves this device passes through here.
func (o *FileOps) storeFile(file demes.NewFile, size int64, body io.Reader) (storedFile, error) {
	stored, err := o.storeBytes(file, size, body)
	if err == nil && !file.Original {
		stored, err = o.withoutPlace(stored, file)
	}
	if err != nil || stored.app != "" {
		return stored, err
	}
	if err = o.inspectFile(&stored, file); err != nil {
		o.removeIfUnused(stored)
	}
	return stored, err
}

// inspectFile fills in a stored file's media type and, for a photo, its previews and reduced copy. The file must be
// completely stored, since a video's type may be recognizable only from its last bytes.
func (o *FileOps) inspectFile(stored *storedFile, file demes.NewFile) error {
	disk, err := o.cfg.Drive.Blobs.Open(wire.HashOf(stored.GetId()))
	if err != nil {
		return err
	}
	defer func() { _ = disk.Close() }()
	content := disk.Plain(chunks.Key(stored.GetKey()))
	file.Type = filetype.Of(content, disk.Size, file.Type)
	if file.CheckSound() == nil { // the audio of a video can be a voice message
		stored.Type = file.Type
	}
	previews, reduced := thumbnail.Make(stored.File, content, o.cfg.Mail.MayUseAny())
	stored.previews = previews
	if reduced == nil {
		return nil
	}
	return o.storeReduced(stored.File, reduced)
}

// storeReduced stores a photo's reduced copy, and names it in the photo's descriptor.
func (o *FileOps) storeReduced(photo *wire.File, reduced []byte) error {
	id, size, err := o.cfg.Drive.Blobs.Add(bytes.NewReader(reduced), wire.ReducedKey(photo.GetKey()), demes.MaxMailedFile)
	if err == nil {
		photo.ReducedId, photo.ReducedSize = id[:], uint32(size)
	}
	return err
}

// removeIfUnused deletes a stored file and its reduced copy, unless a message references them.
func (o *FileOps) removeIfUnused(stored storedFile) {
	o.cfg.Drive.RemoveIfUnused(wire.HashOf(stored.GetId()))
	if reduced := wire.Reduced(stored.File); reduced != nil {
		o.cfg.Drive.RemoveIfUnused(wire.HashOf(reduced.GetId()))
	}
}

// storeBytes encrypts body under a new key, stores it, and returns the file's descriptor for a message.
func (o *FileOps) storeBytes(file demes.NewFile, size int64, body io.Reader) (out storedFile, err error) {
	switch {
	case o.cfg.Drive == nil:
		return out, ErrNoFiles
	case size > chunks.MaxFile:
		return out, errFileTooLarge
	}
	if err := file.CheckSound(); err != nil {
		return out, err
	}
	if err := o.cfg.Drive.CheckSpace(size); err != nil {
		return out, err
	}
	if archive.IsName(file.Name) {
		if out.app, body, err = miniapp.Check(&file, body); err != nil {
			return out, err
		}
	}
	var key chunks.Key
	_, _ = rand.Read(key[:]) // never fails
	maxSize := o.cfg.Drive.MaxFileSize()
	id, stored, err := o.cfg.Drive.Blobs.Add(body, key, maxSize)
	if errors.Is(err, blob.ErrTooLarge) && maxSize < chunks.MaxFile {
		return out, o.cfg.Drive.CheckSpace(maxSize + 1)
	} else if errors.Is(err, blob.ErrTooLarge) {
		return out, errFileTooLarge
	}
	var known *demes.Error
	if err != nil && !errors.As(err, &known) {
		return out, &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send the file again.", Cause: err}
	}
	if err != nil {
		return out, err
	}
	out.File = &wire.File{
		Id: id[:], Key: key[:], Size: uint64(stored), Name: file.Name, Type: file.Type,
		Preview: file.Preview, Width: file.Width, Height: file.Height,
		DurationMs: file.DurationMs, Voice: file.Voice, Waveform: file.Waveform,
	}
	return out, nil
}

// Files returns the files of a chat, the newest first.
func (o *FileOps) Files(ctx context.Context, id demes.ChatID) ([]demes.SentFile, error) {
	return o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) ([]demes.SentFile, error) {
		out := []demes.SentFile{}
		for _, event := range r.MessagesWithFiles() {
			v, _, err := r.Messages.Find(c, event)
			if err != nil {
				return nil, err
			}
			for _, file := range v.Files {
				out = append(out, demes.SentFile{FileView: file, Message: v.ID, Author: v.Author, SentAt: v.SentAt})
			}
		}
		slices.SortStableFunc(out, func(a, b demes.SentFile) int {
			return cmp.Or(b.SentAt.Compare(a.SentAt), cmp.Compare(a.Message, b.Message))
		})
		return out, nil
	})
}

// OpenFile returns a reader of a chat's file, valid until ctx ends. The caller must close it. Parts that are not
// stored locally are fetched from peers during the read.
func (o *FileOps) OpenFile(ctx context.Context, id demes.ChatID, file demes.Hash) (demes.FileView, io.ReadSeekCloser, error) {
	sent, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, _ *chat.Chat) (*wire.File, error) { return r.FileByID(file) })
	if err != nil {
		return demes.FileView{}, nil, err
	}
	key, _ := wire.Bytes32(sent.GetKey())
	reader, err := o.cfg.Drive.Open(ctx, file, chunks.Key(key))
	if err != nil {
		return demes.FileView{}, nil, err
	}
	return contents.FileView(sent), reader, nil
}
