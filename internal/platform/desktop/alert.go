package desktop

import (
	"context"
	"html/template"
	"os"
)

var alertPage = template.Must(template.New("alert").Parse(`<!doctype html>
<meta charset="utf-8">
<meta name="color-scheme" content="light dark">
<title>DeMes</title>
<body style="font-family: sans-serif; max-width: 40em; margin: 4em auto">
<h1 dir="auto">{{.Title}}</h1>
<p dir="auto" style="white-space: pre-wrap">{{.Text}}</p>
`))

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
	if err := alertPage.Execute(page, map[string]string{"Title": title, "Text": text}); err != nil {
		return err
	}
	if err = showFile(context.Background(), page.Name()); err != nil {
		_ = os.Remove(page.Name())
	}
	return err
}
