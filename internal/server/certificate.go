package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// orderBackoff spaces failed orders. Let's Encrypt allows a name five failed validations in an hour, and suspends one
// that fails more than once a day for long.
var orderBackoff = timing.Backoff[time.Duration]{Min: 2 * time.Minute, Max: 24 * time.Hour}

const (
	// maxRetryAfter is the longest window of the limits of Let's Encrypt.
	maxRetryAfter = 7 * 24 * time.Hour
	// shortLife is longer than the longest pause of orderBackoff, so that this pause does not end a streak.
	shortLife = 48 * time.Hour
	// httpEvery: the second order and then every third try port 80, which is often closed.
	httpEvery = 3

	attemptsSuffix = "+attempts"
)

// certificates obtains, stores and renews the certificate of one name. Its files have the format of autocert, which
// version 0.0.6 used.
type certificates struct {
	name, dir   string
	authority   *authority
	order       func(ctx context.Context, challenge string) ([]byte, error)
	renewalInfo func(context.Context, *x509.Certificate) (renewalInfo, error)
	log         *slog.Logger
	wake        chan struct{}

	isOrdering atomic.Bool // an order is requested or running
	suggestion atomic.Pointer[suggestion]
	current    atomic.Pointer[tls.Certificate]
	attempts   atomic.Pointer[attempts]
}

// attempts records the orders since the last success. It is persisted, so that a restart costs no validation.
type attempts struct {
	Count   int
	RetryAt time.Time
	Reason  string // of the last failure

	IssuedAt time.Time `json:",omitzero"` // of the last success
	Streak   int       `json:",omitzero"` // how many certificates in a row were replaced within shortLife
}

// succeeded returns the record after a successful order. A streak backs off as failures do: an authority that wants
// every new certificate replaced must not cause a loop of orders.
func (a attempts) succeeded() attempts {
	next := attempts{IssuedAt: time.Now()}
	if time.Since(a.IssuedAt) < shortLife {
		next.Streak, next.RetryAt = a.Streak+1, time.Now().Add(orderBackoff.Delay(a.Streak))
	}
	return next
}

// failed returns the record after a failed order, with a pause of at least minPause.
func (a attempts) failed(reason string, minPause time.Duration) attempts {
	a.RetryAt = time.Now().Add(max(orderBackoff.Delay(a.Count), minPause))
	a.Reason = reason
	a.Count++
	return a
}

func newCertificates(name, directory, dir string, log *slog.Logger) *certificates {
	directory = cmp.Or(directory, acme.LetsEncryptURL)
	// Each authority has its own folder, so that the certificate of a trial is not served afterwards.
	dir = filepath.Join(dir, "acme-"+demes.Sum([]byte(directory)).String()[:8])
	a := &authority{name: name, directory: directory, dir: dir}
	c := &certificates{name: name, dir: dir, authority: a, order: a.order, renewalInfo: a.renewalInfo, log: log, wake: make(chan struct{}, 1)}
	if bundle, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
		_ = c.install(bundle) // a damaged one is ordered again
	}
	var last attempts
	stored, _ := os.ReadFile(filepath.Join(dir, name+attemptsSuffix)) // missing before the first order
	if json.Unmarshal(stored, &last) != nil || time.Until(last.RetryAt) > maxRetryAfter {
		last = attempts{}
	}
	c.attempts.Store(&last)
	return c
}

// install starts serving a key and its chain.
func (c *certificates) install(bundle []byte) error {
	certificate, err := tls.X509KeyPair(bundle, bundle)
	if err != nil {
		return err
	}
	if err := certificate.Leaf.VerifyHostname(c.name); err != nil {
		return err
	}
	c.current.Store(&certificate)
	c.log.Info("the server has its certificate", "name", c.name, "until", certificate.Leaf.NotAfter)
	return nil
}

// tlsConfig offers no HTTP/2: nearly all connections are WebSockets.
func (c *certificates) tlsConfig() *tls.Config {
	return &tls.Config{NextProtos: []string{"http/1.1", turnProtocol, acme.ALPNProto}, GetCertificate: c.forHandshake}
}

// forHandshake returns the certificate for a visitor or the authority. A visitor never causes an order, so strangers
// cannot use up the authority's rate limit.
func (c *certificates) forHandshake(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if !strings.EqualFold(hello.ServerName, c.name) {
		return nil, errors.New("the server has another name")
	}
	if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		return c.authority.challengeCertificate()
	}
	if current := c.current.Load(); current != nil {
		return current, nil
	}
	return nil, errors.New("the server has no certificate")
}

// attempt makes one order. It counts the order first, because the process may end during the validation.
func (c *certificates) attempt(ctx context.Context, hasPort80 bool) {
	last := c.attempts.Load()
	c.record(last.failed(last.Reason, 0))
	challenge := challengeTLS
	if hasPort80 && last.Count%httpEvery == 1 {
		challenge = challengeHTTP
	}
	err := c.obtain(ctx, challenge)
	switch {
	case err == nil:
		c.record(last.succeeded())
	case ctx.Err() == nil:
		c.record(last.failed(err.Error(), min(retryAfter(err), maxRetryAfter)))
		c.logFailure()
	}
}

func (c *certificates) obtain(ctx context.Context, challenge string) error {
	bundle, err := c.order(ctx, challenge)
	if err != nil {
		return err
	}
	if err := c.install(bundle); err != nil {
		return err
	}
	c.persist(c.name, bundle)
	if untilShareLeft(c.current.Load().Leaf, renewalShare) <= 0 {
		return errors.New("the new certificate is due for renewal already: check this machine's clock")
	}
	return nil
}

func (c *certificates) record(next attempts) {
	c.attempts.Store(&next)
	encoded, _ := json.Marshal(next) // never fails
	c.persist(c.name+attemptsSuffix, encoded)
}

// persist only logs a failure, so that a full disk does not stop a renewal.
func (c *certificates) persist(file string, content []byte) {
	err := os.MkdirAll(c.dir, 0o700)
	if err == nil {
		err = atomicfile.Write(filepath.Join(c.dir, file), content)
	}
	if err != nil {
		c.log.Warn("the state of the certificate was not stored", "err", err)
	}
}

func (c *certificates) logFailure() {
	last := c.attempts.Load()
	if last.Reason == "" {
		return
	}
	log := c.log.With("name", c.name, "err", last.Reason, "retry at", last.RetryAt)
	if current := c.current.Load(); current != nil {
		log.Warn("the server's certificate was not renewed; run demes node doctor", "until", current.Leaf.NotAfter)
		return
	}
	log.Warn("the server has no certificate; run demes node doctor")
}
