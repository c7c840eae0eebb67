// Package signin decides who may call the local API: the holder of this start's token, and browsers
// that have signed in by a code, by pairing or by their key.
package signin

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/site"
)

// Config is what sessions need to know.
type Config struct {
	Token     string // of this start
	Port      int
	IPv6      bool   // the node listens on ::1 too
	Origin    string // where a proxy shows the page too; empty: nowhere
	Guard     *site.Guard
	Browsers  Kept   // nil: they are forgotten at the end
	SignedOut func() // is called after a browser was signed out
	Now       func() time.Time
	Log       *slog.Logger
}

// Sessions know who may call the API: the holder of this start's token, and the browsers that have signed in.
type Sessions struct {
	cfg       Config
	tokenHash [sha256.Size]byte // only this is compared, in constant time
	start     *Grant            // of that token
	codes     codes
	pairing   pairing
	browsers  *browsers // have tokens of their own
	entrances *entrances
}

// New reads the browsers that stay signed in, and adds the operations that sign in and out.
func New(r *route.Registry, cfg Config) *Sessions {
	s := &Sessions{
		cfg: cfg, tokenHash: sha256.Sum256([]byte(cfg.Token)), start: newGrant(""),
		codes: codes{now: cfg.Now}, browsers: newBrowsers(cfg), entrances: newEntrances(cfg),
	}
	open := route.Operation("open-session", http.MethodPost, "/session", http.StatusOK, "Sign in with a single-use code, or as a browser that stays signed in")
	open.Security = []map[string][]string{}
	route.RegisterWithoutNode(r, open, s.openSession)
	allow := route.Operation("allow-code", http.MethodPost, "/session/allowed", http.StatusAccepted, "Let a code that a browser has chosen sign it in, once and within 60 seconds")
	route.RegisterWithoutNode(r, allow, s.allowCode)
	s.registerBrowsers(r)
	s.registerPairing(r)
	return s
}

// Browsers lists those that stay signed in.
func (s *Sessions) Browsers() []Browser { return s.browsers.list() }

// HasBrowser reports whether a browser is signed in.
func (s *Sessions) HasBrowser(id string) bool { return s.browsers.has(id) }

// NewCode makes a single-use code that a browser exchanges for the token
// within 60 seconds.
func (s *Sessions) NewCode() string { return s.codes.add(s.start) }

type allowInput struct {
	Body struct {
		Digest string `json:"digest" maxLength:"20" doc:"The first 10 bytes of the code's SHA-256, in hexadecimal. The page of a browser that is not signed in shows it."`
	}
}

// allowCode accepts a code that only a waiting browser knows. Until then, the node stores nothing about that
// browser, so a stranger can neither prompt the user nor displace a request.
func (s *Sessions) allowCode(ctx context.Context, in *allowInput) (*route.Empty, error) {
	raw, err := hex.DecodeString(in.Body.Digest)
	if err != nil || len(raw) != digestSize {
		return nil, problem.BadField("body.digest", "is not 20 hexadecimal digits")
	}
	s.codes.allow(digest(raw), GrantOf(ctx))
	return &route.Empty{}, nil
}

type sessionInput struct {
	from caller
	Body struct {
		Code      string `json:"code,omitempty" maxLength:"128" doc:"The code after #code= in the address that the node opened. It works once, for 60 seconds."`
		Browser   string `json:"browser,omitempty" maxLength:"64" doc:"Instead of a code: the id of a browser that stays signed in. Without a signature, the answer is a question to sign."`
		Question  string `json:"question,omitempty" maxLength:"128" doc:"The question that was signed."`
		Signature []byte `json:"signature,omitempty" maxLength:"128" doc:"An ECDSA signature with SHA-256 over 'DeMes 1 browser', a zero byte and the question, in WebCrypto's format, as base64."`
		Pairing   string `json:"pairing,omitempty" maxLength:"128" doc:"Instead of a code: the secret after #pair= in the address from POST /pairing, or its typed code. It works only at that origin."`
		Key       []byte `json:"key,omitempty" maxLength:"128" doc:"With pairing: the browser's public key, as for POST /browsers."`
	}
}

// Resolve implements huma.Resolver.
func (in *sessionInput) Resolve(ctx huma.Context) []error {
	in.from = callerOf(ctx)
	return nil
}

type sessionOutput struct {
	Browser  string `json:"browser,omitempty" doc:"After pairing: the id of the browser."`
	Token    string `json:"token,omitempty"`
	Question string `json:"question,omitempty" doc:"Sign it within 60 seconds."`
}

func (s *Sessions) openSession(_ context.Context, in *sessionInput) (*route.Answer[sessionOutput], error) {
	body := in.Body
	if body.Pairing != "" {
		return s.pair(in.from, body.Pairing, body.Key)
	}
	if body.Browser != "" && len(body.Signature) == 0 {
		return route.Answered(sessionOutput{Question: s.browsers.challenge(body.Browser)}, nil)
	}
	if body.Browser != "" {
		token, ok := s.browsers.signIn(body.Browser, body.Question, body.Signature)
		if !ok {
			return nil, problem.New(http.StatusUnauthorized, problem.CodeSession, "This browser is no longer signed in", "Open the page with demes open.")
		}
		return route.Answered(sessionOutput{Token: token}, nil)
	}
	if body.Code == "" {
		return nil, problem.BadField("body.code", "is missing; sign in with a code or as a known browser")
	}
	maker := s.codes.redeem(body.Code)
	if maker == nil {
		return nil, problem.New(http.StatusUnauthorized, problem.CodeSession, "This address has expired or was already used",
			"Open the page again with demes open.")
	}
	if maker.browser != "" { // the token of the start would outlast its sign-out
		return route.Answered(sessionOutput{Token: s.browsers.share(maker)}, nil)
	}
	return route.Answered(sessionOutput{Token: s.cfg.Token}, nil)
}

// NewToken makes the secret of one start: 32 random bytes, base64url.
func NewToken() string { return randomText(32) }

func randomText(size int) string {
	raw := make([]byte, size)
	_, _ = rand.Read(raw) // crypto/rand.Read never fails
	return base64.RawURLEncoding.EncodeToString(raw)
}

// Caller returns the grant of a request's token; nil if it has none. A browser's WebSocket cannot
// set headers and passes it as a subprotocol.
func (s *Sessions) Caller(r *http.Request) *Grant {
	switch header := r.Header["Authorization"]; {
	case len(header) == 1:
		if scheme, token, _ := strings.Cut(header[0], " "); strings.EqualFold(scheme, "Bearer") {
			return s.granted(strings.TrimSpace(token))
		}
	case len(header) == 0 && r.URL.Path == route.BasePath+"/live":
		return s.inSubprotocol(r)
	}
	return nil
}

func (s *Sessions) granted(token string) *Grant {
	sum := sha256.Sum256([]byte(token))
	if subtle.ConstantTimeCompare(sum[:], s.tokenHash[:]) == 1 {
		return s.start
	}
	return s.browsers.granted(token)
}

// inSubprotocol finds a good token in token.<base64url of the token>, and takes the
// token itself in that place too: it is base64url already. Without one it is nil.
func (s *Sessions) inSubprotocol(r *http.Request) *Grant {
	for _, protocol := range Subprotocols(r) {
		text, ok := strings.CutPrefix(protocol, "token.")
		if !ok {
			continue
		}
		if found := s.granted(text); found != nil {
			return found
		}
		raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
		if found := s.granted(string(raw)); err == nil && found != nil {
			return found
		}
	}
	return nil
}

// Subprotocols lists those that a request for a WebSocket offers.
func Subprotocols(r *http.Request) (names []string) {
	for _, header := range r.Header.Values("Sec-WebSocket-Protocol") {
		for name := range strings.SplitSeq(header, ",") {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}
