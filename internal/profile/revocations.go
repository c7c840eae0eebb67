package profile

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueRevocations names the profile value that holds all revocations, as a wire.AccountNews.
var valueRevocations = storekey.NewProfile("revocations", storekey.OfAccount, storekey.DeletedOnRestore)

const (
	// MaxRevocations limits the revocations accepted from peers per account. Each names a device that the account has
	// certified, so only a holder of its recovery phrase can reach the limit.
	MaxRevocations = 256
	// maxStrangers is the total above which only revocations of known accounts are stored. Below it, a revocation may
	// arrive before the chat in which it matters.
	maxStrangers = 1024
)

// Revocations stores the signed device revocations known to this device, of its own account and of others. They
// are never deleted (spec/members.md#revocations).
type Revocations struct {
	values  Values
	devices atomic.Pointer[map[wire.AccountDevice]bool] // copy-on-write

	mu      sync.Mutex
	all     []*wire.Revocation // in the order in which they were learned
	signed  map[revocationKey]bool
	count   map[demes.AccountID]int
	unsaved bool
}

// revocationKey identifies a revocation by the revoked device and the signing device.
type revocationKey struct{ revoked, by wire.AccountDevice }

func keyOf(r *wire.Revocation) revocationKey {
	return revocationKey{wire.Certified(r.GetRevoked()), wire.Certified(r.GetBy())}
}

// OpenRevocations loads the device revocations stored in a profile.
func OpenRevocations(values Values) (*Revocations, error) {
	stored, err := loadAccountUpdate(values, valueRevocations)
	if err != nil {
		return nil, err
	}
	r := &Revocations{values: values, signed: map[revocationKey]bool{}, count: map[demes.AccountID]int{}}
	devices := map[wire.AccountDevice]bool{}
	for _, one := range stored.GetRevocations() {
		r.add(one, devices)
	}
	r.devices.Store(&devices)
	r.unsaved = false
	return r, nil
}

func loadAccountUpdate(values Values, name storekey.Profile) (*wire.AccountNews, error) {
	raw, err := values.Value(name)
	if err != nil {
		return nil, err
	}
	news := &wire.AccountNews{}
	return news, wire.Unmarshal(raw, news)
}

// Devices returns the revoked devices. The caller must not change the map.
func (r *Revocations) Devices() map[wire.AccountDevice]bool { return *r.devices.Load() }

// Has reports whether an account has revoked a device.
func (r *Revocations) Has(account demes.AccountID, device demes.DeviceID) bool {
	return r.Devices()[wire.AccountDevice{Account: account, Device: device}]
}

// Revokes reports whether another device has removed that of a profile from its account.
func (r *Revocations) Revokes(me *Profile) bool { return r.Has(me.Account, me.Device) }

// IsNew reports whether a revocation is not among the known ones.
func (r *Revocations) IsNew(one *wire.Revocation) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.signed[keyOf(one)]
}

// All returns the known device revocations, in the order in which this device learned of them. Callers should send
// them in this order, so that a peer accepts them all.
func (r *Revocations) All() []*wire.Revocation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.all)
}

// Revoke signs and persists a revocation of one of the user's devices, identified by cert. If persisting fails,
// the revocation is in effect only in memory until Save succeeds.
func (r *Revocations) Revoke(me *Profile, cert *wire.DeviceCert) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	certs := []*wire.DeviceCert{cert}
	// Peers ignore a revoked device's signatures, so re-sign the revocations that the device had issued.
	for _, one := range r.all {
		if wire.Certified(one.GetBy()) == wire.Certified(cert) {
			certs = append(certs, one.GetRevoked())
		}
	}
	devices := maps.Clone(r.Devices())
	for _, cert := range certs {
		if one := wire.SealRevocation(me.Key, me.Cert, cert); !r.signed[keyOf(one)] {
			r.add(one, devices)
		}
	}
	r.devices.Store(&devices)
	return r.save()
}

// Merge verifies and adds the device revocations received from a peer, and reports whether any was new. If so, the
// caller must call Save. Merge stops at the first forgery. sharesChat reports whether an account shares a chat
// with the user.
func (r *Revocations) Merge(sent []*wire.Revocation, sharesChat func(demes.AccountID) bool) (learned bool, err error) {
	if len(sent) > wire.MaxNews {
		return false, wire.ErrTooLarge
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	devices := r.Devices()
	for _, one := range sent {
		id := keyOf(one)
		// Once many revocations are stored, accept more only from accounts that share a chat with the user.
		full := r.count[id.by.Account] >= MaxRevocations || len(r.all) >= maxStrangers && !sharesChat(id.by.Account)
		// Revocations signed by a revoked device are ignored too.
		if r.signed[id] || devices[id.by] || full {
			continue
		}
		if one, err = wire.OpenRevocation(one); err != nil {
			break
		}
		if !learned {
			devices, learned = maps.Clone(devices), true
		}
		r.add(one, devices)
	}
	r.devices.Store(&devices)
	return learned, err
}

func (r *Revocations) add(one *wire.Revocation, devices map[wire.AccountDevice]bool) {
	id := keyOf(one)
	r.all, r.unsaved = append(r.all, one), true
	r.signed[id], devices[id.revoked] = true, true
	r.count[id.revoked.Account]++
}

// Save persists the revocations if any are unsaved.
func (r *Revocations) Save() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.save()
}

func (r *Revocations) save() error {
	if !r.unsaved {
		return nil
	}
	err := r.values.SetValue(valueRevocations, wire.Marshal(&wire.AccountNews{Revocations: r.all}))
	r.unsaved = err != nil
	return err
}
