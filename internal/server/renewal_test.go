package server

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/demes-chat/demes/internal/longtest"
)

// suggesting returns renewal information with a window between two ages of each certificate.
func suggesting(from, until, retryAfter time.Duration) func(*x509.Certificate) (renewalInfo, error) {
	return func(leaf *x509.Certificate) (renewalInfo, error) {
		return renewalInfo{SuggestedWindow: window{leaf.NotBefore.Add(from), leaf.NotBefore.Add(until)}, retryAfter: retryAfter}, nil
	}
}

func failing(*x509.Certificate) (renewalInfo, error) { return renewalInfo{}, errors.New("503") }

// start runs a server until the test ends, and returns when that sleeps. From then on the test holds a.mu, except
// in pass.
func (a *fakeAuthority) start(t *testing.T) *Server {
	c := newCertificates(testName, "https://ca.invalid", t.TempDir(), slog.New(slog.DiscardHandler))
	a.serve(c)
	go c.maintain(t.Context(), true)
	synctest.Wait()
	a.mu.Lock()
	return &Server{certificates: c}
}

// pass lets the server run for a while.
func (a *fakeAuthority) pass(duration time.Duration) {
	a.mu.Unlock()
	defer a.mu.Lock()
	time.Sleep(duration)
	synctest.Wait()
}

func TestTheRenewalFollowsTheSuggestedWindow(t *testing.T) {
	for name, tc := range map[string]struct {
		suggest     func(*x509.Certificate) (renewalInfo, error)
		from, until time.Duration
	}{
		"an early window":     {suggesting(10*day, 11*day, 0), 10 * day, 11 * day},
		"a late window":       {suggesting(61*day, 63*day, 0), 61 * day, 63 * day},
		"a window at the end": {suggesting(89*day, 95*day, 0), 63 * day, 64 * day},
		"no information":      {nil, 60 * day, 60 * day},
		"failing information": {failing, 60 * day, 60 * day},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := &fakeAuthority{suggest: tc.suggest}
			s := a.start(t)
			a.pass(tc.from - time.Second)
			if view, _ := s.Certificate(); a.orders != 1 || view.Failure != "" {
				t.Errorf("with %s: %d orders before day %d, and the failure %q", name, a.orders, tc.from/day, view.Failure)
			}
			a.pass(tc.until - tc.from + time.Second)
			if a.orders != 2 {
				t.Errorf("with %s: %d orders until day %d, want 2", name, a.orders, tc.until/day)
			}
		})
	}
}

func TestACertificateThatWillBeRevokedIsReplacedAtTheNextPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &fakeAuthority{suggest: suggesting(59*day, 61*day, 0)}
		s := a.start(t)
		a.pass(5 * day)
		a.suggest, a.refusal = suggesting(3*day, 4*day, 0), errors.New("the port is closed")
		a.pass(defaultPollInterval)
		if a.orders != 2 || s.overdueCertificateEnd() == 0 {
			t.Errorf("%d orders, want 2; the admins are warned of %d", a.orders, s.overdueCertificateEnd())
		}
		a.suggest, a.refusal = failing, nil
		a.pass(time.Hour)
		if a.orders != 3 || s.overdueCertificateEnd() != 0 {
			t.Errorf("%d orders, want 3; the admins are warned of %d", a.orders, s.overdueCertificateEnd())
		}
	})
}

func TestPollsFollowRetryAfterWithinBounds(t *testing.T) {
	for retryAfter, want := range map[time.Duration]int{0: 8, time.Second: 2880, -time.Hour: 2880, 12 * time.Hour: 4, 30 * day: 2} {
		synctest.Test(t, func(t *testing.T) {
			a := &fakeAuthority{suggest: suggesting(59*day, 61*day, retryAfter)}
			a.start(t)
			a.pass(2*day - time.Second)
			if a.polls != want {
				t.Errorf("Retry-After %v: %d requests in two days, want %d", retryAfter, a.polls, want)
			}
		})
	}
}

func TestAnExpiredCertificateCausesNoPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &fakeAuthority{dir: t.TempDir()}
		a.run(t, time.Minute)
		time.Sleep(91 * day)
		a.polls, a.refusal = 0, errors.New("the port is closed")
		a.run(t, time.Minute)
		if a.polls != 0 || a.orders != 2 {
			t.Errorf("%d requests and %d orders, want 0 and 2", a.polls, a.orders)
		}
	})
}

func TestPausesGrowToADayOverRestarts(t *testing.T) {
	longtest.OrRace(t)
	for name, a := range map[string]*fakeAuthority{
		"refuses every order":             {refusal: errors.New("the port is closed")},
		"wants every certificate renewed": {suggest: suggesting(-2*day, -day, 0)},
	} {
		synctest.Test(t, func(t *testing.T) {
			a.dir = t.TempDir()
			ordersIn := func(days int) int {
				before := a.orders
				for range 4 * days {
					a.run(t, day/4)
				}
				return a.orders - before
			}
			if got := ordersIn(2); got > 12 {
				t.Errorf("the authority %s: %d orders in the first two days", name, got)
			}
			if got := ordersIn(5); got != 5 {
				t.Errorf("the authority %s: %d orders in five later days, want 5", name, got)
			}
		})
	}
}

func TestThePausesLetNoShortLivedCertificateExpire(t *testing.T) {
	for _, suggest := range []func(*x509.Certificate) (renewalInfo, error){nil, suggesting(7*time.Hour, 8*time.Hour, 0)} {
		synctest.Test(t, func(t *testing.T) {
			a := &fakeAuthority{lifetime: day / 2, suggest: suggest}
			s := a.start(t)
			for hour := range 7 * 24 {
				a.pass(time.Hour)
				if s.overdueCertificateEnd() != 0 {
					t.Fatalf("the renewal is overdue after %d hours", hour+1)
				}
			}
		})
	}
}

func TestARequestedOrderSkipsThePauseAndReportsItsResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := new(fakeAuthority)
		s := a.start(t)
		a.pass(10 * day)
		a.refusal = &acme.Error{Detail: "CAA forbids it"}
		s.RenewCertificate()
		a.pass(0)
		failed, _ := s.Certificate()
		if failed.Ordering || !strings.Contains(failed.Failure, "CAA forbids it") || time.Until(*failed.NextOrder) != orderBackoff.Min {
			t.Errorf("after a refusal: %+v", failed)
		}

		a.refusal = nil
		s.RenewCertificate()
		a.pass(0)
		renewed, _ := s.Certificate()
		if renewed.Failure != "" || time.Until(*renewed.ValidUntil) != 90*day || time.Until(*renewed.NextOrder) != 60*day {
			t.Errorf("after a success: %+v", renewed)
		}
	})
}

func TestARequestJoinsTheRunningOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := new(fakeAuthority)
		s := a.start(t)
		s.certificates.order = func(ctx context.Context, challenge string) ([]byte, error) {
			time.Sleep(time.Minute)
			return a.order(ctx, challenge)
		}
		for range 3 {
			s.RenewCertificate()
			if view, _ := s.Certificate(); !view.Ordering {
				t.Errorf("during the order: %+v", view)
			}
			a.pass(time.Second)
		}
		a.pass(day)
		if a.orders != 2 {
			t.Errorf("%d orders, want 2", a.orders)
		}
	})
}

func TestRenewalInformationIsRequestedAndValidated(t *testing.T) {
	// The example of RFC 9773, section 4.1.
	const id = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE"
	leaf := &x509.Certificate{
		AuthorityKeyId: []byte("\x69\x88\x5b\x6b\x87\x46\x40\x41\xe1\xb3\x7b\x84\x7b\xa0\xae\x2c\xde\x01\xc8\xd4"), SerialNumber: big.NewInt(0x87654321),
	}
	bodies := map[string]string{
		"valid":    `{"suggestedWindow": {"start": "2030-01-02T04:00:00Z", "end": "2030-01-03T04:00:00Z"}}`,
		"empty":    `{"suggestedWindow": {"start": "2030-01-02T04:00:00Z", "end": "2030-01-02T04:00:00Z"}}`,
		"no-start": `{"suggestedWindow": {"end": "2030-01-02T04:00:00Z"}}`,
		"no-json":  `<html>`,
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /none", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{}`) })
	routes.HandleFunc("GET /{kind}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"renewalInfo": "http://%s%s/"}`, r.Host, r.URL.Path)
	})
	for kind, body := range bodies {
		routes.HandleFunc("GET /"+kind+"/"+id, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "7200")
			fmt.Fprint(w, body)
		})
	}
	web := httptest.NewServer(routes)
	defer web.Close()
	request := func(kind string) (renewalInfo, error) {
		return (&authority{directory: web.URL + "/" + kind}).renewalInfo(t.Context(), leaf)
	}

	info, err := request("valid")
	if err != nil || info.SuggestedWindow.End.Sub(info.SuggestedWindow.Start) != day || info.retryAfter != 2*time.Hour {
		t.Errorf("valid: %+v, %v", info, err)
	}
	for _, kind := range []string{"none", "empty", "no-start", "no-json", "not-found"} {
		if _, err := request(kind); err == nil || errors.Is(err, errNoRenewalInfo) != (kind == "none") {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
