package profile

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// valueDeviceNames is the profile's value with the names of the account's devices, as AccountNews.
const valueDeviceNames = "device names"

// DeviceNames are what a person calls their own devices. Each of these knows all names, and nobody else does.
type DeviceNames struct {
	me *Profile

	mu  sync.Mutex
	all map[demes.DeviceID]*wire.DeviceName
}

// OpenDeviceNames loads the names. If this device has none, it is called own until somebody renames it.
func OpenDeviceNames(me *Profile, own string) (*DeviceNames, error) {
	stored, err := readNews(me.values, valueDeviceNames)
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
		_ = n.save(n.all) // for a backup file. Without it, this device has its name all the same
	}
	return n, nil
}

// Of returns the name of a device; empty: it has none.
func (n *DeviceNames) Of(device demes.DeviceID) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.all[device].GetName()
}

// All returns the names, sorted by device. This device is among them even if it has none: its certificate
// shows who sends them.
func (n *DeviceNames) All() []*wire.DeviceName {
	n.mu.Lock()
	defer n.mu.Unlock()
	return sortedNames(n.all)
}

func sortedNames(all map[demes.DeviceID]*wire.DeviceName) (out []*wire.DeviceName) {
	for _, d := range demes.SortedDevices(all) {
		out = append(out, all[d])
	}
	return out
}

// Set stores a name that the user has chosen. It is later than the one before, whatever the clocks say.
func (n *DeviceNames) Set(cert *wire.DeviceCert, name string, now demes.Now) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	device, next := wire.Device(cert.GetDevice()), maps.Clone(n.all)
	next[device] = &wire.DeviceName{Cert: cert, Name: name, AtMs: max(now.Wall, next[device].GetAtMs()+1)}
	return n.save(next)
}

// Learn takes the names that a device sends, if it is one of this account. Of two names, the later one counts.
// It reports whether any was new.
func (n *DeviceNames) Learn(from demes.DeviceID, sent []*wire.DeviceName) (learned bool, err error) {
	at := slices.IndexFunc(sent, func(one *wire.DeviceName) bool { return wire.Device(one.GetCert().GetDevice()) == from })
	if at < 0 || len(sent) > wire.MaxNews || !n.me.Owns(sent[at].GetCert()) {
		return false, nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	next := maps.Clone(n.all)
	for _, one := range sent {
		device := wire.Device(one.GetCert().GetDevice())
		old := next[device]
		later := cmp.Or(cmp.Compare(one.GetAtMs(), old.GetAtMs()), cmp.Compare(one.GetName(), old.GetName())) > 0
		if later && wire.ValidName(one.GetName()) && (old != nil || len(next) < wire.MaxNews) && n.me.Owns(one.GetCert()) {
			next[device], learned = &wire.DeviceName{Cert: wire.BareCert(one.GetCert()), Name: one.GetName(), AtMs: one.GetAtMs()}, true
		}
	}
	if !learned {
		return false, nil
	}
	return true, n.save(next)
}

func (n *DeviceNames) save(next map[demes.DeviceID]*wire.DeviceName) error {
	err := n.me.values.SetValue(valueDeviceNames, wire.Marshal(&wire.AccountNews{Names: sortedNames(next)}))
	if err == nil {
		n.all = next
	}
	return err
}

// Owns reports whether a certificate is a valid one of this account.
func (p *Profile) Owns(cert *wire.DeviceCert) bool {
	_, account, err := wire.OpenCert(cert)
	return err == nil && account == p.Account
}
