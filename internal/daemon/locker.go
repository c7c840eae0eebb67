package daemon

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/accountroutes"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/store"
)

const (
	// After a wrong passphrase the next attempt waits for minAttemptDelay, with exponential backoff up to
	// maxAttemptDelay. This slows down attempts over the API; somebody who has the files is slowed down by argon2id
	// alone.
	minAttemptDelay = 200 * time.Millisecond
	maxAttemptDelay = 10 * time.Second
)

// profileKeys changes how the key of an open profile is protected: a *keystore.Key, or a
// fake in tests.
type profileKeys interface {
	KeyStorage() (keystore.KeyStorage, error)
	CheckPassphrase(text string) error
	SetPassphrase(text string, ring keystore.Ring) error
	RemovePassphrase(ring keystore.Ring, fallback func(error)) error
}

// locker opens, locks and unlocks the profile of a node. It implements accountroutes.Lock.
type locker struct {
	cfg      Config // guarded by turn
	open     opener
	keychain keystore.Ring // nil: none
	log      *slog.Logger
	pause    func(context.Context, time.Duration) bool

	// Called after a node was opened, and before it is closed. Set before anything is served.
	onOpen  func(*openedNode)
	onClose func()

	turn  chan struct{} // holds a token while somebody opens, locks or tries a passphrase
	fails int           // wrong passphrases in a row; guarded by turn

	mu   sync.Mutex  // guards what follows; changing it also needs the turn
	node *openedNode // nil while locked
	hold *store.Hold // keeps other processes out of a locked profile
}

func newLocker(cfg Config, open opener) *locker {
	return &locker{
		cfg: cfg, open: open, keychain: cfg.Keychain, log: cfg.Log, pause: timing.Sleep, turn: make(chan struct{}, 1),
		onOpen: func(*openedNode) {}, onClose: func() {},
	}
}

// begin opens the profile. A profile that has a passphrase stays locked unless the
// passphrase is given.
func (l *locker) begin(passphrase string) error {
	storage, err := keystore.StorageOfKey(l.cfg.Dir)
	switch {
	case err != nil:
		return err
	case passphrase != "":
		return l.start(keystore.Passphrase{Text: passphrase, Ring: l.keychain})
	case storage == keystore.KeyPassphrase:
		hold, err := store.HoldProfile(l.cfg.Dir)
		l.set(nil, hold)
		return err
	}
	return l.start(l.remembered())
}

// remembered is the key of a profile without a passphrase.
func (l *locker) remembered() keystore.KeySource {
	return keystore.Remembered{Ring: l.keychain, Fallback: l.fellBack}
}

func (l *locker) fellBack(reason error) {
	if l.cfg.Keeper || l.cfg.IfNew.Keeper { // its key opens no message
		return
	}
	l.log.Info("no keychain available: the key of your chats is in the file key; anyone who copies the whole data folder can read your chats", "reason", reason)
}

// start opens the node with its key.
func (l *locker) start(key keystore.KeySource) error {
	var node *openedNode
	err := l.cfg.reserve.Spend(func() (err error) {
		node, err = l.open(l.cfg, key)
		return err
	})
	if err != nil {
		return err
	}
	l.cfg.Name, l.cfg.OpenLobby, l.cfg.Enrol = "", false, nil // they are for the first start, not for each unlocking
	l.set(node, nil)
	return nil
}

func (l *locker) set(node *openedNode, hold *store.Hold) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.node, l.hold = node, hold
}

// current is the running node; nil while the profile is locked.
func (l *locker) current() *openedNode {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.node
}

// acquire waits for l.turn, the lock that serializes opening, locking and passphrase attempts, or until ctx ends.
// On success the caller must call release.
func (l *locker) acquire(ctx context.Context) error {
	select {
	case l.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *locker) release() { <-l.turn }

// end closes the node, or releases the locked profile.
func (l *locker) end() error {
	l.turn <- struct{}{}
	defer l.release()
	node, hold := l.current(), l.hold
	l.set(nil, nil)
	switch {
	case node != nil:
		return node.leave()
	case hold != nil:
		return hold.Release()
	}
	return nil
}

// State implements accountroutes.Lock.
func (l *locker) State() (demes.LockView, error) {
	node := l.current()
	if node == nil {
		return demes.LockView{Locked: true, HasPassphrase: true, Key: string(keystore.KeyPassphrase)}, nil
	}
	storage, err := node.keyStorage()
	return demes.LockView{HasPassphrase: storage == keystore.KeyPassphrase, Key: string(storage)}, err
}

// passphraseBackoff spaces the attempts after a wrong passphrase.
var passphraseBackoff = timing.Backoff[time.Duration]{Min: minAttemptDelay, Max: maxAttemptDelay}

// attempt tries a passphrase, after a delay if the last ones were wrong. The caller has the
// turn, so that simultaneous attempts wait for each other.
func (l *locker) attempt(ctx context.Context, try func() error) error {
	if l.fails > 0 {
		if !l.pause(ctx, passphraseBackoff.Delay(l.fails-1)) {
			return ctx.Err()
		}
	}
	err := try()
	switch {
	case err == nil:
		l.fails = 0
	case errors.Is(err, &demes.Error{Code: demes.CodeWrongPassphrase}):
		l.fails++
	}
	return err
}

// Unlock implements accountroutes.Lock.
func (l *locker) Unlock(ctx context.Context, passphrase string) error {
	if err := l.acquire(ctx); err != nil {
		return err
	}
	defer l.release()
	if l.current() != nil {
		return nil
	}
	err := l.attempt(ctx, func() error { return l.unlock(passphrase) })
	if err == nil {
		l.onOpen(l.current())
	}
	return err
}

// unlock releases the profile, so that the store can open it.
func (l *locker) unlock(passphrase string) error {
	if l.hold != nil {
		if err := l.hold.Release(); err != nil {
			l.log.Warn("the locked profile could not be released", "error", err)
		}
		l.set(nil, nil)
	}
	if err := l.start(keystore.Passphrase{Text: passphrase, Ring: l.keychain}); err != nil {
		l.holdProfile()
		return withoutNode(err)
	}
	return nil
}

// holdProfile keeps other processes out of the locked profile.
func (l *locker) holdProfile() {
	hold, err := store.HoldProfile(l.cfg.Dir)
	if err != nil {
		l.log.Warn("the locked profile is not protected from a second node: do not start one", "error", err)
	}
	l.set(nil, hold)
}

// Lock implements accountroutes.Lock.
func (l *locker) Lock(ctx context.Context) error {
	return l.whileOpen(ctx, func(node *openedNode, storage keystore.KeyStorage) error {
		if storage != keystore.KeyPassphrase {
			return demes.Problem(demes.CodeNoPassphrase, "DeMes can only be locked with a passphrase", "Set one: demes node passphrase set")
		}
		l.closeNode(node)
		l.holdProfile()
		return nil
	})
}

// Reopen implements accountroutes.Lock. The passphrase is not kept in memory, so a profile that has
// one is locked afterwards.
func (l *locker) Reopen(ctx context.Context) error {
	return l.whileOpen(ctx, func(node *openedNode, storage keystore.KeyStorage) error {
		l.closeNode(node)
		if storage == keystore.KeyPassphrase {
			l.holdProfile()
			return nil
		}
		if err := l.start(l.remembered()); err != nil {
			return withoutNode(err)
		}
		l.onOpen(l.current())
		return nil
	})
}

// whileOpen calls act with the running node and the place of its key, unless the profile is
// locked. Nobody else opens or locks the profile meanwhile.
func (l *locker) whileOpen(ctx context.Context, act func(*openedNode, keystore.KeyStorage) error) error {
	if err := l.acquire(ctx); err != nil {
		return err
	}
	defer l.release()
	node := l.current()
	if node == nil {
		return nil
	}
	storage, err := node.keyStorage()
	if err != nil {
		return err
	}
	return act(node, storage)
}

func (l *locker) closeNode(node *openedNode) {
	l.onClose()
	l.set(nil, nil)
	if err := node.leave(); err != nil {
		l.log.Error("the node did not leave cleanly", "error", err)
	}
}

// Check implements accountroutes.Lock.
func (l *locker) Check(ctx context.Context, passphrase string) error {
	if err := l.acquire(ctx); err != nil {
		return err
	}
	defer l.release()
	_, err := l.check(ctx, passphrase)
	return err
}

// check checks the passphrase if there is one, and returns the keys of the profile.
func (l *locker) check(ctx context.Context, passphrase string) (profileKeys, error) {
	node := l.current()
	if node == nil {
		return nil, demes.Problem(demes.CodeLocked, "DeMes is locked", "Unlock it first: demes node unlock")
	}
	if storage, err := node.keyStorage(); err != nil || storage != keystore.KeyPassphrase {
		return node.keys, err
	}
	return node.keys, l.attempt(ctx, func() error { return node.keys.CheckPassphrase(passphrase) })
}

// SetPassphrase implements accountroutes.Lock.
func (l *locker) SetPassphrase(ctx context.Context, old, new string) error {
	if err := l.acquire(ctx); err != nil {
		return err
	}
	defer l.release()
	keys, err := l.check(ctx, old)
	switch {
	case err != nil:
		return err
	case keys == nil:
		return demes.Problem(demes.CodeNotAllowed, "This profile cannot have a passphrase", "Start DeMes with demes run.")
	case new == "":
		return keys.RemovePassphrase(l.keychain, l.fellBack)
	}
	return l.cfg.reserve.Spend(func() error { return keys.SetPassphrase(new, l.keychain) })
}

var _ accountroutes.Lock = (*locker)(nil)
