package server

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	// Without a suggestion, a certificate is renewed with a third of its lifetime left. It is overdue with a quarter.
	renewalShare, overdueShare = 3, 4
	// marginShare: a suggestion delays the renewal until at most that share of the lifetime before it is overdue.
	marginShare = 24
	// The authority's Retry-After sets the time between two requests for its suggestion, within these bounds.
	minPollInterval, defaultPollInterval, maxPollInterval = time.Minute, 6 * time.Hour, 24 * time.Hour
	// clockInterval bounds each sleep, because the wall clock may be set meanwhile.
	clockInterval = time.Hour
)

// pollBackoff spaces failed requests for the authority's suggestion.
var pollBackoff = timing.Backoff[time.Duration]{Min: minPollInterval, Max: defaultPollInterval}

// suggestion is the last word of the authority on one certificate. It is never modified.
type suggestion struct {
	leaf     *x509.Certificate
	window   window // zero: none
	failures int    // of the latest requests
	pollAt   time.Time
}

// maintain orders a certificate whenever one is due or requested, until ctx ends.
func (c *certificates) maintain(ctx context.Context, hasPort80 bool) {
	c.logFailure()
	for ctx.Err() == nil {
		untilOrder, untilPoll := time.Until(c.orderAt()), c.untilPoll()
		switch {
		case c.isOrdering.Load():
			c.attempt(ctx, hasPort80)
			c.isOrdering.Store(ctx.Err() != nil) // an interrupted order must not look like a success
		case untilPoll <= 0:
			c.poll(ctx)
		case untilOrder <= 0:
			c.requestOrder()
		default:
			c.sleep(ctx, min(untilOrder, untilPoll, clockInterval))
		}
	}
}

// requestOrder has maintain order a certificate regardless of any pause, unless it is ordering one.
func (c *certificates) requestOrder() {
	c.isOrdering.Store(true)
	timing.Wake(c.wake)
}

func (c *certificates) sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-time.After(duration):
	case <-c.wake:
	case <-ctx.Done():
	}
}

// orderAt returns when the next order is due. A failed one is repeated whatever had caused it.
func (c *certificates) orderAt() time.Time {
	current, last := c.current.Load(), c.attempts.Load()
	if current == nil || last.Count > 0 {
		return last.RetryAt
	}
	leaf := current.Leaf
	suggested := c.suggestionFor(leaf).window
	if suggested == (window{}) {
		return whenShareLeft(leaf, renewalShare)
	}
	earliest, latest := last.RetryAt, whenShareLeft(leaf, overdueShare).Add(-lifetimeOf(leaf)/marginShare)
	at := suggested.instantFor(leaf)
	if at.Before(earliest) {
		at = earliest
	}
	if at.After(latest) {
		return latest
	}
	return at
}

// isOverdue reports whether the admins should know that a certificate was not renewed. The authority may revoke it
// after its window.
func (c *certificates) isOverdue(leaf *x509.Certificate) bool {
	end := c.suggestionFor(leaf).window.End
	hasMissedWindow := !end.IsZero() && time.Now().After(end) && c.attempts.Load().Reason != ""
	return hasMissedWindow || untilShareLeft(leaf, overdueShare) <= 0
}

func (c *certificates) suggestionFor(leaf *x509.Certificate) suggestion {
	if last := c.suggestion.Load(); last != nil && last.leaf == leaf {
		return *last
	}
	return suggestion{leaf: leaf}
}

// untilPoll returns the time until the next request for a suggestion. An expired certificate must cause none.
func (c *certificates) untilPoll() time.Duration {
	current := c.current.Load()
	if current == nil || time.Now().After(current.Leaf.NotAfter) {
		return timing.Unbounded
	}
	return time.Until(c.suggestionFor(current.Leaf).pollAt)
}

// poll requests the suggestion for the current certificate. After a failure, the previous one holds.
func (c *certificates) poll(ctx context.Context) {
	next := c.suggestionFor(c.current.Load().Leaf)
	info, err := c.renewalInfo(ctx, next.leaf)
	switch {
	case errors.Is(err, errNoRenewalInfo):
		next.pollAt = time.Now().Add(maxPollInterval)
	case err != nil:
		c.log.Debug("the renewal information is unavailable", "err", err)
		next.pollAt = time.Now().Add(pollBackoff.Delay(next.failures))
		next.failures++
	default:
		if !info.SuggestedWindow.Start.Equal(next.window.Start) {
			c.log.Info("the authority suggests when to renew the certificate", "from", info.SuggestedWindow.Start, "until", info.SuggestedWindow.End, "explanation", info.ExplanationURL)
		}
		interval := min(max(cmp.Or(info.retryAfter, defaultPollInterval), minPollInterval), maxPollInterval)
		next = suggestion{leaf: next.leaf, window: info.SuggestedWindow, pollAt: time.Now().Add(interval)}
	}
	c.suggestion.Store(&next)
}

func lifetimeOf(leaf *x509.Certificate) time.Duration { return leaf.NotAfter.Sub(leaf.NotBefore) }

// whenShareLeft returns when a certificate has 1/share of its lifetime left.
func whenShareLeft(leaf *x509.Certificate, share time.Duration) time.Time {
	return leaf.NotAfter.Add(-lifetimeOf(leaf) / share)
}

func untilShareLeft(leaf *x509.Certificate, share time.Duration) time.Duration {
	return time.Until(whenShareLeft(leaf, share))
}

// Certificate describes the certificate that the server orders itself. It returns false if it orders none.
func (s *Server) Certificate() (demes.CertificateView, bool) {
	c := s.certificates
	if c == nil {
		return demes.CertificateView{}, false
	}
	view := demes.CertificateView{Name: c.name, Ordering: c.isOrdering.Load()} // first, so that the rest is not older
	if current := c.current.Load(); current != nil {
		view.ValidUntil = new(current.Leaf.NotAfter)
	}
	view.Failure = c.attempts.Load().Reason
	if at := c.orderAt(); !view.Ordering && !at.IsZero() {
		view.NextOrder = &at
	}
	return view, true
}

// RenewCertificate begins an order now, unless one is running or the server orders none.
func (s *Server) RenewCertificate() {
	if s.certificates != nil {
		s.certificates.requestOrder()
	}
}
