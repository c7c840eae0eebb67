package featuretest

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// largeExport returns an export with a file that passes one checkpoint, and that file.
func largeExport(seed byte) (export, file []byte) {
	file = make([]byte, 12<<20)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(file)
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	text, _ := w.Create("_chat.txt")
	_, _ = io.WriteString(text, "[13.01.24, 09:01:00] Dad: <attached: 00000001-notes.bin>\n")
	part, _ := w.CreateHeader(&zip.FileHeader{Name: "00000001-notes.bin"})
	_, _ = part.Write(file)
	_ = w.Close()
	return out.Bytes(), file
}

// watchedFile is a user's file that calls onRead before each read.
type watchedFile struct {
	*bytes.Reader
	onRead func() error
}

func (f watchedFile) ReadAt(p []byte, at int64) (int, error) {
	if err := f.onRead(); err != nil {
		return 0, err
	}
	return f.Reader.ReadAt(p, at)
}

var resumable = demes.NewImport{Resumable: true, Name: "Family.zip", Share: true}

// pause imports an export until the first checkpoint, and restarts Ann's node.
func (w *importWorld) pause(export []byte) demes.PausedImport {
	w.t.Helper()
	failAtCheckpoint := func() error {
		if w.ann.ImportsSize() > 0 {
			return io.ErrClosedPipe
		}
		return nil
	}
	_, err := w.ann.Import(ctx, w.chat, resumable, int64(len(export)), watchedFile{bytes.NewReader(export), failAtCheckpoint})
	if !errors.Is(err, io.ErrClosedPipe) {
		w.t.Fatalf("the interrupted import returns %v", err)
	}
	w.ann.Stop()
	w.ann.Start()
	w.has(w.ann, 0, 0)
	paused := w.ann.ImportStatus().Paused
	if paused == nil {
		w.t.Fatal("no import is paused")
	}
	return *paused
}

// hasOnlyFile checks that Bo gets one import with this file, and that nothing is paused.
func (w *importWorld) hasOnlyFile(want []byte) {
	w.t.Helper()
	_, content, err := w.bo.OpenImportedFile(ctx, w.chat, w.has(w.bo, 1, 0)[0].ID, 1)
	w.must(err)
	defer content.Close()
	got, err := io.ReadAll(content)
	if err != nil || !bytes.Equal(got, want) {
		w.t.Errorf("Bo gets another file, of %d bytes: %v", len(got), err)
	}
	w.has(w.ann, 1, 1)
	w.hasNothingPaused()
}

func (w *importWorld) hasNothingPaused() {
	w.t.Helper()
	if status := w.ann.ImportStatus(); status.Paused != nil || len(status.Running) > 0 {
		w.t.Errorf("the status is %+v, want nothing", status)
	}
}

func TestAPausedImportGoesOnFromItsCheckpoint(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		export, file := largeExport(1)
		paused := w.pause(export)
		if paused.Name != "Family.zip" || paused.Size != int64(len(export)) || !paused.Share {
			w.t.Errorf("the paused import is %+v", paused)
		}
		var last demes.ImportProgress
		watch := func() error {
			if size := w.ann.ImportsSize(); size < paused.Stored {
				w.t.Errorf("only %d of the %d stored bytes are kept", size, paused.Stored)
			}
			last = w.ann.ImportStatus().Running[0]
			if last.Stage == demes.ImportReading && last.Done > last.Total/2 {
				return errors.New("the file's sum is computed again")
			}
			return nil
		}
		_, err := w.ann.Import(ctx, w.chat, resumable, paused.Size, watchedFile{bytes.NewReader(export), watch})
		w.must(err)
		if last.Stage != demes.ImportStoring || last.Done < last.Total/2 {
			w.t.Errorf("the last progress is %+v", last)
		}
		w.hasOnlyFile(file)
	})
}

func TestAnotherExportReplacesAPausedImport(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		first, _ := largeExport(1)
		w.pause(first)
		second, file := largeExport(2)
		w.imports(w.ann, string(second), resumable)
		w.hasOnlyFile(file)
	})
}

func TestAPausedImportIsDeleted(t *testing.T) {
	longtest.OrRace(t)
	for name, end := range map[string]func(*importWorld) error{
		"by the user":   func(w *importWorld) error { return w.ann.DiscardPausedImport(ctx) },
		"with the chat": func(w *importWorld) error { return w.ann.ForgetImports(w.chat) },
	} {
		t.Run(name, func(t *testing.T) {
			inImportWorld(t, func(w *importWorld) {
				export, _ := largeExport(1)
				w.pause(export)
				w.must(end(w))
				w.hasNothingPaused()
				if size := w.ann.ImportsSize(); size != 0 {
					w.t.Errorf("%d bytes stay", size)
				}
			})
		})
	}
}

// untilSharing is a context that ends when Ann's node has copied an import for the members.
type untilSharing struct {
	context.Context
	w      *importWorld
	cancel func()
}

func (c untilSharing) Err() error {
	for _, p := range c.w.ann.ImportStatus().Running {
		if p.Stage == demes.ImportSharing && p.Done == p.Total {
			c.cancel()
		}
	}
	return c.Context.Err()
}

// pauseSharing imports a small export, and cancels at the end of its sharing. It returns the id of the import.
func (w *importWorld) pauseSharing() string {
	w.t.Helper()
	cancellable, cancel := context.WithCancel(ctx)
	defer cancel()
	file := export("quack")
	_, err := w.ann.Import(untilSharing{cancellable, w, cancel}, w.chat, resumable, int64(len(file)), strings.NewReader(file))
	paused := w.ann.ImportStatus().Paused
	if err == nil || paused == nil || len(paused.Unshared) != 1 {
		w.t.Fatalf("the import returns %v, and is paused as %+v", err, paused)
	}
	w.has(w.ann, 1, 1)
	w.has(w.bo, 0, 0)
	return paused.Unshared[0]
}

func TestPausedSharingNeedsNoFile(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		_, err := w.ann.ShareImport(ctx, w.chat, w.pauseSharing())
		w.must(err)
		w.has(w.bo, 1, 0)
		w.hasNothingPaused()
	})
}

func TestCancellingPausedSharingLeavesNoImport(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.pauseSharing()
		w.must(w.ann.DiscardPausedImport(ctx))
		w.has(w.ann, 0, 0)
		w.hasNothingPaused()
	})
}

func TestAWrongFileIsNotPaused(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		if _, err := w.try(w.ann, "Milk, 2 eggs", resumable); err == nil {
			w.t.Error("a shopping list is imported")
		}
		w.hasNothingPaused()
	})
}
