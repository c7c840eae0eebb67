package site

import (
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/demes-chat/demes/web"
)

func TestNodeDoesNotLoadThePageOfTheLab(t *testing.T) {
	files := NewUI(fstest.MapFS{"index.html": {}, "lab/lab.js": {Data: []byte("code")}}).files
	if _, loaded := files["/lab/lab.js"]; loaded {
		t.Error("a node keeps the lab's script in memory")
	}
}

func TestTheDecoderReachesNobodyAndIsLoadedOnDemand(t *testing.T) {
	const decoderCode = "/assets/libheif.wasm"
	dist := fstest.MapFS{decoderWorker[1:]: {Data: []byte("code")}, decoderCode[1:]: {Data: []byte("read too early")}}
	u := NewUI(dist)
	dist[decoderCode[1:]].Data = []byte("code")
	for path, policy := range map[string]string{decoderWorker: "default-src 'none'; script-src 'wasm-unsafe-eval'", decoderCode: ""} {
		w := httptest.NewRecorder()
		u.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		if w.Body.String() != "code" || w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: got %q with %v", path, w.Body, w.Header())
		}
	}
}

func TestTheRemuxerReachesNobody(t *testing.T) {
	u := NewUI(fstest.MapFS{remuxWorker[1:]: {Data: []byte("code")}})
	w := httptest.NewRecorder()
	u.ServeHTTP(w, httptest.NewRequest("GET", remuxWorker, nil))
	if got := w.Header().Get("Content-Security-Policy"); got != "default-src 'none'" {
		t.Errorf("its policy is %q", got)
	}
}

func TestThePageLearnsWhereItIsPublished(t *testing.T) {
	page := withHome(NewUI(web.Dist()).content("/"), "https://github.com/a/b")
	if want := `<meta name="home" content="https://github.com/a/b"`; !strings.Contains(string(page), want) {
		t.Errorf("the page lacks %s:\n%s", want, page)
	}
}
