package push

import (
	"context"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/platform/webclient"
)

// maxWoken bounds the subscriptions whose tokens a Waker caches.
const maxWoken = 1024

// Waker sends pushes to browsers that have given out their own signing key: members who use the
// browser app. Its caller does the queueing, by the rules of a Sender. It is safe for concurrent use.
type Waker struct {
	options Options
	client  *webclient.Client

	mu    sync.Mutex
	woken map[string]*woken // by signing key
}

// woken is the state of one subscription.
type woken struct {
	signer   *signer
	failures int // in a row
}

// NewWaker returns a Waker that contacts only the services that options allow.
func NewWaker(options Options) *Waker {
	return &Waker{options: options, client: options.newClient(), woken: map[string]*woken{}}
}

// Close releases the Waker's idle connections.
func (w *Waker) Close() { w.client.CloseIdleConnections() }

// Wake sends a push to endpoint, signed with key. If the service fails, the error has the methods IsGone and
// RetryIn. With the browser's keys p256dh and auth its body is plain, encrypted. That must not be empty, because
// Microsoft's service may drop an empty push. It replaces a push of the same chat that still waits at the service.
func (w *Waker) Wake(ctx context.Context, endpoint string, key, p256dh, auth []byte, chat string, plain []byte) error {
	if err := checkEndpoint(endpoint); err != nil {
		return err
	}
	if err := w.options.checkService(Origin(endpoint)); err != nil {
		return err
	}
	to, err := w.stateOf(key)
	if err != nil {
		return err
	}
	var body []byte
	if len(p256dh) > 0 {
		body, err = encrypt(Subscription{Key: p256dh, Auth: auth}, plain)
		if err != nil {
			return err
		}
	}
	result := send(ctx, w.client, to.signer, message{endpoint: endpoint, topic: topic(Subscription{Auth: key}, chat), ttl: notificationTTL, body: body})
	w.mu.Lock()
	defer w.mu.Unlock()
	if result.err == nil {
		to.failures = 0
		return nil
	}
	to.failures++
	return wakeError{result.err, result.isGone(), result.retryDelay(to.failures)}
}

func (w *Waker) stateOf(key []byte) (*woken, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if known := w.woken[string(key)]; known != nil {
		return known, nil
	}
	by, err := newSigner(key)
	if err != nil {
		return nil, err
	}
	if len(w.woken) >= maxWoken {
		clear(w.woken)
	}
	w.woken[string(key)] = &woken{signer: by}
	return w.woken[string(key)], nil
}

type wakeError struct {
	error
	isGone  bool
	retryIn time.Duration
}

func (e wakeError) Unwrap() error          { return e.error }
func (e wakeError) IsGone() bool           { return e.isGone }
func (e wakeError) RetryIn() time.Duration { return e.retryIn }
