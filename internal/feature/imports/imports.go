// Package imports stores the chats that the user has imported from other messengers, and reads the imports that
// members have shared. Package parse has the file formats, and package merge joins several imports into one past.
//
// A local import is an encrypted file whose key is stored in a profile value. A shared import is an ordinary file
// in a message.
package imports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// MaxImports limits the local imports of a chat and, separately, the shared imports that it lists.
const MaxImports = 20

var errTooMany = demes.Problem(demes.CodeTooMany, "This chat has as many imports as it can have", "Delete one of them first.")

// Node is the part of a node that imports use.
type Node interface {
	Describe() demes.NodeView
	Chat(context.Context, demes.ChatID) (demes.ChatView, error)
	Chats(context.Context) ([]demes.ChatView, error)
	FindMessage(context.Context, demes.ChatID, demes.EventID) (demes.MessageView, error)
	SharedImports(context.Context, demes.ChatID) ([]demes.MessageView, error)
	OpenFile(context.Context, demes.ChatID, demes.Hash) (demes.FileView, io.ReadSeekCloser, error)
	SendFile(ctx context.Context, id demes.ChatID, file demes.NewFile, size int64, body io.Reader, key string) (demes.MessageView, error)
	DeleteMessage(context.Context, demes.ChatID, demes.EventID) error
	DeleteHere(context.Context, demes.ChatID, demes.EventID) error
}

// Values loads and stores the small named values of the profile.
type Values interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Store is the subset of journal.Store that imports need.
type Store interface {
	Values
	journal.ImportIndexes
	Erase() error
}

// Imports manages the imports of all chats. Its methods return user-facing errors.
type Imports struct {
	node      Node
	now       func() demes.Now
	local     *localStore // nil: the node has no folder for files
	importing chan struct{}
	store     Store
	indexer   *indexer
	summaries summaries
	layouts   layouts

	meters      meters
	checkpoints checkpoints
	sums        parse.Sums // of the export that was read last; guarded by importing
}

// Open returns the manager for chat histories imported from other messengers. It deletes files left by an
// interrupted import that cannot be resumed. If files is nil, importing is disabled.
func Open(node Node, store Store, files *blob.Store, now func() demes.Now) (*Imports, error) {
	im := &Imports{node: node, now: now, importing: make(chan struct{}, 1), store: store, indexer: newIndexer()}
	if files == nil {
		return im, nil
	}
	var err error
	im.local, err = openLocalStore(store, files)
	if err != nil {
		return im, err
	}
	im.checkpoints.load(store)
	im.loadSums()
	if im.checkpoints.paused() == nil {
		_ = im.local.blobs.RemoveDraft() // the next start retries
	}
	return im, nil
}

// CloseImports stops the indexing, and closes the file store that holds this device's imported chat histories.
func (im *Imports) CloseImports() error {
	im.indexer.close()
	if im.local == nil {
		return nil
	}
	return im.local.blobs.Close()
}

// Import reads a chat history exported from another messenger, and attaches it to the given chat. size is the
// length of body, or -1 if unknown. If Import fails or ctx is cancelled, nothing is left behind, except that an
// interruption pauses a resumable import.
func (im *Imports) Import(ctx context.Context, chat demes.ChatID, how demes.NewImport, size int64, body io.Reader) (v demes.ImportView, err error) {
	if err := im.validate(ctx, chat, how, size); err != nil {
		return v, err
	}
	file, err := im.receive(ctx, how, size, body)
	if err != nil {
		return v, err
	}
	defer file.release()
	release, err := im.acquire(ctx)
	if err != nil {
		return v, err
	}
	defer release()
	if how.Resumable && !how.DryRun {
		return im.importResumably(ctx, chat, how, file)
	}
	return im.importFile(ctx, chat, how, file)
}

// acquire waits until no import runs. They run one at a time, to bound memory and so that the same file is not
// imported twice.
func (im *Imports) acquire(ctx context.Context) (release func(), _ error) {
	select {
	case im.importing <- struct{}{}:
		return func() { <-im.importing }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// importFile parses an export, and stores it.
func (im *Imports) importFile(ctx context.Context, chat demes.ChatID, how demes.NewImport, file received) (v demes.ImportView, err error) {
	progress := im.meters.start(chat, demes.ImportReading, file, file.size)
	defer progress.stop()
	reading := parse.Reading{Dates: how.Dates, From: how.From, Now: time.UnixMilli(im.now().Wall), Spool: im.local.spool(ctx)}
	reading.Into, reading.Sums = chat, im.sums
	reading.Has = func(id demes.EventID) (bool, error) { return im.hasMessage(ctx, chat, id) }
	export, err := parse.Read(progress, file.size, reading)
	switch {
	case err != nil:
		return v, err
	case len(export.Summary.Chats) > 0 && how.DryRun:
		return demes.ImportView{Source: export.Summary.Source, People: []string{}, Authors: []demes.ImportAuthor{}, Chats: export.Summary.Chats}, nil
	case len(export.Summary.Chats) > 0:
		return v, parse.Several(export.Summary.Chats)
	}
	im.keepSums(export.Sums(), how)
	if err := export.Match(how.Members); err != nil {
		return v, err
	}
	if !how.DryRun {
		progress.enter(demes.ImportStoring)
	}
	return im.storeExport(ctx, chat, export, how)
}

// hasMessage reports whether this device has one of a chat's own messages. One that was deleted for everybody counts,
// so that an import does not bring it back.
func (im *Imports) hasMessage(ctx context.Context, chat demes.ChatID, id demes.EventID) (bool, error) {
	v, err := im.node.FindMessage(ctx, chat, id)
	if errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		return false, nil
	}
	return err == nil && !v.DeletedHere && !v.Discarded, err
}

// validate checks a request to import a chat history before the upload is read. The chat must exist, the size must
// be within the limit, and authors may be mapped only to members.
func (im *Imports) validate(ctx context.Context, chat demes.ChatID, how demes.NewImport, size int64) error {
	view, err := im.node.Chat(ctx, chat)
	switch {
	case err != nil:
		return err
	case im.local == nil || im.node.Describe().Keeper:
		return demes.Problem(demes.CodeNotAllowed, "This node cannot import chats", "Use the node of a member, with a data folder.")
	case size > parse.MaxExport:
		return parse.ErrTooLarge
	}
	for _, account := range how.Members {
		if !slices.ContainsFunc(view.Members, func(m demes.MemberView) bool { return m.Account == account.String() && !m.Keeper }) {
			return demes.Problem(demes.CodeUnknownMember, "There is no such person", "Choose an account from a chat's list of members.")
		}
	}
	return nil
}

// ShareImport sends the chat's members a history that the user imported from another messenger, unless it was
// already sent. The members receive its photos without location data.
func (im *Imports) ShareImport(ctx context.Context, chat demes.ChatID, id string) (demes.ImportView, error) {
	v, err := im.sendImport(ctx, chat, id)
	if err == nil {
		_ = im.checkpoints.settle(id) // if it stays, resuming finds nothing to do
	}
	return v, err
}

// sendImport sends an import as a message with a file, unless one has it.
func (im *Imports) sendImport(ctx context.Context, chat demes.ChatID, id string) (demes.ImportView, error) {
	all, err := im.list(ctx, chat)
	one, err := findByID(all, id, err)
	if err != nil || one.Message != "" {
		return one.ImportView, err
	}
	if len(slices.DeleteFunc(all, func(other item) bool { return other.Message == "" })) >= MaxImports {
		return one.ImportView, errTooMany
	}
	if why := one.Problem; why != nil {
		return one.ImportView, demes.Problem(why.Code, why.Title, why.Detail)
	}
	content, err := im.local.open(ctx, *one.own)
	if err != nil {
		return one.ImportView, err
	}
	defer func() { _ = content.Close() }()
	progress := im.meters.start(chat, demes.ImportSharing, content, one.own.Size)
	defer progress.stop()
	messenger := map[string]string{"whatsapp": "WhatsApp", "telegram": "Telegram", "demes": "DeMes"}[one.Source]
	sent, err := im.node.SendFile(ctx, chat, demes.NewFile{
		Name: "Imported from " + messenger + ".zip", Type: demes.ImportType,
		Caption: fmt.Sprintf("I have imported a chat from %s. Recent versions of DeMes show it above the first message.", messenger),
	}, one.own.Size, io.NewSectionReader(progress, 0, one.own.Size), shareKey(*one.own))
	if err != nil {
		return one.ImportView, err
	}
	one.Message = sent.ID
	if len(sent.Files) == 1 {
		one.Place = sent.Files[0].Place
	}
	return one.ImportView, im.local.setMessageID(one.own.ID, sent.ID)
}

// shareKey returns the idempotency key for the message that sends the imported chat history f to the members.
func shareKey(f file) string {
	if f.Refusals > 0 {
		return fmt.Sprintf("import %s %d", f.ID, f.Refusals)
	}
	return "import " + f.ID.String()
}

// ReconcileImports cleans up the histories imported into a chat from other messengers. If the message that shared
// a history is deleted, it deletes the local copy too. If that message has failed or expired, the history counts as
// not shared again. sentWithKey finds a sent message by idempotency key. find returns a message, or the zero value if
// it is unknown.
func (im *Imports) ReconcileImports(chat demes.ChatID, sentWithKey func(string) (demes.EventID, bool), find func(demes.EventID) (demes.MessageView, error)) error {
	if im.local == nil {
		return nil
	}
	own, _ := im.local.filesOf(chat) // a damaged list has no files, and listing the imports reports it
	for _, f := range own {
		// Look the message up by key, in case a crash kept its id from being saved.
		message, isShared := sentWithKey(shareKey(f))
		if linked, err := demes.ParseEventID(f.Message); err == nil {
			message, isShared = linked, true
		}
		if !isShared {
			continue
		}
		sent, err := find(message)
		switch {
		case err != nil:
		case sent.State == demes.StateFailed, sent.Deleted && sent.ExpiresAt != nil:
			err = im.local.update(f.ID, func(f *file) { f.Message, f.Refusals = "", f.Refusals+1 })
		case sent.Deleted:
			err = im.local.remove(chat, func(other file) bool { return other.ID == f.ID })
		default:
			err = im.local.setMessageID(f.ID, message.String())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ListImports returns the histories imported into a chat from other messengers, ordered by the time of their first
// message.
func (im *Imports) ListImports(ctx context.Context, chat demes.ChatID) ([]demes.ImportView, error) {
	all, err := im.list(ctx, chat)
	out := []demes.ImportView{}
	p, mergeErr := im.pastFrom(ctx, chat, all)
	if mergeErr != nil {
		return out, mergeErr
	}
	for _, one := range all {
		out = append(out, p.describe(one.ImportView))
		_, _ = im.startIndexing(chat, one) // a search retries, and reports the error
	}
	slices.SortStableFunc(out, func(a, b demes.ImportView) int { return a.First.Compare(b.First) })
	return out, err
}

// GetImport returns the summary of one chat history imported from another messenger, selected by id.
func (im *Imports) GetImport(ctx context.Context, chat demes.ChatID, id string) (demes.ImportView, error) {
	one, err := im.find(ctx, chat, id)
	return one.ImportView, err
}

// DeleteImport deletes a chat history that was imported from another messenger. If localOnly is true, only this
// device's copy is deleted. Otherwise a history that was shared with the chat is deleted for all members, which
// requires the right to delete the message that shared it.
func (im *Imports) DeleteImport(ctx context.Context, chat demes.ChatID, id string, localOnly bool) error {
	one, err := im.find(ctx, chat, id)
	if err == nil {
		_ = im.addTombstone(ctx, chat, one) // a damaged import or a full disk must not prevent the deletion
		_ = im.checkpoints.settle(id)
	}
	if message, none := demes.ParseEventID(one.Message); err == nil && none == nil {
		if localOnly {
			err = im.node.DeleteHere(ctx, chat, message)
		} else {
			err = im.node.DeleteMessage(ctx, chat, message)
		}
	}
	if err != nil || one.own == nil {
		return err
	}
	return im.removeLocal(chat, append(one.copies, one.own.ID))
}

// ForgetImports deletes all that this device stores about the imports of a deleted chat.
func (im *Imports) ForgetImports(chat demes.ChatID) error {
	if err := im.ClearImports(chat); err != nil || len(im.DroppedImports(chat)) == 0 {
		return err
	}
	return im.store.SetValue(droppedValue.Of(chat), nil)
}

// ClearImports deletes this device's copies of all histories that the user imported into chat from other
// messengers.
func (im *Imports) ClearImports(chat demes.ChatID) error {
	if im.local == nil {
		return nil
	}
	if err := im.local.remove(chat, func(file) bool { return true }); err != nil {
		return err
	}
	if paused := im.checkpoints.paused(); paused != nil && paused.Chat == chat.String() {
		if err := im.clearCheckpoint(); err != nil {
			return err
		}
	}
	return errors.Join(im.deleteTombstones(chat), im.deleteIndexes(chat, func(string) bool { return true }))
}

// ImportedMessages returns one page of a chat history imported from another messenger: up to limit messages whose
// numbers exceed afterNumber.
func (im *Imports) ImportedMessages(ctx context.Context, chat demes.ChatID, id string, afterNumber, limit int) (demes.ImportedPage, error) {
	b, err := im.openByID(ctx, chat, id)
	if err != nil {
		return demes.ImportedPage{}, err
	}
	defer func() { _ = b.Close() }()
	return b.Messages(afterNumber, limit)
}

// OpenImportedFile opens the attachment of a message in a chat history imported from another messenger. id selects
// the history, and number selects the message. The caller must close the reader, whose reads fail once ctx is
// done.
func (im *Imports) OpenImportedFile(ctx context.Context, chat demes.ChatID, id string, number int) (demes.ImportedFile, io.ReadSeekCloser, error) {
	b, err := im.openByID(ctx, chat, id)
	if err != nil {
		return demes.ImportedFile{}, nil, err
	}
	view, content, err := b.File(number)
	if err != nil {
		return view, nil, errors.Join(err, b.Close())
	}
	return view, struct {
		io.ReadSeeker
		io.Closer
	}{content, b}, nil
}
