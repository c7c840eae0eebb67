// Package prepared does the handshake of a new chat in advance, so that its first message can be read at the reader's
// first visit (spec/members.md#prepared-chats).
//
// A prepared chat is a signed found event with its MLS secrets. It does not run, and shows nowhere. Its maker sends a
// link to the devices of a home chat, and each answers with an ordinary join request.
//
//	stock.go     the maker's side: its prepared chats, and the requests for them
//	requests.go  the other side: this device's requests, and their secrets
package prepared

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxDevices bounds the other devices of a home chat in which chats are prepared. All of them download all requests.
const MaxDevices = 16

// In ms.
const (
	day = int64(24 * time.Hour / time.Millisecond)
	// lifetime is for how long a prepared chat may be used. Its successor is made resendInterval before the end.
	lifetime = 90 * day
	// requestLifetime is for how long after the chat's making a request is valid. An offer may take another lifetime.
	requestLifetime = 2 * lifetime
	// resendInterval is the time between two lists for a device that does not answer.
	resendInterval = 14 * day
	// dispatchTTL is so short that the relays hold the first copy to the end.
	dispatchTTL = resendInterval - day
)

// Store is the part of the profile's store that this package uses; see journal.Store.
type Store interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
	Erase() error
}

// Home is a home chat of a server, with at most MaxDevices other devices.
type Home struct {
	Chat   demes.ChatID
	Others map[demes.DeviceID]demes.AccountID // the devices of other people that are not on their way out
}

func (h Home) has(d demes.DeviceID) bool {
	_, isOther := h.Others[d]
	return isOther
}

// Chats gives access to the node's chats.
type Chats interface {
	// Homes returns those that the user has accepted, oldest first.
	Homes() []Home
	// Has reports whether this device has a chat, is joining it, or has deleted it.
	Has(id demes.ChatID) bool
	// Prepare makes a chat that does not run.
	Prepare(isGroup bool) (chat.Founding, error)
	// Ask returns a letter that asks to join by a link, and the secrets of its key package.
	Ask(link *wire.Link) (letter, secrets []byte, err error)
	// Mail passes the dispatches of a chat's mailbox to a function, on that chat's goroutine.
	Mail(ctx context.Context, id demes.ChatID, do func(*dispatch.Queue))
}

// Config holds the dependencies of Stock and Requests.
type Config struct {
	Store     Store
	Chats     Chats
	Self      demes.DeviceID
	IsCopy    bool // the profile is an old copy, so its secrets may have been used
	IsBlocked func(demes.AccountID) bool
	// Revoked returns how many devices of other people are known to be revoked. It never falls.
	Revoked func() int
	Now     func() demes.Now
	Log     *slog.Logger
}

// stored is a list that belongs to one device key.
type stored[T any] struct {
	Device demes.DeviceID
	All    []T
}

// load returns nothing if the list cannot be read. New chats then take the ordinary handshake.
func load[T any](cfg Config, name storekey.Profile) []T {
	var list stored[T]
	raw, err := cfg.Store.Value(name)
	if err != nil || json.Unmarshal(raw, &list) != nil || list.Device != cfg.Self {
		return nil
	}
	return list.All
}

// save persists a list. With erase, it also wipes earlier versions from the disk.
func save[T any](cfg Config, name storekey.Profile, all []T, erase bool) error {
	raw, _ := json.Marshal(stored[T]{cfg.Self, all}) // never fails
	if err := cfg.Store.SetValue(name, raw); err != nil || !erase {
		return err
	}
	return cfg.Store.Erase()
}
