package featuretest

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/view/live"
)

// photo is a PNG of one pixel.
const photo = "\x89PNG\x0d\x0a\x1a\x0a\x00\x00\x00\x0dIHDR\x00\x00\x00\x01\x00\x00\x00\x01\x08\x00\x00\x00\x00\x3a\x7e\x9bU\x00\x00\x00\x0aIDAT\x78\x9c\x63\x60\x00\x00\x00\x02\x00\x01H\xaf\xa4\x71\x00\x00\x00\x00IEND\xaeB\x60\x82"

// export is a chat with a photo. Virtual time begins in 2000, so its dates are in the future there.
func export(word string) string {
	var out strings.Builder
	w := zip.NewWriter(&out)
	for name, content := range map[string]string{
		"_chat.txt": "[13.01.24, 09:00:00] Mum: " + word + "\n[13.01.24, 09:01:00] Dad: <attached: 00000001-PHOTO.png>\n", "00000001-PHOTO.png": photo,
	} {
		f, _ := w.Create(name)
		_, _ = io.WriteString(f, content)
	}
	_ = w.Close()
	return out.String()
}

type importWorld struct {
	*nodetest.World
	t       *testing.T
	ann, bo *nodetest.Person
	chat    demes.ChatID
}

func inImportWorld(t *testing.T, test func(w *importWorld)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &importWorld{World: nodetest.ForTest(t), t: t}
		w.ann, w.bo = w.Add("Ann"), w.Add("Bo")
		w.chat = w.Group("Ducks", w.ann, w.bo)
		test(w)
	})
}

func (w *importWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *importWorld) try(p *nodetest.Person, file string, how demes.NewImport) (demes.ImportView, error) {
	return p.Import(ctx, w.chat, how, int64(len(file)), stream(file))
}

// stream is a file as it arrives over HTTP, without random access.
func stream(file string) io.Reader { return io.MultiReader(strings.NewReader(file)) }

func (w *importWorld) imports(p *nodetest.Person, file string, how demes.NewImport) demes.ImportView {
	w.t.Helper()
	v, err := w.try(p, file, how)
	w.must(err)
	return v
}

// has checks how many imports somebody sees after a while, and how many files of its own the device keeps for them.
func (w *importWorld) has(p *nodetest.Person, imports, files int) []demes.ImportView {
	w.t.Helper()
	time.Sleep(5 * time.Second)
	all, err := p.ListImports(ctx, w.chat)
	if kept := filesOf(p); err != nil || len(all) != imports || kept != files {
		w.t.Fatalf("%s has %+v and %d files, want %d and %d: %v", p.Name, all, kept, imports, files, err)
	}
	return all
}

func filesOf(p *nodetest.Person) int {
	folder, _ := p.Config.Files.Sub("imports")
	defer folder.Close()
	return len(folder.All())
}

// reads checks that somebody finds a word in an import, and opens its photo.
func (w *importWorld) reads(p *nodetest.Person, id, word string) {
	w.t.Helper()
	page, err := p.ImportedMessages(ctx, w.chat, id, 0, 10)
	w.must(err)
	file, content, err := p.OpenImportedFile(ctx, w.chat, id, 2)
	w.must(err)
	defer content.Close()
	got, _ := io.ReadAll(content)
	found, err := p.SearchImports(ctx, demes.ChatID{}, word, 10)
	hits := found.Hits
	if page.Messages[0].Text != word || string(got) != photo || file.Type != "image/png" || err != nil || len(hits) != 1 || hits[0].Import != id {
		w.t.Errorf("%s reads %+v, %q as %s, and finds %+v, %v", p.Name, page, got, file.Type, hits, err)
	}
}

func TestAnImportStaysOnItsDeviceUntilItIsShared(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		account, _ := demes.ParseAccountID(w.bo.Describe().Account)
		v := w.imports(w.ann, export("quack"), demes.NewImport{Members: map[string]demes.AccountID{"Dad": account}})
		if again := w.imports(w.ann, export("quack"), demes.NewImport{}); !again.Existing || again.ID != v.ID {
			t.Errorf("the same again: %+v", again)
		}
		if edited := w.imports(w.ann, export("honk"), demes.NewImport{DryRun: true}); v.Overlaps || !edited.Overlaps {
			t.Errorf("the first overlaps: %v; another of the same days: %v", v.Overlaps, edited.Overlaps)
		}
		w.ann.Stop()
		w.ann.Start()
		w.has(w.ann, 1, 1)
		w.has(w.bo, 0, 0)
		w.reads(w.ann, v.ID, "quack")

		events, _ := w.bo.Live(w.t.Context(), "", live.FromNow)
		for range 2 {
			_, err := w.ann.ShareImport(ctx, w.chat, v.ID)
			w.must(err)
		}
		w.has(w.ann, 1, 1)
		got := w.has(w.bo, 1, 0)[0]
		if got.By.Name != "Ann" || got.Mine || got.Authors[0].Account != account.String() || w.bo.View(w.chat).Position != 1 {
			t.Errorf("Bo has %+v", got)
		}
		w.reads(w.bo, got.ID, "quack")
		w.ann.Say(w.chat, "That was all")
		for e := range events {
			if n, is := e.Detail.(demes.NotifyView); is {
				if n.Text != "That was all" || n.Count != 1 {
					t.Errorf("Bo is notified of %+v", n)
				}
				break
			}
		}

		if err := w.bo.DeleteImport(ctx, w.chat, got.ID, false); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("Bo deletes it for everybody: %v", err)
		}
		w.must(w.ann.DeleteImport(ctx, w.chat, v.ID, false))
		w.has(w.ann, 0, 0)
		w.has(w.bo, 0, 0)
	})
}

func TestWhatFailsLeavesNothing(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		cancelled, cancel := context.WithCancel(ctx)
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(true)}))
		time.Sleep(5 * time.Second)
		for name, try := range map[string]func() (demes.ImportView, error){
			"no export":   func() (demes.ImportView, error) { return w.try(w.bo, "Dear Ann", demes.NewImport{}) },
			"open dates":  func() (demes.ImportView, error) { return w.try(w.bo, "03/04/23, 9:00 - Mum: hi", demes.NewImport{}) },
			"only admins": func() (demes.ImportView, error) { return w.try(w.bo, export("a"), demes.NewImport{Share: true}) },
			"somebody else": func() (demes.ImportView, error) {
				return w.try(w.bo, export("a"), demes.NewImport{Members: map[string]demes.AccountID{"Mum": {1}}})
			},
			"a broken input": func() (demes.ImportView, error) {
				return w.bo.Import(ctx, w.chat, demes.NewImport{}, -1, iotest.ErrReader(io.ErrClosedPipe))
			},
			"cancelled": func() (demes.ImportView, error) {
				return w.bo.Import(cancelled, w.chat, demes.NewImport{}, -1, io.MultiReader(strings.NewReader(export("a")), ending(cancel)))
			},
		} {
			if _, err := try(); err == nil {
				t.Errorf("%s: no error", name)
			}
			w.has(w.bo, 0, 0)
		}
		w.imports(w.bo, export("a"), demes.NewImport{DryRun: true})
		w.has(w.bo, 0, 0)
	})
}

// ending does something when it is read.
type ending func()

func (do ending) Read([]byte) (int, error) { do(); return 0, io.EOF }

func TestImportsGoWithTheirChatOrTheirMessage(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(60))}))
		time.Sleep(5 * time.Second)
		w.imports(w.ann, export("quack"), demes.NewImport{Share: true})
		w.has(w.bo, 1, 0)
		time.Sleep(time.Minute)
		w.has(w.bo, 0, 0)
		w.has(w.ann, 1, 1) // the importer keeps her copy
		w.imports(w.ann, export("unshared"), demes.NewImport{})
		time.Sleep(time.Minute)
		w.has(w.ann, 2, 2)
		w.must(w.ann.ClearHistory(ctx, w.chat))
		w.has(w.ann, 0, 0)

		w.ann.Stop()
		for i := range imports.MaxImports {
			w.imports(w.bo, export(fmt.Sprint(i)), demes.NewImport{})
		}
		if _, err := w.try(w.bo, export("one more"), demes.NewImport{}); !errors.Is(err, &demes.Error{Code: demes.CodeTooMany}) {
			t.Errorf("one more than may be: %v", err)
		}
		w.must(w.bo.DeleteChat(ctx, w.chat))
		if n := filesOf(w.bo); n != 0 {
			t.Errorf("%d files are left", n)
		}
	})
}

func TestABlockedPersonsImportIsDiscarded(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		account, _ := demes.ParseAccountID(w.bo.Describe().Account)
		w.must(w.ann.SetBlocked(ctx, account, true))
		w.imports(w.bo, export("quack"), demes.NewImport{Share: true})
		w.has(w.ann, 0, 0)
	})
}

func TestAnImportAsksForNoRoomForFilesThatItNeverStores(t *testing.T) {
	const text, oversized = "13/01/2024, 09:00 - Mum: old\n", 199_000_000_000
	inImportWorld(t, func(w *importWorld) {
		_, err := w.ann.Import(ctx, w.chat, demes.NewImport{Oversized: oversized}, oversized+int64(len(text)), stream(text))
		w.must(err)
	})
}
