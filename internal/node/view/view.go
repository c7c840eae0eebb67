// Package view shows chats to their user: a chat's view, its messages, the search, drafts, unread
// counts and notifications. It reads a chat and the store, and never changes a chat.
//
// Each chat has one Feed, which the chat's goroutine calls. Other goroutines read the view that
// was built last.
//
//	session.Output ─▶ Feed.Publish ─▶ live events
//	chat, store ────▶ Feed.Build, Messages ─▶ answers to calls
package view

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/files/replicate"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/live"
	"github.com/demes-chat/demes/internal/node/profile"
)

// Store is what views need of journal.Store.
type Store interface {
	profile.Values
	Messages(id demes.ChatID, after, before uint64, limit int) ([]journal.Entry, error)
	Event(id demes.ChatID, event demes.EventID) (entry journal.Entry, ok bool, err error)
	Search(q journal.Query) ([]journal.Hit, error)
	ThreadOf(chat demes.ChatID, event demes.EventID) (demes.EventID, error)
	Replies(chat demes.ChatID, root demes.EventID) ([]journal.Reply, error)
}

// Config is what views need of the node.
type Config struct {
	Store    Store
	Me       *profile.Profile
	Verified *profile.Verified
	Consent  *profile.Consent
	Drive    *replicate.Drive // knows who has a file; nil: the node has no files
	Hub      *live.Hub
	// Invited returns the people who are invited to a chat by name.
	Invited func(demes.ChatID) []demes.PersonView
	// IsKnown reports whether the user shares an accepted chat with an account.
	IsKnown func(account string) bool
	// IsUp reports whether a device is connected, and Path which device relays that connection.
	IsUp func(demes.DeviceID) bool
	Path func(demes.DeviceID) (relay demes.DeviceID, relayed bool)
	// StayAwake keeps a phone from suspending while a notification is held; nil: this is none.
	StayAwake func()
	Now       func() demes.Now
	Log       *slog.Logger
}

// Feeds holds what the feeds of all chats share. Any goroutine may use it.
type Feeds struct {
	cfg       Config
	lastSeen  *lastSeen
	notifying notifying
	views     atomic.Uint64
	settled   atomic.Uint64
}

// Open loads when other devices were last online. Close stores it.
func Open(cfg Config) (*Feeds, error) {
	seen, err := openLastSeen(cfg.Store, cfg.Log, cfg.Now())
	if err != nil {
		return nil, fmt.Errorf("read when others were online: %w", err)
	}
	all := &Feeds{cfg: cfg, lastSeen: seen}
	all.notifying.load(&cfg)
	return all, nil
}

// Close stores that whoever is online was so until now.
func (all *Feeds) Close() { all.lastSeen.close(all.cfg.Now()) }

// New returns a feed for a chat. It calls built after each view that it has built.
func (all *Feeds) New(id demes.ChatID, built func(*chat.Chat)) *Feed {
	cfg := &all.cfg
	f := &Feed{cfg: cfg, all: all, id: id, built: built, desk: openDesk(cfg, id)}
	f.messages = Messages{cfg.Store, cfg.Drive, id, newCounts(), &f.desk, map[demes.EventID]bool{}}
	return f
}

// LastSeen returns when a device was last online; nil if never.
func (all *Feeds) LastSeen(device demes.DeviceID) *time.Time { return all.lastSeen.of(device) }

// Views counts the views that were built. While it stays the same, so does the last view of every chat.
func (all *Feeds) Views() uint64 { return all.views.Load() }

// Settled counts the messages that were published as settled.
func (all *Feeds) Settled() uint64 { return all.settled.Load() }
