// Package view builds what the UI shows of chats: the chat view, messages, search results, drafts, unread counts
// and notifications. It reads from a chat and the store, and never modifies a chat.
//
// Each chat has one Feed, which the chat's goroutine calls. Other goroutines read the most recently built view.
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
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/view/live"
)

// Store is the subset of journal.Store that views need.
type Store interface {
	profile.Values
	Messages(id demes.ChatID, after, before uint64, limit int) ([]journal.Entry, error)
	Event(id demes.ChatID, event demes.EventID) (entry journal.Entry, ok bool, err error)
	Search(q journal.Query) ([]journal.Hit, error)
	ThreadOf(chat demes.ChatID, event demes.EventID) (demes.EventID, error)
	Replies(chat demes.ChatID, root demes.EventID) ([]journal.Reply, error)
}

// Config holds the dependencies of Feeds.
type Config struct {
	Store    Store
	Me       *profile.Profile
	Verified *profile.Verified
	Consent  *profile.Consent
	Drive    *replicate.Drive // tracks which members hold a file; nil if the node has no file store
	Hub      *live.Hub
	// Invited returns the people who are invited to a chat by name.
	Invited func(demes.ChatID) []demes.PersonView
	// ServerRequest returns the server that is being added to a chat, or nil.
	ServerRequest func(demes.ChatID) *demes.ServerRequestView
	// IsBeingFounded reports whether a chat's founding has steps left, which the node takes by itself.
	IsBeingFounded func(demes.ChatID) bool
	// HasDropped reports whether a server has dropped a chat.
	HasDropped func(id demes.ChatID, keeper demes.DeviceID) bool
	// Offers returns how far the invitations of the people in Invited have got.
	Offers func(demes.ChatID) Offers
	// MailSettings returns the network settings about mailboxes.
	MailSettings func() demes.NetworkSettings
	// IsKnown reports whether the user shares an accepted chat with an account.
	IsKnown func(account string) bool
	// IsUp reports whether a device is connected, and Path which device relays that connection.
	IsUp func(demes.DeviceID) bool
	Path func(demes.DeviceID) (relay demes.DeviceID, relayed bool)
	// IsUnreachable reports whether a connection to a device has lately failed although it was online.
	IsUnreachable func(demes.DeviceID) bool
	// IsMoving reports whether the account is moving to or from this device, which has to stay open for that.
	IsMoving func() bool
	// WakeChats gives every chat a turn, and does not block.
	WakeChats func()
	// PersistsCodes stores each chat's epoch code, for a node that starts more often than the keys change.
	PersistsCodes bool
	// StayAwake prevents a phone from suspending while a notification is delayed. It is nil on other devices.
	StayAwake func()
	Now       func() demes.Now
	Log       *slog.Logger
}

// Feeds holds the state shared by the feeds of all chats. It is safe for concurrent use.
type Feeds struct {
	cfg            Config
	lastSeen       *lastSeen
	notifySettings notifyConfig
	claims         claims
	settled        atomic.Uint64
}

// Open returns the UI state shared by all chats, after loading the last-seen times and notification settings.
// Close persists the last-seen times.
func Open(cfg Config) (*Feeds, error) {
	seen, err := openLastSeen(cfg.Store, cfg.Log, cfg.Now())
	if err != nil {
		return nil, fmt.Errorf("read when others were online: %w", err)
	}
	all := &Feeds{cfg: cfg, lastSeen: seen}
	all.notifySettings.load(&cfg)
	all.claims.load(&cfg)
	return all, nil
}

// Close persists the time at which each peer was last seen. Peers that are online count as seen now.
func (all *Feeds) Close() { all.lastSeen.close(all.cfg.Now()) }

// New returns a Feed, which builds one chat's state for the UI and publishes changes to it. The Feed calls
// onRebuild each time it has rebuilt that state.
func (all *Feeds) New(id demes.ChatID, onRebuild func(*chat.Chat)) *Feed {
	cfg := &all.cfg
	f := &Feed{cfg: cfg, all: all, id: id, built: onRebuild, prefs: openPrefs(cfg, id)}
	f.messages = Messages{cfg.Store, cfg.Drive, id, newCounts(), &f.prefs, map[demes.EventID]bool{}, map[demes.EventID]completeness{}}
	f.outgoing.withFiles = map[uint64]bool{}
	return f
}

// LastSeen returns when a device was last online; nil if never.
func (all *Feeds) LastSeen(device demes.DeviceID) *time.Time { return all.lastSeen.of(device) }

// SettledCount returns the number of committed messages published to the UI so far.
func (all *Feeds) SettledCount() uint64 { return all.settled.Load() }
