package desktop

import (
	"context"
	"html"
	"os"
)

// alertPage returns a page that shows a failure.
func alertPage(title, text string) string {
	return `<!doctype html>
<meta charset="utf-8">
<meta name="color-scheme" content="light dark">
<title>DeMes</title>
<body style="font-family: sans-serif; max-width: 40em; margin: 4em auto">
<h1 dir="auto">` + html.EscapeString(title) + `</h1>
<p dir="auto" style="white-space: pre-wrap">` + html.EscapeString(text) + `</p>
`
}

// Alert shows a failure to a user who has no terminal: as the system does, or else in the browser.
func Alert(title, text string) error {
	if alert(title, text) == nil {
		return nil
	}
	page, err := os.CreateTemp("", "demes-*.html")
	if err != nil {
		return err
	}
	defer func() { _ = page.Close() }()
	if _, err := page.WriteString(alertPage(title, text)); err != nil {
		return err
	}
	if err = showFile(context.Background(), page.Name()); err != nil {
		_ = os.Remove(page.Name())
	}
	return err
}
