package miniapp

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/view"
)

// Storage quotas of a mini app per device, in bytes. Each store is rewritten entirely when it changes.
const (
	// MaxAppStorage limits localStorage including its keys, as browsers do. webxdc.js has the same limit.
	MaxAppStorage = 5 << 20
	// MaxAppDatabases limits IndexedDB, which a running app has in memory.
	MaxAppDatabases = 20 << 20
)

// appValues hold what mini apps store. A backup has those of the messages that it contains.
var appValues = storekey.NewPerChat("app ", storekey.OfChat)

// appStorageKey returns the key under which a mini app's localStorage is persisted in the profile.
func appStorageKey(chat demes.ChatID, message demes.EventID) storekey.Profile {
	return appValues.Of(chat, message.String())
}

// appDatabasesKey returns the key under which a mini app's IndexedDB is persisted in the profile.
func appDatabasesKey(chat demes.ChatID, message demes.EventID) storekey.Profile {
	return appValues.Of(chat, message.String(), "databases")
}

// AppStorage returns a mini app's localStorage items on this device.
func (ma *MiniApps) AppStorage(_ context.Context, id demes.ChatID, target demes.EventID) (items map[string]string, err error) {
	raw, err := ma.cfg.Store.Value(appStorageKey(id, target))
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &items)
	}
	return items, err
}

// StoreForApp replaces a mini app's localStorage items on this device. The items persist until target, the message
// that carries the app, is deleted.
func (ma *MiniApps) StoreForApp(ctx context.Context, id demes.ChatID, target demes.EventID, items map[string]string) (err error) {
	size := 0
	for name, text := range items {
		size += len(name) + len(text)
	}
	if size > MaxAppStorage {
		return quotaError(MaxAppStorage)
	}
	var raw []byte
	if len(items) > 0 {
		if raw, err = json.Marshal(items); err != nil {
			return err
		}
	}
	return ma.setAppValue(ctx, id, target, appStorageKey(id, target), raw)
}

// AppDatabases returns the snapshot of a mini app's IndexedDB on this device. Only the UI interprets it.
func (ma *MiniApps) AppDatabases(_ context.Context, id demes.ChatID, target demes.EventID) (string, error) {
	raw, err := ma.cfg.Store.Value(appDatabasesKey(id, target))
	return string(raw), err
}

// KeepAppDatabases saves a snapshot of a mini app's IndexedDB on this device, replacing the previous one. The
// snapshot persists until target, the message that carries the app, is deleted.
func (ma *MiniApps) KeepAppDatabases(ctx context.Context, id demes.ChatID, target demes.EventID, snapshot string) error {
	if len(snapshot) > MaxAppDatabases {
		return quotaError(MaxAppDatabases)
	}
	return ma.setAppValue(ctx, id, target, appDatabasesKey(id, target), []byte(snapshot))
}

// quotaError returns the user-facing error for a mini app that exceeds a storage quota of limit bytes.
func quotaError(limit int) error {
	return demes.ProblemOf(demes.CodeTooMany, "This app stores too much", demes.Wordsf("It can store %d MB on each device. What it stored before is still there.", limit>>20))
}

// setAppValue persists a mini app's data under the key name. It does nothing if target, the message that carries
// the app, has been deleted. The check and the write run on the chat's goroutine, so that the data cannot outlive
// the message.
func (ma *MiniApps) setAppValue(ctx context.Context, id demes.ChatID, target demes.EventID, name storekey.Profile, raw []byte) error {
	_, err := view.Query(ctx, ma.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) (struct{}, error) {
		v, err := f.Messages().Get(c, target)
		switch {
		case err != nil || v.Deleted: // the app was still running
		case v.App == nil:
			err = errNoApp
		default:
			err = ma.cfg.Store.SetValue(name, raw)
		}
		return struct{}{}, err
	})
	return err
}

// Forget deletes the localStorage and IndexedDB of a mini app whose message is being deleted.
func Forget(store journal.Store, id demes.ChatID, message demes.EventID) (err error) {
	for _, name := range []storekey.Profile{appStorageKey(id, message), appDatabasesKey(id, message)} {
		if raw, unread := store.Value(name); unread != nil || len(raw) > 0 {
			err = errors.Join(err, store.SetValue(name, nil))
		}
	}
	return err
}
