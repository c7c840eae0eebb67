package profile

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueDeviceNames names the profile value that holds the names of the account's devices, as a wire.AccountNews.
var valueDeviceNames = storekey.NewProfile("device names", storekey.OfAccount, storekey.DeletedOnRestore)

// DeviceNames stores the names that the user gives their own devices. They are replicated among those devices and
// disclosed to nobody else.
type DeviceNames struct {
	me *Profile

	mu  sync.Mutex
	all map[demes.DeviceID]*wire.DeviceName
}

// OpenDeviceNames loads the names of the user's devices. own is this device's default name, used until the user
// renames it.
func OpenDeviceNames(me *Profile, own string) (*DeviceNames, error) {
	stored, err := loadAccountUpdate(me.values, valueDeviceNames)
	if err != nil {
		return nil, err
	}
	n := &DeviceNames{me: me, all: map[demes.DeviceID]*wire.DeviceName{}}
	if !wire.ValidName(own) {
		own = ""
	}
	n.all[me.Device] = &wire.DeviceName{Cert: me.Cert, Name: own}
	for _, one := range stored.GetNames() {
		if d := wire.Device(one.GetCert().GetDevice()); wire.ValidName(one.GetName()) && (d != me.Device || one.GetAtMs() > 0) {
			n.all[d] = one
		}
	}
	if len(stored.GetNames()) == 0 {
		_ = n.save(n.all) // only for backups; this device has its name even if saving fails
	}
	return n, nil
}

// Of returns the name of one of the user's devices, or "" if it has none.
func (n *DeviceNames) Of(device demes.DeviceID) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all[device].GetName()
}

// Encode returns the names for another device of the user, or nil if there are none.
func (n *DeviceNames) Encode() []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	named := slices.DeleteFunc(sortedNames(n.all), func(one *wire.DeviceName) bool { return one.GetName() == "" })
	return wire.Marshal(&wire.AccountNews{Names: named})
}

func sortedNames(all map[demes.DeviceID]*wire.DeviceName) (out []*wire.DeviceName) {
	for _, d := range demes.SortedDevices(all) {
		out = append(out, all[d])
	}
	return out
}

// Set persists a name that the user chose for the device in cert. The name gets a later timestamp than the
// previous one, even if clocks are skewed.
func (n *DeviceNames) Set(cert *wire.DeviceCert, name string, now demes.Now) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	device, next := wire.Device(cert.GetDevice()), maps.Clone(n.all)
	next[device] = &wire.DeviceName{Cert: cert, Name: name, AtMs: max(now.Wall, next[device].GetAtMs()+1)}
	return n.save(next)
}

// Merge applies the names from another device of the user; for each device the later name wins. It reports whether
// any name changed.
func (n *DeviceNames) Merge(sent []*wire.DeviceName) (learned bool, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	next := maps.Clone(n.all)
	for _, one := range sent {
		device := wire.Device(one.GetCert().GetDevice())
		old := next[device]
		later := cmp.Or(cmp.Compare(one.GetAtMs(), old.GetAtMs()), cmp.Compare(one.GetName(), old.GetName())) > 0
		hasRoom := old != nil || len(next) < wire.MaxNews
		acceptable := later && wire.ValidName(one.GetName()) && hasRoom
		if acceptable && n.me.Owns(one.GetCert()) {
			next[device], learned = &wire.DeviceName{Cert: wire.BareCert(one.GetCert()), Name: one.GetName(), AtMs: one.GetAtMs()}, true
		}
	}
	if !learned {
		return false, nil
	}
	return true, n.save(next)
}

// save persists next and, on success, makes it the current set of names.
func (n *DeviceNames) save(next map[demes.DeviceID]*wire.DeviceName) error {
	err := n.me.values.SetValue(valueDeviceNames, wire.Marshal(&wire.AccountNews{Names: sortedNames(next)}))
	if err == nil {
		n.all = next
	}
	return err
}

// Owns reports whether cert is a valid device certificate signed by this account.
func (p *Profile) Owns(cert *wire.DeviceCert) bool {
	_, account, err := wire.OpenCert(cert)
	return err == nil && account == p.Account
}
