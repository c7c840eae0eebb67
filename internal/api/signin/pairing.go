package signin

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

// Pairing signs in one browser at the node's https origin. It takes either the long secret from a
// QR code, or a short code that a person types. The browser gets a token of its own, and never
// that of the start, so that signing it out ends all that it has.

const (
	// pairingLife leaves time to add the page to a phone's home screen.
	pairingLife = 10 * time.Minute
	// typedLetters are those of a typed code: Crockford's base 32, without I, L, O and U.
	typedLetters = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	typedLength  = 8
	// maxTries wrong codes end the typed one, so that guessing it works once in 10¹¹ pairings.
	// They leave the long secret alone: anybody who reaches the origin can try.
	maxTries = 10
)

// PairingView says whether a phone can be paired, and whether a code waits for one.
type PairingView struct {
	Origin    string `json:"origin,omitempty" doc:"The https origin at which phones reach this node. Without one, none can be paired: see --ui-origin."`
	Waiting   bool   `json:"waiting" doc:"A code has been made, and is neither used nor expired."`
	TriesLeft int    `json:"tries_left" doc:"How often it can still be typed."`
}

// PairingCode signs one browser in, by its address or by its code.
type PairingCode struct {
	URL       string    `json:"url" doc:"The address for the phone, with a secret."`
	QRSVG     string    `json:"qr_svg" doc:"That address as a QR code."`
	Origin    string    `json:"origin"`
	Code      string    `json:"code" doc:"To type into the page at the origin instead. Ten wrong codes end it."`
	ExpiresAt time.Time `json:"expires_at"`
}

// pairing is the one code that waits. It has only hashes: timing tells nothing of the secrets.
type pairing struct {
	mu          sync.Mutex
	long, typed [sha256.Size]byte
	until       time.Time // zero: none waits
	triesLeft   int
	maker       *Grant
}

// isPending reports whether the code can still be used. p.mu must be held.
func (p *pairing) isPending(now time.Time) bool { return now.Before(p.until) && p.maker.Holds() }

// begin replaces the code that waits.
func (p *pairing) begin(maker *Grant, until time.Time) (long, typed string) {
	letters := make([]byte, typedLength)
	_, _ = rand.Read(letters) // crypto/rand.Read never fails
	for i, random := range letters {
		letters[i] = typedLetters[int(random)%len(typedLetters)]
	}
	long = randomText(16)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.maker = maker
	p.long, p.typed, p.until, p.triesLeft = sha256.Sum256([]byte(long)), sha256.Sum256(letters), until, maxTries
	return long, string(letters[:typedLength/2]) + "-" + string(letters[typedLength/2:])
}

// redeem reports whether code is the pending secret or typed code, and consumes it if so. Each typed code uses up
// one try.
func (p *pairing) redeem(code string, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isPending(now) {
		return false
	}
	isRight := sha256.Sum256([]byte(code)) == p.long
	if typed := NormalizeCode(code); len(typed) == typedLength && p.triesLeft > 0 {
		p.triesLeft--
		isRight = sha256.Sum256([]byte(typed)) == p.typed
	}
	if isRight {
		p.until = time.Time{}
	}
	return isRight
}

func (p *pairing) view(now time.Time) PairingView {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isPending(now) {
		return PairingView{}
	}
	return PairingView{Waiting: true, TriesLeft: p.triesLeft}
}

// NormalizeCode reads a code however a keyboard writes it: in any case, with spaces and dashes, with
// Persian or Arabic digits, and with the letters that look like 0 and 1.
func NormalizeCode(code string) string {
	return strings.Map(func(r rune) rune {
		r = unicode.ToUpper(r)
		switch {
		case r == 'O':
			return '0'
		case r == 'I' || r == 'L':
			return '1'
		case r >= '۰' && r <= '۹', r >= '٠' && r <= '٩':
			return '0' + r%16
		case unicode.IsLetter(r) || unicode.IsDigit(r):
			return r
		}
		return -1
	}, code)
}

// phoneOrigin is where phones reach the page; empty if that is nowhere. They install a page only from https.
func (s *Sessions) phoneOrigin() string {
	if strings.HasPrefix(s.cfg.Origin, "https://") {
		return s.cfg.Origin
	}
	return ""
}

func (s *Sessions) registerPairing(r *route.Registry) {
	route.Register(r, route.Operation("get-pairing", http.MethodGet, "/pairing", http.StatusOK, "Whether a phone can be paired, and whether a code waits for one"),
		func(context.Context, *node.Node, *route.Empty) (*route.Answer[PairingView], error) {
			view := s.pairing.view(s.cfg.Now())
			view.Origin = s.phoneOrigin()
			return route.Answered(view, nil)
		})
	route.Register(r, route.Operation("begin-pairing", http.MethodPost, "/pairing", http.StatusCreated,
		"A code that signs one browser in at the node's https origin, within 10 minutes. It replaces the last one"), s.beginPairing)
}

func (s *Sessions) beginPairing(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[PairingCode], error) {
	made := PairingCode{Origin: s.phoneOrigin(), ExpiresAt: s.cfg.Now().Add(pairingLife).UTC().Truncate(time.Second)}
	if n.Describe().Keeper {
		return nil, problem.Keeper()
	}
	if made.Origin == "" {
		return nil, demes.Problem(demes.CodeNotAllowed, "A phone needs an https address for this node",
			"Put a proxy with a certificate in front of it, and start it with --ui-origin https://NAME.")
	}
	long, typed := s.pairing.begin(GrantOf(ctx), made.ExpiresAt)
	made.URL, made.Code = made.Origin+"/#pair="+long, typed
	var err error
	made.QRSVG, err = qrcode.SVG(made.URL)
	return route.Answered(made, err)
}

// pair signs in the browser that has the code, and remembers its key.
func (s *Sessions) pair(from caller, code string, key []byte) (*route.Answer[sessionOutput], error) {
	if err := checkBrowserKey(key); err != nil {
		return nil, err
	}
	origin := s.originOf(from)
	if origin == "" || !s.pairing.redeem(code, s.cfg.Now()) {
		return nil, problem.New(http.StatusUnauthorized, problem.CodeSession, "This code is wrong, used or expired", "Check it, or make a new one on your computer.")
	}
	id, token, err := s.browsers.add(key, agentName(from.agent), origin)
	return route.Answered(sessionOutput{Browser: id, Token: token}, err)
}
