package featuretest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

const hatChat = "20/03/2024, 10:00 - Ana: look\n20/03/2024, 10:01 - Ana: %s\n20/03/2024, 10:02 - Ben: hat\n"

var (
	hatWithoutMedia = fmt.Sprintf(hatChat, "<Media omitted>")
	hatWithMedia    = zipOf(map[string]string{
		"WhatsApp Chat with Ben.txt": fmt.Sprintf(hatChat, "IMG-1.png (file attached)") + "25/03/2024, 09:00 - Ben: bye\n", "IMG-1.png": photo,
	})
)

// wantPast checks what somebody's past reads after a while, and returns its ids. A star shows as *, and an own
// message has >.
func (w *importWorld) wantPast(p *nodetest.Person, want string) (ids []string) {
	w.t.Helper()
	time.Sleep(5 * time.Second)
	var texts []string
	for _, m := range w.past(p, demes.PastQuery{Limit: 100}).Messages {
		mark := func(is bool, text string) string { return map[bool]string{true: text}[is] }
		texts = append(texts, mark(m.Mine, ">")+m.Text+mark(len(m.Files) > 0, "PHOTO")+mark(m.Imported.Missing, "MISSING")+mark(m.Starred, "*"))
		ids = append(ids, m.ID)
	}
	if got := strings.Join(texts, " "); got != want {
		w.t.Fatalf("%s reads %q, want %q", p.Name, got, want)
	}
	return ids
}

func TestALaterExportFillsInFilesAndOutlastsTheFirst(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		first := w.imports(w.ann, hatWithoutMedia, demes.NewImport{Share: true})
		ids := w.wantPast(w.bo, "look MISSING hat")
		w.must(w.ann.StarAnyMessage(ctx, w.chat, *idOf(ids[1]), true))
		if v := w.imports(w.bo, hatWithMedia, demes.NewImport{Share: true}); v.Overlaps || v.Messages != 2 || v.Whole.Messages != 4 {
			t.Errorf("the later import is %+v", v)
		}
		if all := w.has(w.ann, 2, 1); all[0].Elsewhere != 3 || all[1].Elsewhere != 2 {
			t.Errorf("deleting one would leave %d and %d of their messages", all[0].Elsewhere, all[1].Elsewhere)
		}
		check := func() {
			t.Helper()
			if now := w.wantPast(w.ann, "look PHOTO* hat bye"); !slices.Equal(now[:3], ids) {
				t.Errorf("the ids were %v, and are %v", ids, now)
			}
			gallery, err := w.ann.GalleryWithImports(ctx, w.chat, demes.GalleryMedia, 0, 9)
			if found := w.finds(w.ann, demes.SearchQuery{Text: "look", From: "Ana"}); len(found) != 1 || len(gallery.Items) != 1 || err != nil {
				t.Errorf("the search finds %v, and the gallery has %+v, %v", found, gallery, err)
			}
		}
		check()
		w.must(w.ann.DeleteImport(ctx, w.chat, first.ID, false))
		check()
	})
}

func TestAnExportThatReplacesADeletedImportHasItsIDs(t *testing.T) {
	alone(t, func(w *importWorld) {
		first := w.imports(w.ann, hatWithoutMedia, demes.NewImport{})
		w.must(w.ann.StarAnyMessage(ctx, w.chat, *idOf(first.LastMessage), true))
		w.must(w.ann.DeleteImport(ctx, w.chat, first.ID, false))
		other := w.imports(w.ann, strings.Replace(hatWithoutMedia, "hat", "cap", 1), demes.NewImport{})
		w.wantPast(w.ann, "look MISSING cap")
		w.must(w.ann.DeleteImport(ctx, w.chat, other.ID, false))
		w.imports(w.ann, hatWithMedia, demes.NewImport{})
		w.wantPast(w.ann, "look PHOTO hat* bye")

		w.must(w.ann.ClearHistory(ctx, w.chat))
		w.imports(w.ann, hatWithMedia, demes.NewImport{})
		w.wantPast(w.ann, "look PHOTO hat bye")
	})
}

func TestExportsOfTwoTimeZonesAddNothingTwice(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		inBerlin := strings.NewReplacer(", 10:", ", 11:", "Ana", "Mum").Replace(hatWithoutMedia)
		own := w.imports(w.bo, inBerlin, demes.NewImport{})
		w.must(w.bo.StarAnyMessage(ctx, w.chat, *idOf(own.LastMessage), true))
		w.imports(w.ann, hatWithMedia, demes.NewImport{Share: true})
		ids := w.wantPast(w.bo, "look PHOTO hat* bye")
		w.must(w.bo.StarAnyMessage(ctx, w.chat, *idOf(ids[2]), false))
		_, err := w.bo.ShareImport(ctx, w.chat, own.ID)
		w.must(err)
		if anns, bos := w.wantPast(w.ann, "look PHOTO hat bye"), w.wantPast(w.bo, "look PHOTO hat bye"); !slices.Equal(anns, bos) {
			t.Errorf("Ann has the ids %v, and Bo %v", anns, bos)
		}
	})
}

func TestAMemberSaysWhichNameIsTheirs(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, hatWithoutMedia, demes.NewImport{Share: true, Members: map[string]demes.AccountID{"Ana": w.bo.AccountID}})
		w.wantPast(w.bo, ">look >MISSING hat")
		_, err := w.bo.SetDesk(ctx, w.chat, demes.DeskChange{PastName: new("Ben")})
		w.must(err)
		w.bo.Stop()
		w.bo.Start()
		w.wantPast(w.bo, "look MISSING >hat")
		if got := fmt.Sprint(w.finds(w.bo, demes.SearchQuery{From: w.bo.AccountID.String()})); got != "[hat]" {
			t.Errorf("Bo's messages are %s", got)
		}
		w.imports(w.bo, strings.ReplaceAll(hatWithoutMedia+"25/03/2024, 09:00 - Ben: bye\n", "Ben", "Ben Ek"), demes.NewImport{})
		w.wantPast(w.bo, "look MISSING >hat >bye")
		if name := w.past(w.bo, demes.PastQuery{Limit: 1}).Messages[0].Author.Name; name != "Ben" {
			t.Errorf("Ben's last message is by %s", name)
		}
	})
}

func TestALaterImportRenamesNobodyInAnEarlierOne(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, hatWithoutMedia, demes.NewImport{Share: true})
		w.has(w.bo, 1, 0)
		w.imports(w.bo, "20/03/2024, 10:02 - Ana: hat\n20/03/2024, 10:03 - Ana: more\n", demes.NewImport{Share: true})
		w.has(w.ann, 2, 1)
		if name := w.past(w.ann, demes.PastQuery{Limit: 9}).Messages[0].Author.Name; name != "Ana" {
			t.Errorf("Ana's message is by %s", name)
		}
	})
}

func TestALaterImportMatchesNobodyInAnEarlierOne(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.imports(w.ann, hatWithoutMedia, demes.NewImport{Share: true})
		w.has(w.bo, 1, 0)
		w.imports(w.bo, "25/03/2024, 09:00 - Ben: bye\n", demes.NewImport{Share: true, Members: map[string]demes.AccountID{"Ben": w.ann.AccountID}})
		w.wantPast(w.ann, "look MISSING hat >bye")
	})
}

func TestAnExportWithOpenDatesWarnsOfAnEarlierImport(t *testing.T) {
	alone(t, func(w *importWorld) {
		const file = "03/04/2023, 09:00 - Mum: hi\n"
		w.imports(w.ann, file, demes.NewImport{Dates: demes.DayFirst})
		if v := w.imports(w.ann, file, demes.NewImport{DryRun: true}); !v.Overlaps {
			t.Errorf("the dry run says %+v", v)
		}
	})
}
