package featuretest

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports/parse"
)

func TestAnImportThatCannotBeReadIsNeitherEmptyNorShared(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		own := w.imports(w.ann, export("quack"), demes.NewImport{})
		folder, err := w.ann.Config.Files.Sub("imports")
		w.must(err)
		w.must(errors.Join(folder.Remove(folder.All()[0]), folder.Close()))
		w.ann.Stop()
		w.ann.Start()
		time.Sleep(time.Second)
		if _, err := w.ann.ShareImport(ctx, w.chat, own.ID); err == nil {
			w.t.Error("sharing it succeeds")
		}
		found, err := w.ann.SearchImports(ctx, demes.ChatID{}, "quack", 10)
		if err != nil || len(found.Skipped) != 1 || found.Skipped[0].Import != own.ID {
			w.t.Errorf("the search has %+v, %v", found, err)
		}
		w.ann.Say(w.chat, "quack")
		hits, skipped, err := w.ann.SearchWithImports(ctx, demes.SearchQuery{Text: "quack", Chat: w.chat, Limit: 10})
		if err != nil || len(hits) != 1 || len(skipped) != 1 {
			w.t.Errorf("the search of all messages has %+v without %+v, %v", hits, skipped, err)
		}
	})
}

type timingOut struct{ io.ReaderAt }

func (timingOut) ReadAt([]byte, int64) (int, error) { return 0, context.DeadlineExceeded }

func TestATimeoutIsNoDamage(t *testing.T) {
	_, err := parse.Open(timingOut{}, 1000)
	if !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v, want the timeout", err)
	}
}
