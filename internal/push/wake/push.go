package wake

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/push"
)

const (
	// typicalDuration is how long a decoy takes until a push has been measured.
	typicalDuration = 300 * time.Millisecond
	warnInterval    = 10 * time.Minute
	// maxWarnings bounds the push services whose last warning is remembered.
	maxWarnings = 256
)

// serviceError is a push service's failure.
type serviceError interface {
	error
	IsGone() bool           // the subscription has ended
	RetryIn() time.Duration // 0: a retry is of no use
}

// outcome is a finished push that its chat has not heard of yet.
type outcome struct {
	wake   push.Wake
	result push.Result
}

// push sends one push, and queues its outcome for the chat.
func (s *Service) push(id demes.ChatID, wake push.Wake) {
	result := push.Result{IsAccepted: true}
	if wake.IsDecoy {
		time.Sleep(time.Duration(s.lastDuration.Load()))
	} else {
		result = s.send(wake)
	}
	s.mu.Lock()
	s.outcomes[id] = append(s.outcomes[id], outcome{wake, result})
	s.mu.Unlock()
	s.cfg.OnChanged()
}

func (s *Service) send(wake push.Wake) push.Result {
	s.slots <- struct{}{}
	defer func() { <-s.slots }()
	to, began := wake.Subscription, time.Now()
	wake.Notification.AtMs = began.UnixMilli()
	body, _ := json.Marshal(wake.Notification) // never fails
	err := s.cfg.Pusher.Wake(s.ctx, to.GetEndpoint(), to.GetKey(), to.GetP256Dh(), to.GetAuth(), wake.Notification.Chat, body)
	s.pushCount.Add(1)
	if err == nil {
		s.lastDuration.Store(int64(min(time.Since(began), closeTimeout)))
		return push.Result{IsAccepted: true}
	}
	result := push.Result{Reason: err.Error()}
	if failure, is := errors.AsType[serviceError](err); is {
		result.IsGone, result.RetryInMs = failure.IsGone(), failure.RetryIn().Milliseconds()
	}
	if !result.IsGone && s.ctx.Err() == nil {
		s.failureCount.Add(1)
		s.warn(to.GetEndpoint(), err)
	}
	return result
}

// PushCounts returns how many pushes were attempted, and how many have failed. An ended subscription is no failure.
func (s *Service) PushCounts() (all, failed uint64) { return s.pushCount.Load(), s.failureCount.Load() }

// warn logs a push service's failure, at most once in warnInterval. The rest of the endpoint is a secret.
func (s *Service) warn(endpoint string, err error) {
	var host string
	if parsed, err := url.Parse(endpoint); err == nil {
		host = parsed.Host
	}
	s.mu.Lock()
	if s.warnings == nil || len(s.warnings) >= maxWarnings {
		s.warnings = map[string]*rate.Sometimes{}
	}
	limit := cmp.Or(s.warnings[host], &rate.Sometimes{Interval: warnInterval})
	s.warnings[host] = limit
	s.mu.Unlock()
	limit.Do(func() { s.cfg.Log.Warn("a push service has not accepted a push", "service", host, "reason", err) })
}

func (s *Service) drainOutcomes(id demes.ChatID) []outcome {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.outcomes[id]
	delete(s.outcomes, id)
	return all
}
