package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/runner"
)

// NotifySettings returns the settings of this device's notifications.
func (n *Node) NotifySettings() demes.NotifySettings { return n.feeds.NotifySettings() }

// ChangeNotifySettings persists a change of the notification settings, and returns the new settings. Errors are
// user-facing.
func (n *Node) ChangeNotifySettings(change demes.NotifyChange) (demes.NotifySettings, error) {
	settings, err := n.feeds.ChangeNotifySettings(change)
	if err != nil {
		return settings, runner.StorageError(err)
	}
	n.chats.RefreshAll(context.Background()) // notifications that are on a screen may have to show less
	return settings, nil
}
