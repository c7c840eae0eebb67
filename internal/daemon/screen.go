package daemon

import (
	"context"
	"log/slog"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/p2p"
)

// Phone is the app around the node of a phone.
type Phone interface {
	// IsHidden reports that the user sees no page, even if one is open.
	IsHidden() bool
	// Attend runs beside each unlocked node, until the context ends.
	Attend(context.Context, Attended)
	// StayAwake keeps the phone from suspending for some seconds.
	StayAwake()
	// Locked is called when the profile starts locked or is locked.
	Locked()
}

// Attended is a node as a phone's app steers it.
type Attended struct {
	*node.Node
	transport *p2p.Transport
}

// Redial has a sleeping node dial missing devices now.
func (a Attended) Redial() { a.transport.Redial() }

// screen is what the user sees of a node outside the page: notifications, what is unread, and who hosts.
// Whoever has the locker's turn calls open and lock.
type screen struct {
	notifier Notifier // nil: none
	log      *slog.Logger
	unread   func(Unread)         // nil: nothing is counted
	newHost  func(demes.ChatView) // nil: hosts are not reported
	phone    Phone                // nil: none

	shown   context.Context // ends when the node is locked
	stop    context.CancelFunc
	running sync.WaitGroup
}

func newScreen(cfg Config) *screen {
	return &screen{notifier: cfg.Notify, log: cfg.Log, unread: cfg.Unread, newHost: cfg.NewHost, phone: cfg.Phone, stop: func() {}}
}

// open shows a node until lock is called or the context ends.
func (s *screen) open(ctx context.Context, node chatSource, choose chooser) {
	ctx, s.stop = context.WithCancel(ctx)
	s.shown = ctx
	if s.notifier != nil {
		shown := &notices{notifier: s.notifier, log: s.log, shown: map[string]bool{}}
		go shown.showFrom(ctx, node, choose, s.isHidden) // locking does not wait for a slow desktop
	}
	if s.unread != nil {
		s.running.Go(func() { countUnread(ctx, node, s.unread) })
	}
	if s.newHost != nil {
		go reportHosts(ctx, node, s.newHost) // locking does not wait for a paused terminal
	}
}

func (s *screen) isHidden() bool { return s.phone != nil && s.phone.IsHidden() }

// attend hands the node that was just opened to the phone's app, until lock is called.
func (s *screen) attend(opened Attended) {
	if ctx := s.shown; s.phone != nil {
		s.running.Go(func() { s.phone.Attend(ctx, opened) })
	}
}

// lock shows that the profile is locked, and nothing of its chats.
func (s *screen) lock() {
	s.stop()
	s.running.Wait()
	if s.phone != nil {
		s.phone.Locked()
	}
	if s.unread != nil {
		s.unread(Unread{Locked: true})
	}
}
