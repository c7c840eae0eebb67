// Package push sends a node's notifications to browsers in which the UI is closed, through their push services:
// Web Push (RFC 8030), encrypted (RFC 8291) and signed (RFC 8292).
//
// The node decides what is worth a notification. Each browser has a queue and a goroutine of its
// own (deliver.go), so that a slow service delays nobody else. Every push shows a notification:
// Safari ends a subscription whose pushes do not.
package push

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/webclient"
	"github.com/demes-chat/demes/internal/view/live"
)

// Node is what a Sender needs of a node.
type Node interface {
	Skim(ctx context.Context, run string, since uint64) (events <-chan demes.LiveEvent, missed bool)
	Chat(ctx context.Context, id demes.ChatID) (demes.ChatView, error)
	Chats(ctx context.Context) ([]demes.ChatView, error)
	FindMessage(ctx context.Context, id demes.ChatID, message demes.EventID) (demes.MessageView, error)
	PushState() ([]byte, error)
	SavePushState(data []byte) error
}

// Options are the choices of whoever starts a node.
type Options struct {
	OwnService string // the origin of a push service that may be in a private network; empty: none
	OnlyOwn    bool   // no other service is contacted

	// Words returns the title and the text of a notification. nil: the notification's own are used.
	Words     func(notice demes.NotifyView, language string) (title, text string)
	Transport http.RoundTripper // for tests; nil: the network
}

// Status says how push works for one browser.
type Status struct {
	Browser string
	Service string // the origin of its push service; empty: the service has ended the subscription
	Since   time.Time
	Pushed  time.Time // when the service last accepted a push in this run
	Problem string    // why the last push failed
}

// state is what is stored, in the node's encrypted database.
type state struct {
	Key      []byte           `json:"key"` // signs the tokens
	Browsers map[string]entry `json:"browsers"`
}

// entry is a browser whose user has turned push on. It has no endpoint after the service has
// ended the subscription.
type entry struct {
	Subscription
	Since time.Time `json:"since"`
}

// receiver is a subscription at work.
type receiver struct {
	browser  string
	endpoint string
	queue    *queue
	stop     context.CancelFunc

	pushed  time.Time // guarded by Sender.mu
	problem string    // guarded by Sender.mu
}

// Sender pushes the notifications of one node. Without a subscription, it runs nothing and does
// not listen to the node.
type Sender struct {
	node       Node
	options    Options
	isSignedIn func(browser string) bool
	log        *slog.Logger
	client     *webclient.Client
	running    sync.WaitGroup

	mu           sync.Mutex
	unusable     error // the state cannot be read, or the sender is closed
	state        state
	signer       *signer // nil until a browser asks for the key
	receivers    map[string]*receiver
	shownLocally map[string]uint64  // by chat: the last notify event that was shown on this computer
	unfollow     context.CancelFunc // nil: the node is not listened to
}

// Open starts to push to the stored subscriptions, each as long as its browser is signed in.
func Open(node Node, options Options, isSignedIn func(browser string) bool, log *slog.Logger) *Sender {
	if options.Words == nil {
		options.Words = plainWords
	}
	s := &Sender{node: node, options: options, isSignedIn: isSignedIn, log: log, client: options.newClient(), receivers: map[string]*receiver{}, shownLocally: map[string]uint64{}}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.load(); err != nil {
		s.state, s.unusable = state{}, fmt.Errorf("read push subscriptions: %w", err)
		log.Warn("no push notifications are sent", "error", s.unusable)
	}
	s.reconcile()
	return s
}

func (s *Sender) load() error {
	raw, err := s.node.PushState()
	if err != nil || len(raw) == 0 {
		return err
	}
	if err := json.Unmarshal(raw, &s.state); err != nil {
		return err
	}
	s.signer, err = newSigner(s.state.Key)
	return err
}

// Close ends all requests and waits for the goroutines. What has not been pushed is dropped.
func (s *Sender) Close() {
	s.mu.Lock()
	s.state, s.unusable = state{}, demes.Problem(demes.CodeLocked, "DeMes is locked", "Unlock it first: demes node unlock")
	s.reconcile()
	s.mu.Unlock()
	s.running.Wait()
	s.client.CloseIdleConnections()
}

// Key returns the public key with which browsers subscribe, as base64url.
func (s *Sender) Key() (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ensureKey(); err != nil {
		return "", err
	}
	return s.signer.public, nil
}

// ensureKey generates and persists the signing key, unless it exists. s.mu must be held.
func (s *Sender) ensureKey() error {
	if s.unusable != nil || s.signer != nil {
		return s.unusable
	}
	key, err := newKey()
	if err == nil {
		err = s.persist(state{Key: key})
	}
	if err == nil {
		s.signer, err = newSigner(key)
	}
	return err
}

// List returns the browsers for which push is on, oldest first.
func (s *Sender) List() []Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropSignedOut()
	var all []Status
	for browser, e := range s.state.Browsers {
		status := Status{Browser: browser, Service: Origin(e.Endpoint), Since: e.Since}
		if r := s.receivers[browser]; r != nil {
			status.Pushed, status.Problem = r.pushed, r.problem
		}
		all = append(all, status)
	}
	slices.SortFunc(all, func(a, b Status) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Browser, b.Browser)) })
	return all
}

// Subscribe turns push on for a browser, or replaces its subscription. With renew, it does only
// the latter. Without a language, the browser keeps its own.
func (s *Sender) Subscribe(browser string, to Subscription, renew bool) error {
	if err := s.options.check(to); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ensureKey(); err != nil {
		return err
	}
	old, isOn := s.state.Browsers[browser]
	if renew && !isOn {
		return demes.Problem(demes.CodeNotAllowed, "Push is off for this browser", "Turn it on in the page.")
	}
	to.Language, to.Local = cmp.Or(to.Language, old.Language), to.Local || old.Local
	return s.update(func(browsers map[string]entry) {
		maps.DeleteFunc(browsers, func(_ string, e entry) bool { return e.Endpoint == to.Endpoint }) // it has signed in anew
		browsers[browser] = entry{to, cmp.Or(old.Since, time.Now().UTC().Truncate(time.Second))}
	})
}

// Unsubscribe turns push off for a browser.
func (s *Sender) Unsubscribe(browser string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.update(func(browsers map[string]entry) { delete(browsers, browser) })
}

// DropSignedOut forgets the browsers that are signed out. That is also done before each push.
func (s *Sender) DropSignedOut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropSignedOut()
}

func (s *Sender) dropSignedOut() {
	s.updateOrLog(func(browsers map[string]entry) {
		maps.DeleteFunc(browsers, func(browser string, _ entry) bool { return !s.isSignedIn(browser) })
	})
}

// updateOrLog applies an edit of the subscriptions even if it cannot be persisted, and logs that failure. s.mu
// must be held.
func (s *Sender) updateOrLog(edit func(map[string]entry)) {
	if err := s.update(edit); err != nil && s.unusable == nil {
		s.log.Warn("an ended push subscription stays in the database", "error", err)
		edit(s.state.Browsers)
		s.reconcile()
	}
}

// update persists an edit of the subscriptions, and then applies it. s.mu must be held.
func (s *Sender) update(edit func(map[string]entry)) error {
	if s.unusable != nil {
		return s.unusable
	}
	next := state{Key: s.state.Key, Browsers: map[string]entry{}}
	maps.Copy(next.Browsers, s.state.Browsers)
	edit(next.Browsers)
	if maps.EqualFunc(next.Browsers, s.state.Browsers, func(a, b entry) bool { return reflect.DeepEqual(a, b) }) {
		return nil
	}
	defer s.reconcile()
	return s.persist(next)
}

func (s *Sender) persist(next state) error {
	raw, err := json.Marshal(next)
	if err == nil {
		err = s.node.SavePushState(raw)
	}
	if err == nil {
		s.state = next
	}
	return err
}

// reconcile starts and stops goroutines, so that each subscription has one. A renewed subscription inherits the
// queue of the old one. s.mu must be held.
func (s *Sender) reconcile() {
	before := s.receivers
	s.receivers = map[string]*receiver{}
	for browser, e := range s.state.Browsers {
		if r := before[browser]; r != nil && r.endpoint == e.Endpoint {
			s.receivers[browser] = r
		} else if e.Endpoint != "" {
			s.receivers[browser] = s.start(browser, e.Endpoint, r)
		}
	}
	for browser, r := range before {
		if s.receivers[browser] != r {
			r.stop()
		}
	}
	s.listen(len(s.receivers) > 0)
}

func (s *Sender) start(browser, endpoint string, old *receiver) *receiver {
	ctx, stop := context.WithCancel(context.Background())
	r := &receiver{browser: browser, endpoint: endpoint, queue: newQueue(), stop: stop}
	if old != nil {
		old.queue.moveTo(r.queue)
	}
	s.running.Go(func() { s.deliver(ctx, r) })
	return r
}

// listen starts or stops following the node, which does more work while anybody listens.
func (s *Sender) listen(on bool) {
	switch {
	case on && s.unfollow == nil:
		ctx, stop := context.WithCancel(context.Background())
		events, _ := s.node.Skim(ctx, "", live.FromNow)
		s.unfollow = stop
		s.running.Go(func() { s.follow(ctx, events) })
	case !on && s.unfollow != nil:
		s.unfollow()
		s.unfollow = nil
	}
}
