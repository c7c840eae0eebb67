// Package wake lets a chat's server wake the closed browsers of its members, by Web Push (spec/server.md#pushes).
//
// Package chat/push carries the subscriptions, and decides whom to wake. Service does the rest, in three roles:
//
//   - In a browser, it stores the subscription and the user's choices, and tells each chat which pushes it wants.
//   - On an author's device, it seals the excerpt of a message, which only the readers' browsers can open.
//   - On a server, it sends the pushes, and shares subscriptions and counts between the chats.
package wake

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueState is the profile key under which the state is stored, as JSON.
var valueState = storekey.NewProfile("wake", storekey.OfDevice, storekey.KeptOnRestore)

const (
	// maxPushes bounds the pushes in progress. Further ones wait.
	maxPushes = 256
	// closeTimeout is how long Close waits for the pushes in progress.
	closeTimeout = 3 * time.Second
)

// Store is the subset of the profile's store that this package uses; see journal.Store.
type Store interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Pusher sends pushes; see push.Waker. Its errors may be a serviceError.
type Pusher interface {
	Wake(ctx context.Context, endpoint string, key, p256dh, auth []byte, chat string, plain []byte) error
	Close()
}

// Config holds the dependencies of a Service.
type Config struct {
	Store     Store
	Key       ed25519.PrivateKey // of this device
	Browser   bool               // this node runs in a browser: it can be woken, and wakes nobody
	Pusher    Pusher             // nil: no push is sent
	OnChanged func()             // makes every chat call Prepare
	// IsFromStranger reports whether a chat is a request by somebody with whom the user shares no accepted chat.
	IsFromStranger func(demes.ChatID) bool
	Now            func() demes.Now
	Log            *slog.Logger
}

// state is what survives a restart of a browser.
type state struct {
	On         bool   `json:"on,omitempty"`
	PrivateKey []byte `json:"private_key,omitempty"`
	NextKey    []byte `json:"next_key,omitempty"`   // replaces PrivateKey when the page has subscribed with it
	PublicKey  string `json:"public_key,omitempty"` // of the newer of the two
	Endpoint   string `json:"endpoint,omitempty"`   // empty: the page has not subscribed with PrivateKey
	P256dh     []byte `json:"p256dh,omitempty"`
	Auth       []byte `json:"auth,omitempty"`
	// IsForServers is false for a key that was stored up to release 0.0.8. Members may hold that, so Open replaces it.
	IsForServers bool `json:"is_for_servers,omitempty"`
	// Servers has those that got the key through a chat that the user has accepted.
	Servers []demes.DeviceID `json:"servers,omitempty"`

	Excerpts   demes.PreviewChoice `json:"previews,omitempty"`
	ExcerptKey []byte              `json:"preview_key,omitempty"` // signed and encoded
}

// Service is a node's part in waking browsers. It is safe for concurrent use.
type Service struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	slots  chan struct{} // a semaphore for the pushes in progress
	pushes sync.WaitGroup

	mu       sync.Mutex
	state    state
	changed  chan struct{} // closed and replaced by Notify
	outcomes map[demes.ChatID][]outcome
	test     test
	warnings map[string]*rate.Sometimes // by push service

	pushCount, failureCount atomic.Uint64
	lastDuration            atomic.Int64 // of a push that was accepted, in ns
	directory               directory
}

// Open loads the user's choices. If they cannot be read, nobody is woken.
func Open(cfg Config) *Service {
	s := &Service{cfg: cfg, slots: make(chan struct{}, maxPushes), changed: make(chan struct{}), outcomes: map[demes.ChatID][]outcome{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.lastDuration.Store(int64(typicalDuration))
	raw, err := cfg.Store.Value(valueState)
	if err != nil || json.Unmarshal(raw, &s.state) != nil {
		s.state = state{}
	}
	if s.state.PublicKey != "" && !s.state.IsForServers {
		s.warnUnlessRenewed(s.persist(prepareNextKey))
	}
	return s
}

func (s *Service) warnUnlessRenewed(err error) {
	if err != nil {
		s.cfg.Log.Warn("the key of the push subscription was not replaced", "err", err)
	}
}

// Close waits for the pushes in progress, and cancels them after closeTimeout. The chats must have stopped.
func (s *Service) Close() {
	timeout := time.AfterFunc(closeTimeout, s.cancel)
	s.pushes.Wait()
	timeout.Stop()
	s.cancel()
	if s.cfg.Pusher != nil {
		s.cfg.Pusher.Close()
	}
}

func (s *Service) current() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// update persists an edit of the state, and then applies it. A failure notifies nobody, or the chats would retry in a loop.
func (s *Service) update(edit func(*state) error) error {
	err := s.persist(edit)
	if err == nil {
		s.Notify()
	}
	return err
}

func (s *Service) persist(edit func(*state) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.state
	if err := edit(&next); err != nil {
		return err
	}
	raw, _ := json.Marshal(next) // never fails
	if err := s.cfg.Store.SetValue(valueState, raw); err != nil {
		return fmt.Errorf("store the settings for waking: %w", err)
	}
	s.state = next
	return nil
}

// Prepare calls Resubscribe in a browser. On a server, it gives a chat the outcomes of its pushes. The chat's goroutine
// calls it before each iteration of its event loop.
func (s *Service) Prepare(c *chat.Chat, mute push.Mute) {
	if s.cfg.Browser {
		s.Resubscribe(c, mute)
		return
	}
	if c.Facts().Config().Server.Origin != "" {
		c.Pushes().SetElsewhere(s.directory.find)
	}
	for _, one := range s.drainOutcomes(c.Facts().ChatID()) {
		c.Pushes().Finished(one.wake, one.result)
	}
}

// Update sends the pushes that a chat asks for, and replaces a subscription that is of no more use. The chat's
// goroutine calls it after each iteration of its event loop.
func (s *Service) Update(c *chat.Chat) {
	if spent := c.PushMemos().SpentSubscription(); spent != nil {
		s.renew(spent)
	}
	if s.cfg.Pusher == nil || !c.Facts().IsKeeper() {
		return
	}
	s.directory.update(c)
	for _, wake := range c.Pushes().DrainWakes() {
		id := c.Facts().ChatID()
		wake.Notification.Corrections = s.directory.corrections(wake.To, id)
		s.pushes.Go(func() { s.push(id, wake) })
	}
}
