// Package prekey keeps this device's prekey, with which another person can admit it to a new chat while it is away
// (spec/members.md#prekeys).
package prekey

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

var (
	valueKeys = storekey.NewProfile("prepared joins", storekey.OfDevice, storekey.DeletedOnRestore)
	// valueUnfounded has, in format 6, the secrets of chats that were never founded. Open erases it.
	valueUnfounded = storekey.NewProfile("prepared chats", storekey.OfDevice, storekey.DeletedOnRestore)
)

// In ms.
const (
	day = int64(24 * time.Hour / time.Millisecond)
	// lifetime is for how long a prekey admits a device that stays away.
	lifetime = 180 * day
	// maxAge is when a running device replaces an unused prekey.
	maxAge = 7 * day
	// grace is for how long a prekey's secrets outlast the servers' copies, for an offer that is still being written.
	grace = day
)

// maxKeys bounds the stored secrets, for a device that cannot reach one of its servers.
const maxKeys = 256

// Store is the part of the profile's store that this package uses; see journal.Store.
type Store interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
	Erase() error
}

// Config holds the dependencies of a Ring.
type Config struct {
	Store     Store
	Self      demes.DeviceID
	IsCopy    bool // the profile is an old copy, so it shares its secrets with the original
	IsBrowser bool
	Chat      func() session.Config
	Name      func() string
	Now       func() demes.Now
}

// key is a key package with its secrets. It is stored as JSON under its field names.
type key struct {
	Keys     []byte
	NotAfter int64        // Unix ms when it is erased
	Prekey   []byte       `json:",omitempty"` // its letter
	Chat     demes.ChatID `json:",omitzero"`  // in its place, from format 6: the one chat that it is for
	MadeAt   int64        `json:",omitempty"` // Unix ms
	Name     string       `json:",omitempty"` // the user's, as the prekey has it
	IsUsed   bool         `json:",omitempty"`
}

// stored is the list of one device key.
type stored struct {
	Device demes.DeviceID
	All    []key // oldest first; the last is the current prekey
}

// Ring holds the current prekey, and the earlier ones that an offer may still name. It is safe for concurrent use.
type Ring struct {
	cfg Config

	mu  sync.Mutex
	all []key
}

// Open loads the prekeys. A copied profile erases them.
func Open(cfg Config) (*Ring, error) {
	if err := eraseUnfounded(cfg.Store); err != nil {
		return nil, fmt.Errorf("erase unused secrets: %w", err)
	}
	r, list := &Ring{cfg: cfg}, stored{}
	raw, err := cfg.Store.Value(valueKeys)
	if err != nil || len(raw) == 0 {
		return r, err
	}
	if json.Unmarshal(raw, &list) != nil || list.Device != cfg.Self || cfg.IsCopy {
		return r, r.save(nil, true)
	}
	r.all = list.All
	return r, nil
}

func eraseUnfounded(store Store) error {
	raw, err := store.Value(valueUnfounded)
	if err != nil || len(raw) == 0 {
		return err
	}
	if err := store.SetValue(valueUnfounded, nil); err != nil {
		return err
	}
	return store.Erase()
}

// save persists other keys. With erase, it also wipes earlier versions from the disk. r.mu must be held.
func (r *Ring) save(next []key, erase bool) error {
	raw, _ := json.Marshal(stored{r.cfg.Self, next}) // never fails
	if err := r.cfg.Store.SetValue(valueKeys, raw); err != nil {
		return fmt.Errorf("store the prekeys: %w", err)
	}
	r.all = next
	if erase {
		return r.cfg.Store.Erase()
	}
	return nil
}

// Current returns the prekey to publish, or nil. Its secrets are durable.
func (r *Ring) Current() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current().Prekey
}

func (r *Ring) current() key {
	if len(r.all) == 0 {
		return key{}
	}
	return r.all[len(r.all)-1]
}

// KeysFor returns the secrets of the key package with which an offer has admitted this device, or nil. The next Renew
// replaces that prekey.
func (r *Ring) KeysFor(link *wire.Link) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, k := range r.all {
		isNamed := slices.ContainsFunc(link.GetPrekeys(), func(id []byte) bool { return bytes.Equal(id, wire.PrekeyID(k.Prekey)) })
		if isNamed || k.Prekey == nil && bytes.Equal(k.Chat[:], link.GetChat()) {
			r.all[i].IsUsed = true
			return k.Keys
		}
	}
	return nil
}

// Renew makes a prekey if the current one is missing, used or old, or has another name. It then erases those that admit
// nobody any more. It reports whether it made one.
func (r *Ring) Renew() (isNew bool, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	current := r.current()
	age := r.cfg.Now().Wall - current.MadeAt
	isFresh := current.Prekey != nil && !current.IsUsed && -day < age && age < maxAge
	if isFresh && current.Name == r.cfg.Name() {
		return false, nil
	}
	made, err := r.make()
	if err != nil {
		return false, err
	}
	// Prune waits for all servers, which may never come.
	next := slices.DeleteFunc(slices.Clone(r.all), func(k key) bool { return k.Prekey != nil && k.MadeAt+lifetime <= made.MadeAt })
	next = next[max(0, len(next)+1-maxKeys):]
	return true, r.save(append(next, made), len(next) < len(r.all))
}

func (r *Ring) make() (key, error) {
	cfg, now := r.cfg.Chat(), r.cfg.Now().Wall
	secrets, err := keys.NewPrekeyPackage(cfg, cmp.Or(cfg.Suite, mls.XWing))
	if err != nil {
		return key{}, fmt.Errorf("make a prekey: %w", err)
	}
	k := key{NotAfter: now + lifetime, MadeAt: now, Name: r.cfg.Name()}
	k.Keys, err = secrets.MarshalBinary()
	if err != nil {
		return key{}, fmt.Errorf("make a prekey: %w", err)
	}
	keyPackage := secrets.KeyPackage.Bytes()
	sum := demes.Sum(keyPackage)
	body := &wire.JoinBody{Prekey: true, Cert: cfg.Cert, Name: k.Name, KeyPackageHash: sum[:], NotAfterMs: k.NotAfter, Rules: wire.Rules}
	if r.cfg.IsBrowser {
		body.Addresses = []string{wire.BrowserAddress}
	}
	ask := &wire.JoinAsk{Request: wire.SealJoin(cfg.Key, nil, body), KeyPackage: keyPackage, BeganMs: 1} // as for any offer
	replyKey := wire.EnvelopeKey(wire.JoinSeed(k.Keys)).PublicKey().Bytes()
	k.Prekey = wire.SealLetter(cfg.Key, &wire.LetterBody{Join: ask, Ask: &wire.EnclosureAsk{Key: replyKey}})
	return k, nil
}

// Prune erases the secrets that have expired. If published is the current prekey, the earlier ones expire after the grace.
// Call it when all servers have published, and all offers that wait for this device are handled.
func (r *Ring) Prune(published []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, next, hasChanged := r.cfg.Now().Wall, []key{}, false
	isReplaced := published != nil && bytes.Equal(published, r.current().Prekey)
	for _, k := range r.all {
		isEarlier := isReplaced && k.Prekey != nil && !bytes.Equal(k.Prekey, published)
		if (isEarlier || k.Prekey == nil && k.IsUsed) && k.NotAfter > now+grace {
			k.NotAfter, hasChanged = now+grace, true
		}
		if k.NotAfter > now {
			next = append(next, k)
		}
	}
	hasLost := len(next) < len(r.all)
	if !hasChanged && !hasLost {
		return nil
	}
	return r.save(next, hasLost)
}
