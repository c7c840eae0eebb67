package api

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"
)

// pagePolicy lets the page run what the node serves, talk to the node, and
// nothing else. Its frames, which are mini apps, cannot go anywhere else either.
// Message content is never markup: the one policy for trusted types gives the
// addresses of the page's two workers.
const pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
	"img-src 'self' blob: data:; media-src blob:; font-src 'self'; manifest-src 'self'; frame-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; " +
	"require-trusted-types-for 'script'; trusted-types demes-worker"

// secure sets what every answer says about how it may be used.
func secure(h http.Header) {
	h.Set("Content-Security-Policy", pagePolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// NewToken makes the secret of one start: 32 random bytes, base64url.
func NewToken() string { return randomText(32) }

func randomText(size int) string {
	raw := make([]byte, size)
	_, _ = rand.Read(raw) // crypto/rand.Read never fails
	return base64.RawURLEncoding.EncodeToString(raw)
}

// guard decides which requests reach a handler.
type guard struct {
	pages map[string]string // by Host header: the origin of the page that is served there
	front string            // the Host of a page behind a proxy; empty: there is none
	token [sha256.Size]byte // only its hash is compared, in constant time
	start *grant            // of that token
	cross *http.CrossOriginProtection

	browsers *browsers // have tokens of their own
}

// newGuard makes a guard for the page of this machine, and for one more origin if front is
// not empty.
func newGuard(port int, token, front string) guard {
	g := guard{pages: map[string]string{}, token: sha256.Sum256([]byte(token)), start: newGrant(""), cross: http.NewCrossOriginProtection()}
	for _, host := range []string{"127.0.0.1", "[::1]", "localhost"} {
		if port == 80 {
			g.pages[host] = "http://" + host
		}
		host += ":" + strconv.Itoa(port)
		g.pages[host] = "http://" + host
	}
	if _, host, ok := strings.Cut(front, "://"); ok {
		g.front = strings.ToLower(host)
		g.pages[g.front] = front
	}
	return g
}

// place checks that the request is meant for this node and comes from no other
// site: a rebound name fails by its Host, a foreign page by its Origin.
func (g *guard) place(r *http.Request) *Problem {
	if !g.isHere(r) {
		return newProblem(http.StatusMisdirectedRequest, codeHost, "This node does not answer to this host name",
			"Use http://localhost with the port that demes printed when it started.")
	}
	if !g.sameOrigin(r) || g.cross.Check(r) != nil {
		return foreign()
	}
	return nil
}

// isHere reports whether a request names this node as its host.
func (g *guard) isHere(r *http.Request) bool { return g.pages[strings.ToLower(r.Host)] != "" }

// isFront reports whether a request came through the proxy, and so from anywhere.
func (g *guard) isFront(r *http.Request) bool {
	return g.front != "" && strings.EqualFold(r.Host, g.front)
}

// sameOrigin reports whether no other site says that it sent the request.
func (g *guard) sameOrigin(r *http.Request) bool {
	origins, named := r.Header["Origin"]
	if named && (len(origins) != 1 || !strings.EqualFold(origins[0], g.pages[strings.ToLower(r.Host)])) {
		return false
	}
	if !isCall(r.URL.Path) {
		return true // a link from elsewhere to the page itself is harmless
	}
	for _, site := range r.Header["Sec-Fetch-Site"] {
		if site != "same-origin" && site != "none" {
			return false
		}
	}
	return true
}

func foreign() *Problem {
	return newProblem(http.StatusForbidden, codeOrigin, "Other websites cannot use this node",
		"Open the page with demes open.")
}

// tokenless are the calls that work without a token: they tell nothing, or
// check for themselves.
var tokenless = map[string]bool{
	"/healthz":                 true,
	BasePath + "/session":      true,
	BasePath + "/contact":      true,
	BasePath + "/openapi.json": true,
}

// caller returns the grant of a request's token; nil if it has none. A browser's WebSocket cannot
// set headers and passes it as a subprotocol.
func (g *guard) caller(r *http.Request) *grant {
	switch header := r.Header["Authorization"]; {
	case len(header) == 1:
		if scheme, token, _ := strings.Cut(header[0], " "); strings.EqualFold(scheme, "Bearer") {
			return g.granted(strings.TrimSpace(token))
		}
	case len(header) == 0 && r.URL.Path == BasePath+"/live":
		return g.inSubprotocol(r)
	}
	return nil
}

func unauthorized() *Problem {
	return newProblem(http.StatusUnauthorized, codeToken, "The token is missing or wrong",
		"Read it from the file api-token in the data folder. It changes each time the node starts.")
}

func (g *guard) granted(token string) *grant {
	sum := sha256.Sum256([]byte(token))
	if subtle.ConstantTimeCompare(sum[:], g.token[:]) == 1 {
		return g.start
	}
	return g.browsers.granted(token)
}

// inSubprotocol finds a good token in token.<base64url of the token>, and takes the
// token itself in that place too: it is base64url already. Without one it is nil.
func (g *guard) inSubprotocol(r *http.Request) *grant {
	for _, protocol := range subprotocols(r) {
		text, ok := strings.CutPrefix(protocol, "token.")
		if !ok {
			continue
		}
		if found := g.granted(text); found != nil {
			return found
		}
		raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
		if found := g.granted(string(raw)); err == nil && found != nil {
			return found
		}
	}
	return nil
}

func subprotocols(r *http.Request) (names []string) {
	for _, header := range r.Header.Values("Sec-WebSocket-Protocol") {
		for name := range strings.SplitSeq(header, ",") {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}

// fromBrowser reports whether a web page sent the request, of whatever site.
func fromBrowser(r *http.Request) bool {
	for name := range r.Header {
		if name == "Origin" || strings.HasPrefix(name, "Sec-Fetch-") {
			return true
		}
	}
	return false
}
