package parse

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// spooled returns an Upload whose limit is 5,000 bytes, and what it passes on.
func spooled(file string) (*Upload, []byte, error) {
	u := NewUpload(iotest.HalfReader(strings.NewReader(file)))
	u.maxFile = 5000
	stored, err := io.ReadAll(u)
	return u, stored, err
}

func TestAFileThatCannotFitIsNamedButNotSpooled(t *testing.T) {
	parts := album(strings.Repeat("a", 90_001), "b", strings.Repeat("c", 80_000), "")
	file := tarOf(append([]string{strings.Repeat("ä", 200), "x"}, parts...)...)
	u, stored, err := spooled(file)
	if err != nil || len(stored) > 10_000 {
		t.Fatalf("%d bytes are spooled: %v", len(stored), err)
	}
	how := Reading{Now: now, maxSize: maxPartSize + 5000}
	content, size := u.Restore(bytes.NewReader(stored), int64(len(stored)))
	got, err := Read(content, size, how)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := Read(strings.NewReader(file), int64(len(file)), how)
	if over := fmt.Sprint(*got.Summary.OverLimit); over != "{2 170001 [{0.jpg  90001 false} {2.jpg  80000 false}]}" || got.Digest != want.Digest {
		t.Errorf("over the limit: %s, with the digest %s in place of %s", over, got.Digest, want.Digest)
	}
	if _, _, err := spooled(file[:50_000]); err == nil {
		t.Error("a cut within a dropped file goes unnoticed")
	}
}

func TestAllElseIsSpooledUnchanged(t *testing.T) {
	small := tarOf(album("a", strings.Repeat("b", 5000))...)
	for i, file := range []string{"", "text", zipOf(album(strings.Repeat("a", 90_000))...), small, small + "more", small[:600], small[:1100], small[:1536] + strings.Repeat("x", 2000)} {
		if _, stored, err := spooled(file); err != nil || string(stored) != file {
			t.Errorf("file %d: %d of %d bytes, %v", i, len(stored), len(file), err)
		}
	}
}
