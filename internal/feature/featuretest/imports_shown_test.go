package featuretest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/text/richtext"
)

func TestAnEditInALaterExportReplacesItsOriginal(t *testing.T) {
	const chat = "20/03/2024, 10:00 - Ana: hi\n20/03/2024, 10:01 - Ana: %s\n"
	inImportWorld(t, func(w *importWorld) {
		first := w.imports(w.ann, fmt.Sprintf(chat, "at 5"), demes.NewImport{})
		w.must(w.ann.StarAnyMessage(ctx, w.chat, *idOf(first.LastMessage), true))
		if v := w.imports(w.ann, fmt.Sprintf(chat, "at 6 <This message was edited>"), demes.NewImport{Share: true}); v.Overlaps {
			t.Error("the edit counts as a conflict")
		}
		w.wantPast(w.ann, "hi at 6*")
		w.wantPast(w.bo, "hi at 6")
		w.has(w.bo, 1, 0) // the earlier wording is not shared along
		if found := w.finds(w.ann, demes.SearchQuery{Text: "5"}); len(found) != 0 {
			t.Errorf("the search finds %v", found)
		}
	})
}

func TestADoubtfulLineLeavesADeletedImportsIDsAlone(t *testing.T) {
	const chat = "20/03/2024, 10:00 - Ana: log\n%s20/03/2024, 10:02 - Ana: ok\n"
	alone(t, func(w *importWorld) {
		first := w.imports(w.ann, fmt.Sprintf(chat, ""), demes.NewImport{})
		w.must(w.ann.StarAnyMessage(ctx, w.chat, *idOf(first.LastMessage), true))
		w.must(w.ann.DeleteImport(ctx, w.chat, first.ID, false))
		w.imports(w.ann, fmt.Sprintf(chat, "20/03/2024, 10:01 - boiler off\n"), demes.NewImport{})
		w.wantPast(w.ann, "log boiler off ok*")
	})
}

func TestPlainTextAndCoveredPhotosSurviveSavingAndImporting(t *testing.T) {
	const result = `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Ana", "photo": "a.png", "media_spoiler": true, "text": "rm -rf *tmp* dir"}]}`
	alone(t, func(w *importWorld) {
		w.imports(w.ann, zipOf(map[string]string{"result.json": result, "a.png": photo}), demes.NewImport{})
		if gallery, err := w.ann.GalleryWithImports(ctx, w.chat, demes.GalleryMedia, 0, 9); len(gallery.Items) != 0 || err != nil {
			t.Errorf("the gallery has %+v, %v", gallery, err)
		}
		saved, pages := w.saved(w.ann, true), ""
		for _, content := range unzipped(t, saved) {
			pages += content
		}
		for _, want := range []string{">rm -rf *tmp* dir</p>", `<details><summary>▒▒▒</summary><a class="photo"`} {
			if !strings.Contains(pages, want) {
				t.Errorf("the pages lack %s", want)
			}
		}
		stranger, chat := w.importsElsewhere(saved)
		page, err := stranger.ImportedPast(ctx, chat, demes.PastQuery{Limit: 9})
		w.must(err)
		if m := page.Messages[0]; !m.Imported.Spoiler || richtext.Plain(m.Text) != "rm -rf *tmp* dir" {
			t.Errorf("the stranger has %q, %+v", m.Text, m.Imported)
		}
	})
}

func TestNamesakesOfASavedChatStayApart(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.must(w.bo.Rename(ctx, w.ann.Name))
		for _, p := range []*nodetest.Person{w.ann, w.bo, w.ann} {
			time.Sleep(5 * time.Second)
			p.Say(w.chat, "hi")
		}
		time.Sleep(5 * time.Second)
		stranger, chat := w.importsElsewhere(w.saved(w.ann, true))
		page, err := stranger.ImportedPast(ctx, chat, demes.PastQuery{Limit: 9})
		w.must(err)
		var names []string
		for _, m := range page.Messages {
			names = append(names, m.Author.Name)
		}
		if want := []string{"Ann", "Ann #2", "Ann"}; !slices.Equal(names, want) {
			t.Errorf("the authors are %q, want %q", names, want)
		}
	})
}
