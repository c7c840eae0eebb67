package view

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueNotifying names the profile value that holds the notification settings.
var valueNotifying = storekey.NewProfile("notifications", storekey.Setting, storekey.KeptOnRestore)

// notifyConfig holds this device's notification settings. It is safe for concurrent use.
type notifyConfig struct {
	mu      sync.Mutex
	current demes.NotifySettings
}

// load reads the notification settings from the store. If that fails, it hides names and text in notifications, in
// case the user had chosen to hide them.
func (n *notifyConfig) load(cfg *Config) {
	n.current = demes.NotifySettings{Sound: true, Show: demes.ShowText}
	raw, err := cfg.Store.Value(valueNotifying)
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &n.current)
	}
	if err != nil {
		cfg.Log.Warn("the settings of notifications cannot be read, so they show no names or texts", "err", err)
		n.current.Show = demes.ShowNothing
	}
}

func (n *notifyConfig) get() demes.NotifySettings {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.current
}

// NotifySettings returns this device's notification settings.
func (all *Feeds) NotifySettings() demes.NotifySettings { return all.notifySettings.get() }

// ChangeNotifySettings applies and persists a change to the notification settings, and returns the result.
func (all *Feeds) ChangeNotifySettings(change demes.NotifyChange) (demes.NotifySettings, error) {
	n := &all.notifySettings
	n.mu.Lock()
	defer n.mu.Unlock()
	next := n.current
	replace(&next.Sound, change.Sound)
	replace(&next.Show, change.Show)
	raw, err := json.Marshal(next)
	if err != nil {
		return n.current, fmt.Errorf("encode settings of notifications: %w", err)
	}
	if err := all.cfg.Store.SetValue(valueNotifying, raw); err != nil {
		return n.current, err
	}
	n.current = next
	return next, nil
}

// applySettings returns notification n adjusted to the user's sound and privacy settings. Text and names that the
// user wants hidden are removed, so that no client can display them by mistake.
func applySettings(n demes.NotifyView, settings demes.NotifySettings) demes.NotifyView {
	n.Silent = !settings.Sound
	if settings.Show == demes.ShowText {
		return n
	}
	hidden := demes.NotifyView{Message: n.Message, Count: n.Count, Hidden: true, Silent: n.Silent}
	if settings.Show == demes.ShowName {
		hidden.Title, hidden.From, hidden.Mention, hidden.Change = n.Title, n.From, n.Mention, n.Change
	}
	return hidden
}

// replace sets *value to *next, unless next is nil.
func replace[T any](value, next *T) {
	if next != nil {
		*value = *next
	}
}
