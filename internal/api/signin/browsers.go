package signin

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
)

// A browser stays signed in by a key that it cannot give away: WebCrypto makes the
// pair, scripts can sign with it and not read it, and the node keeps the public half.
// Signing in means to sign a question of this start of the node. A remembered browser
// is good on the port where it was remembered and on no other, so that whoever takes
// the port of a node that is off cannot pass the question on from another port
// (spec/security.md#security-of-browsers).

const (
	// maxBrowsers bounds the remembered browsers. The least recently used one is evicted.
	maxBrowsers = 32
	// browserLife is how long an unused browser stays signed in.
	browserLife = 180 * 24 * time.Hour
	// lastUseInterval is the precision with which a browser's last use is stored.
	lastUseInterval = time.Hour
	// maxAgent bounds the name that a browser reports for itself.
	maxAgent = 64

	challengeContext = "DeMes 1 browser\x00"
)

// Kept is persistent storage for a few bytes. It is available even while the profile is locked.
type Kept interface {
	Read() ([]byte, error) // nothing when nothing was written
	Write(data []byte) error
}

// Browser is one that stays signed in.
type Browser struct {
	ID     string    `json:"id"`
	Name   string    `json:"name" doc:"What the browser says it is."`
	Port   int       `json:"port" doc:"The port of the page where it is signed in."`
	Origin string    `json:"origin,omitempty" doc:"Where it has signed in, if that is behind a proxy, as for a paired phone."`
	MadeAt time.Time `json:"made_at"`
	UsedAt time.Time `json:"used_at" doc:"When it last signed in, to the hour."`
}

type remembered struct {
	Browser
	Key []byte `json:"key"` // the public half: an uncompressed point of P-256
}

type browsers struct {
	now     func() time.Time
	port    int
	storage Kept // nil: browsers are not persisted
	log     *slog.Logger
	secret  [32]byte // the HMAC key of challenges; new at each start

	mu     sync.Mutex
	all    []remembered
	tokens map[[sha256.Size]byte]*Grant // of this start, by hash
	grants map[string]*Grant            // by browser; one that has ended stays until its sign-out is stored
}

func newBrowsers(cfg Config) *browsers {
	b := &browsers{
		now: cfg.Now, port: cfg.Port, storage: cfg.Browsers, log: cfg.Log, secret: sha256.Sum256([]byte(randomText(32))),
		tokens: map[[sha256.Size]byte]*Grant{}, grants: map[string]*Grant{},
	}
	if b.storage == nil {
		return b
	}
	raw, err := b.storage.Read()
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &b.all)
	}
	if err != nil {
		b.log.Warn("the signed-in browsers cannot be read; open the page once with demes open", "error", err)
	}
	b.all = slices.DeleteFunc(b.all, b.expired)
	return b
}

func (b *browsers) expired(r remembered) bool { return b.now().Sub(r.UsedAt) > browserLife }

// isRevoked reports whether a browser has expired or was signed out. b.mu must be held.
func (b *browsers) isRevoked(r remembered) bool {
	return b.expired(r) || !b.grant(r.ID).Holds()
}

// store writes the list without those who are signed out, and only then forgets them. b.mu is held.
func (b *browsers) store() error {
	next := slices.DeleteFunc(slices.Clone(b.all), func(r remembered) bool { return !b.grant(r.ID).Holds() })
	raw, err := json.Marshal(next)
	if err == nil && b.storage != nil {
		err = b.storage.Write(raw)
	}
	if err != nil {
		return err
	}
	b.all = next
	maps.DeleteFunc(b.grants, func(_ string, g *Grant) bool { return !g.Holds() })
	maps.DeleteFunc(b.tokens, func(_ [sha256.Size]byte, g *Grant) bool { return !g.Holds() })
	return nil
}

// storeOrWarn persists the list of browsers and only logs a failure, because a sign-in is valid without it until
// the next start. b.mu must be held.
func (b *browsers) storeOrWarn() {
	if err := b.store(); err != nil {
		b.log.Warn("the signed-in browsers cannot be saved; after the next start, open the page with demes open", "error", err)
	}
}

func checkBrowserKey(key []byte) error {
	if _, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), key); err != nil {
		return problem.BadField("body.key", "is not a P-256 public key of 65 bytes")
	}
	return nil
}

// add remembers a browser by its public key and gives it a token.
func (b *browsers) add(key []byte, name, origin string) (id, token string, err error) {
	if err := checkBrowserKey(key); err != nil {
		return "", "", err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if in := slices.DeleteFunc(slices.Clone(b.all), b.isRevoked); len(in) >= maxBrowsers {
		longest := slices.MinFunc(in, func(a, b remembered) int { return a.UsedAt.Compare(b.UsedAt) })
		b.grant(longest.ID).end()
	}
	now := b.now().UTC().Truncate(time.Second)
	one := remembered{Browser{ID: strings.ToLower(randomID()), Name: name, Port: b.port, Origin: origin, MadeAt: now, UsedAt: now}, key}
	b.all = append(b.all, one)
	b.storeOrWarn()
	return one.ID, b.token(b.grant(one.ID)), nil
}

// grant returns the grant of a remembered browser. b.mu must be held.
func (b *browsers) grant(id string) *Grant {
	if b.grants[id] == nil {
		b.grants[id] = newGrant(id)
	}
	return b.grants[id]
}

// token makes a token for a browser. b.mu is held.
func (b *browsers) token(g *Grant) string {
	token := NewToken()
	b.tokens[sha256.Sum256([]byte(token))] = g
	return token
}

// share makes a further token that ends with a browser's.
func (b *browsers) share(g *Grant) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.token(g)
}

// challenge returns the text that a browser must sign: the time, and a MAC that only this run of the node can
// compute. Challenges are stateless, so that nobody can exhaust memory by requesting them.
func (b *browsers) challenge(id string) string {
	at := binary.BigEndian.AppendUint64(nil, uint64(b.now().Unix()))
	return base64.RawURLEncoding.EncodeToString(append(at, b.challengeMAC(id, at)...))
}

func (b *browsers) challengeMAC(id string, at []byte) []byte {
	mac := hmac.New(sha256.New, b.secret[:])
	mac.Write(at)
	mac.Write([]byte(id))
	return mac.Sum(nil)
}

// isValidChallenge reports whether this run of the node issued the challenge to this browser, and it has not
// expired.
func (b *browsers) isValidChallenge(id, question string) bool {
	raw, err := base64.RawURLEncoding.DecodeString(question)
	if err != nil || len(raw) != 8+sha256.Size || !hmac.Equal(raw[8:], b.challengeMAC(id, raw[:8])) {
		return false
	}
	age := b.now().Sub(time.Unix(int64(binary.BigEndian.Uint64(raw)), 0))
	return age >= -codeLife && age < codeLife
}

// signIn verifies a browser's signature over its challenge, and returns a token for this run of the node.
func (b *browsers) signIn(id, question string, signature []byte) (token string, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	at := slices.IndexFunc(b.all, func(r remembered) bool { return r.ID == id })
	mayEnter := at >= 0 && b.all[at].Port == b.port && !b.isRevoked(b.all[at])
	if !mayEnter || !b.isValidChallenge(id, question) || len(signature) != 64 {
		return "", false
	}
	key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), b.all[at].Key)
	hash := sha256.Sum256([]byte(challengeContext + question))
	if err != nil || !ecdsa.Verify(key, hash[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])) {
		return "", false
	}
	if now := b.now().UTC().Truncate(time.Second); now.Sub(b.all[at].UsedAt) >= lastUseInterval {
		b.all[at].UsedAt = now
		b.storeOrWarn()
	}
	return b.token(b.grant(id)), true
}

// granted returns the grant of a browser's token; nil if it has none that holds.
func (b *browsers) granted(token string) *Grant {
	b.mu.Lock()
	defer b.mu.Unlock()
	if g := b.tokens[sha256.Sum256([]byte(token))]; g != nil && g.Holds() {
		return g
	}
	return nil
}

// has reports whether a browser is signed in.
func (b *browsers) has(id string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.all, func(r remembered) bool { return r.ID == id && !b.isRevoked(r) })
}

func (b *browsers) list() []Browser {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make([]Browser, 0, len(b.all))
	for _, r := range b.all {
		out = append(out, r.Browser)
	}
	return out
}

// signOut ends a browser's grant, and forgets the browser. If that cannot be stored, it is out only until
// the next start, and stays in the list for another attempt.
func (b *browsers) signOut(id string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.ContainsFunc(b.all, func(r remembered) bool { return r.ID == id }) {
		return UnknownBrowser()
	}
	b.grant(id).end()
	return b.store()
}

// IsSignOut reports whether a path is that of signing a browser out.
func IsSignOut(path string) bool { return strings.HasPrefix(path, route.BasePath+"/browsers/") }

func randomID() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(randomText(16))))[:12] }

func (s *Sessions) registerBrowsers(r *route.Registry) {
	route.RegisterWithoutNode(r, route.Operation("list-browsers", http.MethodGet, "/browsers", http.StatusOK, "The browsers that stay signed in"),
		func(context.Context, *route.Empty) (*route.Answer[browsersOutput], error) {
			return route.Answered(browsersOutput{s.browsers.list()}, nil)
		})
	route.RegisterWithoutNode(r, route.Operation("remember-browser", http.MethodPost, "/browsers", http.StatusCreated, "Keep the calling browser signed in after a restart"), s.rememberBrowser)
	route.RegisterWithoutNode(r, route.Operation("forget-browser", http.MethodDelete, "/browsers/{id}", http.StatusAccepted, "Sign a browser out, which ends its push too"), s.forgetBrowser)
	route.RegisterWithoutNode(r, route.Operation("make-code", http.MethodPost, "/session/codes", http.StatusCreated, "A code that signs one browser in within 60 seconds"),
		func(ctx context.Context, _ *route.Empty) (*route.Answer[codeOutput], error) {
			return route.Answered(codeOutput(s.signInWith(s.codes.add(GrantOf(ctx)))), nil)
		})
}

type browsersOutput struct {
	Browsers []Browser `json:"browsers"`
}

type codeOutput SignIn

// caller is what a request says about the browser that sent it.
type caller struct{ host, agent string }

func callerOf(ctx huma.Context) caller { return caller{ctx.Host(), ctx.Header("User-Agent")} }

// originOf returns the proxy's origin if a caller came through it, and else nothing.
func (s *Sessions) originOf(from caller) string {
	if s.cfg.Guard.IsFront(from.host) {
		return s.cfg.Origin
	}
	return ""
}

type rememberInput struct {
	from  caller
	Agent string `header:"User-Agent"`
	Body  struct {
		Key []byte `json:"key" doc:"An ECDSA public key on P-256, in WebCrypto's raw format, as base64."`
	}
}

// Resolve implements huma.Resolver.
func (in *rememberInput) Resolve(ctx huma.Context) []error {
	in.from = callerOf(ctx)
	return nil
}

type rememberOutput struct {
	ID    string `json:"id"`
	Token string `json:"token" doc:"A token for this browser. It stops working when the browser is signed out."`
}

func (s *Sessions) rememberBrowser(_ context.Context, in *rememberInput) (*route.Answer[rememberOutput], error) {
	id, token, err := s.browsers.add(in.Body.Key, agentName(in.Agent), s.originOf(in.from))
	return route.Answered(rememberOutput{id, token}, err)
}

// BrowserPath names a browser in a path.
type BrowserPath struct {
	ID string `path:"id" maxLength:"64"`
}

func (s *Sessions) forgetBrowser(_ context.Context, in *BrowserPath) (*route.Empty, error) {
	err := s.browsers.signOut(in.ID)
	s.cfg.SignedOut()
	return route.Done(err)
}

// UnknownBrowser answers for a browser that is not signed in.
func UnknownBrowser() *problem.Problem {
	return problem.New(http.StatusNotFound, problem.CodeNotFound, "There is no such browser", "List the browsers that are signed in: demes device browsers")
}

// agentName says in a few words which browser a User-Agent is of.
func agentName(agent string) string {
	name, system := "A browser", ""
	for _, known := range []struct{ word, name string }{ // the more special ones first: they name the others too
		{"Edg/", "Edge"}, {"OPR/", "Opera"}, {"Firefox/", "Firefox"}, {"FxiOS/", "Firefox"}, {"Chrome/", "Chrome"}, {"CriOS/", "Chrome"},
		{"Safari/", "Safari"},
	} {
		if strings.Contains(agent, known.word) {
			name = known.name
			break
		}
	}
	for _, known := range []struct{ word, name string }{
		{"Android", "Android"}, {"iPhone", "iPhone"}, {"iPad", "iPad"}, {"Windows", "Windows"}, {"Mac OS", "macOS"}, {"Linux", "Linux"},
	} {
		if strings.Contains(agent, known.word) {
			system = " on " + known.name
			break
		}
	}
	return problem.Shown(name+system, maxAgent)
}
