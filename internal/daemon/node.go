package daemon

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/linkpreview"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/p2p"
	"github.com/demes-chat/demes/internal/platform/battery"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/platform/publicnet"
	"github.com/demes-chat/demes/internal/project"
	"github.com/demes-chat/demes/internal/push"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/storekey"
)

// valuePort is where the profile keeps its p2p port, because other members know it.
var valuePort = storekey.NewProfile("p2p-port", storekey.OfDevice, storekey.KeptOnRestore)

// opener opens the node of a data folder: openNode, or a fake in tests.
type opener func(Config, keystore.KeySource) (*openedNode, error)

// openedNode is a running node.
type openedNode struct {
	node      *node.Node
	transport *p2p.Transport
	keys      profileKeys // nil: its profile cannot have a passphrase
	close     func(context.Context) error
}

// leave closes the node in bounded time.
func (o *openedNode) leave() error {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	if err := o.close(ctx); err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	return nil
}

// keyStorage is where the key of the profile is.
func (o *openedNode) keyStorage() (keystore.KeyStorage, error) {
	if o.keys == nil {
		return keystore.KeyInFile, nil
	}
	return o.keys.KeyStorage()
}

// openNode puts the layers together: store, network, node.
func openNode(ctx context.Context, cfg Config, key keystore.KeySource) (*openedNode, error) {
	options, maxFiles := []store.Option{store.WithKey(key)}, int64(0)
	if cfg.InMemory {
		options, maxFiles = append(options, store.WithLimit(memoryForMessages)), memoryForFiles
	}
	kept, err := store.Open(cfg.Dir, options...)
	if err != nil {
		return nil, err
	}
	if cfg.Enrol != nil {
		if err := enrol(ctx, kept, cfg); err != nil {
			return nil, errors.Join(err, kept.Close())
		}
	}
	if kept.Restored() {
		cfg.Log.Warn("this profile was restored from a backup, or copied; if another copy is running, stop it")
	}
	files, err := blob.Open(filepath.Join(cfg.Dir, blob.Folder))
	if err != nil {
		return nil, errors.Join(err, kept.Close())
	}
	web, err := openWebServer(cfg)
	if err != nil {
		return nil, errors.Join(err, files.Close(), kept.Close())
	}
	first, backed := storedPort(kept) == 0, cfg.reserve.Back(kept)
	var transport *p2p.Transport
	n, err := node.New(node.Config{
		Store: backed, Files: files, MaxFiles: maxFiles, Lock: keystore.Lock{Key: kept.Key(), Ring: cfg.Keychain},
		OpenTransport: func(key ed25519.PrivateKey, handler node.Handler) (_ node.Transport, err error) {
			web.setKey(key)
			transport, err = openAtUsual(kept, cfg.UsualP2PPort, p2p.Config{
				Key: key, Port: cfg.P2PPort, Handler: handler, Log: cfg.Log, Values: backed,
				Loopback: cfg.Loopback, Public: cfg.Public, DHT: cfg.DHT, NoPortMapping: cfg.NoPortMapping,
				KeyLog: cfg.keyLog(), Tap: cfg.tap, Pipes: web.pipes,
			})
			return transport, err
		},
		Name: cfg.Name, DeviceName: cmp.Or(cfg.DeviceName, computerName()), Phone: cfg.Phone != nil, WebApp: project.WebApp, Pusher: push.NewWaker(cfg.Push), Version: cfg.Version, DataDir: cfg.Dir, OpenLobby: cfg.OpenLobby, Keeper: cfg.Keeper, IfNew: cfg.IfNew, Faults: cfg.Faults, Log: cfg.Log,
		Restored: kept.Restored(), Now: node.Clock(cfg.ClockSkew), OnBattery: battery.InUse, StayAwake: cfg.stayAwake, Export: cfg.export, KeyLog: cfg.KeyLog.Path(),
		Mail: mailOptions(cfg, kept), Server: web.forNode(), CopyFolder: web.folderCopier(kept),
		Web: linkpreview.Options{Possible: !cfg.Loopback}, CallPort: cfg.CallPort, CallHosts: callHosts(cfg),
	})
	if err != nil {
		return nil, errors.Join(err, web.close(), files.Close(), kept.Close())
	}
	if err := client.MarkKeeper(cfg.Dir, n.IsKeeper()); err != nil {
		cfg.Log.Debug("the data folder does not show the node's role", "error", err)
	}
	if n.IsKeeper() {
		warnOfStoppedServer(cfg)
	}
	if first {
		// The new device's keys must not be in the write-ahead log alone: people who clean up
		// after a crash may delete that file.
		if err := kept.Checkpoint(); err != nil {
			cfg.Log.Warn("the keys of this device are only in the write-ahead log so far", "error", err)
		}
	}
	cfg.reserve.SetStore(kept)
	return web.attach(&openedNode{
		node:      n,
		transport: transport,
		keys:      kept.Key(),
		close: func(ctx context.Context) error {
			cfg.reserve.SetStore(nil)
			if kept.Restored() {
				_ = kept.SetValue(store.RestoredValue, nil) // the user was told; if this fails, once more
			}
			return n.Close(ctx)
		},
	})
}

// callHosts returns the names by which a page on another machine may reach this one.
func callHosts(cfg Config) (hosts []string) {
	for _, address := range []string{"//" + cfg.Public, cfg.Origin} {
		if parsed, err := url.Parse(address); err == nil && parsed.Hostname() != "" {
			hosts = append(hosts, parsed.Hostname())
		}
	}
	return hosts
}

// openAtUsual tries a port first that firewalls are told to let through, unless the user chose one.
func openAtUsual(db *store.Store, usual int, cfg p2p.Config) (*p2p.Transport, error) {
	if cfg.Port == 0 && usual != 0 {
		there := cfg
		there.Port = usual
		if transport, err := p2p.Open(there); !errors.Is(err, &demes.Error{Code: demes.CodePortTaken}) {
			return transport, err
		}
		cfg.Log.Warn("another program has the usual p2p port; demes node doctor names the one to open in a firewall", slog.Int("usual", usual))
	}
	return openTransport(db, cfg)
}

// openTransport listens on the port that the user chose, or on the last one. If another
// program has taken the last one, any port will do: members tell each other where a device
// is.
func openTransport(db *store.Store, cfg p2p.Config) (*p2p.Transport, error) {
	if cfg.Port != 0 {
		transport, err := p2p.Open(cfg)
		return transport, explainPort(err, cfg.Port)
	}
	before := storedPort(db)
	cfg.Port = before
	transport, err := p2p.Open(cfg)
	if before != 0 && (errors.Is(err, &demes.Error{Code: demes.CodePortTaken}) || errors.Is(err, fs.ErrPermission)) {
		cfg.Log.Warn("the usual p2p port is taken; using another one", slog.Int("port", before))
		cfg.Port = 0
		transport, err = p2p.Open(cfg)
	}
	if err != nil {
		return nil, err
	}
	if port := transport.Port(); port != before {
		if err := db.SetValue(valuePort, []byte(strconv.Itoa(port))); err != nil {
			return nil, errors.Join(err, transport.Close())
		}
	}
	return transport, nil
}

// explainPort says which of the node's two ports is taken.
func explainPort(err error, port int) error {
	if !errors.Is(err, &demes.Error{Code: demes.CodePortTaken}) {
		return err
	}
	return demes.ProblemOf(demes.CodePortTaken, demes.Wordsf("The p2p port %d is taken", port),
		"Choose another one with --p2p-port, or leave --p2p-port out to use any free port.").WithCause(err)
}

// storedPort returns the p2p port of the last start, or 0.
func storedPort(db *store.Store) int {
	raw, err := db.Value(valuePort)
	if err != nil {
		return 0 // if the store is broken, its next write says so
	}
	port, err := strconv.Atoi(string(raw))
	if err != nil || port < 1 || port > 65535 {
		return 0
	}
	return port
}

// computerName is what a device is called until its user renames it; empty: the system does not say.
func computerName() string {
	name, _ := os.Hostname()
	return name
}

// mailOptions returns which relays the node may use.
func mailOptions(cfg Config, db *store.Store) courier.Options {
	return courier.Options{
		Possible:  !cfg.Loopback || cfg.LocalMailboxes,
		Client:    nostr.Config{Local: cfg.LocalMailboxes, LoopbackOnly: cfg.Loopback, Proxy: publicnet.ProxyFrom(os.Getenv)},
		Suggested: cfg.SuggestedRelays, CopyID: db.CopyID(),
	}
}
