package featuretest

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// diary is an export with one message an hour from the given year on: "n1", "n2" and so on, in turn by Mum and Dad.
func diary(year, messages int) string {
	var out strings.Builder
	for n := 1; n <= messages; n++ {
		at := time.Date(year, 1, 13, n-1, 0, 0, 0, time.UTC)
		fmt.Fprintf(&out, "[%s] %s: y%d n%d\n", at.Format("02.01.2006, 15:04:05"), []string{"Dad", "Mum"}[n%2], year, n)
	}
	return out.String()
}

func zipOf(files map[string]string) string {
	var out strings.Builder
	w := zip.NewWriter(&out)
	for name, content := range files {
		f, _ := w.Create(name)
		_, _ = io.WriteString(f, content)
	}
	_ = w.Close()
	return out.String()
}

func idOf(text string) *demes.EventID {
	id, _ := demes.ParseEventID(text)
	return &id
}

func (w *importWorld) past(p *nodetest.Person, q demes.PastQuery) demes.PastPage {
	w.t.Helper()
	page, err := p.Past(ctx, w.chat, q)
	w.must(err)
	return page
}

// finds returns the texts that a search finds, and fails if it left anything out.
func (w *importWorld) finds(p *nodetest.Person, q demes.SearchQuery) (texts []string) {
	w.t.Helper()
	q.Limit = max(q.Limit, 3)
	hits, skipped, err := p.SearchWithImports(ctx, q)
	if err != nil || len(skipped) > 0 {
		w.t.Fatalf("%+v: %+v, %v", q, skipped, err)
	}
	for _, hit := range hits {
		texts = append(texts, hit.Snippet)
	}
	return texts
}

func (w *importWorld) hasIndexes(p *nodetest.Person, want int) {
	w.t.Helper()
	time.Sleep(5 * time.Second)
	if all, err := p.Store.ImportIndexes(w.chat); len(all) != want || err != nil {
		w.t.Errorf("%s has the indexes %+v, want %d: %v", p.Name, all, want, err)
	}
}

func TestAllImportsOfAChatAreOneList(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, diary(2023, 3), demes.NewImport{})
		earlier := w.imports(w.ann, diary(2022, 1_100), demes.NewImport{})
		first := w.past(w.ann, demes.PastQuery{Since: time.Unix(1, 0), Limit: 1}).Messages[0]
		end := idOf(earlier.LastMessage)
		for want, q := range map[string]demes.PastQuery{
			"true [y2023 n2 y2023 n3] false":      {Limit: 2},
			"true [y2022 n1099 y2022 n1100] true": {Around: end, Limit: 2},
			"true [y2023 n1 y2023 n2] true":       {After: end, Limit: 2},
			"true [y2022 n1098 y2022 n1099] true": {Before: end, Limit: 2},
			"true [y2022 n1100 y2023 n1] true":    {After: &demes.EventID{Device: end.Device, Seq: 1_099}, Limit: 2},
			"false [y2022 n1] true":               {Before: &demes.EventID{Device: end.Device, Seq: 2}, Limit: 9},
			"true [y2022 n501] true":              {Since: first.SentAt.Add(500*time.Hour - time.Minute), Limit: 1},
			"true [y2023 n1] true":                {Since: first.SentAt.AddDate(0, 6, 0), Limit: 1},
			"true [] false":                       {Since: first.SentAt.AddDate(2, 0, 0), Limit: 1},
		} {
			page := w.past(w.ann, q)
			var texts []string
			for _, m := range page.Messages {
				texts = append(texts, m.Text)
			}
			if got := fmt.Sprint(page.HasOlder, " ", texts, " ", page.HasNewer); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		_, err := w.ann.Past(ctx, w.chat, demes.PastQuery{Around: &demes.EventID{Device: end.Device, Seq: 1_101}, Limit: 1})
		if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
			t.Errorf("a number past the end: %v", err)
		}
	})
}

func TestAnImportedMessageIsRepliedToAndStarredButNeverSigned(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		bo, _ := demes.ParseAccountID(w.bo.Describe().Account)
		v := w.imports(w.ann, diary(2022, 2), demes.NewImport{Share: true, Members: map[string]demes.AccountID{"Dad": bo}})
		reply, err := w.ann.SendMessage(ctx, w.chat, "Did you?", idOf(v.LastMessage), "")
		w.must(err)
		w.has(w.bo, 1, 0)

		quoted, err := w.bo.FindAnyMessage(ctx, w.chat, *idOf(reply.ReplyTo))
		w.must(err)
		if quoted.Text != "y2022 n2" || quoted.Imported.By.Name != "Ann" || quoted.Author.Account != "" || quoted.Position != nil || !quoted.Mine {
			t.Errorf("Bo reads %+v", quoted)
		}
		if signed, err := w.bo.Search(ctx, demes.SearchQuery{Text: "y2022", Limit: 9}); len(signed) > 0 || err != nil {
			t.Errorf("the search of signed messages finds %+v, %v", signed, err)
		}
		if w.bo.React(ctx, w.chat, *idOf(quoted.ID), "👍", true) == nil || w.bo.EditMessage(ctx, w.chat, *idOf(quoted.ID), "no") == nil {
			t.Error("it can be changed")
		}

		w.must(w.bo.StarAnyMessage(ctx, w.chat, *idOf(quoted.ID), true))
		w.bo.Stop()
		w.bo.Start()
		stars, err := w.bo.StarredWithImports(ctx, demes.ChatID{})
		if page := w.past(w.bo, demes.PastQuery{Limit: 2}); err != nil || len(stars) != 1 || stars[0].Imported == nil || page.Messages[0].Starred || !page.Messages[1].Starred {
			t.Errorf("the stars are %+v, %v, in %+v", stars, err, page)
		}
	})
}

func TestTwoMembersImportsOfOneFileHaveDifferentIDs(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		anns, bos := w.imports(w.ann, january, demes.NewImport{}), w.imports(w.bo, january, demes.NewImport{})
		if anns.LastMessage == bos.LastMessage {
			t.Errorf("both end with %s", bos.LastMessage)
		}
	})
}

func TestOneSearchFindsOwnAndImportedMessages(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, diary(1998, 1_100), demes.NewImport{})
		w.imports(w.ann, export("with a photo"), demes.NewImport{})
		w.imports(w.ann, `{"messages": [{"date": "2024-01-13T09:00:00", "from": "Mum", "text": ["y1998 is ", {"type": "spoiler", "text": "secret"}]}]}`, demes.NewImport{})
		w.imports(w.ann, "13/01/2024, 09:00 - Ann Lee: y1998 of Ann\n13/01/2024, 09:00 - Jo: of Jo\n", demes.NewImport{})
		w.ann.Say(w.chat, "y1998 was good")
		first := w.past(w.ann, demes.PastQuery{Since: time.Unix(1, 0), Limit: 1}).Messages[0].SentAt
		for want, q := range map[string]demes.SearchQuery{
			"[y1998 was good y1998 n1100 y1998 n1099]": {Text: "Y199", Before: time.Now().Add(time.Hour)},
			"[y1998 n1]":           {Text: "n1", From: "mu", Before: first.Add(time.Minute)},
			"[y1998 n4 y1998 n2]":  {From: "Dad", Since: first, Before: first.Add(4 * time.Hour)},
			"[y1998 of Ann]":       {From: w.ann.AccountID.String(), Text: "of"},
			"[00000001-PHOTO.png]": {Files: true},
			"[]":                   {Text: "secret"},
		} {
			if got := fmt.Sprint(w.finds(w.ann, q)); got != want {
				t.Errorf("%+v finds %s, want %s", q, got, want)
			}
		}
	})
}

func TestTheGalleryGoesOnWithImports(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, export("https://example.org/a"), demes.NewImport{Share: true})
		w.imports(w.ann, "[14.01.24, 09:00:00] Mum: https://example.org/b\n[14.01.24, 09:00:00] Mum: e.g. not\n", demes.NewImport{})
		w.ann.Say(w.chat, "https://example.org/c")
		time.Sleep(5 * time.Second)
		for kind, want := range map[demes.GalleryKind]string{demes.GalleryLinks: "[c b a]", demes.GalleryMedia: "[00000001-PHOTO.png]", demes.GalleryFiles: "[]"} {
			var got []string
			for cursor, more := uint64(0), true; more; more = cursor != 0 {
				page, err := w.ann.GalleryWithImports(ctx, w.chat, kind, cursor, 1)
				w.must(err)
				for _, item := range page.Items {
					if item.File != nil {
						item.Link = item.File.Name
					}
					got = append(got, strings.TrimPrefix(item.Link, "https://example.org/"))
				}
				cursor = page.Next
			}
			if fmt.Sprint(got) != want {
				t.Errorf("%s: %v, want %s", kind, got, want)
			}
		}
	})
}

func TestAnIndexIsErasedWithItsImport(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		for name, remove := range map[string]func(id string) error{
			"for everybody": func(id string) error { return w.ann.DeleteImport(ctx, w.chat, id, false) },
			"its message":   func(string) error { return w.ann.DeleteMessage(ctx, w.chat, *idOf(w.has(w.ann, 1, 1)[0].Message)) },
			"the history": func(string) error {
				return errors.Join(w.ann.ClearHistory(ctx, w.chat), w.bo.ClearHistory(ctx, w.chat))
			},
		} {
			v := w.imports(w.ann, export(name), demes.NewImport{Share: true})
			w.has(w.bo, 1, 0)
			w.hasIndexes(w.ann, 1)
			w.hasIndexes(w.bo, 1)
			w.must(remove(v.ID))
			w.hasIndexes(w.ann, 0)
			w.hasIndexes(w.bo, 0)
		}
		v := w.imports(w.ann, export("unshared"), demes.NewImport{})
		w.hasIndexes(w.ann, 1)
		w.must(w.ann.DeleteImport(ctx, w.chat, v.ID, true))
		w.hasIndexes(w.ann, 0)
	})
}

func TestAMemberSearchesALargeImportThatItDoesNotHave(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		members := []*nodetest.Person{w.bo, w.Add("Cy"), w.Add("Di"), w.Add("Ed")}
		w.chat = w.Group("Geese", append(members, w.ann)...)
		video := make([]byte, 6<<20)
		_, _ = rand.NewChaCha8([32]byte{}).Read(video)
		w.imports(w.ann, zipOf(map[string]string{
			"_chat.txt": "[13.01.24, 09:00:00] Mum: zebra\n[13.01.24, 09:01:00] Dad: <attached: 00000001-VIDEO.bin>\n", "00000001-VIDEO.bin": string(video),
		}), demes.NewImport{Share: true})
		time.Sleep(time.Minute)
		lacking := 0
		for _, p := range members {
			// Before the search: a file is fetched for as long as it is open, so a search may complete it.
			if files, _ := p.Files(ctx, w.chat); !files[0].Here {
				lacking++
			}
			found, err := p.SearchImports(ctx, w.chat, "zebra", 9)
			if err != nil || len(found.Hits) != 1 || len(found.Skipped) > 0 {
				t.Errorf("%s finds %+v, %v", p.Name, found, err)
			}
		}
		if lacking == 0 {
			t.Error("everybody has the whole file")
		}
	})
}

func TestASmallSharedArchiveCannotFillTheDisk(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		line := "[13.01.24, 09:00:00] Mum: " + string(bytes.Repeat([]byte("."), 130_000)) + " quack\n"
		w.imports(w.ann, strings.Repeat(line, 6), demes.NewImport{Share: true})
		w.has(w.bo, 1, 0)
		found, err := w.bo.SearchImports(ctx, w.chat, "quack", 9)
		if err != nil || len(found.Hits) == 0 || len(found.Hits) == 6 || len(found.Skipped) != 1 {
			t.Errorf("%d hits; %+v, %v", len(found.Hits), found.Skipped, err)
		}
	})
}

func TestIndexingResumesAfterARestart(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		v := w.imports(w.ann, diary(2022, 1_100), demes.NewImport{})
		w.hasIndexes(w.ann, 1)
		w.ann.Stop()
		w.ann.Store.Reopen()
		// An index that has only the newest page. That is left empty, which shows whether it is indexed again.
		w.must(w.ann.Store.DeleteImportIndex(w.chat, v.ID))
		w.must(w.ann.Store.CreateImportIndex(w.chat, v.ID))
		w.must(w.ann.Store.IndexImportPage(w.chat, v.ID, nil))
		w.ann.Start()
		if got := fmt.Sprint(w.finds(w.ann, demes.SearchQuery{Text: "y2022"})); got != "[y2022 n1000 y2022 n999 y2022 n998]" {
			t.Errorf("the search finds %s", got)
		}
	})
}
