package featuretest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// exportOf is a chat with one message for each file, and one more that repeats the first file.
func exportOf(files ...string) string {
	var out, text strings.Builder
	w := zip.NewWriter(&out)
	for i, content := range files {
		f, _ := w.Create(fmt.Sprintf("%08d-PHOTO.jpg", i))
		_, _ = io.WriteString(f, content)
	}
	for i := range len(files) + 1 {
		fmt.Fprintf(&text, "[13.01.24, 09:%02d:00] Dad: <attached: %08d-PHOTO.jpg>\n", i, i%len(files))
	}
	f, _ := w.Create("_chat.txt")
	_, _ = io.WriteString(f, text.String())
	_ = w.Close()
	return out.String()
}

// fileOf reads the file of an imported message, and checks the size that the message names.
func (w *importWorld) fileOf(p *nodetest.Person, id string, number int) string {
	w.t.Helper()
	file, content, err := p.OpenImportedFile(ctx, w.chat, id, number)
	w.must(err)
	defer content.Close()
	got, err := io.ReadAll(content)
	w.must(err)
	if file.Size != int64(len(got)) {
		w.t.Errorf("message %d says %d bytes, and has %d", number, file.Size, len(got))
	}
	return string(got)
}

// savedFiles returns the contents of all files in a saved chat.
func (w *importWorld) savedFiles(p *nodetest.Person) string {
	draft, err := p.DraftExport(ctx, w.chat, transcript.Part{})
	w.must(err)
	var file, all bytes.Buffer
	w.must(draft.WriteArchive(ctx, &file))
	archive, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
	w.must(err)
	for _, f := range archive.File {
		if strings.Contains(f.Name, "files/") {
			content, err := fs.ReadFile(archive, f.Name)
			w.must(err)
			all.Write(content)
		}
	}
	return all.String()
}

func TestASharedImportDoesNotTellWhereItsPhotosWereTaken(t *testing.T) {
	var pixels bytes.Buffer
	if err := jpeg.Encode(&pixels, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
		t.Fatal(err)
	}
	clean := pixels.String()
	placed := clean[:2] + "\xff\xfe\x00\x0fGPS 52N 13E.." + clean[2:]
	cleaned := clean[:2] + "\xff\xef\x00\x0f" + strings.Repeat("\x00", 13) + clean[2:] // all that stays keeps its offset
	damaged := placed[:40]
	for name, c := range map[string]struct {
		files, shared []string
		place         demes.Place
	}{
		"a photo with its place": {[]string{placed, clean}, []string{cleaned, clean, cleaned}, demes.PlaceRemoved},
		"beside a damaged one":   {[]string{placed, damaged}, []string{cleaned, "", cleaned}, demes.PlaceUnsure},
		"nothing to remove":      {[]string{clean}, []string{clean, clean}, demes.PlaceNone},
	} {
		t.Run(name, func(t *testing.T) {
			inImportWorld(t, func(w *importWorld) {
				own := w.imports(w.ann, exportOf(c.files...), demes.NewImport{Share: true})
				shared := w.has(w.bo, 1, 0)[0]
				for i, want := range c.shared {
					if want == "" {
						if _, _, err := w.bo.OpenImportedFile(ctx, w.chat, shared.ID, i+1); err == nil || shared.Missing != 1 {
							w.t.Errorf("Bo has file %d, or is not told that it is missing: %+v", i+1, shared)
						}
						continue
					}
					if got := w.fileOf(w.bo, shared.ID, i+1); got != want {
						w.t.Errorf("Bo's file %d begins with %.24q, want %.24q", i+1, got, want)
					}
				}
				if listed := w.has(w.ann, 1, 1)[0]; w.fileOf(w.ann, listed.ID, 1) != c.files[0] || listed.Message == "" {
					w.t.Errorf("Ann's own copy has changed, or does not count as shared: %+v", listed)
				}
				if saved := w.savedFiles(w.ann); strings.Contains(saved, "GPS") || !strings.Contains(saved, c.shared[0]) {
					w.t.Error("Ann's saved chat has a place, or lacks the photo")
				}
				if own.Place != c.place {
					w.t.Errorf("Ann is told %q, want %q", own.Place, c.place)
				}
			})
		})
	}
}
