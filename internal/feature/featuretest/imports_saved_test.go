package featuretest

import (
	"archive/zip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// saved returns the chat as a ZIP: with pages by month, or with one page.
func (w *importWorld) saved(p *nodetest.Person, hasPages bool) string {
	w.t.Helper()
	draft, err := p.DraftExport(ctx, w.chat, transcript.Part{})
	w.must(err)
	var out strings.Builder
	if hasPages {
		w.must(draft.WritePages(ctx, &out, transcript.PageOptions{Language: "de", Zone: time.FixedZone("", -8*3600), Has12HourClock: true}))
	} else {
		w.must(draft.WriteArchive(ctx, &out))
	}
	return out.String()
}

func unzipped(t *testing.T, file string) map[string]string {
	t.Helper()
	archive, err := zip.NewReader(strings.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range archive.File {
		content, _ := f.Open()
		data, _ := io.ReadAll(content)
		files[f.Name] = string(data)
	}
	return files
}

// zippedAgain packs files as a Mac does, after Windows has shown their folder.
func zippedAgain(files map[string]string) string {
	all := map[string]string{"Ducks/": "", "Ducks/.DS_Store": "x", "Ducks/files/Thumbs.db": "x"}
	for name, content := range files {
		all["Ducks/"+norm.NFD.String(name)] = content
	}
	all["__MACOSX/Ducks/._chat.html"] = "x"
	return zipOf(all)
}

// importsElsewhere has a stranger import a saved chat into a chat of their own.
func (w *importWorld) importsElsewhere(file string) (*nodetest.Person, demes.ChatID) {
	w.t.Helper()
	stranger := w.Add(fmt.Sprint("Stranger", len(w.People())))
	chat := stranger.Found("Elsewhere")
	v, err := stranger.Import(ctx, chat, demes.NewImport{}, int64(len(file)), strings.NewReader(file))
	w.must(err)
	if v.Source != "demes" {
		w.t.Errorf("the source is %q", v.Source)
	}
	return stranger, chat
}

// wantImported imports a saved chat elsewhere, and compares its messages.
func (w *importWorld) wantImported(what, file string, want ...string) {
	w.t.Helper()
	stranger, chat := w.importsElsewhere(file)
	var got []string
	w.must(stranger.WalkPast(ctx, chat, func(v demes.MessageView, _ func() (*io.SectionReader, error)) error {
		line := v.Author.Name + ": " + v.Text
		for _, f := range v.Files {
			line += fmt.Sprintf("[%s %t]", f.Name, f.Voice)
		}
		if v.Imported.Missing {
			line += "[missing]"
		}
		got = append(got, line)
		return nil
	}))
	if !slices.Equal(got, want) {
		w.t.Errorf("%s gives\n%q, want\n%q", what, got, want)
	}
}

func TestEveryFormOfASavedChatIsImported(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		const typed, recording = "*one* ~two~ <b> ||three||", "\x1a\x45\xdf\xa3\x42\x82\x84webm\x86\x86A_OPUS"
		w.imports(w.ann, "13/01/2024, 09:00 - Mum: *old*\n", demes.NewImport{Share: true})
		w.Settle(w.chat, w.bo.Say(w.chat, typed), w.ann, w.bo)
		w.Settle(w.chat, w.ann.Share(w.chat, demes.NewFile{Name: "né.png", Type: "image/png", Caption: "look"}, []byte(photo)), w.ann, w.bo)
		w.Settle(w.chat, w.ann.Share(w.chat, demes.NewFile{Name: "v.webm", Type: "audio/webm", Voice: true}, []byte(recording)), w.ann, w.bo)
		w.bo.Kill()
		w.ann.Say(w.chat, "waiting")

		whole := []string{"Mum: **old**", "Bo: " + typed, "Ann: look[né.png false]", "Ann: [v.webm true]", "Ann: waiting"}
		bare := slices.Concat(whole[:2], []string{"Ann: look[missing]", "Ann: [missing]"}, whole[4:])
		for _, hasPages := range []bool{true, false} {
			file := w.saved(w.ann, hasPages)
			files := unzipped(w.t, file)
			w.wantImported("a ZIP", file, whole...)
			w.wantImported("a second ZIP", zippedAgain(files), whole...)
			_, err := transcript.Check([]byte(zippedAgain(files)))
			w.must(err)
			maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasPrefix(name, "files/") })
			w.wantImported("a ZIP without its files", zippedAgain(files), bare...)
		}
		m, err := w.ann.Transcript(ctx, w.chat, transcript.Part{})
		w.must(err)
		w.wantImported("a page", string(m.HTML()), bare...)
		w.wantImported("JSON Lines", string(m.JSON()), bare...)
	})
}

func TestPagesInEveryLanguageAreImported(t *testing.T) {
	longtest.OrRace(t)
	inImportWorld(t, func(w *importWorld) {
		w.Settle(w.chat, w.bo.Say(w.chat, "{1} <b>"), w.ann, w.bo)
		for _, language := range transcript.Languages() {
			draft, err := w.ann.DraftExport(ctx, w.chat, transcript.Part{})
			w.must(err)
			var out strings.Builder
			w.must(draft.WritePages(ctx, &out, transcript.PageOptions{Language: language, Zone: time.UTC}))
			_, err = transcript.Check([]byte(out.String()))
			w.must(err)
			w.wantImported(language, out.String(), "Bo: {1} <b>")
		}
	})
}

func TestASavedChatLacksThePlaceOfAnImportedPhoto(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		old := []said{{at: time.Date(2024, 3, 20, 9, 0, 0, 0, time.UTC), file: drawPhoto(rand.New(rand.NewPCG(1, 1)), 1)}}
		w.imports(w.ann, zipOf(androidExport(old, []string{"Mum"})), demes.NewImport{})
		for _, hasPages := range []bool{true, false} {
			picture := unzipped(w.t, w.saved(w.ann, hasPages))["files/0001-IMG-20240320-WA0000.jpg"]
			if picture == "" || strings.Contains(picture, "GPS") {
				w.t.Errorf("with pages %t, the photo is %.30q", hasPages, picture)
			}
		}
	})
}

func TestASavedChatAddsNothingTwiceToItsOwnChat(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.Settle(w.chat, w.bo.Say(w.chat, "settled"), w.ann, w.bo)
		if _, err := w.try(w.ann, w.saved(w.ann, true), demes.NewImport{}); !strings.Contains(fmt.Sprint(err), "already has all") {
			w.t.Errorf("a file with only the chat's own messages gives %v", err)
		}
		w.imports(w.ann, "13/01/2024, 09:00 - Mum: old\n", demes.NewImport{})
		if v := w.imports(w.bo, w.saved(w.ann, false), demes.NewImport{}); v.Messages != 1 {
			w.t.Errorf("Bo imports %d messages, want only Mum's", v.Messages)
		}
		w.bo.Kill()
		w.ann.Say(w.chat, "waiting")
		if v := w.imports(w.ann, w.saved(w.ann, true), demes.NewImport{}); !v.Existing {
			w.t.Errorf("Ann imports %d messages again", v.Messages)
		}
	})
}

func TestASavedChatBringsBackWhatItsOwnChatLacks(t *testing.T) {
	inImportWorld(t, func(w *importWorld) {
		w.Settle(w.chat, w.bo.Say(w.chat, "early"), w.ann, w.bo)
		w.must(w.bo.ClearHistory(ctx, w.chat))
		w.Settle(w.chat, w.ann.Say(w.chat, "late"), w.ann, w.bo)
		if v := w.imports(w.bo, w.saved(w.ann, true), demes.NewImport{}); v.Messages != 1 || v.Skipped != 1 {
			w.t.Errorf("Bo imports %d messages and leaves out %d, want the early one and the late one", v.Messages, v.Skipped)
		}
	})
}
