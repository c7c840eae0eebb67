package featuretest

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// alone runs a test in a chat that has only Ann.
func alone(t *testing.T, test func(w *importWorld)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &importWorld{World: nodetest.ForTest(t), t: t}
		w.ann, w.bo = w.Add("Ann"), w.Add("Bo")
		w.chat = w.ann.Found("Ducks")
		test(w)
	})
}

// guest lets a new person in.
func (w *importWorld) guest(name, link string) *nodetest.Person {
	p := w.Add(name)
	p.Enter(link)
	return p
}

// sees checks the messages that somebody can read after a while. A shared import counts as "import".
func (w *importWorld) sees(p *nodetest.Person, want ...string) {
	w.t.Helper()
	time.Sleep(5 * time.Second)
	all, _, err := p.Messages(ctx, w.chat, 0, 0, 100)
	w.must(err)
	var got []string
	for _, m := range all {
		if len(m.Files) > 0 {
			m.Text = "import"
		}
		if !m.Deleted {
			got = append(got, m.Author.Name+": "+m.Text)
		}
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("%s sees %q, want %q", p.Name, got, want)
	}
}

func TestAGuestGetsTheImportsOnlyWithTheHistory(t *testing.T) {
	longtest.OrRace(t)
	alone(t, func(w *importWorld) {
		welcome, regret := w.ann.Say(w.chat, "Welcom"), w.ann.Say(w.chat, "Regret")
		w.imports(w.ann, export("quack"), demes.NewImport{Share: true})
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		w.must(errors.Join(w.ann.EditMessage(ctx, w.chat, welcome, "Welcome"), w.ann.DeleteMessage(ctx, w.chat, regret)))
		time.Sleep(5 * time.Second)
		otherDay := "[14.01.24, 09:00:00] Mum: honk\n[14.01.24, 09:01:00] Dad: <attached: 00000001-PHOTO.png>\n"
		w.imports(w.bo, zipOf(map[string]string{"_chat.txt": otherDay, "00000001-PHOTO.png": photo}), demes.NewImport{Share: true})
		time.Sleep(5 * time.Second)
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(true)}))
		time.Sleep(5 * time.Second)

		di := w.guest("Di", link)
		w.sees(di)
		w.has(di, 0, 0)
		w.setsHistory(true)
		cy := w.guest("Cy", link)
		w.ann.Say(w.chat, "Hello Cy")
		w.sees(cy, "Ann: Welcome", "Ann: import", "Bo: import", "Ann: Hello Cy")
		for _, one := range w.has(cy, 2, 0) {
			w.reads(cy, one.ID, map[string]string{"Ann": "quack", "Bo": "honk"}[one.By.Name])
		}
		for word, want := range map[string]int{"welcome": 1, "regret": 0} {
			if hits, err := cy.Search(ctx, demes.SearchQuery{Text: word, Limit: 10}); err != nil || len(hits) != want {
				t.Errorf("Cy finds %q %d times, want %d: %v", word, len(hits), want, err)
			}
		}

		w.must(w.ann.DeleteMessage(ctx, w.chat, welcome))
		w.sees(cy, "Ann: import", "Bo: import", "Ann: Hello Cy")
	})
}

func TestALaterGuestPassesThePastOn(t *testing.T) {
	longtest.OrRace(t)
	alone(t, func(w *importWorld) {
		w.setsHistory(true)
		w.ann.Say(w.chat, "Welcome")
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		cy := w.guest("Cy", link)
		w.sees(cy, "Ann: Welcome")
		w.must(w.bo.LeaveChat(ctx, w.chat))
		time.Sleep(time.Minute)
		w.must(w.ann.LeaveChat(ctx, w.chat))
		time.Sleep(time.Minute)
		cy.Stop()
		cy.Start()
		w.sees(w.guest("Di", cy.Link(w.chat)), "Ann: Welcome")
	})
}

func TestAGuestsCopyOfThePastExpiresWithTheOthers(t *testing.T) {
	longtest.OrRace(t)
	alone(t, func(w *importWorld) {
		w.setsHistory(true)
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{DisappearAfterS: new(int64(60))}))
		time.Sleep(time.Second)
		w.ann.Say(w.chat, "Welcome")
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		time.Sleep(40 * time.Second)
		cy := w.guest("Cy", link)
		w.sees(cy, "Ann: Welcome")
		time.Sleep(15 * time.Second)
		w.sees(cy)
	})
}

func TestOneSharedImportTooManyIsRefused(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		for i := range imports.MaxImports {
			w.imports(w.ann, export(fmt.Sprint(i)), demes.NewImport{Share: true})
		}
		w.has(w.bo, imports.MaxImports, 0)
		if _, err := w.try(w.bo, export("one more"), demes.NewImport{Share: true}); !errors.Is(err, &demes.Error{Code: demes.CodeTooMany}) {
			t.Errorf("one more than may be: %v", err)
		}
		w.has(w.bo, imports.MaxImports, 0)
	})
}

func TestARefusedShareIsNotListedAndCanBeRepeated(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		cy := w.guest("Cy", w.ann.Link(w.chat))
		w.Ready(w.chat, w.ann, w.bo, cy)
		w.bo.Stop()
		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(true)}))
		time.Sleep(5 * time.Second)
		w.ann.Stop()
		cy.Stop()
		w.bo.Start()
		own := w.imports(w.bo, export("quack"), demes.NewImport{Share: true})
		w.ann.Start()
		cy.Start()
		w.Ready(w.chat, w.ann, w.bo, cy)
		if listed := w.has(w.bo, 1, 1)[0]; listed.Message != "" {
			t.Errorf("it is listed as shared: %+v", listed)
		}
		w.setsHistory(true)
		w.sees(w.guest("Di", w.ann.Link(w.chat)))

		w.must(w.ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsPost: new(false)}))
		time.Sleep(5 * time.Second)
		_, err := w.bo.ShareImport(ctx, w.chat, own.ID)
		w.must(err)
		w.has(w.ann, 1, 0)
	})
}

func TestALaterGuestsGalleryHasWhatTheFounderSentAlone(t *testing.T) {
	alone(t, func(w *importWorld) {
		w.setsHistory(true)
		w.ann.Say(w.chat, "https://example.org/rules")
		link := w.ann.Link(w.chat)
		w.bo.Enter(link)
		cy := w.guest("Cy", link)
		w.sees(cy, "Ann: https://example.org/rules")
		if page, err := cy.Gallery(ctx, w.chat, demes.GalleryLinks, 0, 9); err != nil || len(page.Items) != 1 {
			t.Errorf("the links are %+v, %v", page, err)
		}
	})
}
