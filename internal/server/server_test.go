package server

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/fstest"

	"github.com/demes-chat/demes"
	chatserver "github.com/demes-chat/demes/internal/chat/server"
)

func TestOnlyAChatsTagLeadsToAMailbox(t *testing.T) {
	g := &Grants{}
	g.SetAccess(demes.ChatID{1}, chatserver.Access{Tag: "tag", Pass: "pass"})
	g.SetAccess(demes.ChatID{2}, chatserver.Access{Tag: "left", Pass: "pass"})
	g.SetAccess(demes.ChatID{2}, chatserver.Access{})
	g.Expect(demes.ChatID{3}, "joining")
	g.Expect(demes.ChatID{4}, "") // the link of an earlier release
	release := g.Expect(demes.ChatID{5}, "refused")
	release()
	for path, want := range map[string]string{
		"tag/pass": "current", "tag/old": "outdated", "tag": "outdated", "joining/": "outdated",
		"": "none", "/pass": "none", "other/pass": "none", "left/pass": "none", "refused": "none",
	} {
		got := "none"
		if pool, ok := g.grant(demes.ServerMailPath + path); ok {
			got = map[bool]string{false: "current", true: "outdated"}[pool.Outdated]
		}
		if got != want {
			t.Errorf("%q is %s, want %s", path, got, want)
		}
	}
}

func TestTheSiteServesOnlyListedFilesInTheBestEncoding(t *testing.T) {
	files := fstest.MapFS{sumsFile: {Data: []byte("1  index.html\r\n2  a.wasm\n3  a.wasm.gz\n4  a.wasm.br\n")}}
	for _, name := range []string{"index.html", "a.wasm", "a.wasm.gz", "a.wasm.br", "secret"} {
		files[name] = &fstest.MapFile{Data: []byte(name)}
	}
	for _, one := range []struct{ path, accepts, body, encoding string }{
		{"/", "gzip", "index.html", ""},
		{"/a.wasm", "", "a.wasm", ""},
		{"/a.wasm", "gzip, br", "a.wasm.br", "br"},
		{"/a.wasm", "br; q=0, GZIP;q=0.5", "a.wasm.gz", "gzip"},
		{"/secret", "", "404 page not found\n", ""},
	} {
		request, response := httptest.NewRequest(http.MethodGet, one.path, nil), httptest.NewRecorder()
		request.Header.Set("Accept-Encoding", one.accepts)
		site{files}.ServeHTTP(response, request)
		if response.Body.String() != one.body || response.Header().Get("Content-Encoding") != one.encoding {
			t.Errorf("%+v: got %q with %v", one, response.Body, response.Header())
		}
	}
}

func TestOnlyANearProxyNamesTheClient(t *testing.T) {
	for from, want := range map[string]string{"127.0.0.1:9": "5.0.0.2:9", "5.0.0.3:9": "5.0.0.3:9"} {
		request := &http.Request{RemoteAddr: from, Header: http.Header{"X-Forwarded-For": {"127.0.0.1, 5.0.0.2"}}}
		if got := forwardedAddress(request); got != want {
			t.Errorf("from %s: got %s, want %s", from, got, want)
		}
	}
}

func TestALinkWithAnEscapedFragmentIsExplained(t *testing.T) {
	response := httptest.NewRecorder()
	site{fstest.MapFS{}}.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/%23join=abc", nil))
	if response.Code != http.StatusNotFound || response.Body.String() != escapedFragment+"\n" {
		t.Errorf("the site answers %d, %q", response.Code, response.Body)
	}
}
