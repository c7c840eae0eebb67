package push

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"sync"
	"time"
)

const (
	// subject is the contact in every token. Apple refuses a token without one, or with a local
	// name. The project's address says nothing about the user.
	subject = "https://github.com/demes-chat/demes"
	// tokenTTL leaves room for wrong clocks below the limit of 24 hours (RFC 8292 §2).
	tokenTTL = 12 * time.Hour
	// tokenRefreshInterval is how long one token is used. Apple wants a new one at most once an hour.
	tokenRefreshInterval = 2 * time.Hour
)

var base64url = base64.RawURLEncoding

// signer proves to push services that a push comes from the node that the browser subscribed to
// (RFC 8292).
type signer struct {
	key    *ecdsa.PrivateKey
	public string // as browsers and services take it

	mu     sync.Mutex
	tokens map[string]token // by the origin of the service
}

type token struct {
	text string
	made time.Time // by the wall clock, which services go by
}

// newKey returns a private key for newSigner.
func newKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return key.Bytes()
}

func newSigner(private []byte) (*signer, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), private)
	if err != nil {
		return nil, err
	}
	public, err := key.PublicKey.Bytes()
	return &signer{key: key, public: base64url.EncodeToString(public), tokens: map[string]token{}}, err
}

// authorization returns the value of the Authorization header for the push service at origin.
func (s *signer) authorization(origin string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now().Round(0)
	for service, old := range s.tokens {
		if now.Sub(old.made).Abs() >= tokenRefreshInterval {
			delete(s.tokens, service)
		}
	}
	if _, has := s.tokens[origin]; !has {
		text, err := s.sign(origin, now.Add(tokenTTL))
		if err != nil {
			return "", fmt.Errorf("sign token: %w", err)
		}
		s.tokens[origin] = token{text, now}
	}
	return "vapid t=" + s.tokens[origin].text + ", k=" + s.public, nil
}

// sign makes a JSON Web Token with ES256 (RFC 7518 §3.4).
func (s *signer) sign(origin string, expires time.Time) (string, error) {
	claims, err := json.Marshal(map[string]any{"aud": origin, "exp": expires.Unix(), "sub": subject})
	if err != nil {
		return "", err
	}
	signed := base64url.EncodeToString([]byte(`{"typ":"JWT","alg":"ES256"}`)) + "." + base64url.EncodeToString(claims)
	hash := sha256.Sum256([]byte(signed))
	x, y, err := ecdsa.Sign(rand.Reader, s.key, hash[:])
	if err != nil {
		return "", err
	}
	signature := make([]byte, 64)
	x.FillBytes(signature[:32])
	y.FillBytes(signature[32:])
	return signed + "." + base64url.EncodeToString(signature), nil
}
