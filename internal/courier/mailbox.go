// Package courier transfers letters (encrypted store-and-forward messages) between the chats of a node and their
// Nostr relays. Package chat/mailbox decides what a letter contains and when it is due. Package nostr talks to the
// relays.
//
//	mailbox.go  the user's consent; no public relay is contacted without it
//	server.go   a chat's own server, which needs none
//	choose.go   the user's operations on the mailbox of a chat
//	courier.go  one chat's goroutine, which reads letters; post.go posts them, positions.go says how far it has read
//	files.go    runs the planner of file letters, and posts them
//	slips.go    posts the letters that go beside those; annexes.go, what is for one reader
//	budget.go   the daily limit on posted files
//	join.go     the side of the device that joins
//	serve.go    answers requests that concern no chat: those of a new device of the user
package courier

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueConsent is the key under which the profile stores the user's answer about public servers.
var valueConsent = storekey.NewProfile("mailboxes", storekey.OfDevice, storekey.KeptOnRestore)

// The stored answers. Earlier releases stored 0 for a No that left the DHT on, which counts as no answer.
const (
	answerYes = 1
	answerNo  = 2
)

// flushTimeout is how long Flush waits for the last letters to be posted.
const flushTimeout = 2 * time.Second

// Options configure which relays a node may use. The zero value disables mailboxes.
type Options struct {
	Possible  bool // mailboxes may be used if the user consents
	Client    nostr.Config
	Suggested []string // replaces the relays that package nostr suggests
	Files     FileLimits
	CopyID    string // changes whenever the profile is detected to be a copy; empty if it never was
}

// Store is the subset of the profile's store that this package uses; see journal.Store.
type Store interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Call runs do in a chat's goroutine and then, once its changes are persisted, runs answer. Either may be nil.
type Call func(ctx context.Context, do func(*chat.Chat, demes.Now) error, answer func(*chat.Chat) error) error

// Config holds the options and the node's services that Mailboxes depends on.
type Config struct {
	Options
	Store Store
	Key   ed25519.PrivateKey
	// Submit runs do and then answer in the goroutine of the chat with this id. Its errors can be shown to the user.
	Submit func(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error, answer func(*chat.Chat) error) error
	Wake   func() // wakes the event loop of every chat
	Log    *slog.Logger

	// OnRevocations receives the revocations in a letter or a join request.
	OnRevocations func(from demes.DeviceID, sent []*wire.Revocation)
	// Resubscribed returns a channel that is closed when a MailRoute's PushMemo may have changed.
	Resubscribed func() <-chan struct{}
}

// Mailboxes manages the mailboxes (store-and-forward queues at Nostr relays) of all chats of a node.
type Mailboxes struct {
	cfg     Config
	client  *nostr.Client
	budget  *budget
	keepers *serverKeepers
	allowed atomic.Bool
	servers atomic.Pointer[mailbox.Servers] // replaced, never modified

	consenting    sync.Mutex // serializes changes of the consent
	addingServers sync.Mutex // serializes changes of servers

	mu       sync.Mutex
	asked    bool
	changed  chan struct{} // closed and replaced when allowed or servers changes
	couriers map[demes.ChatID]*Courier
}

// Open returns the manager of a node's mailboxes (store-and-forward queues at Nostr relays). It loads whether the
// user has consented to using relays. If that setting cannot be read, mailboxes stay off.
func Open(cfg Config) *Mailboxes {
	cfg.Client.Log = cfg.Log
	keepers := &serverKeepers{claims: map[claimSource]keeperClaim{}}
	cfg.Client.VerifierFor = keepers.verifierFor
	ms := &Mailboxes{cfg: cfg, keepers: keepers, client: nostr.New(cfg.Client), changed: make(chan struct{}), couriers: map[demes.ChatID]*Courier{}}
	ms.budget = loadBudget(cfg.Store, cfg.Files.daily())
	ms.loadServers()
	answer, err := cfg.Store.Value(valueConsent)
	ms.asked = err == nil && len(answer) == 1 && answer[0] != 0
	ms.allowed.Store(ms.asked && answer[0] == answerYes && cfg.Possible)
	return ms
}

// Disable prevents this device from using mailboxes (store-and-forward queues at Nostr relays), even if the user
// has consented. Call it before any chat runs.
func (ms *Mailboxes) Disable() {
	ms.cfg.Possible = false
	ms.allowed.Store(false)
}

// Allowed reports whether this device may contact public relays: the node's options permit it and the user has
// consented.
func (ms *Mailboxes) Allowed() bool { return ms.allowed.Load() }

// FillSettings returns s with its mailbox fields filled in: whether Nostr relays are in use, whether the user has
// been asked for consent, and whether the node's options forbid relays.
func (ms *Mailboxes) FillSettings(s demes.NetworkSettings) demes.NetworkSettings {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	s.Mailboxes, s.MailboxesAsked, s.MailboxesFixed = ms.Allowed(), ms.asked, !ms.cfg.Possible
	return s
}

// ApplySettings changes the network settings. It persists the user's consent to using Nostr relays, and delegates
// all other settings to applyOthers. A first answer of No refuses the DHT too, unless the change sets that.
func (ms *Mailboxes) ApplySettings(change demes.NetworkChange, applyOthers func(demes.NetworkChange) error) error {
	yes := change.Mailboxes
	if yes != nil && *yes && !ms.cfg.Possible {
		return unavailableError()
	}
	isFirstNo := yes != nil && !*yes && !ms.FillSettings(demes.NetworkSettings{}).MailboxesAsked
	if isFirstNo && change.DHT == nil {
		change.DHT = new(false)
	}
	// The other settings are applied first; if that fails, the consent stays unchanged.
	change.Mailboxes = nil
	if yes == nil || change != (demes.NetworkChange{}) {
		if err := applyOthers(change); err != nil || yes == nil {
			return err
		}
	}
	defer ms.cfg.Wake()
	ms.consenting.Lock()
	defer ms.consenting.Unlock()
	answer := []byte{answerNo}
	if *yes {
		answer[0] = answerYes
	}
	if err := ms.cfg.Store.SetValue(valueConsent, answer); err != nil {
		return fmt.Errorf("keep network settings: %w", err)
	}
	if !*yes && ms.Allowed() {
		ms.inAllCouriers(context.Background(), (*Courier).sayFarewell)
	}
	ms.mu.Lock()
	defer ms.mu.Unlock()
	ms.asked = true
	if ms.allowed.Swap(*yes) != *yes {
		close(ms.changed)
		ms.changed = make(chan struct{})
	}
	return nil
}

func unavailableError() error {
	return demes.Problem(demes.CodeNotAllowed, "This node cannot use mailboxes", "Nothing was changed. Start it without --keeper and --loopback, or add --local-mailboxes for tests.")
}

// watchConsent returns whether this device may contact any of the relays, and a channel that is closed when the
// user's consent or the known servers change.
func (ms *Mailboxes) watchConsent(relays []string) (allowed bool, changed <-chan struct{}) {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return ms.MayUse(relays), ms.changed
}

// SetAsleep turns power saving on or off. While it is on, the device keeps fewer connections to Nostr relays open.
func (ms *Mailboxes) SetAsleep(asleep bool) { ms.client.SetAsleep(asleep) }

// NetworkChanged retries unreachable relays at once, and checks that the open connections are still alive.
func (ms *Mailboxes) NetworkChanged() { ms.client.NetworkChanged() }

func (ms *Mailboxes) runningCouriers() []*Courier {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return slices.Collect(maps.Values(ms.couriers))
}

// Flush posts the unsent data of all chats to their Nostr relays, and waits for at most flushTimeout.
func (ms *Mailboxes) Flush(ctx context.Context) { ms.inAllCouriers(ctx, (*Courier).flush) }

// inAllCouriers runs do for all chats at once, for at most flushTimeout.
func (ms *Mailboxes) inAllCouriers(ctx context.Context, do func(*Courier, context.Context)) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, co := range ms.runningCouriers() {
		all.Go(func() { do(co, ctx) })
	}
	all.Wait()
}

// Close closes all relay connections. Each chat's worker (Courier) must be closed first.
func (ms *Mailboxes) Close() { ms.client.Close() }

// Relays returns the relays of a chat's mailbox. It returns nil if the chat has none, or the user does not allow
// this device to contact them. It is safe for concurrent use.
func (ms *Mailboxes) Relays(id demes.ChatID) []string {
	ms.mu.Lock()
	co := ms.couriers[id]
	ms.mu.Unlock()
	if co == nil || !ms.MayUse(co.snapshot().relays) {
		return nil
	}
	return ms.permitted(co.snapshot().relays)
}

func (ms *Mailboxes) self() demes.DeviceID {
	return demes.DeviceID(ms.cfg.Key.Public().(ed25519.PublicKey))
}
