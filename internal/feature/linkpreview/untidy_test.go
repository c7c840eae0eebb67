//go:build !js

package linkpreview

import (
	"context"
	"errors"
	"image"
	"image/png"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

// inMemory is a web in which one handler serves all hosts, without sockets, so that it can run in virtual time.
type inMemory struct{ http.Handler }

// RoundTrip runs the handler, and returns as soon as it has written its header.
func (m inMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	body, writer := io.Pipe()
	w := &streamed{PipeWriter: writer, header: http.Header{"Content-Type": {"text/html"}}, status: make(chan int, 1)}
	context.AfterFunc(r.Context(), func() { writer.CloseWithError(r.Context().Err()) })
	go func() {
		m.ServeHTTP(w, r)
		w.WriteHeader(http.StatusOK)
		writer.CloseWithError(r.Context().Err())
	}()
	return &http.Response{StatusCode: <-w.status, Header: w.header, Body: body, Request: r}, nil
}

type streamed struct {
	*io.PipeWriter
	header  http.Header
	status  chan int
	started bool
}

func (s *streamed) Header() http.Header { return s.header }

func (s *streamed) WriteHeader(status int) {
	if !s.started {
		s.started = true
		s.status <- status
	}
}

func (s *streamed) Write(data []byte) (int, error) {
	s.WriteHeader(http.StatusOK)
	return s.PipeWriter.Write(data)
}

func fetcherOf(handler http.HandlerFunc) *Fetcher {
	u := New(values{enabledValue: {1}}, Options{Possible: true})
	u.client.Transport = inMemory{handler}
	return u
}

func TestTheTitleOfAnUntidyPage(t *testing.T) {
	const cyrillic, none = "<title>\xd3\xf2\xea\xe8</title>", ""
	late := "<!--" + strings.Repeat(" ", 2000) + "-->"
	for name, c := range map[string]struct{ contentType, page, want string }{
		"charset in a meta element": {"text/html", "<meta charset=windows-1251>" + cyrillic, "Утки"},
		"charset after the title":   {"text/html", cyrillic + `<meta content="text/html; Charset='cp1251'" http-equiv=Content-Type>`, "Утки"},
		"UTF-8, one bad byte":       {"text/html", "<meta charset=utf-8><title>Grüße</title><p>\xff</p>", "Grüße"},
		"late UTF-8":                {"text/html", late + "<title>Café</title>", "Café"},
		"UTF-8 under a wrong name":  {"text/html", "<meta charset=iso-8859-1><title>Grüße</title>", "Grüße"},
		"UTF-16 named in ASCII":     {"text/html", "<meta charset=utf-16><title>Ducks</title><p>\xff</p>", "Ducks"},
		"UTF-16":                    {"text/html", "\xff\xfe" + strings.Join(strings.Split("<title>Ducks</title>", ""), "\x00") + "\x00", "Ducks"},
		"seven-bit charset":         {"text/html", "<meta charset=iso-2022-jp><title>\x1b$B$\"\x1b(B</title>", "あ"},
		"bare Latin-1":              {"text/html", "<title>Gr\xfc\xdfe &mdash; Ben</title>", "Grüße — Ben"},
		"header before meta":        {"text/html; charset=windows-1251", "<meta charset=koi8-r>" + cyrillic, "Утки"},
		"no header":                 {"", "<!doctype html><title>Ducks</title>", "Ducks"},
		"only an icon's title":      {"text/html", "<body><svg><svg></svg><title>Menu</title></svg>", none},
		"title after an icon":       {"text/html", "<svg><title>Menu</title><title/></svg><svg/><title>Ducks</title>", "Ducks"},
		"template":                  {"text/html", "<template><title>{{t}}</title><meta property=og:title content={{t}}></template><title>Ducks</title>", "Ducks"},
		"script and noscript":       {"text/html", "<script>'<title>A</title>'</script><noscript><title>B</title></noscript><title>Ducks</title>", "Ducks"},
		"self-closing script":       {"application/xhtml+xml", `<script src="a"/><title>Ducks</title>`, "Ducks"},
		"title cut off":             {"text/html", "<title>Do not fe", none},
		"page that only forwards":   {"text/html", `<title>Redirecting</title><meta http-equiv=refresh content="0; URL=/there">`, none},
		"page that reloads at last": {"text/html", `<title>Ducks</title><meta http-equiv=refresh content="600; url=/">`, "Ducks"},
	} {
		p, err := fetcherOf(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", c.contentType)
			_, _ = io.WriteString(w, c.page)
		}).PreviewLink(t.Context(), "https://example.com/")
		if p.Title != c.want || (err != nil) != (c.want == none) {
			t.Errorf("%s: %q, %v; want %q", name, p.Title, err, c.want)
		}
	}
}

func TestAPageThatStallsKeepsWhatItHasSent(t *testing.T) {
	const head = "<head><title>Ducks</title><meta property=og:image content=/photo></head>"
	for name, c := range map[string]struct {
		parts      []string
		gap, takes time.Duration
		hasPicture bool
	}{
		"stalls after its head":  {[]string{head}, 0, 2 * time.Second, true},
		"pauses inside its head": {[]string{head[:30], head[30:]}, 3 * time.Second, 8 * time.Second, true},
		"stalls inside its head": {[]string{head[:30]}, 0, Timeout, false},
		"trickles":               {slices.Repeat([]string{head}, 20), 900 * time.Millisecond, Timeout, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			p, err := fetcherOf(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/photo" {
					_ = png.Encode(w, image.NewGray(image.Rect(0, 0, 30, 20)))
					return
				}
				for _, part := range c.parts {
					time.Sleep(c.gap)
					_, _ = io.WriteString(w, part)
				}
				<-r.Context().Done()
			}).PreviewLink(t.Context(), "https://example.com/")
			took := time.Since(began)
			if p.Title != "Ducks" || (p.Picture != nil) != c.hasPicture || took != c.takes {
				t.Errorf("%s: %q with a picture of %d bytes after %v: %v", name, p.Title, len(p.Picture), took, err)
			}
			time.Sleep(time.Minute) // the handler ends
		})
	}
}

func TestCookiesLastForTheRedirectsOfOnePageAndStayWithTheirSite(t *testing.T) {
	var requests []string
	u := fetcherOf(func(w http.ResponseWriter, r *http.Request) {
		requests = append(requests, r.URL.Host+r.URL.Path+" "+r.Header.Get("Cookie"))
		switch {
		case r.URL.Host == "a.example.co.uk":
			w.Header()["Set-Cookie"] = []string{"host=1", "site=1; Domain=example.co.uk", "all=1; Domain=co.uk"}
			http.Redirect(w, r, "https://other.co.uk/", http.StatusFound)
		case r.URL.Host == "other.co.uk":
			http.Redirect(w, r, "https://b.example.co.uk/", http.StatusFound)
		default:
			_, _ = io.WriteString(w, "<title>Ducks</title><meta property=og:image content=/photo>")
		}
	})
	for range 2 {
		requests = nil
		_, err := u.PreviewLink(t.Context(), "https://a.example.co.uk/")
		want := []string{"a.example.co.uk/ ", "other.co.uk/ ", "b.example.co.uk/ site=1", "b.example.co.uk/photo "}
		if err != nil || !slices.Equal(requests, want) {
			t.Errorf("the sites saw %q, want %q: %v", requests, want, err)
		}
	}
}

func TestAConsentOrLoginPageIsNotThePreviewOfALink(t *testing.T) {
	for _, c := range []struct {
		from, to  string
		isRefused bool
	}{
		{"/watch", "https://consent.example.com/m?gl=DE", true},
		{"/post/1", "/accounts/login/", true},
		{"/post/1", "/users/sign_in", true},
		{"/post/1", "/login.php", true},
		{"/post/1", "/zustimmung?url=https%3A%2F%2Fexample.com%2Fpost%2F1", true},
		{"/post/1", "https://id.example.org/?ReturnUrl=%2Fpost%2F1", true},
		{"/short", "/zustimmung?url=%2Fpost%2F1", true},
		{"/login", "/login/", false},
		{"/post/1", "/how-login-works?redirectedFrom=%2Fpost%2F1", false},
		{"/", "/en?base=/", false},
	} {
		p, err := fetcherOf(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.String() {
			case "https://example.com/short":
				http.Redirect(w, r, "/post/1", http.StatusFound)
			case "https://example.com" + c.from, "https://example.com/post/1":
				http.Redirect(w, r, c.to, http.StatusFound)
			default:
				_, _ = io.WriteString(w, "<title>A title</title>")
			}
		}).PreviewLink(t.Context(), "https://example.com"+c.from)
		known := (*demes.Error)(nil)
		isRefused := errors.As(err, &known) && strings.Contains(known.Detail, "sign in")
		if isRefused != c.isRefused || (p.Title == "") != c.isRefused {
			t.Errorf("from %s to %s: %q, %v", c.from, c.to, p.Title, err)
		}
	}
}

func TestSitesCanTellThatAProgramAsks(t *testing.T) {
	var agent string
	_, _ = fetcherOf(func(_ http.ResponseWriter, r *http.Request) { agent = r.UserAgent() }).PreviewLink(t.Context(), "https://example.com/")
	if !strings.Contains(agent, "Bot") {
		t.Errorf("the agent is %q", agent)
	}
}
