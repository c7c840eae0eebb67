package nodetest

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"path/filepath"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/storekey"
)

// Person is a test user's device: its node, and the state that outlives the node's restarts.
type Person struct {
	*node.Node // of the last start; once stopped, it refuses calls

	Name      string
	DeviceID  demes.DeviceID
	AccountID demes.AccountID
	Store     *journaltest.MemoryStore
	Config    node.Config // of the next start

	world    *World
	dir      string // of files; empty: none
	endpoint *transporttest.Endpoint
	running  bool
}

// Add starts a node with a new account. Each function in changes may alter the node's configuration first.
func (w *World) Add(name string, changes ...func(*node.Config)) *Person {
	return w.add(name, name, changes)
}

// AddDevice starts another node for owner's account, without any chats. name identifies the device in the test;
// other members see the owner's name.
func (w *World) AddDevice(owner *Person, name string, changes ...func(*node.Config)) *Person {
	return w.add(name, owner.Name, changes)
}

func (w *World) add(name, owner string, changes []func(*node.Config)) *Person {
	if w.Person(name) != nil {
		w.fatalf("the world has somebody called %s already", name)
	}
	p := &Person{Name: name, Store: journaltest.NewMemoryStore(), world: w}
	if w.cfg.Dir != "" {
		p.dir = filepath.Join(w.cfg.Dir, strconv.Itoa(len(w.people)))
	}
	p.seed("account", owner)
	p.seed("device", name)
	p.Config = node.Config{
		Store: p.Store, OpenTransport: p.openTransport, Name: owner, Version: "test", Faults: true,
		Timing: session.Timing{Replace: 2_000, Grow: 300}, // a council forms and mends without a long wait
		Log:    w.cfg.Log.With("node", name),
	}
	for _, change := range changes {
		change(&p.Config)
	}
	p.Start()
	p.Config.Name = "" // later starts keep the stored name
	w.people = append(w.people, p)
	return p
}

// seed derives a private key deterministically from name, and stores it in the profile. key selects which one:
// "account" or "device".
func (p *Person) seed(key, name string) {
	seed := sha256.Sum256([]byte(key + " of " + name))
	p.must("store a key", p.Store.SetValue(storekey.StoredProfile(key), seed[:]))
}

func (p *Person) openTransport(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
	p.endpoint = p.world.network.Open(key, nearby{handler})
	return p.endpoint, nil
}

// nearby makes every join request appear to come from this machine, so that a lobby accepts knocks.
type nearby struct{ node.Handler }

func (h nearby) HandleJoin(ctx context.Context, from demes.DeviceID, _ string, ask []byte) []byte {
	return h.Handler.HandleJoin(ctx, from, "/ip4/127.0.0.1/udp/4001/quic-v1", ask)
}

// Running reports whether the node is started.
func (p *Person) Running() bool { return p.running }

// Start starts the node if it is stopped, and replaces p.Node with the new instance.
func (p *Person) Start() {
	if p.running {
		return
	}
	p.Store.Reopen()
	var err error
	if p.dir != "" {
		p.Config.Files, err = blob.Open(p.dir)
		p.must("open the folder for files", err)
	}
	p.Node, err = node.New(p.Config)
	p.must("start", err)
	p.running = true
	me := p.Describe()
	p.DeviceID, err = demes.ParseDeviceID(me.Device)
	p.must("name its device", err)
	p.AccountID, err = demes.ParseAccountID(me.Account)
	p.must("name its account", err)
}

// Stop shuts the node down gracefully: it transfers its Raft leaderships and notifies its peers.
func (p *Person) Stop() {
	p.running = false
	p.must("stop", p.Close(context.Background()))
}

// Kill stops the node as if its computer had lost power.
func (p *Person) Kill() {
	if !p.running {
		return
	}
	p.running = false
	p.Store.Fail(errors.New("the power is off"))
	_ = p.endpoint.Close() // never fails
	over, cancel := context.WithCancel(context.Background())
	cancel()
	_ = p.Close(over) // it cannot persist anything, and may return an error
	p.Store.PowerCut()
	p.Store.Fail(nil)
}

// Cut blocks all traffic of the node until Heal or its next start.
func (p *Person) Cut() {
	p.must("cut its connections", p.SetFaults(context.Background(), []demes.LinkFault{{Peer: "*", Cut: true}}))
}

// Heal clears all faults that were injected into the node's connections.
func (p *Person) Heal() { p.must("heal its connections", p.SetFaults(context.Background(), nil)) }

func (p *Person) must(what string, err error) {
	if err != nil {
		p.world.fatalf("%s cannot %s: %v", p.Name, what, err)
	}
}
