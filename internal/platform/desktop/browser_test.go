package desktop

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

func TestNoBrowserWhereNobodySeesIt(t *testing.T) {
	for _, env := range []map[string]string{{"SSH_CONNECTION": "1 2 3 4", "DISPLAY": ":0"}, {"SSH_TTY": "/dev/pts/1", "DISPLAY": ":0"}} {
		if ok, why := CanBrowse(func(name string) string { return env[name] }); ok || why == "" {
			t.Errorf("%v: a browser would open", env)
		}
	}
	if ok, _ := CanBrowse(func(string) string { return "" }); ok && runtime.GOOS == "linux" {
		t.Error("a browser would open without a display")
	}
}

// outline returns the tags and attribute names of a page, and all its texts and attribute values.
func outline(page string) (markup, values string) {
	for tokens := html.NewTokenizer(strings.NewReader(page)); tokens.Next() != html.ErrorToken; {
		token := tokens.Token()
		if token.Type == html.TextToken {
			values += token.Data
			continue
		}
		markup += fmt.Sprint(token.Type, token.Data)
		for _, attribute := range token.Attr {
			markup, values = markup+" "+attribute.Key, values+attribute.Val
		}
	}
	return markup, values
}

func TestTextInAPageStaysText(t *testing.T) {
	const text = `"'></p></noscript><script>alert(1)</script><!-- &amp; x="`
	for name, page := range map[string]func(string) string{
		"title":         func(s string) string { return alertPage(s, "") },
		"text":          func(s string) string { return alertPage("", s) },
		"address":       func(s string) string { return redirectPage(Redirect{Address: s}) },
		"named address": func(s string) string { return redirectPage(Redirect{Named: s}) },
	} {
		want, _ := outline(page("plain"))
		if markup, values := outline(page(text)); markup != want || !strings.Contains(values, text) {
			t.Errorf("the %s changes the page: %s", name, page(text))
		}
	}
	for _, to := range []Redirect{{Address: "javascript:alert(1)"}, {Address: "http://localhost", Named: "javascript:alert(1)"}} {
		if writeRedirect(filepath.Join(t.TempDir(), redirectFile), to) == nil {
			t.Errorf("a page leads to %+v", to)
		}
	}
}
