package site

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/demes-chat/demes/web"
)

func get(u *UI, path, encodings string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
	r.Header.Set("Accept-Encoding", encodings)
	u.ServeHTTP(w, r)
	return w
}

func TestThePageIsCompressedForThoseWhoAskSo(t *testing.T) {
	u := NewUI(web.Dist())
	want, _ := fs.ReadFile(web.Dist(), "assets/app.css")
	for encodings, compressed := range map[string]bool{"": false, "br": false, "gzip;q=0": false, "gzip": true, "deflate, GZIP; q=0.5, zstd": true} {
		w := get(u, "/assets/app.css", encodings)
		var body io.Reader = w.Body
		if (w.Header().Get("Content-Encoding") == "gzip") != compressed {
			t.Fatalf("%q: %v", encodings, w.Header())
		} else if compressed {
			body, _ = gzip.NewReader(body)
		}
		if got, err := io.ReadAll(body); err != nil || string(got) != string(want) {
			t.Errorf("%q: %.80q, %v", encodings, got, err)
		}
	}
}

// Who has to raise the budget should first try to load the new part later: see web/src/ui/later.tsx.
func TestTheFirstLoadKeepsToItsBudget(t *testing.T) {
	u := NewUI(web.Dist())
	page, size := get(u, "/", "").Body.String(), 0
	for _, path := range regexp.MustCompile(`/assets/[^"]+`).FindAllString(page, -1) {
		size += get(u, path, "gzip").Body.Len()
	}
	t.Logf("%d bytes", size)
	if size < 100_000 || size > 300_000 {
		t.Errorf("scripts and styles have %d bytes, and their budget is 300,000", size)
	}
}
