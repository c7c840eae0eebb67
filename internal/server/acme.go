package server

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

const (
	challengeTLS, challengeHTTP = "tls-alpn-01", "http-01"

	userAgent    = "DeMes"
	accountFile  = "acme_account+key"
	orderTimeout = 5 * time.Minute
	// maxRequestRetries is for stale nonces and brief faults, which cost no validation.
	maxRequestRetries = 3
)

// authority orders certificates for one name by ACME (RFC 8555), one at a time.
type authority struct {
	name, directory, dir string

	pending atomic.Pointer[challengeResponse]
}

// challengeResponse is what the authority expects at port 443 or 80.
type challengeResponse struct {
	certificate tls.Certificate
	path, body  string
}

// order returns a new key and its chain as PEM. It causes at most one validation, of the preferred type if possible.
func (a *authority) order(ctx context.Context, preferred string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	client, err := a.register(ctx)
	if err != nil {
		return nil, fmt.Errorf("register: %w", err)
	}
	order, err := client.AuthorizeOrder(ctx, acme.DomainIDs(a.name))
	if err != nil {
		return nil, err
	}
	for _, url := range order.AuthzURLs {
		if err := a.authorize(ctx, client, url, preferred); err != nil {
			return nil, err
		}
	}
	if _, err := client.WaitOrder(ctx, order.URI); err != nil {
		return nil, err
	}
	key, bundle, err := generateKey()
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{a.name}}, key)
	if err != nil {
		return nil, err
	}
	chain, _, err := client.CreateCertFromOrder(ctx, order, request, true)
	for _, der := range chain {
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return bundle, err
}

func (a *authority) register(ctx context.Context) (*acme.Client, error) {
	key, err := a.accountKey()
	if err != nil {
		return nil, err
	}
	client := &acme.Client{Key: key, DirectoryURL: a.directory, UserAgent: userAgent, RetryBackoff: requestBackoff}
	_, err = client.Register(ctx, &acme.Account{}, acme.AcceptTOS)
	if errors.Is(err, acme.ErrAccountAlreadyExists) {
		return client, nil
	}
	return client, err
}

// accountKey loads the account's key. It replaces one that is missing or damaged.
func (a *authority) accountKey() (*ecdsa.PrivateKey, error) {
	file := filepath.Join(a.dir, accountFile)
	stored, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if block, _ := pem.Decode(stored); block != nil {
		if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			return key, nil
		}
	}
	key, encoded, err := generateKey()
	if err != nil {
		return nil, err
	}
	return key, atomicfile.Write(file, encoded)
}

func generateKey() (key *ecdsa.PrivateKey, asPEM []byte, err error) {
	key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalECPrivateKey(key)
	return key, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), err
}

func (a *authority) authorize(ctx context.Context, client *acme.Client, url, preferred string) error {
	authorization, err := client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == acme.StatusValid {
		return err
	}
	for _, kind := range []string{preferred, challengeTLS, challengeHTTP} {
		at := slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == kind })
		if at >= 0 {
			return a.validate(ctx, client, url, authorization.Challenges[at])
		}
	}
	return errors.New("the authority validates at neither port 443 nor port 80")
}

func (a *authority) validate(ctx context.Context, client *acme.Client, url string, challenge *acme.Challenge) error {
	certificate, err := client.TLSALPN01ChallengeCert(challenge.Token, a.name)
	if err != nil {
		return err
	}
	body, err := client.HTTP01ChallengeResponse(challenge.Token)
	if err != nil {
		return err
	}
	a.pending.Store(&challengeResponse{certificate, client.HTTP01ChallengePath(challenge.Token), body})
	defer a.pending.Store(nil)
	if _, err := client.Accept(ctx, challenge); err != nil {
		return err
	}
	if _, err := client.WaitAuthorization(ctx, url); err != nil {
		return fmt.Errorf("validate by %s: %w", challenge.Type, err)
	}
	return nil
}

func (a *authority) challengeCertificate() (*tls.Certificate, error) {
	if pending := a.pending.Load(); pending != nil {
		return &pending.certificate, nil
	}
	return nil, errors.New("no challenge is pending")
}

// httpHandler answers the pending challenge, and passes all other requests to next.
func (a *authority) httpHandler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if pending := a.pending.Load(); pending != nil && r.URL.Path == pending.path {
			_, _ = io.WriteString(w, pending.body) // the validation reports a failure
			return
		}
		next.ServeHTTP(w, r)
	})
}

// requestBackoff ends an order when the authority asks for a pause, so that the pause is logged and persisted.
func requestBackoff(attempt int, _ *http.Request, response *http.Response) time.Duration {
	asksForPause := response.StatusCode == http.StatusTooManyRequests || response.Header.Get("Retry-After") != ""
	if asksForPause || attempt > maxRequestRetries {
		return 0
	}
	return time.Duration(attempt) * time.Second
}

// retryAfter returns the pause that the authority demands with an error, or 0.
func retryAfter(err error) time.Duration {
	problem, is := errors.AsType[*acme.Error](err)
	if !is {
		return 0
	}
	return parseRetryAfter(problem.Header)
}

func parseRetryAfter(header http.Header) time.Duration {
	value := header.Get("Retry-After")
	if at, err := http.ParseTime(value); err == nil {
		return time.Until(at)
	}
	seconds, _ := strconv.ParseUint(value, 10, 32) // 0 if it is missing
	return time.Duration(seconds) * time.Second
}
