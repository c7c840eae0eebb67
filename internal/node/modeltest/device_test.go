package modeltest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/server"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/wire"
)

// device is a profile on a disk, and the node that runs on it.
type device struct {
	*node.Node // nil: it is off

	world        *world
	name         string
	owner        *person
	id           demes.DeviceID
	disk         *disk
	store        journal.Store // of its latest start
	endpoint     atomic.Pointer[transporttest.Endpoint]
	offline      atomic.Bool               // it has no network, also after a restart
	frozenAt     atomic.Pointer[demes.Now] // its clock while it is suspended
	clock        func() demes.Now
	skew         atomic.Int64           // how far its date is ahead, in ms
	blockedPath  atomic.Pointer[string] // of a relay that it cannot reach
	relayDelay   atomic.Int64           // of each dial, in ns
	relayConns   sync.Map               // of net.Conn
	refusesMail  atomic.Bool            // its user has turned mailboxes off
	server       servers.Web            // nil: it is a member
	agreesAnyway atomic.Bool            // to public relays, although the group has a server
	lid          lid
	traffic      traffic // with relays
	lost         bool
	hasWords     bool // it can make backups, and link devices

	deletesHere bool      // its user has deleted messages from it, or from the device whose backup it has
	exitsSeen   int       // how many of its user's exits it is known to have heard of
	pastedAt    time.Time // when its user last pasted a link
	pastedLink  string    // the last that its user got during a sync by mail
	awayUntil   time.Time // it makes no everyday visit before
	needsLink   bool      // it need not follow its person into the chat by itself
	isRestored  bool      // from a backup, which has no disappearing messages
}

// addDevice makes a device with an empty profile. It is off.
func (w *world) addDevice(owner *person) *device {
	owner.made++
	d := &device{world: w, name: fmt.Sprint(owner.name, owner.made), owner: owner, exitsSeen: owner.exits}
	d.disk = newDisk(filepath.Join(w.dir, d.name), d.dropConnections)
	owner.devices = append(owner.devices, d)
	return d
}

// prepare changes the profile before its first start.
func (d *device) prepare(change func(*store.Store) error) error {
	profile, err := d.disk.openStore(d.world.log)
	d.world.must(err)
	return errors.Join(change(profile), profile.Close())
}

func (d *device) isRunning() bool { return d.Node != nil && !d.disk.isKilled() }
func (d *device) isOnline() bool  { return d.isRunning() && !d.offline.Load() }

// start starts the node, unless it runs. A planned kill may stop it before it is up.
func (d *device) start() {
	d.reap()
	if d.Node != nil {
		return
	}
	err := d.open()
	if err != nil && !d.disk.isKilled() {
		d.world.fatalf("D1: %s does not start: %v", d.name, err)
	}
	d.reap()
}

func (d *device) open() error {
	log := d.world.log.With("node", d.name)
	profile, err := d.disk.openStore(log)
	if err != nil {
		return err
	}
	files, err := d.disk.openFiles()
	if err != nil {
		return errors.Join(err, profile.Close())
	}
	drive := files
	if d.world.hasNoFiles {
		drive = nil
		d.world.must(files.Close())
	}
	clock := d.lid.clock(node.Clock(0))
	n, err := node.New(node.Config{
		Store: profile, Files: drive, OpenTransport: d.openTransport, Restored: profile.Restored(), Version: "test", Log: log,
		Name: d.firstName(), Planted: d.world.bugs, Browser: d.isBrowser(), MailPartBytes: d.world.partBytes, Server: d.server, Keeper: d.server != nil,
		Pusher: d.world.newPusher(), Gradual: d.gradual(),
		Mail: d.mailOptions(),
		Now: func() demes.Now {
			if frozen := d.frozenAt.Load(); frozen != nil {
				return *frozen
			}
			now := clock()
			now.Wall += d.skew.Load()
			return now
		},
	})
	if err != nil {
		return errors.Join(err, files.Close(), profile.Close())
	}
	d.Node, d.clock, d.store = n, clock, profile
	d.id, err = demes.ParseDeviceID(n.Describe().Device)
	if err != nil {
		return err
	}
	return n.ChangeNetworkSettings(ctx, demes.NetworkChange{Mailboxes: new(d.allowsPublicRelays())})
}

func (d *device) mailOptions() courier.Options {
	return courier.Options{Possible: true, Client: nostr.Config{Dial: d.dialRelay}, Suggested: d.world.suggested, Files: d.world.fileLimits}
}

// firstName returns the name for the first start. Later ones keep the stored name.
func (d *device) firstName() string {
	if d.id.IsZero() {
		return d.owner.name
	}
	return ""
}

func (d *device) openTransport(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
	if web, isServer := d.server.(*server.Server); isServer {
		web.SetKey(key)
	}
	endpoint := d.world.network.Open(key, handler)
	d.endpoint.Store(endpoint)
	d.setOffline(d.offline.Load())
	return deviceTransport{slowStreams{endpoint}, d}, nil
}

// deviceTransport parks the loop that polls a suspended device's addresses, and gives a server one for browsers.
type deviceTransport struct {
	slowStreams
	device *device
}

func (t deviceTransport) Addresses() []string {
	t.device.lid.wait()
	addresses := t.slowStreams.Addresses()
	if t.device.server != nil && t.device.world.mail.linksBrowsers {
		return append(addresses, "/dns/"+serverName+"/tcp/443/wss")
	}
	return addresses
}

func (t deviceTransport) Join(ctx context.Context, to wire.Target, raw []byte) ([]byte, demes.DeviceID, error) {
	if t.device.isBrowser() && t.device.world.mail.joinsByMail && !wire.BrowserMayAsk(to, raw) {
		return nil, demes.DeviceID{}, errors.New("the browser app joins only by mail")
	}
	return t.slowStreams.Join(ctx, to, raw)
}

// slowStreams makes opening a stream take a round trip. Otherwise a node that retries without a pause would stop
// virtual time, and the test would hang and not fail.
type slowStreams struct{ *transporttest.Endpoint }

func (s slowStreams) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	time.Sleep(4 * delayMs * time.Millisecond)
	return s.Endpoint.OpenFiles(ctx, to)
}

// setOffline takes the device's network away, or gives it back.
func (d *device) setOffline(offline bool) {
	d.offline.Store(offline)
	endpoint := d.endpoint.Load()
	if offline || d.disk.isKilled() {
		d.dropConnections()
	} else if endpoint != nil {
		endpoint.SetFaults([]wire.Fault{{DelayMs: delayMs, Cut: !d.canConnect()}})
	}
}

// delayMs is the one-way delay of each device's own line.
const delayMs = 10

// dropConnections silences the device's links, and closes its connections to the relay.
func (d *device) dropConnections() {
	if endpoint := d.endpoint.Load(); endpoint != nil {
		endpoint.SetFaults([]wire.Fault{{Cut: true}})
	}
	for conn := range d.relayConns.Range {
		d.relayConns.Delete(conn)
		_ = conn.(net.Conn).Close()
	}
}

func (d *device) dialRelay(ctx context.Context, network, address string) (net.Conn, error) {
	if d.offline.Load() || d.disk.isKilled() {
		return nil, errors.New("the network is down")
	}
	time.Sleep(time.Duration(d.relayDelay.Load()))
	dial := d.world.relays.Dial
	if address == serverName+":443" {
		dial = d.world.mail.server.dial
	} else if !d.allowsPublicRelays() {
		d.world.t.Errorf("%s contacts %s without its user's consent", d.name, address)
	}
	conn, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	d.relayConns.Store(conn, true)
	return countedConn{filteredConn{conn, d}, &d.traffic}, nil
}

// filteredConn fails the requests for its device's blockedPath.
type filteredConn struct {
	net.Conn
	d *device
}

func (c filteredConn) Write(p []byte) (int, error) {
	if path := c.d.blockedPath.Load(); path != nil && bytes.Contains(p, []byte(*path)) {
		return 0, errors.Join(errors.New("the relay is blocked"), c.Close())
	}
	return c.Conn.Write(p)
}

// stop closes the node in an orderly way. A planned kill or a full disk may cut that short.
func (d *device) stop() {
	if d.isRunning() {
		err := d.Close(ctx)
		d.Node = nil
		if err != nil && !d.disk.isKilled() && !d.disk.isFull() {
			d.world.fatalf("%s does not stop: %v", d.name, err)
		}
	}
	d.reap()
}

func (d *device) kill() {
	d.disk.kill()
	d.lid.open()
	d.reap()
}

// reap ends the goroutines of a node that was killed.
func (d *device) reap() {
	if !d.disk.isKilled() {
		return
	}
	d.world.tracef("%s is killed", d.name)
	if d.Node != nil {
		over, cancel := context.WithCancel(ctx)
		cancel()
		_ = d.Close(over) // it cannot store anything, and says so
		d.Node = nil
	}
	d.disk.revive()
}

// view returns the group as the device shows it; the zero value if it does not have it.
func (d *device) view() demes.ChatView {
	v, _ := d.Chat(ctx, d.world.chat)
	return v
}

// isMember reports whether the device believes that it is in the group.
func (d *device) isMember() bool {
	v := d.view()
	waitsForMembers := v.Problem != nil && v.Problem.Code == demes.CodeRestored
	asksForInvite := v.Apart != nil && v.Apart.Step == demes.ApartAskInvite
	return v.Phase == demes.PhaseLive && !waitsForMembers && !asksForInvite
}

// messages returns all messages that the device lists in a chat, oldest first.
func (d *device) messages(chat demes.ChatID) (all []demes.MessageView, _ error) {
	for before := uint64(0); ; {
		page, _, err := d.Messages(ctx, chat, 0, before, pageSize)
		if err != nil {
			return nil, err
		}
		all = append(page, all...)
		first := slices.IndexFunc(page, func(m demes.MessageView) bool { return m.Position != nil })
		if len(page) < pageSize || first < 0 {
			return all, nil
		}
		before = *page[first].Position
	}
}

const pageSize = 500

// gradual starts a browser's chats as the browser app does, with the world's main chat in view.
func (d *device) gradual() *runner.Gradual {
	if !d.isBrowser() {
		return nil
	}
	return &runner.Gradual{First: d.world.chat, Yield: func() { time.Sleep(20 * time.Millisecond) }}
}
