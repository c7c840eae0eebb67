package featuretest

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// wantArchive checks that a person's ZIP verifies, what it cannot prove, and that it shows texts in their order.
func (w *importWorld) wantArchive(t *testing.T, p *nodetest.Person, part transcript.Part, want transcript.NotProven, texts ...string) {
	t.Helper()
	draft, err := p.DraftExport(ctx, w.chat, part)
	w.must(err)
	var file bytes.Buffer
	w.must(draft.WriteArchive(ctx, &file))
	m, err := transcript.Check(file.Bytes())
	w.must(err)
	if m.NotProven() != want {
		t.Errorf("%s's export has %+v without proof, want %+v", p.Name, m.NotProven(), want)
	}
	page, _, _ := strings.Cut(string(m.HTML()), "<script")
	if strings.Contains(page, "Recent versions") || strings.Contains(page, ".zip") {
		t.Errorf("%s's export shows the message that carries the import", p.Name)
	}
	for _, text := range texts {
		_, rest, found := strings.Cut(page, text)
		if !found {
			t.Errorf("%s's export lacks %q in\n%s", p.Name, text, page)
			return
		}
		page = rest
	}
}

func TestAnExportHasAllThatTheChatShows(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.setsHistory(true)
		w.ann.Say(w.chat, "Welcome")
		w.imports(w.ann, export("quack"), demes.NewImport{Share: true})
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		w.ann.Say(w.chat, "Only for Bo")
		cy := w.guest("Cy", link)
		past, err := w.ann.Past(ctx, w.chat, demes.PastQuery{Limit: 10})
		w.must(err)
		quack, err := demes.ParseEventID(past.Messages[0].ID)
		w.must(err)
		pond := w.ann.Share(w.chat, demes.NewFile{Name: "pond.png", Type: "image/png", ReplyTo: &quack}, []byte(photo))
		typo := cy.Say(w.chat, "Helo")
		time.Sleep(10 * time.Second)
		w.wantArchive(t, w.ann, transcript.Part{Signed: true}, transcript.NotProven{Imported: past.Total, Files: 2},
			"quack", "<img", "Welcome", "shared an imported chat", "Mum: quack", "<img")
		w.wantArchive(t, w.ann, transcript.Part{From: 1, Hide: []uint64{*w.shown(w.ann, pond).Position}}, transcript.NotProven{})

		w.ann.Kill()
		w.bo.Kill()
		w.must(cy.EditMessage(ctx, w.chat, typo, "Hello"))
		cy.Share(w.chat, demes.NewFile{Name: "notes.txt", Type: "text/plain", Caption: "Anybody?"}, []byte("notes"))
		w.wantArchive(t, cy, transcript.Part{}, transcript.NotProven{Imported: past.Total, Unsettled: 1, Changed: 1, Files: 3},
			"quack", "Welcome", "pond.png", "Hello", "Anybody?")
	})
}

func TestAnExportFetchesOrNamesWhatIsNotHere(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.must(w.bo.SetStorage(ctx, 1))
		w.bo.Enter(w.ann.Link(w.chat))
		w.ann.Share(w.chat, demes.NewFile{Name: "near.bin", Type: "text/plain"}, make([]byte, 300_000))
		time.Sleep(5 * time.Second)
		w.wantArchive(t, w.bo, transcript.Part{}, transcript.NotProven{Files: 1})
		w.ann.Share(w.chat, demes.NewFile{Name: "far.bin", Type: "text/plain"}, make([]byte, 300_000))
		w.imports(w.ann, export("quack"), demes.NewImport{Share: true})
		time.Sleep(5 * time.Second)
		w.ann.Kill()
		w.wantArchive(t, w.bo, transcript.Part{}, transcript.NotProven{Files: 1, MissingFiles: 1, MissingImports: 1}, "An import by", "Ann", "Out of reach", "far.bin")
	})
}

func TestStorageCountsImports(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.imports(w.ann, export("quack"), demes.NewImport{Share: true})
		v, err := w.ann.Storage(ctx)
		if err != nil || v.Imports == 0 || v.Total != v.Used+v.Imports+v.Database {
			t.Errorf("got %+v, %v", v, err)
		}
	})
}

func TestAnExportHasNothingThatDisappears(t *testing.T) {
	alone(t, func(w *importWorld) {
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		cy := w.guest("Cy", link)
		w.ann.Say(w.chat, "This stays")
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		time.Sleep(5 * time.Second)
		w.imports(w.ann, export("a secret past"), demes.NewImport{Share: true})
		w.bo.Share(w.chat, demes.NewFile{Name: "secret.txt", Type: "text/plain", Caption: "a secret caption"}, []byte("scan"))
		time.Sleep(10 * time.Second)
		w.ann.Kill()
		w.bo.Kill()
		cy.Say(w.chat, "an unsettled secret")
		w.wantArchive(t, cy, transcript.Part{}, transcript.NotProven{}, "This stays")
		m, err := cy.Transcript(ctx, w.chat, transcript.Part{})
		w.must(err)
		if page, _, _ := strings.Cut(string(m.HTML()), "<script"); strings.Contains(page, "secret") {
			t.Errorf("the export has a disappearing message:\n%s", page)
		}
	})
}
