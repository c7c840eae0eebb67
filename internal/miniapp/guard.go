package miniapp

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"strings"

	"golang.org/x/net/html"
)

// Browsers have a policy for everything by which a page can reach other computers, except for
// WebRTC. So each script of an app begins with the guard, which takes WebRTC away, and the
// policy lets no other script run: also not in a frame that the app adds to its page, where
// WebRTC would be back (docs/design.md#mini-apps).

// guard names nothing that the app could have replaced: it gets to the window by a function of
// its own.
const guard = `(()=>{}).constructor("delete this.RTCPeerConnection;delete this.webkitRTCPeerConnection")();`

// maxScripts are the scripts that can stand in one page. More would not fit into the header
// with the policy, and do not run.
const maxScripts = 100

//go:embed webxdc.js
var webxdc string

// Script is webxdc.js, which gives an app its chat.
var Script = []byte(guard + webxdc)

// guardPage puts the guard before each script in a page, and returns their hashes. If it reads
// the page in another way than the browser, a script does not run.
func guardPage(page []byte) (out []byte, hashes []string) {
	from, isScript := html.NewTokenizer(bytes.NewReader(page)), false
	for kind := from.Next(); kind != html.ErrorToken; kind = from.Next() {
		as := bytes.Clone(from.Raw()) // reading the token changes it
		switch {
		case isScript && kind == html.TextToken:
			as = []byte(guard + string(from.Text()))
			if sum := sha256.Sum256(as); len(hashes) < maxScripts {
				hashes = append(hashes, "sha256-"+base64.StdEncoding.EncodeToString(sum[:]))
			}
			isScript = false
		case kind == html.StartTagToken || kind == html.SelfClosingTagToken:
			tag := from.Token()
			isScript = tag.Data == "script" && runs(tag)
		default:
			isScript = false
		}
		out = append(out, as...)
	}
	return append(out, from.Raw()...), hashes
}

// runs reports whether the text in a script element is a program. It can also be data.
func runs(script html.Token) bool {
	for _, attribute := range script.Attr {
		kind := strings.ToLower(strings.TrimSpace(attribute.Val))
		if attribute.Key == "src" || attribute.Key == "type" && kind != "" && kind != "module" && !strings.HasSuffix(kind, "script") {
			return false
		}
	}
	return true
}
