// Package pushtest is a push service for tests, with the browsers behind it. It is as strict as
// Apple's, and shares no code with package push: it follows the steps of the RFCs with HMAC alone.
package pushtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"
)

var (
	base64url   = base64.RawURLEncoding
	vapidHeader = regexp.MustCompile(`^vapid t=(([\w-]+)\.([\w-]+))\.([\w-]+), k=([\w-]+)$`)
	topicHeader = regexp.MustCompile(`^([A-Za-z0-9]{4}){1,8}$`)
	contact     = regexp.MustCompile(`^(https://|mailto:[^@]+@)[a-z0-9.-]+\.(com|org|net)(/|$)`)
)

// Service accepts pushes as an http.Handler, or as an http.RoundTripper without a network. A push that breaks a
// rule fails the test.
type Service struct {
	T      testing.TB
	Origin string

	mu       sync.Mutex
	browsers []*Browser
}

// Browser is a subscription, and what was pushed to it.
type Browser struct {
	Endpoint  string
	Key, Auth []byte

	service   *Service
	private   *ecdh.PrivateKey
	serverKey string
	answer    http.HandlerFunc // guarded by service.mu; nil: 201
	got       []Push           // guarded by service.mu
}

// Push is one request, whatever the answer was.
type Push struct {
	Chat, Title, Body, Lang string

	Plain  []byte      `json:"-"`
	At     time.Time   `json:"-"`
	Size   int         `json:"-"`
	Header http.Header `json:"-"`
}

// Subscribe makes a subscription for the node that has this public key.
func (s *Service) Subscribe(serverKey string) *Browser {
	private, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		s.T.Fatal(err)
	}
	b := &Browser{
		Endpoint: s.Origin + "/to/" + rand.Text(), Key: private.PublicKey().Bytes(), Auth: []byte(rand.Text()[:16]),
		service: s, private: private, serverKey: serverKey,
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.browsers = append(s.browsers, b)
	return b
}

// Answer sets how the service responds to pushes to this browser. With nil, it accepts them.
func (b *Browser) Answer(answer http.HandlerFunc) {
	b.service.mu.Lock()
	defer b.service.mu.Unlock()
	b.answer = answer
}

// Drain returns the pushes received since the last call.
func (b *Browser) Drain() []Push {
	b.service.mu.Lock()
	defer b.service.mu.Unlock()
	got := b.got
	b.got = nil
	return got
}

// RoundTrip implements http.RoundTripper.
func (s *Service) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer, err := s.receive(r)
	switch {
	case err != nil:
		s.T.Errorf("the push service refuses a request: %v", err)
		w.WriteHeader(http.StatusBadRequest)
	case answer != nil:
		answer(w, r)
	default:
		w.WriteHeader(http.StatusCreated)
	}
}

func (s *Service) receive(r *http.Request) (answer http.HandlerFunc, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.browsers, func(b *Browser) bool { return b.Endpoint == s.Origin+r.URL.Path })
	if at < 0 || r.Method != http.MethodPost {
		return nil, fmt.Errorf("%s %s is no push", r.Method, r.URL)
	}
	b := s.browsers[at]
	body, readErr := io.ReadAll(r.Body)
	push := Push{At: time.Now(), Size: len(body), Header: r.Header}
	err = errors.Join(readErr, checkHeader(r.Header, len(body) > 0), b.checkToken(r.Header.Get("Authorization")))
	if len(body) > 0 {
		plain, openErr := b.open(body)
		push.Plain = plain
		err = errors.Join(err, openErr, json.Unmarshal(plain, &push))
	}
	b.got = append(b.got, push)
	return b.answer, err
}

func checkHeader(h http.Header, hasBody bool) error {
	ttl, _ := strconv.Atoi(h.Get("TTL"))
	badTopic := h["Topic"] != nil && !topicHeader.MatchString(h.Get("Topic"))
	badUrgency := !slices.Contains([]string{"very-low", "low", "normal", "high"}, h.Get("Urgency"))
	badRequired := ttl < 1 || hasBody != (h.Get("Content-Encoding") == "aes128gcm")
	if badRequired || badTopic || badUrgency {
		return fmt.Errorf("wrong TTL, Content-Encoding, Topic or Urgency: %v", h)
	}
	return nil
}

// checkToken verifies the VAPID token in an Authorization header (RFC 8292 §4.2).
func (b *Browser) checkToken(header string) error {
	parts := vapidHeader.FindStringSubmatch(header)
	if parts == nil || parts[5] != b.serverKey {
		return fmt.Errorf("%q is no token with the key %s", header, b.serverKey)
	}
	decoded := func(part int) []byte {
		raw, _ := base64url.DecodeString(parts[part]) // the checks below fail then
		return raw
	}
	key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), decoded(5))
	hash, signature := sha256.Sum256([]byte(parts[1])), decoded(4)
	if err != nil || len(signature) != 64 || !ecdsa.Verify(key, hash[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])) {
		return errors.New("the token's signature is wrong")
	}
	var token struct {
		Alg, Aud, Sub string
		Exp           int64
	}
	err = errors.Join(json.Unmarshal(decoded(2), &token), json.Unmarshal(decoded(3), &token))
	left := time.Until(time.Unix(token.Exp, 0))
	validClaims := token.Alg == "ES256" && token.Aud == b.service.Origin && contact.MatchString(token.Sub)
	validExpiry := left > 0 && left <= 24*time.Hour
	if err != nil || !validClaims || !validExpiry {
		return fmt.Errorf("the token says %+v (%v)", token, err)
	}
	return nil
}

// open decrypts the body of a push (RFC 8291 §3.4 and RFC 8188 §2).
func (b *Browser) open(body []byte) ([]byte, error) {
	validSize := len(body) >= 103 && len(body) <= 4096
	if !validSize || body[20] != 65 || int(binary.BigEndian.Uint32(body[16:])) <= len(body)-86 {
		return nil, fmt.Errorf("a body of %d bytes is not one record", len(body))
	}
	salt, theirs, record := body[:16], body[21:86], body[86:]
	public, err := ecdh.P256().NewPublicKey(theirs)
	if err != nil {
		return nil, err
	}
	shared, _ := b.private.ECDH(public) // it never fails on this curve
	prk := mac(salt, mac(mac(b.Auth, shared), []byte("WebPush: info\x00"), b.Key, theirs, []byte{1}))
	block, _ := aes.NewCipher(mac(prk, []byte("Content-Encoding: aes128gcm\x00\x01"))[:16])
	gcm, _ := cipher.NewGCM(block)
	padded, err := gcm.Open(nil, mac(prk, []byte("Content-Encoding: nonce\x00\x01"))[:12], record, nil)
	plain, isLast := bytes.CutSuffix(bytes.TrimRight(padded, "\x00"), []byte{2})
	if err != nil || !isLast {
		return nil, fmt.Errorf("the record cannot be opened (%v)", err)
	}
	return plain, nil
}

func mac(key []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(slices.Concat(parts...))
	return h.Sum(nil)
}
