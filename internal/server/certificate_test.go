package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/acme"
)

const testName, day = "chat.example.org", 24 * time.Hour

// fakeAuthority issues certificates, unless it has a refusal.
type fakeAuthority struct {
	mu       sync.Mutex
	dir      string
	refusal  error
	lifetime time.Duration // 0: 90 days
	orders   int
	suggest  func(leaf *x509.Certificate) (renewalInfo, error) // nil: it has no renewal information
	polls    int
	log      strings.Builder
}

func (a *fakeAuthority) order(context.Context, string) ([]byte, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.orders++
	if a.refusal != nil {
		return nil, a.refusal
	}
	key, bundle, err := generateKey()
	if err != nil {
		return nil, err
	}
	leaf := &x509.Certificate{DNSNames: []string{testName}, NotBefore: time.Now(), NotAfter: time.Now().Add(cmp.Or(a.lifetime, 90*day))}
	der, err := x509.CreateCertificate(rand.Reader, leaf, leaf, key.Public(), key)
	return append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...), err
}

func (a *fakeAuthority) renewalInfo(_ context.Context, leaf *x509.Certificate) (renewalInfo, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.polls++
	if a.suggest == nil {
		return renewalInfo{}, errNoRenewalInfo
	}
	return a.suggest(leaf)
}

// serve makes it the authority of c.
func (a *fakeAuthority) serve(c *certificates) { c.order, c.renewalInfo = a.order, a.renewalInfo }

// run starts a server, and stops it after a while.
func (a *fakeAuthority) run(t *testing.T, duration time.Duration) *Server {
	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	c := newCertificates(testName, "https://ca.invalid", a.dir, slog.New(slog.NewTextHandler(&a.log, nil)))
	a.serve(c)
	c.maintain(ctx, true)
	return &Server{certificates: c}
}

func TestOrdersKeepToTheAuthoritysLimitsOverRestarts(t *testing.T) {
	for pause, want := range map[string]int{"": 5, "2400": 2, "Sat, 01 Jan 2000 02:00:00 GMT": 1} {
		synctest.Test(t, func(t *testing.T) {
			a := &fakeAuthority{dir: t.TempDir(), refusal: &acme.Error{Header: http.Header{"Retry-After": {pause}}}}
			for range 59 {
				a.run(t, 61*time.Second)
			}
			if a.orders != want {
				t.Errorf("Retry-After %q: %d orders in an hour, want %d", pause, a.orders, want)
			}
		})
	}
}

func TestAFailedRenewalIsReportedWithItsReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &fakeAuthority{dir: t.TempDir()}
		a.run(t, day)
		a.run(t, 58*day)
		if a.orders != 1 {
			t.Fatalf("%d orders before the renewal, want 1", a.orders)
		}
		a.refusal = &acme.Error{Detail: "CAA forbids it"}
		s := a.run(t, day+time.Minute)
		if !strings.Contains(a.log.String(), "CAA forbids it") {
			t.Errorf("the log lacks the reason: %s", &a.log)
		}
		if got := s.checkOrder(); len(got) != 1 || !strings.Contains(got[0].Detail, "CAA forbids it") {
			t.Errorf("the doctor lacks the reason: %v", got)
		}
		if s.overdueCertificateEnd() != 0 {
			t.Error("the admins are warned at the first failure")
		}
		time.Sleep(8 * day)
		if s.overdueCertificateEnd() == 0 {
			t.Error("the admins are not warned three weeks before the end")
		}
		a.refusal = nil
		if got := a.run(t, day).checkOrder(); got != nil {
			t.Errorf("after the renewal: %v", got)
		}
	})
}
