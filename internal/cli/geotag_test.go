package cli

import (
	"bytes"
	"image"
	"image/jpeg"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestAPhotoIsSentWithoutItsPlace unless the original is asked for. Other formats are refused.
func TestAPhotoIsSentWithoutItsPlace(t *testing.T) {
	longtest.OrRace(t)
	h := newHome(t)
	_, people := h.group("ann")
	ann := people[0]
	var plain bytes.Buffer
	if err := jpeg.Encode(&plain, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
		t.Fatal(err)
	}
	photo, film := "\xff\xd8\xff\xfe\x00\x08Berlin"+plain.String()[2:], "RIFF\x00\x00\x00\x00AVI Berlin"
	for _, c := range []struct {
		name, content    string
		flags            []string
		changed, refused bool
	}{
		{name: "no-ending", content: photo, changed: true},
		{name: "original.jpg", content: photo, flags: []string{"--original"}},
		{name: "film.avi", content: film, refused: true},
		{name: "original.avi", content: film, flags: []string{"--original"}},
		{name: "notes.txt", content: "Berlin"},
	} {
		path := filepath.Join(h.dir, c.name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, errs, code := h.said(append(append(ann, "send", "--file", path), c.flags...)...)
		if c.refused {
			if _, _, saved := h.said(append(ann, "file", "save", c.name, "-o", "-")...); code == exitOK || saved == exitOK || !strings.Contains(errs, "--original") {
				t.Errorf("%s was not refused: exit code %d, %q", c.name, code, errs)
			}
			continue
		}
		if code != exitOK || errs != "" {
			t.Errorf("%s: exit code %d, %q", c.name, code, errs)
		}
		got := h.must(append(ann, "file", "save", c.name, "-o", "-")...)
		if c.changed && (strings.Contains(got, "Berlin") || !strings.HasSuffix(got, plain.String()[2:])) || !c.changed && got != c.content {
			t.Errorf("%s arrived as %.40q", c.name, got)
		}
		preview, _, code := h.said(append(ann, "file", "save", c.name, "--preview", "-o", "-")...)
		if _, err := jpeg.Decode(strings.NewReader(preview)); (err == nil) != (c.content == photo) || (code == exitOK) != (err == nil) || strings.Contains(preview, "Berlin") {
			t.Errorf("%s has the preview %.40q, with exit code %d", c.name, preview, code)
		}
	}
}
