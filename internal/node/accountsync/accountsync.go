// Package accountsync keeps the account's document equal on a person's devices
// (spec/members.md#the-accounts-document).
//
//	Node.Parts ─▶ Syncer ─┬─ a link (link.go) ────────┬─▶ Syncer ─▶ Node.Merge
//	                      └─ else a letter (mail.go) ─┘
//
// The document is cut into parts, each with a version. A part is sent to a device that is not known to have its
// version. The Syncer persists nothing, and does not look into the parts.
package accountsync

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/envelopes"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// Part is a piece of the document that is compared and sent as a whole.
type Part struct {
	Name    string
	Version demes.Hash // equal on two devices that agree
	IsEmpty bool       // there is nothing to send
	// Encode returns the part as a document, with the steps for which a closed browser is woken. It may block on a
	// chat, and may find the part empty.
	Encode func(context.Context) (document []byte, steps []string)

	// Core is the version without the draft; zero if the part cannot have one. A change of the draft alone is sent
	// after a pause in typing, and wakes no device.
	Core     demes.Hash
	HasDraft bool
	// Repeats is set for a prompt, which is sent over a link again and again until it is empty.
	Repeats bool

	Mailbox   Mailbox       // nil: it is not mailed
	MailDelay time.Duration // for which a change waits for a letter that is posted anyway
	Steps     int           // a change of it encodes the part again
}

// hasOnlyNewDraft reports whether a part differs from an earlier version and core by its draft alone.
func (p Part) hasOnlyNewDraft(version, core demes.Hash) bool {
	return p.Core != demes.Hash{} && p.Core == core && p.Version != version
}

// Node gives the Syncer access to the account and the network.
type Node interface {
	// Others returns the user's other devices that share a chat with this one, and are not revoked.
	Others() []demes.DeviceID
	// Parts returns the document as one of them may have it.
	Parts(to demes.DeviceID) []Part
	// Merge adopts a document. Only a storage error is worth a retry.
	Merge(ctx context.Context, from demes.DeviceID, document []byte) error
	IsLinked(demes.DeviceID) bool
	// Sleeps returns a function that reports whether the device or this one sleeps.
	Sleeps(demes.DeviceID) func() bool
	Send(to demes.DeviceID, frame []byte) bool
}

// Config holds the dependencies of a Syncer.
type Config struct {
	Node Node
	Now  func() demes.Now
	Log  *slog.Logger
}

// Syncer exchanges the parts with the user's other devices. It is safe for concurrent use.
type Syncer struct {
	cfg     Config
	wake    chan struct{}
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex // guards inbox
	inbox []arrival

	// turn is a lock that can be abandoned. It guards what follows.
	turn      chan struct{}
	peers     map[demes.DeviceID]*peer
	unmerged  []unmerged
	repeats   timing.Repeats
	envelopes envelopes.Envelopes
}

// peer is what this device knows of another.
type peer struct {
	has    map[string]demes.Hash // the version of each part that it has named last
	link   link
	mailed map[string]mailing
}

// New returns a Syncer. It queues frames at once, and handles them after Start.
func New(cfg Config) *Syncer {
	return &Syncer{cfg: cfg, wake: make(chan struct{}, 1), turn: make(chan struct{}, 1), peers: map[demes.DeviceID]*peer{}}
}

// Start launches the goroutine that answers Wake and the frames of links. Close stops it.
func (s *Syncer) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.wake:
				s.Sync(ctx)
			}
		}
	})
}

// Close stops the goroutine, and waits for it.
func (s *Syncer) Close() {
	s.cancel()
	s.running.Wait()
}

// Wake schedules a Sync. It does not block.
func (s *Syncer) Wake() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Sync merges what links have brought, and sends or queues what has changed. The node calls it every few seconds, which
// ends pauses and retries failures.
func (s *Syncer) Sync(ctx context.Context) {
	if !s.lock(ctx) {
		return
	}
	defer s.unlock()
	others := s.cfg.Node.Others()
	s.handleInbox(ctx, others)
	for _, device := range others {
		parts := s.cfg.Node.Parts(device)
		isLinked := s.cfg.Node.IsLinked(device)
		if isLinked {
			s.sendOverLink(ctx, device, parts)
		}
		for _, part := range parts {
			s.mail(ctx, device, part, isLinked)
		}
	}
}

func (s *Syncer) lock(ctx context.Context) bool {
	select {
	case s.turn <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *Syncer) unlock() { <-s.turn }

func (s *Syncer) peer(device demes.DeviceID) *peer {
	if s.peers[device] == nil {
		s.peers[device] = &peer{has: map[string]demes.Hash{}, link: newLink(), mailed: map[string]mailing{}}
	}
	return s.peers[device]
}
