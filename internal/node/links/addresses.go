package links

import (
	"encoding/json"
	"errors"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueAddresses names the profile value that holds the addresses at which devices were reached, as JSON.
var valueAddresses = storekey.NewProfile("addresses", storekey.OfDevice, storekey.KeptOnRestore)

const (
	// maxStoredDevices limits the devices whose addresses are persisted.
	maxStoredDevices = 1024
	// minSaveInterval is the minimum time between two writes of the addresses, in milliseconds: a device that joins a
	// large chat reaches every member within seconds.
	minSaveInterval = 10_000
)

// Values is a profile's key-value store; see node.Store.
type Values interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Addresses is a persistent cache of the addresses at which devices were reached. A member that has moved may have
// been unable to announce its new address.
type Addresses struct {
	values Values
	log    *slog.Logger
	all    map[demes.DeviceID][]string

	unsaved bool
	savedAt int64 // Mono ms
}

// ReadAddresses loads the persisted cache of peer addresses, for use by a single Dialer. Corrupt data is logged
// and ignored.
func ReadAddresses(values Values, log *slog.Logger) (*Addresses, error) {
	a := &Addresses{values: values, log: log, all: map[demes.DeviceID][]string{}}
	raw, err := values.Value(valueAddresses)
	if err != nil && !errors.Is(err, &demes.Error{Code: demes.CodeProfileDamaged}) {
		return nil, err
	}
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &a.all)
	}
	if err != nil {
		log.Warn("the addresses of devices are damaged; members tell them again", "err", err)
	}
	return a, nil
}

// dialAddresses returns the addresses at which to dial d, without duplicates. The cached addresses at which d was
// last reached come first, followed by the given ones.
func (a *Addresses) dialAddresses(d demes.DeviceID, known []string) []string {
	all := append(slices.Clone(a.all[d]), known...)
	seen := map[string]bool{}
	all = slices.DeleteFunc(all, func(address string) bool { was := seen[address]; seen[address] = true; return was })
	return all[:min(len(all), wire.MaxAddresses)]
}

// update caches the addresses at which devices were just reached, and evicts stale or excess entries.
func (a *Addresses) update(reached, peers map[demes.DeviceID][]string) {
	for d, addresses := range reached {
		if !slices.Equal(a.all[d], addresses) {
			a.all[d], a.unsaved = addresses, true
		}
	}
	if !a.unsaved {
		return
	}
	// Before the cache is saved, evict the devices that are no longer peers, and any beyond maxStoredDevices.
	for d := range a.all {
		if _, peer := peers[d]; !peer || len(a.all) > maxStoredDevices {
			delete(a.all, d)
		}
	}
}

// save persists the address cache if it has changed, at most once per minSaveInterval. It returns the milliseconds
// to wait before calling save again, or 0 if no write is outstanding. now is in monotonic ms.
func (a *Addresses) save(now int64) (left int64) {
	if !a.unsaved {
		return 0
	}
	left = a.savedAt + minSaveInterval - now
	if left > 0 && a.savedAt != 0 {
		return left
	}
	a.unsaved, a.savedAt = false, now
	raw, err := json.Marshal(a.all)
	if err == nil {
		err = a.values.SetValue(valueAddresses, raw)
	}
	if err != nil {
		a.log.Warn("the addresses of devices cannot be kept", "err", err)
	}
	return 0
}
