package node

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// What a mini app can store on a device, in bytes. Each is written as a whole when it changes.
const (
	// MaxAppStorage limits localStorage, with the names: as browsers do. webxdc.js knows it, too.
	MaxAppStorage = 5 << 20
	// MaxAppDatabases limits IndexedDB, which a running app has in memory.
	MaxAppDatabases = 20 << 20
)

// appStorage names the value in which a mini app's localStorage is kept.
func appStorage(chat demes.ChatID, message demes.EventID) string {
	return "app " + chat.String() + " " + message.String()
}

// appDatabases names the value in which its IndexedDB is kept.
func appDatabases(chat demes.ChatID, message demes.EventID) string {
	return appStorage(chat, message) + " databases"
}

// AppStorage returns what a mini app has stored on this device.
func (cs calls) AppStorage(_ context.Context, id demes.ChatID, target demes.EventID) (items map[string]string, err error) {
	raw, err := cs.store.Value(appStorage(id, target))
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &items)
	}
	return items, err
}

// StoreForApp replaces what a mini app has stored on this device. It is deleted with the message.
func (cs calls) StoreForApp(ctx context.Context, id demes.ChatID, target demes.EventID, items map[string]string) (err error) {
	size := 0
	for name, text := range items {
		size += len(name) + len(text)
	}
	if size > MaxAppStorage {
		return storesTooMuch(MaxAppStorage)
	}
	var raw []byte
	if len(items) > 0 {
		if raw, err = json.Marshal(items); err != nil {
			return err
		}
	}
	return cs.keepForApp(ctx, id, target, appStorage(id, target), raw)
}

// AppDatabases returns what a mini app has in IndexedDB on this device. Only the page reads it.
func (cs calls) AppDatabases(_ context.Context, id demes.ChatID, target demes.EventID) (string, error) {
	raw, err := cs.store.Value(appDatabases(id, target))
	return string(raw), err
}

// KeepAppDatabases replaces what a mini app has in IndexedDB on this device. It is deleted with the message.
func (cs calls) KeepAppDatabases(ctx context.Context, id demes.ChatID, target demes.EventID, snapshot string) error {
	if len(snapshot) > MaxAppDatabases {
		return storesTooMuch(MaxAppDatabases)
	}
	return cs.keepForApp(ctx, id, target, appDatabases(id, target), []byte(snapshot))
}

func storesTooMuch(most int) error {
	return demes.Problem(demes.CodeTooMany, "This app stores too much", fmt.Sprintf("It can store %d MB on each device. What it stored before is still there.", most>>20))
}

// keepForApp sets a value in the chat's goroutine, so that it cannot outlast the message.
func (cs calls) keepForApp(ctx context.Context, id demes.ChatID, target demes.EventID, name string, raw []byte) error {
	r, err := cs.find(id)
	if err != nil {
		return err
	}
	_, err = ask(ctx, r, nil, func(c *chat.Chat) (struct{}, error) {
		v, err := r.messages.Get(c, target)
		switch {
		case err != nil || v.Deleted: // the app was still running
		case v.App == nil:
			err = errNoApp
		default:
			err = cs.store.SetValue(name, raw)
		}
		return struct{}{}, err
	})
	return err
}

// forgetApp deletes what a mini app has stored: its message is being deleted.
func (s *services) forgetApp(id demes.ChatID, message demes.EventID) {
	for _, name := range []string{appStorage(id, message), appDatabases(id, message)} {
		if raw, err := s.store.Value(name); err == nil && len(raw) == 0 {
			continue
		}
		if err := s.store.SetValue(name, nil); err != nil {
			s.log.Warn("what a deleted app has stored is still there", "chat", id.Short(), "err", err)
		}
	}
}
