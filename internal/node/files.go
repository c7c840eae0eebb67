package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/feature/export"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/files/filetype"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/thumbnail"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// errNoFiles is returned by file operations on a node that has no file store.
var errNoFiles = demes.Problem(demes.CodeNotAllowed, "This node stores no files", "Use a node with a data folder.")

// driveNetwork exposes the chats and their connections to the drive (the file replicator). It implements
// replicate.Network.
type driveNetwork struct{ *chats }

// Chats returns the ids of the user's chats.
func (n driveNetwork) Chats() []demes.ChatID { return idsOf(withoutDeleted(n.listed())) }

func idsOf(all []*runner) (out []demes.ChatID) {
	for _, r := range all {
		out = append(out, r.id)
	}
	return out
}

// Chat returns a chat's peers and file replication settings, or the zero value if the chat is not loaded.
func (n driveNetwork) Chat(id demes.ChatID) replicate.Chat {
	if r := n.lookup(id); r != nil {
		if in := r.inDrive.Load(); in != nil {
			return *in
		}
	}
	return replicate.Chat{}
}

// IsUp reports whether a device is connected.
func (n driveNetwork) IsUp(device demes.DeviceID) bool { return n.links.IsUp(device) }

// Sleepers returns the set of a chat's devices that are in low-power sleep.
func (n driveNetwork) Sleepers(id demes.ChatID) map[demes.DeviceID]bool {
	if r := n.lookup(id); r != nil && r.sleepers.Load() != nil {
		return maps.Clone(*r.sleepers.Load())
	}
	return map[demes.DeviceID]bool{}
}

// replicationInfo returns what file replication needs from a chat: its unrevoked peers and the wanted number of copies.
func replicationInfo(c *chat.Chat, self demes.DeviceID) *replicate.Chat {
	out := &replicate.Chat{Open: true, Peers: map[demes.DeviceID]replicate.Peer{}, Copies: c.Facts().State().Settings.FileCopies()}
	if c.Facts().Gone() {
		return out
	}
	for d, m := range c.Facts().State().Members {
		if !c.Roster().IsRevoked(d) {
			peer := replicate.Peer{Account: m.Account}
			if !m.Leaving {
				peer.ReadsFrom = c.Facts().State().MayReadFrom(d)
			}
			out.Peers[d] = peer
		}
	}
	if c.Facts().IsKeeper() {
		out.Left = map[demes.DeviceID]bool{}
		for d := range c.Facts().State().Gone {
			out.Left[d] = c.Roster().LeftAt(d) != 0
		}
	}
	for _, d := range c.Servers().ActiveKeepers() {
		out.Peers[d] = replicate.Peer{Keeper: true}
	}
	out.Mine = out.Peers[self].Account
	delete(out.Peers, self)
	return out
}

// driveStore persists the drive's knowledge of which files other devices hold. It implements replicate.Store.
type driveStore struct{ Store }

// valueFileState holds that knowledge. Without it, a restored device would show its sent files as undelivered.
var valueFileState = storekey.NewPerChat("files of others:", storekey.OfChat)

// LoadFileState loads the encoded record of which devices hold which of a chat's files.
func (m driveStore) LoadFileState(chat demes.ChatID) ([]byte, error) {
	return m.Value(valueFileState.Of(chat))
}

// SaveFileState persists the encoded record of which devices hold which of a chat's files.
func (m driveStore) SaveFileState(chat demes.ChatID, known []byte) error {
	return m.SetValue(valueFileState.Of(chat), known)
}

// Want asks the connection manager to connect to a device soon.
func (n driveNetwork) Want(device demes.DeviceID) { n.links.Want(device) }

// OpenFiles opens a file transfer stream to a connected device.
func (n driveNetwork) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	return n.transport.OpenFiles(ctx, to)
}

// browserMinFree is what files leave of a browser's quota. All of that may be less than what they leave of a disk.
const browserMinFree = 32 << 20

// openDrive returns the node's file replicator, or nil if files is nil. maxBytes limits the total size of all
// files; if it is 0, the user's setting applies.
func openDrive(cs *chats, exports *export.Exports, files *blob.Store, maxBytes int64, isBrowser bool) *replicate.Drive {
	if files == nil {
		return nil
	}
	limits := replicate.DefaultLimits
	if isBrowser {
		limits.MinFree = browserMinFree
	}
	if maxBytes > 0 {
		limits.Total, limits.Strict, limits.MinFree = maxBytes, true, maxBytes/8
	}
	return replicate.New(replicate.Config{Blobs: files, Network: driveNetwork{cs}, Store: driveStore{cs.store}, Self: cs.me.Device, Log: cs.log, Limits: limits, HomeChats: cs.homeChats, Indirect: cs.indirectMembers, Changed: cs.fileChanged, Confirm: exports.Confirm, ServeTrace: cs.serveTrace, Mover: cs.mover})
}

// fileChanged republishes a message to the UI after the replication status of its file has changed. It does not
// block.
func (cs *chats) fileChanged(id demes.ChatID, message demes.EventID) {
	r := cs.lookup(id)
	if r == nil {
		return
	}
	r.inbox.putOperation(&operation{done: make(chan struct{}), read: func(c *chat.Chat) error {
		r.feed.ShowFiles(c, message)
		return nil
	}})
}

// Files serves a file transfer stream that a peer has opened, and closes it.
func (h handler) Files(from demes.DeviceID, stream wire.Stream) {
	if h.chats.drive == nil {
		_ = stream.Close()
		return
	}
	h.chats.awaitAll() // a chat that does not run yet knows no peers
	h.chats.drive.Serve(from, stream)
}

// SendFile encrypts and stores a file, and sends it to a chat in a message. size is -1 if unknown. A repeated call
// with the same idempotency key returns the first call's message.
//
// Location metadata, such as GPS tags, is stripped from the file. If some may remain, SendFile fails.
func (cs *chats) SendFile(ctx context.Context, id demes.ChatID, file demes.NewFile, size int64, body io.Reader, key string) (demes.MessageView, error) {
	if _, err := cs.find(id); err != nil {
		return demes.MessageView{}, err
	}
	stored, err := cs.storeFile(file, size, body)
	if err != nil {
		return demes.MessageView{}, err
	}
	ctx = context.WithoutCancel(ctx) // send the file even if the caller disconnects now
	sent, err := cs.send(ctx, id, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) {
		return sendStored(c, now, []storedFile{stored}, file.Caption, file.ReplyTo, key)
	})
	if !journal.IsStorageError(err) { // otherwise the message is persisted later
		cs.removeIfUnused(stored) // deletes the file if it was not sent, or an earlier call sent the message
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
func (cs *chats) storeFile(file demes.NewFile, size int64, body io.Reader) (storedFile, error) {
	stored, err := cs.storeBytes(file, size, body)
	if err == nil && !file.Original {
		stored, err = cs.withoutPlace(stored, file)
	}
	if err != nil || stored.app != "" {
		return stored, err
	}
	if err = cs.inspectFile(&stored, file); err != nil {
		cs.removeIfUnused(stored)
	}
	return stored, err
}

// inspectFile fills in a stored file's media type and, for a photo, its previews and reduced copy. The file must be
// completely stored, since a video's type may be recognizable only from its last bytes.
func (cs *chats) inspectFile(stored *storedFile, file demes.NewFile) error {
	disk, err := cs.drive.Blobs.Open(wire.HashOf(stored.GetId()))
	if err != nil {
		return err
	}
	defer func() { _ = disk.Close() }()
	content := disk.Plain(chunks.Key(stored.GetKey()))
	file.Type = filetype.Of(content, disk.Size, file.Type)
	if file.CheckSound() == nil { // the audio of a video can be a voice message
		stored.Type = file.Type
	}
	previews, reduced := thumbnail.Make(stored.File, content, cs.mail.MayUseAny())
	stored.previews = previews
	if reduced == nil {
		return nil
	}
	return cs.storeReduced(stored.File, reduced)
}

// storeReduced stores a photo's reduced copy, and names it in the photo's descriptor.
func (cs *chats) storeReduced(photo *wire.File, reduced []byte) error {
	id, size, err := cs.drive.Blobs.Add(bytes.NewReader(reduced), wire.ReducedKey(photo.GetKey()), demes.MaxMailedFile)
	if err == nil {
		photo.ReducedId, photo.ReducedSize = id[:], uint32(size)
	}
	return err
}

// removeIfUnused deletes a stored file and its reduced copy, unless a message references them.
func (cs *chats) removeIfUnused(stored storedFile) {
	cs.drive.RemoveIfUnused(wire.HashOf(stored.GetId()))
	if reduced := wire.Reduced(stored.File); reduced != nil {
		cs.drive.RemoveIfUnused(wire.HashOf(reduced.GetId()))
	}
}

// storeBytes encrypts body under a new key, stores it, and returns the file's descriptor for a message.
func (cs *chats) storeBytes(file demes.NewFile, size int64, body io.Reader) (out storedFile, err error) {
	switch {
	case cs.drive == nil:
		return out, errNoFiles
	case size > chunks.MaxFile:
		return out, errFileTooLarge
	}
	if err := file.CheckSound(); err != nil {
		return out, err
	}
	if err := cs.drive.CheckSpace(size); err != nil {
		return out, err
	}
	if archive.IsName(file.Name) {
		if out.app, body, err = miniapp.Check(&file, body); err != nil {
			return out, err
		}
	}
	var key chunks.Key
	_, _ = rand.Read(key[:]) // never fails
	maxSize := cs.drive.MaxFileSize()
	id, stored, err := cs.drive.Blobs.Add(body, key, maxSize)
	if errors.Is(err, blob.ErrTooLarge) && maxSize < chunks.MaxFile {
		return out, cs.drive.CheckSpace(maxSize + 1)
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
func (cs *chats) Files(ctx context.Context, id demes.ChatID) ([]demes.SentFile, error) {
	return readChat(ctx, cs, id, func(r *runner, c *chat.Chat) ([]demes.SentFile, error) {
		out := []demes.SentFile{}
		for _, event := range r.files.messages() {
			v, _, err := r.messages.Find(c, event)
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
func (cs *chats) OpenFile(ctx context.Context, id demes.ChatID, file demes.Hash) (demes.FileView, io.ReadSeekCloser, error) {
	sent, err := readChat(ctx, cs, id, func(r *runner, _ *chat.Chat) (*wire.File, error) { return r.fileByID(file) })
	if err != nil {
		return demes.FileView{}, nil, err
	}
	key, _ := wire.Bytes32(sent.GetKey())
	reader, err := cs.drive.Open(ctx, file, chunks.Key(key))
	if err != nil {
		return demes.FileView{}, nil, err
	}
	return contents.FileView(sent), reader, nil
}

// fileByID returns the descriptor of a file in the chat's messages, including its decryption key.
func (r *runner) fileByID(id demes.Hash) (*wire.File, error) {
	for event, files := range r.files.known {
		if !slices.ContainsFunc(files, func(f sentFile) bool { return f.id == id }) {
			continue
		}
		plain, err := r.plaintextOf(event)
		if err != nil {
			return nil, err
		}
		for _, f := range wire.StoredFilesIn(plain) {
			if wire.HashOf(f.GetId()) == id {
				return f, nil
			}
		}
	}
	return nil, demes.Problem(demes.CodeUnknownFile, "There is no such file in this chat", "The file may have been deleted. See the files with: demes file list.")
}

// plaintextOf returns the plaintext of a message from the store or the outbox, or nil if the message is unknown.
func (r *runner) plaintextOf(event demes.EventID) ([]byte, error) {
	entry, known, err := r.store.Event(r.id, event)
	if err != nil {
		return nil, err
	}
	if known {
		return entry.Event.Plain, nil
	}
	for _, item := range r.chat.Outbox().Unsigned() {
		if event == (demes.EventID{Device: r.me.Device, Seq: item.Seq}) {
			return item.Payload, nil
		}
	}
	return nil, nil
}
