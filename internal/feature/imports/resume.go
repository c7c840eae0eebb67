package imports

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/storekey"
)

// A resumable import persists a checkpoint while it runs, so that a closed page or a killed node only pauses it. An
// export always gives the same bundle. A repeated call therefore writes that again, and encrypts only what the draft
// lacks. Once the bundle is stored, sharing it needs the export no more. A device has one checkpoint.

var (
	checkpointValue = storekey.NewProfile("import checkpoint", storekey.OfDevice, storekey.DeletedOnRestore)
	// sumsValue belongs to the checkpoint. It is apart because it is large, and written only once.
	sumsValue = storekey.NewProfile("import sums", storekey.OfDevice, storekey.DeletedOnRestore)
)

// checkpoint is how far a resumable import has come. The zero value is no import.
type checkpoint struct {
	Chat demes.ChatID
	View demes.PausedImport

	Export demes.Hash // identifies what the draft is made of
	Draft  blob.Draft
	Added  demes.Hash // the import, once it is stored
}

// checkpoints persists the checkpoint.
type checkpoints struct {
	values Values

	mu        sync.Mutex
	current   checkpoint
	isRunning bool
}

// load reads the checkpoint. One that cannot be read counts as none, which costs only its work.
func (c *checkpoints) load(values Values) {
	c.values = values
	raw, err := values.Value(checkpointValue)
	if err != nil || json.Unmarshal(raw, &c.current) != nil {
		c.current = checkpoint{}
	}
}

func (c *checkpoints) get() checkpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// update changes the checkpoint and persists it.
func (c *checkpoints) update(change func(*checkpoint)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.current)
	if !c.current.Chat.IsZero() {
		raw, _ := json.Marshal(c.current) // never fails
		return c.values.SetValue(checkpointValue, raw)
	}
	return errors.Join(c.values.SetValue(sumsValue, nil), c.values.SetValue(checkpointValue, nil))
}

func (c *checkpoints) setRunning(isRunning bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isRunning = isRunning
}

// paused returns the import that waits to be resumed, or nil.
func (c *checkpoints) paused() *demes.PausedImport {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isRunning || c.current.Chat.IsZero() {
		return nil
	}
	view := c.current.View
	view.Stored = c.current.Draft.Size()
	return &view
}

// settle records that an import needs no sharing any more. The last one ends the checkpoint.
func (c *checkpoints) settle(id string) error {
	if !slices.Contains(c.get().View.Unshared, id) {
		return nil
	}
	return c.update(func(p *checkpoint) {
		p.View.Unshared = slices.DeleteFunc(slices.Clone(p.View.Unshared), func(other string) bool { return other == id })
		if len(p.View.Unshared) == 0 {
			*p = checkpoint{}
		}
	})
}

// keepSums saves the next call from unpacking the same files again, after a dry run or a pause.
func (im *Imports) keepSums(sums parse.Sums, how demes.NewImport) {
	im.sums = sums
	if how.Resumable && !how.DryRun {
		raw, _ := json.Marshal(sums)          // never fails
		_ = im.store.SetValue(sumsValue, raw) // without them, resuming takes longer
	}
}

// loadSums reads the sums of a paused import.
func (im *Imports) loadSums() {
	raw, err := im.store.Value(sumsValue)
	if err != nil || json.Unmarshal(raw, &im.sums) != nil {
		im.sums = nil
	}
}

// ImportStatus returns the progress of the imports that run, and the one that is paused.
func (im *Imports) ImportStatus() demes.ImportStatus {
	return demes.ImportStatus{Running: im.meters.views(), Paused: im.checkpoints.paused()}
}

// DiscardPausedImport deletes what a paused import has stored. It waits for an import that is still ending.
func (im *Imports) DiscardPausedImport(ctx context.Context) error {
	release, err := im.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	paused := im.checkpoints.get()
	if paused.Chat.IsZero() {
		return nil
	}
	if slices.Contains(paused.View.Unshared, paused.Added.String()) {
		err = im.removeLocal(paused.Chat, []demes.Hash{paused.Added})
	}
	return errors.Join(err, im.clearCheckpoint())
}

// clearCheckpoint deletes the checkpoint and its draft. The draft comes first, which makes room on a full disk.
func (im *Imports) clearCheckpoint() error {
	err := im.local.blobs.RemoveDraft()
	return errors.Join(err, im.checkpoints.update(func(p *checkpoint) { *p = checkpoint{} }))
}

// isInterruption reports whether an import has failed only because its caller or its file has gone away.
func isInterruption(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || errors.Is(err, errCutOff))
}

// importResumably runs an import with a checkpoint, which stays only after an interruption.
func (im *Imports) importResumably(ctx context.Context, chat demes.ChatID, how demes.NewImport, file received) (v demes.ImportView, err error) {
	if err := ctx.Err(); err != nil { // its caller may have discarded it already
		return v, err
	}
	im.checkpoints.setRunning(true)
	defer im.checkpoints.setRunning(false)
	view := demes.PausedImport{
		Chat: chat.String(), Name: how.Name, Size: file.size, Dates: how.Dates, From: how.From, Share: how.Share, Members: map[string]string{},
	}
	for name, account := range how.Members {
		view.Members[name] = account.String()
	}
	err = im.checkpoints.update(func(p *checkpoint) { *p = checkpoint{Chat: chat, View: view, Export: p.Export, Draft: p.Draft} })
	if err == nil {
		v, err = im.importFile(ctx, chat, how, file)
	}
	if !isInterruption(ctx, err) {
		_ = im.clearCheckpoint() // if it stays, resuming finds nothing to do
	}
	return v, err
}

// resumeBundle stores an export as a bundle. It continues the draft if that was made of the same export.
func (im *Imports) resumeBundle(export *parse.Export) (file, error) {
	summary, _ := json.Marshal(export.Summary) // never fails
	id := demes.Sum([]byte(export.Digest), summary)
	if last := im.checkpoints.get(); last.Export == id {
		f, err := im.writeDraft(export, id, last.Draft)
		if !errors.Is(err, blob.ErrStaleDraft) {
			return f, err
		}
	}
	var fresh blob.Draft
	_, _ = rand.Read(fresh.Key[:]) // never fails
	return im.writeDraft(export, id, fresh)
}

// writeDraft stores the part of a bundle that follows a draft, with checkpoints.
func (im *Imports) writeDraft(export *parse.Export, id demes.Hash, draft blob.Draft) (file, error) {
	save := func(d blob.Draft) error {
		return im.checkpoints.update(func(p *checkpoint) { p.Export, p.Draft = id, d })
	}
	if err := save(draft); err != nil { // before the file changes, so that no checkpoint describes other chunks
		return file{}, err
	}
	return pipeBundle(export, func(bundle io.Reader) (f file, err error) {
		f.Key = draft.Key
		f.ID, f.Size, err = im.local.blobs.Resume(bundle, draft, parse.MaxSize, save)
		return f, err
	})
}

// awaitSharing records that only the sharing of some imports remains. added is the one that the call has stored.
func (im *Imports) awaitSharing(imports []item, added demes.Hash) error {
	return im.checkpoints.update(func(p *checkpoint) {
		*p = checkpoint{Chat: p.Chat, View: p.View, Added: added}
		for _, one := range imports {
			p.View.Unshared = append(p.View.Unshared, one.ID)
		}
	})
}
