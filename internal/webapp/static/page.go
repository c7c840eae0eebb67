package static

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"strings"
)

const indexFile = "index.html"

// description tells the page that it is the browser app. It is Site in web/src/webapp/node/protocol.ts.
type description struct {
	Module  string   `json:"module"`
	Memory  string   `json:"memory"`
	SQLite  string   `json:"sqlite"`
	Bytes   int      `json:"bytes"`
	Loader  string   `json:"loader"`
	Version string   `json:"version"`
	Relays  []string `json:"relays,omitempty"`
}

// contentPolicy returns the site's Content-Security-Policy. Code, styles and media come from the site alone.
// Connections may go to any host with TLS, because each chat chooses its relays. A frame starts the downloads that the
// service worker streams.
//
// A static host sets no headers, so the policy is a meta tag, which cannot have frame-ancestors. The node's worker
// is started from a blob, and so inherits it.
func contentPolicy(trialRelays []string) (string, error) {
	connect := "'self' wss: https:"
	for _, relay := range trialRelays {
		u, err := url.Parse(relay)
		isRelay := err == nil && (u.Scheme == "ws" || u.Scheme == "wss")
		if !isRelay || u.Host == "" || strings.ContainsAny(u.Host, ";,'\"*") {
			return "", fmt.Errorf("the relay is %q, and must be like ws://localhost:7777", relay)
		}
		if u.Scheme == "ws" {
			connect += " ws://" + u.Host + " http://" + u.Host
		}
	}
	return "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self' blob:; style-src 'self'; " +
		"connect-src " + connect + "; img-src 'self' blob: data:; media-src blob:; font-src 'self'; manifest-src 'self'; " +
		"frame-src 'self'; base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; trusted-types demes-worker demes-node", nil
}

// markPage adds the policy and the site's description to index.html, before anything that loads.
func markPage(page []byte, site description, project string) ([]byte, error) {
	const (
		charset = `<meta charset="utf-8" />`
		home    = `<meta name="home" content="`
	)
	if !bytes.Contains(page, []byte(charset)) {
		return nil, errors.New("the page has no " + charset)
	}
	policy, err := contentPolicy(site.Relays)
	if err != nil {
		return nil, err
	}
	content, err := json.Marshal(site)
	if err != nil {
		return nil, err
	}
	quoted := strings.NewReplacer("&", "&amp;", "'", "&#39;").Replace(string(content))
	tags := fmt.Sprintf("\n    <meta http-equiv=\"Content-Security-Policy\" content=\"%s\" />\n    <meta name=\"demes-webapp\" content='%s' />", policy, quoted)
	page = bytes.Replace(page, []byte(charset), []byte(charset+tags), 1)
	return bytes.Replace(page, []byte(home), []byte(home+html.EscapeString(project)), 1), nil
}
