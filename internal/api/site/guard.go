// Package site serves the page and its mini apps, each at its own origins, and refuses requests for other
// hosts and from other sites. It knows no tokens and no node.
package site

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/demes-chat/demes/internal/api/problem"
)

// pagePolicy lets the page run what the node serves, talk to the node, and
// nothing else. Its frames, which are mini apps, cannot go anywhere else either.
// Message content is never markup: the one policy for trusted types gives the
// addresses of the page's two workers.
const pagePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
	"img-src 'self' blob: data:; media-src blob:; font-src 'self'; manifest-src 'self'; frame-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; " +
	"require-trusted-types-for 'script'; trusted-types demes-worker"

// Secure sets what every answer says about how it may be used.
func Secure(h http.Header) {
	h.Set("Content-Security-Policy", pagePolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// Guard knows the origins of the page, and refuses requests for other hosts and from other sites.
type Guard struct {
	pages map[string]string // by Host header: the origin of the page that is served there
	front string            // the Host of a page behind a proxy; empty: there is none
	cross *http.CrossOriginProtection
}

// NewGuard makes a guard for the page of this machine, and for one more origin if front is
// not empty.
func NewGuard(port int, front string) *Guard {
	g := &Guard{pages: map[string]string{}, cross: http.NewCrossOriginProtection()}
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

// Place checks that the request is meant for this node and comes from no other
// site: a rebound name fails by its Host, a foreign page by its Origin.
func (g *Guard) Place(r *http.Request) *problem.Problem {
	if !g.isHere(r) {
		return problem.New(http.StatusMisdirectedRequest, problem.CodeHost, "This node does not answer to this host name",
			"Use http://localhost with the port that demes printed when it started.")
	}
	if !g.sameOrigin(r) || g.cross.Check(r) != nil {
		return problem.Foreign()
	}
	return nil
}

// isHere reports whether a request names this node as its host.
func (g *Guard) isHere(r *http.Request) bool { return g.pages[strings.ToLower(r.Host)] != "" }

// IsFront reports whether a request with this Host came through the proxy, and so from anywhere.
func (g *Guard) IsFront(host string) bool {
	return g.front != "" && strings.EqualFold(host, g.front)
}

// sameOrigin reports whether no other site says that it sent the request.
func (g *Guard) sameOrigin(r *http.Request) bool {
	origins, named := r.Header["Origin"]
	if named && (len(origins) != 1 || !strings.EqualFold(origins[0], g.pages[strings.ToLower(r.Host)])) {
		return false
	}
	if !IsCall(r.URL.Path) {
		return true // a link from elsewhere to the page itself is harmless
	}
	for _, site := range r.Header["Sec-Fetch-Site"] {
		if site != "same-origin" && site != "none" {
			return false
		}
	}
	return true
}

// FromBrowser reports whether a web page sent the request, of whatever site.
func FromBrowser(r *http.Request) bool {
	for name := range r.Header {
		if name == "Origin" || strings.HasPrefix(name, "Sec-Fetch-") {
			return true
		}
	}
	return false
}

// IsCall reports whether a path belongs to the API rather than to a file of the UI.
func IsCall(path string) bool {
	switch path {
	case "/healthz", "/metrics", "/api", "/debug":
		return true
	}
	return strings.HasPrefix(path, "/api/") || strings.HasPrefix(path, "/debug/")
}
