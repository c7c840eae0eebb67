package devices

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// eventAccount is the live event that notifies the UI of a change to the user's devices.
	eventAccount = "account"
	// minSyncInterval is the minimum time between two sync rounds, because many devices connect at once.
	minSyncInterval = 100 * time.Millisecond
	// syncRetryDelay is the delay before retrying an update that could not be sent or persisted.
	syncRetryDelay = 2 * time.Second
	// maxElsewhere limits how many of the user's devices a single peer can report.
	maxElsewhere = 2 * ledger.MaxDevices
)

// SyncerConfig holds the dependencies of a Syncer.
type SyncerConfig struct {
	Account
	Chats   func() []Members // returns the member list of each of the user's chats
	Revoked func()           // notifies the chats of a new revocation
	IsUp    func(demes.DeviceID) bool
	Send    func(to demes.DeviceID, frame []byte) bool // see node.Transport
	Publish func(demes.LiveEvent)
	Log     *slog.Logger
}

// Syncer exchanges account updates (revocations and device certificates) with connected devices
// (spec/members.md#revocations). A connection loses no frames while it lasts, so an update is sent once per
// connection and again only when it changes. Usually it is empty and nothing is sent.
type Syncer struct {
	cfg  SyncerConfig
	wake chan struct{} // holds a token when the update for some peer may have changed
	quit chan struct{}
	done chan struct{}

	mu   sync.Mutex
	sent map[demes.DeviceID]*sentState         // by connected device
	own  map[demes.DeviceID][]*wire.DeviceCert // the user's devices in chats that this device is not in, by reporting peer
}

// sentState identifies the update last sent on one connection. Only the Syncer's goroutine uses it.
type sentState struct {
	hash demes.Hash // zero if the update was empty or none was sent
}

// NewSyncer returns a Syncer, which exchanges device revocations and certificates with peers. It can
// receive them immediately, but sends nothing until Start is called.
func NewSyncer(cfg SyncerConfig) *Syncer {
	return &Syncer{
		cfg: cfg, wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
		sent: map[demes.DeviceID]*sentState{}, own: map[demes.DeviceID][]*wire.DeviceCert{},
	}
}

// Start launches the goroutine that sends device revocations and certificates to peers. Close stops it.
func (n *Syncer) Start() { go n.run() }

// Close stops the sending goroutine and waits for it to exit.
func (n *Syncer) Close() {
	close(n.quit)
	<-n.done
}

// Wake schedules sending any changed device revocations and certificates to peers. It is called, for
// example, when a chat's members may have changed. It does not block.
func (n *Syncer) Wake() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// Connected records a new connection to a peer, and schedules resending the device revocations and
// certificates to that peer.
func (n *Syncer) Connected(device demes.DeviceID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent[device] = &sentState{}
	n.Wake()
}

// Revoke removes a device from the account and notifies the chats, the UI and peers. On error the revocation is in
// effect but not yet persisted.
func (n *Syncer) Revoke(device *wire.DeviceCert) error {
	err := n.cfg.Revocations.Revoke(n.cfg.Me, device)
	n.notifyRevoked()
	return err
}

// notifyRevoked notifies the chats, the UI and peers of a new revocation.
func (n *Syncer) notifyRevoked() {
	n.cfg.Revoked()
	n.notifyDevicesChanged()
}

// notifyDevicesChanged notifies the UI that the user's devices have changed, and schedules sending the change to
// peers.
func (n *Syncer) notifyDevicesChanged() {
	n.cfg.Publish(demes.LiveEvent{Type: eventAccount})
	n.Wake()
}

func (n *Syncer) run() {
	defer close(n.done)
	for {
		select {
		case <-n.quit:
			return
		case <-n.wake:
		}
		pause := minSyncInterval
		if !n.syncAll() {
			pause = syncRetryDelay
			n.Wake()
		}
		select {
		case <-n.quit:
			return
		case <-time.After(pause):
		}
	}
}

// syncAll sends each connected peer the device revocations and certificates meant for it, if they have
// changed. It first persists any unsaved revocations. It reports whether everything was persisted and sent.
func (n *Syncer) syncAll() (done bool) {
	done = n.cfg.Revocations.Save() == nil
	n.mu.Lock()
	maps.DeleteFunc(n.sent, func(d demes.DeviceID, _ *sentState) bool { return !n.cfg.IsUp(d) })
	connections := maps.Clone(n.sent)
	n.mu.Unlock()
	if len(connections) == 0 {
		return done
	}
	all := n.directory()
	for device, told := range connections {
		done = n.send(device, told, n.updateFor(device, all)) && done
	}
	return done
}

func (n *Syncer) directory() directory { return newDirectory(n.cfg.Chats()) }

// updateFor builds the update to send to the given peer: the device revocations and certificates that the
// peer is allowed to see.
func (n *Syncer) updateFor(device demes.DeviceID, all directory) *wire.AccountNews {
	out, account := &wire.AccountNews{}, all.accounts[device]
	revoked := n.cfg.Revocations.Has(account, device) || n.cfg.isRevoked(device)
	// Revocations are limited to accounts that share a chat with the peer. A revoked peer learns only of its own
	// revocation.
	for _, one := range n.cfg.Revocations.All() {
		if who := wire.Certified(one.GetRevoked()); who.Device == device || !revoked && all.sharesChatWithAccount(device, who.Account) {
			out.Revocations = append(out.Revocations, one)
		}
	}
	if revoked {
		return out
	}
	// Certificates are limited to the peer's own account.
	devices := all.people[account]
	for _, d := range demes.SortedDevices(devices) {
		if !all.shareChat(device, d) && !n.cfg.Revocations.Has(account, d) && len(out.Elsewhere) < maxElsewhere {
			out.Elsewhere = append(out.Elsewhere, wire.BareCert(devices[d]))
		}
	}
	return out
}

// send transmits device revocations and certificates to a peer, unless the same data was already sent on
// this connection. It splits the revocations across frames as needed, and returns false if a frame could not be
// sent.
func (n *Syncer) send(to demes.DeviceID, told *sentState, all *wire.AccountNews) (sent bool) {
	var hash demes.Hash
	if raw := wire.Marshal(all); len(raw) > 0 {
		hash = demes.Sum(raw)
	}
	if hash == told.hash {
		return true
	}
	for rest, more := all.GetRevocations(), true; more; more = len(rest) > 0 {
		part := min(len(rest), wire.MaxNews)
		all.Revocations, rest = rest[:part], rest[part:]
		if !n.cfg.Send(to, wire.Marshal(&wire.Frame{News: all})) {
			return false
		}
	}
	told.hash = hash
	return true
}

// HandleUpdate applies the device revocations and certificates received from a peer. The revocations take
// effect before the call returns, and so before the peer's next frame is handled.
func (n *Syncer) HandleUpdate(from demes.DeviceID, sent *wire.AccountNews) {
	n.applyRevocations(from, sent.GetRevocations())
	if n.cfg.isRevoked(from) {
		return
	}
	if n.recordReportedDevices(from, sent.GetElsewhere()) {
		n.notifyDevicesChanged()
	}
}

// HandleJoinRevocations applies the device revocations attached to a peer's request to rejoin a chat. Anybody can
// send such a request, so revocations from accounts that share no chat with this device are ignored.
func (n *Syncer) HandleJoinRevocations(from demes.DeviceID, sent []*wire.Revocation) {
	if !slices.ContainsFunc(sent, n.cfg.Revocations.IsNew) { // letters repeat them, and the directory waits for all chats
		return
	}
	people := n.directory().people
	n.applyRevocations(from, slices.DeleteFunc(slices.Clone(sent), func(r *wire.Revocation) bool { return people[wire.Certified(r.GetBy()).Account] == nil }))
}

// HandleOwnRevocations applies the revocations that another device of the user has stored.
func (n *Syncer) HandleOwnRevocations(all []*wire.Revocation) {
	for part := range slices.Chunk(all, wire.MaxNews) {
		n.applyRevocations(n.cfg.Me.Device, part)
	}
}

// applyRevocations verifies the revocations received from a peer. If any is new, it persists them and notifies the
// chats, the UI and peers.
func (n *Syncer) applyRevocations(from demes.DeviceID, sent []*wire.Revocation) {
	all := sync.OnceValue(n.directory)
	learned, err := n.cfg.Revocations.Merge(sent, func(a demes.AccountID) bool { return a == n.cfg.Me.Account || all().people[a] != nil })
	if err != nil {
		n.cfg.Log.Debug("a revocation was refused", "from", from.Short(), "err", err)
	}
	if !learned {
		return
	}
	if err := n.cfg.Revocations.Save(); err != nil {
		n.cfg.Log.Error("a revocation is not stored yet", "err", err)
	}
	n.notifyRevoked()
}

// recordReportedDevices caches a peer's list of this user's devices, replacing the peer's previous list. This is
// how the node learns of the user's devices with which it shares no chat. It returns true if the old or the new
// list is non-empty.
func (n *Syncer) recordReportedDevices(from demes.DeviceID, certs []*wire.DeviceCert) (any bool) {
	var own []*wire.DeviceCert
	for _, cert := range certs[:min(len(certs), maxElsewhere)] {
		if n.cfg.Me.Owns(cert) {
			own = append(own, wire.BareCert(cert))
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	any = len(own) > 0 || len(n.own[from]) > 0
	n.own[from] = own
	if len(own) == 0 {
		delete(n.own, from)
	}
	return any
}

// ReportedDevices returns the certificates of the user's devices that share no chat with this device. It knows
// only those that peers have reported since startup.
func (n *Syncer) ReportedDevices() []*wire.DeviceCert {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(n.own))...)
}
